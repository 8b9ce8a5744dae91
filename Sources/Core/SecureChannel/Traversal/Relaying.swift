import Wire

/// Carries datagrams and streams over the links of a third host, and does the same for others.
extension Channel {
  /// How many relays a host behind NAT keeps links to, and how many get a copy of a repeated HELLO or RESPONSE.
  static let relayCount: Int = 3

  // MARK: Choosing

  /// Linked hosts that may relay to a peer, best first.
  func relays(for peer: Int?, now: Now) -> [Int] {
    let linked = streams.streams.lazy.filter(\.isLink).map(\.peer).filter {
      $0 != peer && peers[$0].mayRelay && relayLink(to: $0) != nil
    }
    return Array(ranked(relays: Array(Set(linked)), now: now).prefix(Channel.relayCount))
  }

  /// Hosts that answer come first, and among those the operator's own.
  func ranked(relays: [Int], now: Now) -> [Int] {
    relays.compactMap { peer in
      roster.certificate(of: peers[peer].host).map {
        (peer: peer, rank: (isSilent(peer, now: now) ? 1 : 0, $0.trustClass, peers[peer].host))
      }
    }.sorted { $0.rank < $1.rank }.map(\.peer)
  }

  private func isSilent(_ peer: Int, now: Now) -> Bool {
    peers[peer].linkFailures > 2 || peers[peer].link?.link?.silence.doubtedAt != nil
      || peers[peer].current.map { sessions[$0].isDoubtful(at: now.monotonic) } ?? true
  }

  /// Tunnels are not nested.
  private func relayLink(to peer: Int) -> Stream? {
    guard peers.indices.contains(peer), let link = peers[peer].link,
      link.link?.isUp == true, let connection = link.connection, tunnels.key(of: connection) == nil
    else { return nil }
    return link
  }

  // MARK: Out

  /// False without a link, or if the link is full.
  private mutating func send(_ frame: RelayFrame, over peer: Int) -> Bool {
    guard let link = relayLink(to: peer) else { return false }
    return frame.bytes.withUnsafeBytes { enqueue($0, on: frame.channel, of: link, isSecret: true) }
  }

  mutating func transmit(
    _ message: MessageRange, to peer: Int, through relays: [Int], now: Now, into effects: inout ChannelEffects
  ) {
    for relay in relays {
      transmit(message, to: RelayedAddress(host: peers[peer].host, relay: relay).endpoint, now: now, into: &effects)
    }
  }

  mutating func relay(_ datagram: UnsafeRawBufferPointer, to address: RelayedAddress, now: Now) {
    var relay = address.relay
    if relayLink(to: relay) == nil || isSilent(relay, now: now) {
      relay = relays(for: peers.slot(of: address.host), now: now).first ?? relay
    }
    if !send(RelayFrame(.toRelay, address.host, .datagram(datagram)), over: relay) { counters.add(.droppedRelayed) }
  }

  @discardableResult private mutating func send(_ operation: RelayFrame.TunnelOperation, _ key: Tunnels.Key) -> Bool {
    send(RelayFrame(.toRelay, key.host, .tunnel(key.id, operation)), over: key.relay)
  }

  /// Nil if no relay is linked.
  mutating func openTunnel(to peer: Int, skipping tried: Int, now: Now) -> ConnectionID? {
    var relays = relays(for: peer, now: now)
    // The relay that carries the session is known to reach the peer.
    if let known = peers[peer].path.flatMap(RelayedAddress.init)?.relay, let place = relays.firstIndex(of: known),
      !isSilent(known, now: now)
    {
      relays.swapAt(0, place)
    }
    guard !relays.isEmpty else { return nil }
    let key = Tunnels.Key(relay: relays[tried % relays.count], host: peers[peer].host, id: entropy.u64())
    guard send(.open, key) else { return nil }
    let connection = streams.newConnection()
    tunnels.add(connection, key)
    return connection
  }

  /// On a TCP connection or a tunnel.
  mutating func write(
    _ message: MessageRange, on connection: ConnectionID, now: Now, into effects: inout ChannelEffects
  ) {
    guard let key = tunnels.key(of: connection) else { return effects.connections.append(.write(connection, message)) }
    tunnels.sent(message.count, on: connection, at: now.monotonic)
    // The gap ends the stream: its next chunk does not open, or the acknowledgement never comes.
    if !send(.data(UnsafeRawBufferPointer(effects.buffer.bytes(of: message))), key) { counters.add(.droppedRelayed) }
  }

  mutating func close(_ connection: ConnectionID, reset: Bool, into effects: inout ChannelEffects) {
    guard let key = tunnels.key(of: connection) else {
      return effects.connections.append(.close(connection, reset: reset))
    }
    tunnels.remove(connection)
    send(.close, key)
  }

  private mutating func acknowledge(on connection: ConnectionID) {
    let owed = tunnels.takeOwed(on: connection)
    if owed > 0, let key = tunnels.key(of: connection) { send(.acknowledge(UInt32(clamping: owed)), key) }
  }

  mutating func keepTunnels(now: Now, into effects: inout ChannelEffects) {
    for connection in tunnels.all {
      guard let key = tunnels.key(of: connection) else { continue }
      if relayLink(to: key.relay) == nil || tunnels.isStalled(connection, at: now.monotonic) {
        close(connection, reset: true, into: &effects)
        connectionClosed(connection, now: now, into: &effects)
      } else {
        acknowledge(on: connection)
      }
    }
  }

  // MARK: In

  /// After the read that brought them, because tunnels open their chunks in the same buffer as links.
  mutating func receiveRelayFrames(now: Now, into effects: inout ChannelEffects) {
    guard !relayFrames.isEmpty else { return }
    let frames = relayFrames
    relayFrames.removeAll()
    for (peer, channel, body) in frames {
      returnCredit(channel, body.count, to: peers[peer].host, now: now, into: &effects)
      // A link through a tunnel, or one that has just ended.
      guard let link = relayLink(to: peer) else { continue }
      body.withUnsafeBytes { bytes in
        guard let frame = try? RelayFrame(bytes), frame.channel == channel, frame.host != host,
          frame.host != peers[peer].host
        else {
          fail(link, .connectionLost, now: now, into: &effects)
          return score(peer, .badStream, now: now, into: &effects)
        }
        switch (frame.leg, frame.content) {
        case (.toRelay, _): forward(frame, from: link)
        case (.fromRelay, .datagram(let datagram)):
          // Deliveries point into the datagram, so it must last for the turn.
          guard let copy = effects.buffer.append(datagram) else { return counters.add(.droppedBuffer) }
          let source = RelayedAddress(host: frame.host, relay: peer).endpoint
          receive(effects.buffer.bytes(of: copy), from: source, now: now, into: &effects)
        case (.fromRelay, .tunnel(let id, let operation)):
          follow(operation, Tunnels.Key(relay: peer, host: frame.host, id: id), now: now, into: &effects)
        }
      }
    }
  }

  private mutating func forward(_ frame: RelayFrame, from link: Stream) {
    if let target = peers.slot(of: frame.host), send(RelayFrame(.fromRelay, link.host, frame.content), over: target) {
      return counters.add(.framesRelayed)
    }
    counters.add(.relayRefused)
    guard case .tunnel(let id, let operation) = frame.content else { return }
    if case .close = operation { return }
    _ = send(RelayFrame(.fromRelay, frame.host, .tunnel(id, .close)), over: link.peer)
  }

  private mutating func follow(
    _ operation: RelayFrame.TunnelOperation, _ key: Tunnels.Key, now: Now, into effects: inout ChannelEffects
  ) {
    guard let connection = tunnels.connection(of: key) else {
      if case .open = operation { acceptTunnel(key, now: now, into: &effects) }
      return
    }
    switch operation {
    case .open: break
    case .data(let bytes):
      if tunnels.received(bytes.count, on: connection) { acknowledge(on: connection) }
      receive(bytes, on: connection, now: now, into: &effects)
    case .acknowledge(let count):
      guard let inFlight = tunnels.acknowledged(Int(count), on: connection, at: now.monotonic) else { fallthrough }
      if count == 0 {
        connectionIsUp(connection, now: now, into: &effects)
      } else {
        connectionDrained(connection, leaving: inFlight, now: now, into: &effects)
      }
    case .close:
      tunnels.remove(connection)
      connectionClosed(connection, now: now, into: &effects)
    }
  }

  /// The relay only claims the source. The preface proves it.
  private mutating func acceptTunnel(_ key: Tunnels.Key, now: Now, into effects: inout ChannelEffects) {
    guard streams.streams.contains(where: { $0.host == key.host && $0.phase == .expected }) else {
      send(.close, key)
      return
    }
    let connection = streams.newConnection()
    tunnels.add(connection, key)
    send(.acknowledge(0), key)
    accept(connection, source: key.host.rawValue, now: now, into: &effects)
  }
}
