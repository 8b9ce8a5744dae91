import Wire

/// Gets an accepted stream its connection: from the opener, from the acceptor or through a relay.
extension Channel {
  /// The acceptor has agreed to a stream of this host.
  mutating func route(_ stream: Stream, isAcceptorReachable: Bool, now: Now, into effects: inout ChannelEffects) {
    stream.phase = .connecting
    stream.progressAt = now.monotonic
    if !isAcceptorReachable { peers[stream.peer].isUnreachable = true }
    var routes = RoutePlan.routes(
      isOpenerReachable: mayBeReached(by: stream.peer), isAcceptorReachable: isAcceptorReachable)
    if stream.isLink, peers[stream.peer].link !== stream {
      // It is to replace a link through a relay.
      routes.removeAll { $0 == .tunnel }
    } else if peers[stream.peer].hasLostPath, peers[stream.peer].path?.isRelayed == true {
      routes.insert(.tunnel, at: 0)
    }
    stream.plan = RoutePlan(routes, roundTrip: peers[stream.peer].roundTrip ?? 0)
    keepRouting(stream, now: now, into: &effects)
  }

  func mayBeReached(by peer: Int) -> Bool { peers[peer].path.map(reachability.mayBeReached) ?? true }

  /// Begins the next attempt when one is over, and repeats the request to call back, which may be lost.
  mutating func keepRouting(_ stream: Stream, now: Now, into effects: inout ChannelEffects) {
    guard var plan = stream.plan else { return }
    if plan.isOver(at: now.monotonic) {
      abandonConnection(of: stream, into: &effects)
      plan.advance(at: now.monotonic)
      switch plan.current {
      case .direct:
        if !dial(stream, into: &effects) { plan.attemptFailed() }
      case .tunnel:
        let tunnel = openTunnel(to: stream.peer, skipping: plan.earlierTunnels, now: now)
        if let tunnel { streams.bind(stream, to: tunnel) } else { plan.attemptFailed() }
      case .callBack: break
      }
      stream.plan = plan
    }
    if plan.current == .callBack, let current = peers[stream.peer].current {
      sendControl(.callBack(stream.id), current, now: now, into: &effects)
    }
  }

  /// False if the peer has no address that this host may connect to.
  @discardableResult mutating func dial(_ stream: Stream, into effects: inout ChannelEffects) -> Bool {
    let path = peers[stream.peer].path
    guard let endpoint = path?.isRelayed == false ? path : peers[stream.peer].located, mayReach(endpoint) else {
      counters.add(.refusedTargets)
      return false
    }
    let connection = streams.newConnection()
    streams.bind(stream, to: connection)
    effects.connections.append(.connect(connection, to: endpoint))
    return true
  }

  mutating func abandonConnection(of stream: Stream, into effects: inout ChannelEffects) {
    guard let connection = stream.connection else { return }
    streams.unbind(stream)
    close(connection, reset: true, into: &effects)
  }
}
