package import RathenaProtocol

/// What has lately happened to players, for people: the last news about all of them together.
package struct PlayerDiary: Sendable {
  package enum News: Hashable, Sendable {
    /// From the char-server's list into the game.
    case entered(Reign)
    /// No map-server has him; a door keeps his socket.
    case limbo(LimboCause, from: Reign?)
    /// Another map-server serves him, or the same one again.
    case served(Reign?)
    /// He has logged in elsewhere while this reign had him.
    case takenOver(from: Reign)
    case left
  }

  package struct Entry: Hashable, Sendable {
    package let account: UInt32
    /// Wall time.
    package let at: UInt64
    package let news: News
  }

  package static let limit = 4_096

  /// Grows to `limit`, then the oldest place is used again.
  private var entries: [Entry] = []
  private var next = 0

  package init() {}

  package mutating func note(_ account: UInt32, _ news: News, at wall: UInt64) {
    let entry = Entry(account: account, at: wall, news: news)
    if entries.count < PlayerDiary.limit { entries.append(entry) } else { entries[next] = entry }
    next = (next + 1) % PlayerDiary.limit
  }

  /// Oldest first. A door that waits long says so more than once; that is one entry.
  package func entries(of account: UInt32) -> [Entry] {
    let ordered = entries.count < PlayerDiary.limit ? entries[...] : entries[next...] + entries[..<next]
    var found: [Entry] = []
    for entry in ordered where entry.account == account && entry.news != found.last?.news { found.append(entry) }
    return found
  }
}
