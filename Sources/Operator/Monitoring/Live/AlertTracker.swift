package import Control

/// Turns warnings that come and go into one notice when a problem begins and one when it ends.
package struct AlertTracker: Sendable {
  /// Shorter problems, such as a refuted suspicion, are not worth a notification.
  package static let raiseAfter: Double = 5
  /// A problem that returns sooner counts as the same one.
  package static let resolveAfter: Double = 15

  private struct Key: Hashable, Sendable {
    let code: String
    let host: String?
    /// Tells apart warnings with the same code and host.
    var ordinal: Int = 0
  }

  private struct Alert: Sendable {
    var warning: Warning
    let firstSeen: Timestamp
    var lastSeen: Timestamp
    var raisedAs: Health?
  }

  private var alerts: [Key: Alert] = [:]

  package init() {}

  /// - Parameter isComplete: false while the node does not answer. A missing warning then proves nothing.
  package mutating func observe(_ warnings: [Warning], isComplete: Bool, at now: Timestamp) -> [Notice] {
    var notices: [Notice] = []
    var present: Set<Key> = []
    for warning in warnings where warning.health > .ok || warning.code == ErrorCode.firewallAlert.rawValue {
      var key = Key(code: warning.code, host: warning.subject?.id)
      while !present.insert(key).inserted { key.ordinal += 1 }
      var alert = alerts[key] ?? Alert(warning: warning, firstSeen: now, lastSeen: now)
      (alert.warning, alert.lastSeen) = (warning, now)
      let isNews = alert.raisedAs.map { warning.health > $0 } ?? true
      if isNews, abs(now.seconds(since: alert.firstSeen)) >= Self.raiseAfter {
        alert.raisedAs = warning.health
        notices.append(Notice(raising: warning, at: now))
      }
      alerts[key] = alert
    }
    var resolved: [Notice] = []
    for (key, alert) in alerts where !present.contains(key) {
      if alert.raisedAs == nil {
        alerts[key] = nil
      } else if !isComplete {
        alerts[key]?.lastSeen = now
      } else if abs(now.seconds(since: alert.lastSeen)) >= Self.resolveAfter {
        alerts[key] = nil
        resolved.append(Notice(resolving: alert.warning, at: now))
      }
    }
    return notices + resolved.sorted { $0.text < $1.text }
  }
}
