import Wire

/// Home's end of the streams from other hosts. A volunteer's statement reaches the scheduler only as the node rebuilds it.
final class HostStreams {
  private final class Peer {
    /// Outlives the stream, so that a volunteer cannot reset its limits.
    let host: TurnHost
    var stream: ReliableStream
    var heardAt: UInt64 = 0
    var wantsCopies: Bool = false
    var hasStopped: Bool = false
    /// Requests whose verdict is due, by the number of the check.
    var unchecked: [UInt64: HomeRequest] = [:]
    /// Turns that the host takes for begun, although they have only read the open table.
    var unopened: Set<UInt64> = []

    init(_ host: TurnHost, _ stream: ReliableStream) { (self.host, self.stream) = (host, stream) }
  }

  static let volunteerSizeLimit: Int = 64 << 10
  /// The extension puts it before the statements of a script that class 0 continues for a volunteer.
  private static let volunteerMark: [UInt8] = Array("mesh-volunteer ".utf8)
  private static let uncheckedLimit: Int = 512
  private static let backlogLimit: Int = 2 * SQLResult.sizeLimit
  /// Every owner of a shard may read it, because rAthena itself does.
  private static let openTable: String = "party_bookings"

  private unowned let machine: any SQLMachine
  private let scheduler: TurnScheduler
  private var peers: [HostID: Peer] = [:]
  private var lastCheck: UInt64 = 0
  private var admission: Admission = .open

  init(_ machine: any SQLMachine, _ scheduler: TurnScheduler) { (self.machine, self.scheduler) = (machine, scheduler) }

  /// Whether no host has a statement or an answer on its way.
  var haveStopped: Bool {
    peers.values.allSatisfy { $0.stream.peer == 0 || $0.hasStopped && $0.unchecked.isEmpty }
  }

  func admit(_ new: Admission) {
    guard new != admission else { return }
    admission = new
    for (id, peer) in peers where peer.stream.peer != 0 {
      (peer.stream.admission, peer.hasStopped) = (new, false)
      // A host learns of `open` only from the answer to its own packet, which proves that this host is still home.
      if new != .open { machine.tell(.toHost(id, peer.stream.heartbeat(stamp: 0).bytes)) }
    }
  }

  func share(_ copy: ReceiptCopy) {
    for (id, peer) in peers where peer.wantsCopies && peer.stream.peer != 0 {
      peer.stream.send(copy.bytes)
      flush(peer, to: id)
    }
  }

  func received(_ bytes: [UInt8], from id: HostID, isTrusted: Bool) {
    guard let packet = try? StreamPacket(bytes), packet.sender != 0 else { return }
    let peer = peer(id, sender: packet.sender, isTrusted: isTrusted)
    (peer.heardAt, peer.host.isSuspect) = (machine.now, false)
    let isCurrent = packet.receiver == peer.stream.own
    peer.hasStopped = isCurrent && packet.admission == .closed
    if packet.wantsCopies, isTrusted { peer.wantsCopies = true }
    do throws(WireError) {
      for message in isCurrent ? try peer.stream.receive(packet) : [] { handle(try ToHome(message), of: peer, id) }
    } catch {
      return reset(peer)
    }
    flush(peer, to: id)
    if packet.stamp != 0 || !isCurrent { machine.tell(.toHost(id, peer.stream.heartbeat(stamp: packet.stamp).bytes)) }
  }

  func judged(_ check: UInt64, _ verdict: Result<SQLStatement, SQLRefusal>) {
    guard let peer = peers.values.first(where: { $0.unchecked[check] != nil }),
      let request = peer.unchecked.removeValue(forKey: check)
    else { return }
    submit(request, as: verdict, of: peer)
  }

  func tick() {
    for peer in peers.values where peer.stream.peer != 0 {
      if machine.now - peer.heardAt >= ReliableStream.silenceLimit || peer.stream.backlog > HostStreams.backlogLimit {
        reset(peer)
      }
    }
  }

  private func peer(_ id: HostID, sender: UInt64, isTrusted: Bool) -> Peer {
    let known = peers[id].flatMap { $0.host.isTrusted == isTrusted ? $0 : nil }
    if let known, known.stream.peer == sender { return known }
    if let old = peers[id] { reset(old) }
    let limit = 2 * (isTrusted ? SQLStatement.sizeLimit : HostStreams.volunteerSizeLimit)
    let peer = Peer(
      known?.host ?? TurnHost(machine, isTrusted: isTrusted),
      ReliableStream(own: machine.randomNumber(), peer: sender, messageLimit: limit))
    peer.host.reply = { [unowned self, weak peer] answer in
      guard let peer, peer.stream.peer != 0 else { return }
      peer.stream.send(answer.bytes)
      flush(peer, to: id)
    }
    peer.stream.admission = admission
    peers[id] = peer
    return peer
  }

  /// The host notices the new stream at its next packet.
  private func reset(_ peer: Peer) {
    (peer.stream, peer.unchecked, peer.unopened) = (ReliableStream(own: 0, peer: 0, messageLimit: 0), [:], [])
    scheduler.forget(peer.host)
  }

  private func flush(_ peer: Peer, to id: HostID) {
    for packet in peer.stream.takePackets() { machine.tell(.toHost(id, packet.bytes)) }
  }

  private func handle(_ message: ToHome, of peer: Peer, _ id: HostID) {
    if case .release(let turn) = message {
      peer.unchecked = peer.unchecked.filter { $0.value.turn != turn }
      peer.unopened.remove(turn)
    }
    guard case .run(let request) = message else { return scheduler.handle(message, from: peer.host) }
    var text = request.statement.bytes(characterSet: "binary")
    if peer.host.isTrusted {
      guard text.starts(with: HostStreams.volunteerMark) else { return scheduler.handle(message, from: peer.host) }
      text.removeFirst(HostStreams.volunteerMark.count)
    }
    guard peer.unchecked.count < HostStreams.uncheckedLimit else { return reject(request, of: peer, .crowded) }
    lastCheck += 1
    peer.unchecked[lastCheck] = request
    machine.tell(.check(id: lastCheck, id, request.shard, isLog: request.isLog, text: text))
  }

  private func submit(_ request: HomeRequest, as verdict: Result<SQLStatement, SQLRefusal>, of peer: Peer) {
    switch verdict {
    case .success(let statement):
      var checked = request
      (checked.statement, checked.settings) = (statement, request.settings.ofVolunteer)
      if peer.unopened.remove(request.turn) != nil { checked.continues = false }
      // Only a statement that the operator has approved keeps the database beyond its own time.
      if peer.host.turns[request.turn] == nil, StatementOutline(statement).tables == [HostStreams.openTable] {
        if !request.isLast, peer.unopened.count < HostStreams.uncheckedLimit { peer.unopened.insert(request.turn) }
        checked.isLast = true
      }
      scheduler.handle(.run(checked), from: peer.host)
    case .failure(let refusal):
      // A loading map-server would ask again without a pause.
      let isPassing: Bool = refusal.isPassing && !request.blocks
      reject(request, of: peer, isPassing ? .unreachable(refusal.reason) : .refused(refusal.reason))
    }
  }

  private func reject(_ request: HomeRequest, of peer: Peer, _ outcome: SQLOutcome) {
    scheduler.handle(.release(turn: request.turn), from: peer.host)
    peer.host.reply(FromHome(id: request.id, outcome))
  }
}
