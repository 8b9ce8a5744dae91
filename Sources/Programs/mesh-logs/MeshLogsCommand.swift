import ArgumentParser
import Control
import Database
import GameLogs
import Glibc
import RathenaTree
import Summary
import SystemPackage
import Wire

@main
struct MeshLogsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "mesh-logs", abstract: "Reads or stores rAthena log rows, shops and script variables for mesh-node.",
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

  @Option(help: ArgumentHelp("The node's data folder, to forward or store log files too.", valueName: "folder"))
  var dataDir: String?

  @Option(help: ArgumentHelp("With --collect: the node's own host, whose log files have no limit.", valueName: "id"))
  var ownHost: String?

  @Flag(help: "Import the `$` variables that an earlier release has stored with the shards.")
  var variables: Bool = false

  @Flag(help: "Answer each message with whether the char-server's database accepts writes.")
  var checkWrites: Bool = false

  @Flag(help: "Read and advance the stamp that shows whether the database has gone back in time.")
  var stamp: Bool = false

  @Flag(help: "Report the definitions of the operator's tables.")
  var readTables: Bool = false

  @Flag(help: "Make the shop tables of this host's shards like the operator's, and compare the other tables.")
  var writeTables: Bool = false

  @Flag(help: "With --write-tables: change the other tables too.")
  var adapt: Bool = false

  @Flag(help: "Report the shops in the tables of this host's shards.")
  var readShops: Bool = false

  @Flag(help: "Write all shards' shops to the operator's tables.")
  var writeShops: Bool = false

  @Flag(help: "Write the shared `$` variables to the operator's table.")
  var writeMapreg: Bool = false

  @Flag(help: "Write the hosts' player-hours to the operator's table.")
  var writeHours: Bool = false

  func validate() throws {
    guard collect ?? 0 >= 0 else { throw ValidationError("--collect needs a number from 0") }
    guard ownHost.map({ HostID($0) != nil }) ?? true else { throw ValidationError("--own-host needs a host's id") }
  }

  func run() throws {
    signal(SIGPIPE, SIG_IGN)
    if checkWrites {
      let check = WriteCheck(findTarget: findCharacters)
      return try serve { $0 == WriteCheck.mailRequest ? check.readMail() : check.run().bytes }
    }
    if stamp { return try keepStamp() }
    if variables { return try serve { importBucket($0).bytes } }
    if writeMapreg {
      let writer = MapregWriter { () throws(DatabaseFailure) in try openGame().map { ($0, $1.tableName, $1.codePage) } }
      return try serve { writer.store(try MapregChanges($0)).bytes }
    }
    if writeHours { return try serve { JSONLine.encode(storeHours($0)) } }
    if readShops {
      let source = ShopSource { () throws(DatabaseFailure) in try openGame().map { ($0, $1.codePage ?? .utf8mb4) } }
      return try serve { source.report(try ShopReceipt($0)).bytes }
    }
    if writeShops {
      let sink = ShopSink { () throws(DatabaseFailure) in try openGame().map { ($0, $1.shopTables) } }
      return try serve { sink.store(try ShopChanges($0)).bytes }
    }
    if readTables || writeTables { return try serve { try tableReport($0).bytes } }
    try forwardLogs()
  }

  private func keepStamp() throws {
    let store = StampStore { () throws(DatabaseFailure) in
      let database = try characterDatabase()
      return (try database.connect(), database.tableName, database.variableTableName)
    }
    try serve { message in
      switch try StampRequest(message) {
      case .read: store.read().bytes
      case .advance(let old, let new): store.advance(from: old, to: new).bytes
      case .resetTables(let shards): resetTables(for: shards).bytes
      }
    }
  }

  private func resetTables(for shards: [String: Set<String>]) -> StampAnswer {
    var problems: [String] = []
    do throws(DatabaseFailure) {
      let shops = try configured { () throws(Fault) in try ShopTransfer(of: rathena) }
      do throws(ShopTransfer.Failure) { _ = try shops.toShards(shards) } catch { problems.append(error.sentence) }
      if let (database, _) = try openGame() {
        defer { database.close() }
        try BucketImport.close(in: database)
      }
    } catch {
      problems.append(error.description)
    }
    return StampAnswer(problem: problems.joined(separator: "; "))
  }

  private func importBucket(_ message: [UInt8]) -> VariableAnswer {
    guard let bucket = try? VariableBucket(message) else {
      return VariableAnswer(.current, problem: "a shard holds damaged variables of an earlier release")
    }
    do throws(DatabaseFailure) {
      guard let (database, game) = try openGame() else { return VariableAnswer(.off) }
      defer { database.close() }
      try BucketImport(database, mapreg: game.tableName).run(bucket)
      return VariableAnswer(.current)
    } catch {
      return VariableAnswer(.failed, problem: error.description)
    }
  }

  private func storeHours(_ message: [UInt8]) -> HourTotals {
    guard let rows = JSONLine.decode([SummaryLine.Hours].self, from: message) else {
      return HourTotals(problem: "malformed rows")
    }
    do throws(DatabaseFailure) {
      guard let (database, _) = try openGame() else { throw DatabaseFailure("home's tree has no map_server_ip") }
      defer { database.close() }
      return try HourTotals(writing: rows, to: database)
    } catch {
      return HourTotals(problem: error.description)
    }
  }

  private func tableReport(_ message: [UInt8]) throws(WireError) -> TableReport {
    // Unreadable settings keep map-servers from starting, which has its own warning.
    guard let databases = try? CopiedTables.all(of: rathena, interConfiguration: interConfig) else {
      var report = TableReport()
      report.isIncomplete = true
      return report
    }
    if readTables { return TableSource.report(of: databases) }
    return TableSink.follow(try TableReport(message), in: databases, isPrivate: adapt)
  }

  private var now: UInt64 {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
  }

  private func forwardLogs() throws {
    guard let collect else {
      let source = LogSource { () throws(DatabaseFailure) in try connect(isCollector: false) }
      let files = dataDir.map { LogFileSource(LogSpool(in: $0 + "/map-servers")) }
      return try serve { message in
        let turn: LogTurn = try LogTurn(message)
        var upload: LogUpload = turn.takesRows ? source.upload(after: turn.receipt, now: now) : LogUpload(.forwarding)
        files?.add(to: &upload, in: turn, now: time(nil))
        return upload.bytes
      }
    }
    let files = dataDir.map {
      LogFileSink(tree: rathena, dataFolder: $0, own: ownHost.flatMap { HostID($0) }, dailyLimit: collect)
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
        let upload = try LogUpload(delivery.upload)
        var receipt: LogReceipt =
          collect == 0 || delivery.isForStandby
          ? .notCollected : sink.store(upload, from: delivery.host, named: delivery.name, now: now)
        files?.store(upload, from: delivery.host, into: &receipt, now: time(nil))
        return receipt.bytes
      } catch {
        return LogReceipt(.failed, reason: "malformed upload (\(error))").bytes
      }
    }
  }

  /// Reads the configuration each time, so a changed password needs no restart.
  private func connect(isCollector: Bool) throws(DatabaseFailure) -> LogConnection? {
    let logs = try configured { () throws(Fault) in try LogDatabase(of: rathena, interConfiguration: interConfig) }
    let game = try findGame()
    func wrap(_ database: MariaDBConnection, _ tables: [LogTable], game second: LogConnection? = nil) -> LogConnection {
      LogConnection(database, tables: tables, codePage: game?.codePage ?? .utf8mb4, game: second) {
        $0 == LogTable.guildStorage.setting ? game?.guildLogName : logs?.tableName($0)
      }
    }
    guard let logs, isCollector ? !logs.isSwitchedOff || game == nil : logs.isUsedByMapServers else {
      // The guild storage log does not depend on `sql_logs`.
      guard let game, logs?.isSwitchedOff == true else { return nil }
      return wrap(try game.connect(), [.guildStorage])
    }
    guard let game, game.server != logs.server else { return wrap(try logs.connect(), LogTable.allCases) }
    // `bridge.log_config` may be right only about the log database. The sink reports that when it gets such rows.
    let second = (isCollector ? try? game.connect() : try game.connect()).map { wrap($0, [.guildStorage]) }
    return wrap(try logs.connect(), LogTable.allCases.filter { $0 != .guildStorage || second != nil }, game: second)
  }

  private func findGame() throws(DatabaseFailure) -> VariableDatabase? {
    try configured { () throws(Fault) in try VariableDatabase(of: rathena, interConfiguration: interConfig) }
  }

  private func openGame() throws(DatabaseFailure) -> (any DatabaseConnection, VariableDatabase)? {
    guard let game = try findGame() else { return nil }
    return (try game.connect(), game)
  }

  private func characterDatabase() throws(DatabaseFailure) -> CharacterDatabase {
    let database = try configured { () throws(Fault) in try CharacterDatabase(of: rathena) }
    guard let database else { throw DatabaseFailure(WriteCheck.noDatabase) }
    return database
  }

  private func findCharacters() throws(DatabaseFailure) -> WriteCheck.Target {
    let database = try characterDatabase()
    return WriteCheck.Target(
      address: database.address, characterTable: database.tableName, mailTable: database.mailTableName
    ) {
      () throws(DatabaseFailure) -> any DatabaseConnection in try database.connect()
    }
  }

  private func configured<Value>(_ read: () throws(Fault) -> Value) throws(DatabaseFailure) -> Value {
    do throws(Fault) { return try read() } catch { throw DatabaseFailure(error.sentence) }
  }

  /// Returns at the end of the input.
  private func serve(_ answer: ([UInt8]) throws -> [UInt8]) throws {
    var messages = SizedFrames(limit: LogDelivery.sizeLimit)
    while let piece = try? FileDescriptor.standardInput.bytes(upTo: 64 << 10), !piece.isEmpty {
      for message in try messages.append(piece) {
        let frame = SizedFrames.framed(try answer(message))
        guard (try? FileDescriptor.standardOutput.writeAll(frame)) != nil else { return }
      }
    }
  }
}
