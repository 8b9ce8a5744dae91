package import Wire

/// What is wrong with the way to a peer.
package enum PathFault: Hashable, Sendable {
  /// The link goes through this relay, although no NAT requires that.
  case detour(HostID)
  /// Only datagrams go through a relay, although no NAT requires that. No player waits for those.
  case datagramDetour
  /// Handshakes get no answer, or a broken link cannot be replaced, not even through relays. The peer may be down.
  case cut
}

/// How long a link has kept this host waiting.
struct LinkSilence {
  /// A peer returns credit with its next upkeep.
  static let patience: UInt64 = UpkeepClock.interval * 3 / 2

  /// Since when the peer has owed credit, and said nothing.
  var since: UInt64?
  /// Since when that has lasted too long.
  var doubtedAt: UInt64?
}

/// Replaces a link whose path has broken, and returns it from its relay when the path works again.
///
/// Silence alone proves nothing, because the peer may have stalled. A handshake tells the two apart, and also finds a
/// relay. Both sides speak on their link after it, so a link that still stays silent is broken.
extension Channel {
  /// Lets TCP repeat a lost segment three times.
  private static let answerTime: UInt64 = Nanoseconds.milliseconds(1_500)
  /// A new link makes players re-enter, so a path that comes and goes must not cause one each time.
  private static let detourTime: UInt64 = Nanoseconds.seconds(60)
  /// These take three seconds.
  private static let triesOfCut: Int = 5

  package func pathFault(to host: HostID) -> PathFault? {
    guard let peer = peers.slot(of: host) else { return nil }
    if peers[peer].attempt.tries >= Channel.triesOfCut, peers[peer].attempt.phase == .asking { return .cut }
    if peers[peer].hasLostPath, peers[peer].wantsLink { return .cut }
    if let connection = peers[peer].link?.connection, let tunnel = tunnels.key(of: connection), !needsRelay(to: host) {
      return .detour(peers[tunnel.relay].host)
    }
    return peers[peer].path?.isRelayed == true && isReachable(host) && isReachable(self.host) ? .datagramDetour : nil
  }

  /// Whether the peer's link is silent, and no handshake has shown since that the peer runs.
  func needsSignOfLife(_ peer: Int) -> Bool {
    guard let doubtedAt = peers[peer].link?.link?.silence.doubtedAt else { return false }
    return peers[peer].current.map { sessions[$0].establishedAt < doubtedAt } ?? true
  }

  /// False if the link has ended.
  mutating func watchSilence(of stream: Stream, now: Now, into effects: inout ChannelEffects) -> Bool {
    let time = now.monotonic
    guard stream.link?.outlets.contains(where: { $0.credit < $0.channel.credit }) == true else { return true }
    var silence = stream.link?.silence ?? LinkSilence()
    let since = silence.since ?? time
    silence.since = since
    if silence.doubtedAt == nil, time &- since >= LinkSilence.patience { silence.doubtedAt = time }
    stream.link?.silence = silence
    guard silence.doubtedAt != nil else { return true }
    guard !needsSignOfLife(stream.peer), let current = peers[stream.peer].current else {
      seekSession(stream.peer, now: now, into: &effects)
      return true
    }
    let roundTrip = Nanoseconds.milliseconds(UInt64(peers[stream.peer].roundTrip ?? 0))
    guard time &- sessions[current].establishedAt >= Channel.answerTime + 2 * roundTrip else { return true }
    counters.add(.streamTimeouts)
    fail(stream, .timedOut, now: now, into: &effects)
    openWantedLink(stream.peer, now: now, into: &effects)
    return false
  }

  /// The opener of a link through a relay tries a direct one beside it, which replaces it only if it connects.
  mutating func leaveRelay(of stream: Stream, now: Now, into effects: inout ChannelEffects) {
    guard stream.isOpener, let connection = stream.connection, tunnels.key(of: connection) != nil else { return }
    guard peers[stream.peer].path?.isRelayed == false, !needsRelay(to: stream.host) else {
      stream.link?.detourNeededAt = now.monotonic
      return
    }
    guard let neededAt = stream.link?.detourNeededAt, now.monotonic &- neededAt >= Channel.detourTime else { return }
    stream.link?.detourNeededAt = now.monotonic
    announce(newLink(to: stream.peer, now: now), now: now, into: &effects)
  }
}
