package import Control

/// The bridge's limits for the uploads of one host. What it admits is cut to size, and has no time later than `now`.
package struct UploadGate {
  package static let (eventBurst, crashBurst): (Int, Int) = (200, 20)
  /// In ticks, for one more event and one more crash of a volunteer.
  package static let refillPeriod: UInt64 = 10

  private var events: Int = UploadGate.eventBurst
  private var crashes: Int = UploadGate.crashBurst
  private var droppedEvents: Int = 0

  package init() {}

  package mutating func tick(_ count: UInt64) {
    guard count % Self.refillPeriod == 0 else { return }
    (events, crashes) = (min(events + 1, Self.eventBurst), min(crashes + 1, Self.crashBurst))
  }

  /// Nil: the host has to repeat it later.
  package mutating func admit(_ upload: CrashUpload, trusted: Bool, at now: Timestamp) -> CrashReport? {
    guard trusted || crashes > 0 else { return nil }
    crashes = max(0, crashes - 1)
    var crash: CrashReport = upload.crash.bounded
    crash.at = min(crash.at, now)
    return crash
  }

  package mutating func admit(_ upload: TextUpload, from host: HostName, trusted: Bool, at now: Timestamp) -> TextUpload
  {
    let lines: [ConsoleEntry] = upload.lines.map { sent in
      var line: ConsoleEntry = sent
      line.at = min(line.at, now)
      return line.bounded
    }
    return TextUpload(
      lines: lines, events: upload.events.compactMap { admit($0.bounded, from: host, trusted: trusted, at: now) })
  }

  /// The text names the host, so that no reader takes a host's word for the bridge's.
  private mutating func admit(_ sent: EventReport, from host: HostName, trusted: Bool, at now: Timestamp)
    -> EventReport?
  {
    guard trusted || events > 0 else {
      droppedEvents += 1
      return nil
    }
    var event = sent
    (event.at, event.origin, event.subject) = (now, host, host)
    event.text = "\(host.shown) reports\(now.seconds(since: sent.at) > 5 ? " of \(sent.at)" : ""): \(sent.text)"
    if droppedEvents > 0 { event.text += " (\(Plural.of(droppedEvents, "earlier event")) left out)" }
    (events, droppedEvents) = (max(0, events - 1), 0)
    return event
  }
}
