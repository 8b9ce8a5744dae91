package import Control

/// The bridge's limits for the uploads of one host.
package struct UploadGate {
  package static let (eventBurst, crashBurst): (Int, Int) = (200, 20)
  /// In ticks, for one more event and one more crash of a volunteer.
  package static let refillPeriod: UInt64 = 10
  private static let bytesPerTick: Int = 2 * Upload.byteLimit

  private var bytes: Int = UploadGate.bytesPerTick
  private var events: Int = UploadGate.eventBurst
  private var crashes: Int = UploadGate.crashBurst
  private var droppedEvents: Int = 0
  /// By whether the upload had a crash.
  private var lastNumbers: [Bool: UInt64] = [:]

  package init() {}

  package mutating func tick(_ count: UInt64) {
    bytes = Self.bytesPerTick
    guard count % Self.refillPeriod == 0 else { return }
    (events, crashes) = (min(events + 1, Self.eventBurst), min(crashes + 1, Self.crashBurst))
  }

  /// Nil: the upload gets no receipt, so an honest host repeats it. A repetition comes back empty.
  package mutating func admit(_ body: [UInt8], from host: HostName, trusted: Bool, at now: Timestamp) -> Upload? {
    bytes -= max(body.count, 4 << 10)
    guard bytes >= 0, var upload = Upload(body, at: now) else { return nil }
    let hasCrash = upload.crash != nil
    guard lastNumbers[hasCrash] != upload.number else { return Upload(number: upload.number) }
    if hasCrash, !trusted {
      guard crashes > 0 else { return nil }
      crashes -= 1
    }
    lastNumbers[hasCrash] = upload.number
    upload.events = upload.events.compactMap { admit($0, from: host, trusted: trusted, at: now) }
    return upload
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
