import ArgumentParser
import Control
import Database
import GameLogs
import Glibc
import RathenaTree
import Wire

@main
struct MeshLogsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "mesh-logs", abstract: "Reads or stores rAthena log rows and script variables for mesh-node.",
    discussion: """
      mesh-node starts this program, so that the node itself never waits for a database. Each binary message on standard \
      input gets one answer on standard output. `mesh-ctl bridge logs` shows the state of log forwarding.
      """, version: "mesh-logs \(ProductVersion.text)")

  @Option(help: ArgumentHelp("The rAthena tree whose configuration names the log database.", valueName: "folder"))
  var rathena: String

  @Option(help: ArgumentHelp("Read this file instead of the tree's inter_athena.conf.", valueName: "file"))
  var interConfig: String = ""

  @Option(help: ArgumentHelp("Store uploads, up to this many rows per host, table and day.", valueName: "rows"))
  var collect: Int?

  @Flag(help: "Exchange `$` variables with the map-servers' database instead of log rows.")
  var variables: Bool = false

  @Flag(help: "With --variables: this database is the operator's, so its existing values win over other hosts'.")
  var operators: Bool = false

  @Flag(help: "Answer each message with whether the char-server's database accepts writes.")
  var checkWrites: Bool = false

  func validate() throws {
    guard collect ?? 1 > 0 else { throw ValidationError("--collect needs a number above 0") }
  }

  func run() throws {
    signal(SIGPIPE, SIG_IGN)
    if checkWrites {
      let check = WriteCheck(findTarget: findCharacters)
      return try serve { _ in check.run().bytes }
    }
    if variables {
      let store = VariableStore(open: openVariables)
      return try serve { store.answer($0).bytes }
    }
    guard let collect else {
      let source = LogSource { () throws(DatabaseFailure) in try connect(isCollector: false) }
      return try serve { message in
        var now = timespec()
        clock_gettime(CLOCK_MONOTONIC, &now)
        let nanoseconds = UInt64(now.tv_sec) * 1_000_000_000 + UInt64(now.tv_nsec)
        return source.upload(after: message.isEmpty ? nil : try LogReceipt(message), now: nanoseconds).bytes
      }
    }
    let sink = LogSink(dailyLimit: collect) { () throws(DatabaseFailure) in
      guard let connection = try connect(isCollector: true) else {
        throw DatabaseFailure("the bridge's rAthena configuration has no log_db_ip; see bridge.log_config")
      }
      return connection
    }
    try serve { message in
      let delivery = try LogDelivery(message)
      do throws(WireError) {
        return sink.store(try LogUpload(delivery.upload), from: delivery.host, named: delivery.name).bytes
      } catch {
        return LogReceipt(.failed, reason: "malformed upload (\(error))").bytes
      }
    }
  }

  /// Reads the configuration each time, so a changed password needs no restart.
  private func connect(isCollector: Bool) throws(DatabaseFailure) -> LogConnection? {
    let database = try configured { () throws(Fault) in try LogDatabase(of: rathena, interConfiguration: interConfig) }
    guard let database, isCollector || database.isUsedByMapServers else { return nil }
    return LogConnection(try database.connect(), tableName: database.tableName)
  }

  private func openVariables() throws(DatabaseFailure) -> (database: any DatabaseConnection, table: VariableTable)? {
    let database = try configured { () throws(Fault) in
      try VariableDatabase(of: rathena, interConfiguration: interConfig)
    }
    guard let database else { return nil }
    return (try database.connect(), VariableTable(mapreg: database.tableName, isOperators: operators))
  }

  private func findCharacters() throws(DatabaseFailure) -> WriteCheck.Target {
    let database = try configured { () throws(Fault) in try CharacterDatabase(of: rathena) }
    guard let database else { throw DatabaseFailure("conf/inter_athena.conf has no char_server_ip") }
    return WriteCheck.Target(address: database.address, characterTable: database.tableName) {
      () throws(DatabaseFailure) -> any DatabaseConnection in try database.connect()
    }
  }

  private func configured<Value>(_ read: () throws(Fault) -> Value) throws(DatabaseFailure) -> Value {
    do throws(Fault) { return try read() } catch { throw DatabaseFailure(error.sentence) }
  }

  /// Returns at the end of the input.
  private func serve(_ answer: ([UInt8]) throws -> [UInt8]) throws {
    var messages = HelperMessages()
    var buffer = [UInt8](repeating: 0, count: 64 << 10)
    while true {
      let count = read(STDIN_FILENO, &buffer, buffer.count)
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return }
      for message in try messages.append(buffer.prefix(count)) {
        var rest = HelperMessages.framed(try answer(message))[...]
        while !rest.isEmpty {
          let written = rest.withUnsafeBytes { write(STDOUT_FILENO, $0.baseAddress, $0.count) }
          guard written > 0 || errno == EINTR else { return }
          rest = rest.dropFirst(max(0, written))
        }
      }
    }
  }
}
