import HomeFailover
import HomeHost
import Wire

/// What home hosts send each other and their nodes, and what they keep in files.
enum HomeFailoverFuzz {
  private static let (own, other): (HostID, HostID) = (HostID(rawValue: 1), HostID(rawValue: 2))

  static var seeds: [[UInt8]] {
    let (promise, position) = (Promise(epoch: 3, term: 4, owner: other), LogPosition("1-7-20,2-9-3") ?? LogPosition())
    let states: [ReplicaReport.State] = [
      .sealed(SealedLog(position, isExact: true)), .primary(base: position, sequence: 5),
    ]
    let bodies: [HomePacket.Body] =
      states.map { .report(ReplicaReport(promise: promise, state: $0, canServe: true)) }
      + [.open(tunnel: 1, .sql, term: 4, address: 5), .data(tunnel: 1, offset: 0, [1, 2])]
      + [.facts(HostFacts(mariadb: "10.11", treeStamp: 6))]
    let hosts = (1...3).map { #"{"id":"000000000000000\#($0)"}"# }.joined(separator: ",")
    let charter = """
      {"format":1,"database":1,"stamp":2,"hosts":[\(hosts)],"password":"a1","link_password":"b","char_port":6121,\
      "server_options":["--sql_mode="],"runs_events":false,"settings":["home.first_port=16990"]}
      """
    return bodies.map { HomePacket(charter: 1, instance: 2, $0).bytes } + [
      HomeOrder.owner(epoch: 3, address: "192.0.2.1").bytes, promise.bytes, Array(charter.utf8),
      HomeNote.storedMail([HomeNote.Mail(sender: 1, receiver: 2, time: 3)]).bytes,
    ]
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    let bytes = Array(input)
    if let order = try? HomeOrder(bytes) { precondition((try? HomeOrder(order.bytes)) == order) }
    if let note = try? HomeNote(bytes) { precondition((try? HomeNote(note.bytes)) == note) }
    if let promise = try? Promise(bytes) { precondition(promise.bytes == bytes) }
    if let charter = HomeCharter(bytes) { precondition(HomeCharter(charter.bytes) == charter) }
    guard let packet = try? HomePacket(bytes) else { return }
    precondition((try? HomePacket(packet.bytes)) == packet)
    guard case .report(let report) = packet.body else { return }
    var core = HomeReplica(own: own, others: [other, HostID(rawValue: 3)], promise: nil)
    let inputs: [ReplicaInput] = [
      .databaseUp, .sealed(SealedLog(LogPosition(), isExact: true)), .report(report, from: other), .owner(epoch: 3),
      .tick,
    ]
    for input in inputs { keep(core.handle(input, now: 0).count) }
  }
}
