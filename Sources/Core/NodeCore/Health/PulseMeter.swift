package import RathenaDoor
package import RathenaMapHost
import RathenaProtocol
package import Wire

/// Finds the players, map-servers and owners that keep this host waiting.
///
/// It counts ticks instead of time, so a node that has stalled does not blame others.
package struct PulseMeter: Sendable {
  /// At a wait's third tick, two seconds have passed.
  private static let patience: Int = 3

  /// Ticks so far: by account, by shard with the same count of answers, and by owner since its last echo.
  private var waiting: [UInt32: Int] = [:]
  private var quiet: [ShardID: (answers: UInt64, ticks: Int)] = [:]
  private var unanswered: [HostID: Int] = [:]

  package init() {}

  /// Once a second. Returns the owners that must be asked for an echo.
  package mutating func tick(guests: [DoorGuest], links: [LinkSight], echoes: (HostID) -> Bool) -> [HostID] {
    let before = self
    self = PulseMeter()
    for guest in guests where !guest.isServed || guest.awaitsBridge {
      waiting[guest.player.account] = before.waiting[guest.player.account, default: 0] + 1
    }
    for link in links where link.isOwner && link.state == .serving {
      let ticks = before.quiet[link.reign.shard].map { $0.answers == link.answeredPings ? $0.ticks : 0 } ?? 0
      quiet[link.reign.shard] = (link.answeredPings, ticks + 1)
    }
    for owner in Set(guests.lazy.filter(\.isServed).compactMap(\.reign?.host)) where echoes(owner) {
      unanswered[owner] = before.unanswered[owner, default: 0] + 1
    }
    return unanswered.keys.sorted()
  }

  package mutating func noteEcho(from owner: HostID) { unanswered[owner] = nil }

  package func pulse(guests: [DoorGuest], links: [LinkSight], mayAct: (ShardID) -> Bool) -> HostPulse {
    func isLong(_ ticks: Int?) -> Bool { ticks ?? 0 >= PulseMeter.patience }
    var reached = guests.filter { !$0.isServed || !isLong($0.reign.flatMap { unanswered[$0.host] }) }
    for index in reached.indices where reached[index].awaitsBridge && isLong(waiting[reached[index].player.account]) {
      reached[index].isServed = false
    }
    var pulse = HostPulse(play: PlayReport(guests: reached, links: links) { mayAct($0) && !isLong(quiet[$0]?.ticks) })
    pulse.cutOff = UInt16(clamping: guests.count - reached.count)
    pulse.overdue = UInt16(clamping: reached.count { !$0.isServed && isLong(waiting[$0.player.account]) })
    return pulse
  }
}
