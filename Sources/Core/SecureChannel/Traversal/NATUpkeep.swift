package import Wire

/// What a host does to learn that it is behind a NAT, and to stay reachable if it is.
extension Channel {
  /// Some routers forget an idle UDP flow after 30 s.
  private static let mappingInterval: UInt64 = Nanoseconds.seconds(15)
  private static let directPathInterval: UInt64 = Nanoseconds.seconds(20)

  /// Whether peers can open connections to this host. Nil until one has tried.
  package var acceptsConnections: Bool? { reachability.isReachable }

  package func isReachable(_ host: HostID) -> Bool {
    host == self.host
      ? reachability.isReachable != false : peers.slot(of: host).map { !peers[$0].isUnreachable } ?? true
  }

  /// The hosts that could relay for this one now, best first.
  package func relays(now: Now) -> [HostID] { relays(for: nil, now: now).map { peers[$0].host } }

  /// Neither side can connect to the other, as far as this host knows.
  package func needsRelay(to host: HostID) -> Bool {
    peers.slot(of: host).map { peers[$0].isUnreachable && !mayBeReached(by: $0) } ?? false
  }

  mutating func keepTraversal(now: Now, into effects: inout ChannelEffects) {
    for connection in dialBacks.expire(at: now.monotonic) { close(connection, reset: true, into: &effects) }
    checkReachability(now: now, into: &effects)
    keepTunnels(now: now, into: &effects)
    let isBehindNAT = acceptsConnections == false
    if isBehindNAT || !anchors.isEmpty { chooseAnchors(isBehindNAT ? Channel.relayCount : 0, now: now, into: &effects) }
    for peer in peers.indices where peers[peer].isUp {
      guard let current = peers[peer].current, let path = peers[peer].path else { continue }
      if path.isRelayed {
        tryDirectPath(to: peer, current, now: now, into: &effects)
      } else if isBehindNAT, now.monotonic &- sessions[current].lastSentAt >= Channel.mappingInterval {
        // No answer is expected, so none is missed.
        let unanswered = sessions[current].unanswered
        sendEmpty(current, now: now, into: &effects)
        sessions[current].unanswered = unanswered
      }
    }
  }

  /// Both peers do this, which opens a path through many pairs of NATs.
  private mutating func tryDirectPath(to peer: Int, _ slot: Int, now: Now, into effects: inout ChannelEffects) {
    guard now.monotonic >= peers[peer].directPathDueAt, let address = peers[peer].located, mayReach(address) else {
      return
    }
    peers[peer].directPathDueAt = now.monotonic + Channel.directPathInterval
    challenge(peer, slot, at: address, now: now, into: &effects)
  }

  /// Keeps links to the best relays. All hosts rank relays alike, so any two behind NAT share one.
  private mutating func chooseAnchors(_ count: Int, now: Now, into effects: inout ChannelEffects) {
    let candidates = peers.indices.filter { peers[$0].mayRelay && peers[$0].isUp && peers[$0].path?.isRelayed == false }
    let chosen = Array(ranked(relays: candidates, now: now).prefix(count))
    for peer in anchors where !chosen.contains(peer) { peers[peer].isAnchor = false }
    for peer in chosen { peers[peer].isAnchor = true }
    anchors = chosen
  }

  // MARK: Dialling back

  private mutating func checkReachability(now: Now, into effects: inout ChannelEffects) {
    reachability.expire(at: now.monotonic)
    for side in [Reachability.Side.internet, .local] where reachability.wantsCheck(from: side, at: now.monotonic) {
      let witnesses = peers.indices.filter { peer in
        guard peers[peer].isUp, let path = peers[peer].path else { return false }
        return !path.isRelayed && Reachability.Side(path) == side
      }
      guard !witnesses.isEmpty else { continue }
      reachability.begin(
        with: witnesses[chance.below(witnesses.count)], from: side, token: entropy.u64(), at: now.monotonic)
    }
    if let (peer, token) = reachability.request, let current = peers[peer].current, let path = peers[peer].path {
      sendPath(PathFrame(operation: .dialBack, token: token), current, to: path, now: now, into: &effects)
    }
    guard let isReachable = acceptsConnections, isReachable != toldReachable else { return }
    toldReachable = isReachable
    effects.events.append(.reachability(isReachable))
  }

  /// Only the peer's proven IP address is dialled, at the port that gossip names: a router may send from another one.
  mutating func dialBack(_ peer: Int, _ slot: Int, token: UInt64, now: Now, into effects: inout ChannelEffects) {
    guard let path = peers[peer].path, !path.isRelayed, mayReach(path) else { return }
    if !dialBacks.has(token, of: peer) {
      guard dialBacks.hasRoom(for: peer) else { return counters.add(.dialBacksRefused) }
      let connection = streams.newConnection()
      dialBacks.add(connection, for: peer, token: token, at: now.monotonic)
      let located = peers[peer].located.flatMap { $0.withPort(0) == path.withPort(0) ? $0 : nil }
      effects.connections.append(.connect(connection, to: located ?? path))
    }
    sendPath(PathFrame(operation: .dialling, token: token), slot, to: path, now: now, into: &effects)
  }

  /// The token has the form of a preface, with a sequence number that no stream has.
  mutating func sendToken(_ token: UInt64, on connection: ConnectionID, now: Now, into effects: inout ChannelEffects) {
    let preface = effects.buffer.append(maximum: StreamKeys.prefaceSize) { writer in
      StreamID(sequence: 0, random: token).write(into: &writer)
      writer.zeros(writer.room)
    }
    if let preface { write(preface, on: connection, now: now, into: &effects) }
    close(connection, reset: false, into: &effects)
  }

  mutating func takeToken(from preface: [UInt8], now: Now) -> Bool {
    let id = try? preface.withReadable { bytes throws(WireError) in
      var reader = Reader(bytes)
      return try StreamID(&reader)
    }
    guard let id, id.sequence == 0 else { return false }
    if reachability.arrived(id.random, at: now.monotonic) { return true }
    guard let peer = peers.indices.first(where: { peers[$0].dialToken == id.random }) else { return false }
    peers[peer].contact.dialledAt = now.monotonic
    return true
  }
}
