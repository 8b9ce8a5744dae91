package import Control

/// The node's events and the dashboard's notices, in one sequence.
package struct Journal: Sendable {
  package static let limit: Int = 4_096
  private static let notableLimit: Int = 100
  /// Harmless events that the page lists beside the problems.
  private static let milestones: Set<String> = [
    "node.started", "member.alive", "member.left", "member.revoked", "member.refuted", "control.change",
    "world.activated", "shard.served", "bridge.active", "char-server.linked", "drill", "firewall.released",
    "firewall.recalled", "firewall.returned", "call.refused",
  ]

  private var events: [EventReport] = []
  /// For the page, newest first. Routine events cannot displace these.
  package private(set) var notable: [EventReport] = []
  package private(set) var lastSequence: UInt64

  /// Numbering starts at the time in microseconds, so numbers also rise across restarts.
  package init(at start: Timestamp) { lastSequence = start.nanoseconds / 1_000 }

  package mutating func append(_ news: [EventReport]) {
    for var event in news {
      lastSequence += 1
      event.sequence = lastSequence
      events.append(event)
      // The page shows alerts and failovers in panels of their own.
      let isNotice = Notice.Event(rawValue: event.name.rawValue) != nil
      if !isNotice, event.health > .ok || Self.milestones.contains(event.name.rawValue) { notable.insert(event, at: 0) }
    }
    events.removeFirst(max(0, events.count - Self.limit))
    notable.removeLast(max(0, notable.count - Self.notableLimit))
  }

  /// `hasGap` is true if events after `sequence` are no longer kept, or the number is not one of this journal.
  package func events(after sequence: UInt64) -> (events: [EventReport], hasGap: Bool) {
    guard sequence <= lastSequence else { return (events, true) }
    let wanted = lastSequence - sequence
    return (events.suffix(Int(clamping: wanted)), wanted > events.count)
  }
}
