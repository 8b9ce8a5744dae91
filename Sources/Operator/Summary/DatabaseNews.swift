/// What is said about the database: when it fails, when the reason is another one, every ten minutes while it goes on, and
/// when it works again. One that comes and goes is not worth a line each time.
package struct DatabaseNews {
  static let repeatAfter = 600.0
  static let shortestPause = 10.0

  /// Since when nothing was written.
  private var since: Moment?
  private var last: (reason: String, at: Moment)?
  /// People wait to hear that it works again.
  private var isAwaited = false

  package init() {}

  /// `nil`: nothing new.
  package mutating func failed(_ reason: String, retryAfter seconds: Double, now: Moment) -> String? {
    since = since ?? now
    if let last {
      let pause = now.seconds(since: last.at)
      let isNews = pause >= DatabaseNews.shortestPause && (!isAwaited || last.reason != reason)
      guard isNews || pause >= DatabaseNews.repeatAfter else { return nil }
    }
    last = (reason, now)
    isAwaited = true
    let tries = seconds < Backoff.longest ? "next try in \(Int(seconds)) s, then less often" : "a try every minute"
    return "summaries are not written: \(reason); \(tries)"
  }

  package mutating func worked(dropped: UInt64, now: Moment) -> String? {
    defer {
      since = nil
      isAwaited = false
    }
    guard isAwaited, let since else { return nil }
    let span = Int(now.seconds(since: since).rounded(.up))
    let loss = dropped == 0 ? "nothing is missing" : "\(dropped) measurements of that time are missing"
    return "summaries are written again after \(span) s; \(loss)"
  }
}

/// Seconds to wait before the next try: twice as long each time, up to a minute.
package struct Backoff {
  package static let longest = 60.0
  private var next = 1.0

  package init() {}

  package mutating func pause() -> Double {
    defer { next = min(next * 2, Backoff.longest) }
    return next
  }
}
