import Wire

/// A host's end of its stream to the serving bridge.
final class BridgeStream {
  // In milliseconds.
  private static let quietLimit: UInt64 = 3_000
  private static let nearRoundTrip: UInt64 = 2

  var answered: (FromHome) -> Void = { _ in }
  /// Set if this host may become home.
  var adopt: ((ReceiptCopy) -> Void)?
  /// Nothing that was sent before will be answered.
  var broke: () -> Void = {}
  private(set) var hasAnswered: Bool = false
  private(set) var admission: Admission = .open
  private unowned let machine: any SQLMachine
  private var stream: ReliableStream
  private var heardAt: UInt64 = 0
  private var roundTrips: [UInt64] = []

  init(_ machine: any SQLMachine) { (self.machine, stream) = (machine, BridgeStream.newStream(machine)) }

  private static func newStream(_ machine: any SQLMachine) -> ReliableStream {
    ReliableStream(own: machine.randomNumber(), peer: 0, messageLimit: SQLResult.sizeLimit + (1 << 20))
  }

  /// Never true with a bridge that has no access to the operator's database.
  var isUp: Bool { stream.peer != 0 && machine.now - heardAt < BridgeStream.quietLimit }
  var isDistant: Bool { roundTrips.min() ?? .max > BridgeStream.nearRoundTrip }

  func send(_ message: ToHome) {
    guard stream.peer != 0 else { return }
    stream.send(message.bytes)
    flush()
  }

  /// Tells home that it may move, if it has asked. Call while nothing is open on the stream.
  func confirmStop() {
    guard admission == .closed, stream.admission != .closed else { return }
    stream.admission = .closed
    beat()
  }

  /// Once a second.
  func beat() {
    if stream.peer != 0, machine.now - heardAt >= ReliableStream.silenceLimit { return reset() }
    var packet = stream.heartbeat(stamp: machine.now)
    packet.wantsCopies = adopt != nil
    machine.tell(.toBridge(packet.bytes))
  }

  func received(_ bytes: [UInt8]) {
    guard let packet = try? StreamPacket(bytes), packet.receiver == stream.own else { return }
    if stream.peer == 0 { stream.peer = packet.sender }
    guard packet.sender == stream.peer, let messages = try? stream.receive(packet),
      let answers = try? messages.compactMap(read)
    else { return reset() }
    (heardAt, hasAnswered) = (machine.now, true)
    admission = packet.admission
    if admission != .closed { stream.admission = .open }
    if packet.stamp != 0 { roundTrips = roundTrips.suffix(29) + [heardAt &- packet.stamp] }
    answers.forEach(answered)
    flush()
  }

  /// Returns `nil` for a message that answers no statement.
  private func read(_ message: [UInt8]) throws -> FromHome? {
    guard message.starts(with: ReceiptCopy.header) else { return try FromHome(message) }
    adopt?(try ReceiptCopy(message))
    return nil
  }

  private func flush() { for packet in stream.takePackets() { machine.tell(.toBridge(packet.bytes)) } }

  func reset() {
    (stream, roundTrips, admission) = (BridgeStream.newStream(machine), [], .open)
    broke()
    beat()
  }
}
