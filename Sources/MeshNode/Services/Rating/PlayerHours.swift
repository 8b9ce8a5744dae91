package import Control
package import SharedBook
package import Wire

/// Adds up the time that players spend on each host's map-servers, by day in UTC, and keeps it until the game's database
/// has it.
///
/// A row is a total, not an increment, under a name of this process. A repeated or late write therefore counts nothing
/// twice. Rows that this host cannot write wait in the shared book for whichever bridge can.
package struct PlayerHours {
  package struct Write {
    fileprivate let own: [Key: SummaryLine.Hours]
    fileprivate let page: Book.Entry?

    package var rows: [SummaryLine.Hours] {
      own.values + (page.flatMap { JSONLine.decode([SummaryLine.Hours].self, from: $0.value) } ?? [])
    }
  }

  fileprivate struct Key: Hashable {
    let host: HostID
    let account: UInt32
    let day: UInt64
  }

  private struct Tally {
    var nanoseconds: UInt64 = 0
    var writtenSeconds: UInt64 = 0

    var seconds: UInt64 { nanoseconds / Nanoseconds.seconds(1) }
    var unwrittenSeconds: UInt64 { seconds - writtenSeconds }
  }

  /// Rows in an entry of the book. Two pages fit into a message for `mesh-logs`.
  private static let pageSize: Int = 400
  /// Older rows are in the database or in the book.
  private static let daysKept: UInt64 = 2
  /// After a longer pause this process stood still.
  private static let longestStep: UInt64 = Nanoseconds.seconds(15)

  private let run: String
  private var tallies: [Key: Tally] = [:]
  private var lastCount: UInt64?
  private var unshelvedDays: Set<UInt64> = []
  private var writtenPage: Book.Entry?

  /// - Parameter run: differs for each start of each node.
  package init(run: UInt64) { self.run = HostID(rawValue: run).description }

  package var rows: [SummaryLine.Hours] { tallies.map(row).sorted { ($0.day, $0.host) < ($1.day, $1.host) } }

  /// - Parameter contributor: a host's account in the game; nil if its certificate is unknown.
  package mutating func count(_ players: [HostID: Int], now: Now, contributor: (HostID) -> UInt32?) {
    let (step, day) = (lastCount.map { now.monotonic &- $0 } ?? 0, now.wallSeconds / 86_400)
    lastCount = now.monotonic
    tallies = tallies.filter { $0.key.day + PlayerHours.daysKept > day }
    guard step <= PlayerHours.longestStep else { return }
    for (host, count) in players {
      guard let account = contributor(host) else { continue }
      tallies[Key(host: host, account: account, day: day), default: Tally()].nanoseconds += step * UInt64(count)
      unshelvedDays.insert(day)
    }
  }

  package func nextWrite(besides book: Book) -> Write {
    let due = tallies.filter { $0.value.unwrittenSeconds > 0 }
      .sorted { $0.value.unwrittenSeconds > $1.value.unwrittenSeconds }.prefix(PlayerHours.pageSize)
    return Write(
      own: Dictionary(uniqueKeysWithValues: due.map { ($0.key, row($0.key, $0.value)) }),
      page: book.entries(under: BookKey.hours).first { !$0.value.isEmpty })
  }

  /// A page leaves the book after its second write, because a failover of home may undo the latest one.
  package mutating func confirm(_ write: Write, in book: inout Book) {
    for (key, row) in write.own { tallies[key]?.writtenSeconds = row.playerSeconds }
    // The lowest stamp that deletes this version loses against a newer one that is still under way.
    if let page = write.page, page == writtenPage, book[page.key] == page.value { book.set(page.key, to: [], at: 0) }
    writtenPage = write.page
  }

  /// Puts the rows into the book, the written ones too, for the same reason.
  package mutating func shelve(in book: inout Book, now: Now) {
    for day in unshelvedDays {
      PlayerHours.shelve(rows.filter { $0.day.seconds / 86_400 == day }, as: "\(run)/\(day)", in: &book, now: now)
    }
    unshelvedDays = []
  }

  package static func shelve(_ rows: [SummaryLine.Hours], as name: String, in book: inout Book, now: Now) {
    for start in stride(from: 0, to: rows.count, by: pageSize) {
      let page: [UInt8] = JSONLine.encode(Array(rows[start...].prefix(pageSize)))
      book.set("\(BookKey.hours)\(name)/\(start)", to: page, at: now.wall / 1_000_000)
    }
  }

  private func row(_ key: Key, _ tally: Tally) -> SummaryLine.Hours {
    SummaryLine.Hours(
      host: key.host.description, account: key.account, day: Timestamp(seconds: key.day * 86_400), run: run,
      playerSeconds: tally.seconds)
  }
}
