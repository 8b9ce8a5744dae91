import GameSQL
import Wire

/// Everything that `mesh-sql` reads: from a map-server, its extension, a volunteer, the bridge and the node.
enum SQLProxyFuzz {
  private final class Machine: SQLMachine, SQLSession, SQLSocket {
    var now: UInt64 = 1
    var jobs: [(SQLOutcome) -> Void] = []

    func randomNumber() -> UInt64 { 2 }
    func openSession(isLog: Bool) -> any SQLSession { self }
    func isAsleep(_ process: Int32) -> Bool { true }
    func tell(_ report: ProxyReport) { precondition((try? ProxyReport(report.bytes)) == report) }
    func run(_ job: SQLJob, done: @escaping (SQLOutcome) -> Void) { jobs.append(done) }
    func close() {}
    func send(_ bytes: [UInt8]) {}
    func hangUp() {}
  }

  private static let user: ProxyUser = ProxyUser(number: 1, shard: ShardID(rawValue: 1), token: "t")

  private static func packet(_ body: [UInt8]) -> [UInt8] { [UInt8(body.count), 0, 0, 0] + body }

  static var seeds: [[UInt8]] {
    let sql = Array("/* a */ SELECT ?, 'b\\'' FROM `d`.t, (SELECT 1 FROM u) x WHERE y = ? -- z".utf8)
    var result = SQLResult()
    result.columns = [[97]]
    result.append(nil)
    let execution: [UInt8] = [23, 1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 1, 2, 0x80, 254, 0, 7, 0, 1, 39]
    let query: [UInt8] = [2, 1, 0, 0, 0, 1, 0, 0, 0, 0, 1, 110]
    var marked = HomeRequest(SQLStatement("DELETE FROM t WHERE a < 1800000000 OR b = '08:00:00'".utf8))
    marked.mark = RunMark()
    marked.mark?.restoredTime = 1
    marked.mark?.needsReceipt = true
    var ticketed: HomeRequest = marked
    ticketed.mark?.isTicket = true
    return [
      SizedFrames.framed(ToHome.run(marked).bytes), SizedFrames.framed(ToHome.run(ticketed).bytes),
      Array("SELECT ROW_COUNT(), row_count /* ( */ () + row_count(".utf8),
      sql, packet([22] + sql) + packet(execution), packet([3] + "SET NAMES gbk".utf8),
      SizedFrames.framed(query + sql) + SizedFrames.framed([3, 1, 0, 0, 0]),
      SizedFrames.framed(ToHome.run(HomeRequest(SQLStatement(sql))).bytes), FromHome(id: 1, .done(result)).bytes,
      ReceiptCopy(HomeRequest(SQLStatement(sql)), .done(result)).bytes,
      ProxyOrder.user(user).bytes, ProxyReport.problem(user.shard, "é").bytes, stream([]),
      ProxyReport.trial(TrialStatement(.codeWrite, sql)).bytes,
      Array("CREATE TABLE t (WITH u AS (/*M!100 SELECT */ GET_LOCK('a', 0)) SELECT 1)".utf8),
    ]
  }

  private static func stream(_ payload: [UInt8]) -> [UInt8] {
    var packet = StreamPacket()
    (packet.sender, packet.receiver, packet.payload) = (3, 2, payload)
    return packet.bytes
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    let message = [UInt8](bytes)
    keep(StatementOutline(SQLStatement(message)).tables.joined())
    keep(String(decoding: SQLStatement(message).withRowCount(-1).bytes(characterSet: "binary"), as: UTF8.self))
    let text = TrialText(message)
    for part in [text.query, text.asTemporary, text.withoutLocks] { keep(String(decoding: part ?? [], as: UTF8.self)) }
    if let answer = try? FromHome(message) { precondition((try? FromHome(answer.bytes)) == answer) }
    if let copy = try? ReceiptCopy(message) { precondition((try? ReceiptCopy(copy.bytes))?.bytes == copy.bytes) }
    if let order = try? ProxyOrder(message) { precondition((try? ProxyOrder(order.bytes)) == order) }
    let machine = Machine()
    if let report = try? ProxyReport(message) { machine.tell(report) }
    let proxy = SQLProxy(machine, isHome: true) { _ in
      (Routing(ownTables: ["t"], logTables: [], isVolunteer: false), true)
    }
    func settle() {
      while let done = machine.jobs.popLast() { done(.done(SQLResult())) }
      _ = proxy.settle()
    }
    proxy.obey(.user(user))
    let handlers = [proxy.acceptMySQL(machine), proxy.acceptMySQL(machine), proxy.acceptExtension(machine)]
    let login = packet([UInt8](repeating: 0, count: 32) + ProxyUser.name(token: user.token, isLog: false).utf8)
    for (handler, start) in zip(handlers, [[], login, SizedFrames.framed([1] + user.token.utf8)]) {
      start.withUnsafeBytes(handler.received)
      settle()
    }
    for handler in handlers.reversed() { handler.received(bytes) }
    for packet in [message, stream(message)] {
      for isTrusted in [false, true] { proxy.obey(.fromHost(HostID(rawValue: 1), isTrusted: isTrusted, packet)) }
      proxy.obey(.fromBridge(packet))
    }
    settle()
    for handler in handlers { handler.closed() }
    proxy.obey(.userEnded(user.number))
    machine.now += 100_000
    proxy.tick()
    settle()
  }
}
