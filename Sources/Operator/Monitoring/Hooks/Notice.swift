package import Control

/// Something that hooks are told.
package struct Notice: Encodable, Hashable, Sendable {
  package enum Event: String, Encodable, Sendable {
    case raised = "alert.raised"
    case resolved = "alert.resolved"
    case failover
    case test
  }

  package let event: Event
  package let at: Timestamp
  package let health: Health
  package let text: String
  package var code: String?
  package var host: HostName?
  /// What to run next.
  package var command: String?

  package init(_ event: Event, at: Timestamp, health: Health, text: String) {
    self.event = event
    self.at = at
    self.health = health
    self.text = text
  }

  init(raising warning: Warning, at: Timestamp) {
    self.init(.raised, at: at, health: warning.health, text: warning.sentenceWithEffect)
    (code, host, command) = (warning.code, warning.subject, warning.command)
  }

  init(resolving warning: Warning, at: Timestamp) {
    self.init(.resolved, at: at, health: .ok, text: warning.sentence)
    (code, host) = (warning.code, warning.subject)
  }

  init(_ failover: Failover, at: Timestamp) {
    self.init(.failover, at: at, health: .degraded, text: failover.sentence)
    host = failover.from
  }

  var report: EventReport {
    var report = EventReport(
      sequence: 0, at: at, name: EventName(rawValue: event.rawValue), health: health, subject: host, text: text)
    report.code = code
    return report
  }
}
