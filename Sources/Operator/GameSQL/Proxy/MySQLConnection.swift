import Wire

/// Acts as a MySQL server for one connection of a map-server.
final class MySQLConnection: SQLSocketHandler {
  private enum Command: UInt8 {
    case quit = 1
    case query = 3
    case ping = 14
    case prepare = 22
    case execute = 23
    case closeStatement = 25
    case resetStatement = 26
  }

  private static let loginLimit: Int = 4 << 10
  private static let preparedLimit: Int = 4_096
  /// rAthena sends it on each new connection, but not after a reconnection.
  private static let firstQuery: [UInt8] = Array("SHOW VARIABLES LIKE 'wait_timeout'".utf8)

  private let socket: any SQLSocket
  private let accounts: ProxyAccounts
  private var login: (account: ProxyAccounts.Account, channel: ProxiedServer.Channel)?
  private var tracksSession: Bool = false
  private var input: [UInt8] = []
  private var sequence: UInt8 = 0
  private var isBusy: Bool = false
  private var hasEnded: Bool = false
  private var prepared: [UInt32: PreparedStatement] = [:]
  private var lastPrepared: UInt32 = 0

  init(_ socket: any SQLSocket, _ accounts: ProxyAccounts) {
    (self.socket, self.accounts) = (socket, accounts)
    reply { $0.greeting() }
  }

  func received(_ bytes: UnsafeRawBufferPointer) {
    guard !hasEnded else { return }
    input += bytes
    while input.count >= 4, !hasEnded {
      let size = input.prefix(3).reversed().reduce(0) { $0 << 8 | Int($1) }
      sequence = input[3] &+ 1
      guard !isBusy else { return end("a command came before the answer to the last one") }
      guard size < (login == nil ? MySQLConnection.loginLimit : MySQLReply.packetLimit) else {
        return end("a statement may have at most 16 MiB")
      }
      guard input.count >= 4 + size else { return }
      let packet = Array(input[4..<4 + size])
      input.removeFirst(4 + size)
      do throws(WireError) {
        try packet.decoded { reader throws(WireError) in try login == nil ? logIn(&reader) : obey(&reader) }
      } catch {
        end("a packet is malformed, or has a parameter of an unsupported type")
      }
    }
  }

  func closed() {
    hasEnded = true
    if let (account, channel) = login.take() { account.server.close(channel) }
  }

  private func logIn(_ reader: inout Reader) throws(WireError) {
    tracksSession = try reader.u32() & MySQLReply.sessionTracking != 0
    var settings = SessionSettings()
    settings.collation = try reader.take(28)[4]
    guard let (account, isLog) = accounts.account(named: Array(try reader.restAsBytes().prefix { $0 != 0 })) else {
      return end("this port is only for the node's map-servers")
    }
    login = (account, account.server.open(isLog ? .log : .code, isLog: isLog, settings: settings))
    // Without its database, a map-server must fail to start, as it does on plain rAthena.
    run(local: "DO 1".utf8) { [self] outcome in
      if let problem = outcome.problem { end(problem) } else { reply { $0.ok() } }
    }
  }

  private func obey(_ reader: inout Reader) throws(WireError) {
    let code = try reader.u8()
    switch Command(rawValue: code) {
    case .quit: end(nil)
    case .ping, .resetStatement: reply { $0.ok() }
    case .query: query(try reader.restAsBytes())
    case .prepare:
      let statement = PreparedStatement(try reader.restAsBytes())
      guard prepared.count < MySQLConnection.preparedLimit, let count = UInt16(exactly: statement.parameterCount) else {
        return reply { $0.error("too many prepared statements or parameters") }
      }
      lastPrepared &+= 1
      prepared[lastPrepared] = statement
      reply { $0.prepared(id: lastPrepared, parameters: count) }
    case .execute:
      let id = try reader.u32()
      guard let statement = try prepared[id]?.bind(&reader) else {
        return reply { $0.error("unknown prepared statement") }
      }
      run(statement) { [self] outcome in reply { $0.outcome(outcome, isBinary: true) } }
    case .closeStatement: prepared[try reader.u32()] = nil
    case nil: end("command \(code) of the MySQL protocol is not supported")
    }
  }

  private func query(_ text: [UInt8]) {
    if text == MySQLConnection.firstQuery, let (account, channel) = login {
      if !channel.isLog, account.countConnection() == .script { channel.origin = .script }
      return run(local: text) { [self] outcome in
        if channel.origin == .script { channel.local.close() }
        reply { $0.outcome(outcome, isBinary: false) }
      }
    }
    run(SQLStatement(text)) { [self] outcome in
      guard outcome.isDone, let name = SessionSettings.characterSet(in: text) else {
        return reply { $0.outcome(outcome, isBinary: false) }
      }
      reply { $0.ok(characterSet: tracksSession ? name : nil) }
    }
  }

  private func run(local text: some Sequence<UInt8>, done: @escaping (SQLOutcome) -> Void) {
    run(SQLStatement(Array(StatementOutline.localMark.utf8) + text), done: done)
  }

  private func run(_ statement: SQLStatement, done: @escaping (SQLOutcome) -> Void) {
    guard let (account, channel) = login else { preconditionFailure("commands follow the login") }
    isBusy = true
    account.turn.run(statement, on: channel) { [self] outcome in
      isBusy = false
      done(outcome)
    }
  }

  private func reply(_ write: (inout MySQLReply) -> Void) {
    guard !hasEnded else { return }
    var reply = MySQLReply(sequence: sequence)
    write(&reply)
    socket.send(reply.bytes)
  }

  private func end(_ reason: String?) {
    if let reason { reply { $0.error(reason) } }
    closed()
    socket.hangUp()
  }
}
