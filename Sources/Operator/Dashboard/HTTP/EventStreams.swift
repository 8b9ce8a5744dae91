import Control
import Monitoring

/// Produces the server-sent events of one client.
protocol FrameSource: Sendable {
  /// Empty if there is nothing new.
  mutating func take() -> [UInt8]
}

/// The sections of the page.
struct SectionSource: FrameSource {
  private let feed: Feed
  private var version: Int = 0

  init(feed: Feed) { self.feed = feed }

  mutating func take() -> [UInt8] { feed.frames(after: &version) }
}

/// The journal, for other tools.
struct JournalSource: FrameSource {
  /// Keeps the connection open through proxies, and reveals a client that has gone.
  private static let keepAlive: Duration = .seconds(2)

  private let board: Board
  private var after: UInt64
  private var wroteAt: ContinuousClock.Instant?

  init(board: Board, after: UInt64) {
    self.board = board
    self.after = after
  }

  mutating func take() -> [UInt8] {
    let journal = board.monitor.journal
    let (events, hasGap) = journal.events(after: after)
    var frames = hasGap ? serverSentEvent("gap", ["after": after]) : []
    after = journal.lastSequence
    for event in events { frames += serverSentEvent(nil, id: event.sequence, event) }
    if frames.isEmpty, wroteAt.map({ .now - $0 >= Self.keepAlive }) ?? true { frames = Array(":\n\n".utf8) }
    if !frames.isEmpty { wroteAt = .now }
    return frames
  }
}
