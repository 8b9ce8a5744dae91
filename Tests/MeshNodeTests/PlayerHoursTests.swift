import Control
import MeshNode
import SharedBook
import Testing
import Wire

@Suite struct PlayerHoursTests {
  /// The rows of the game's table, which only grow.
  private struct Database {
    private var rows: [String: UInt64] = [:]

    var total: UInt64 { rows.values.reduce(0, +) }

    mutating func write(_ write: PlayerHours.Write) {
      for row in write.rows {
        let key: String = "\(row.account) \(row.day) \(row.host) \(row.run)"
        rows[key] = max(rows[key] ?? 0, row.playerSeconds)
      }
    }
  }

  private let volunteer: HostID = HostID(rawValue: 1)
  private let stranger: HostID = HostID(rawValue: 2)

  private func at(_ second: UInt64) -> Now {
    Now(monotonic: Nanoseconds.seconds(second), wall: Nanoseconds.seconds(second))
  }

  private func count(_ hours: inout PlayerHours, at seconds: some Sequence<UInt64>, account: UInt32 = 2_000_001) {
    for second in seconds {
      hours.count([volunteer: 3, stranger: 1], now: at(second)) { $0 == volunteer ? account : nil }
    }
  }

  private func drain(_ book: inout Book, by hours: inout PlayerHours, into database: inout Database) {
    for _ in 0...2 * book.values(under: BookKey.hours).count {
      let write: PlayerHours.Write = hours.nextWrite(besides: book)
      database.write(write)
      hours.confirm(write, in: &book)
    }
    #expect(hours.nextWrite(besides: book).rows.isEmpty)
  }

  @Test func rowsAreTotalsByDayAndAccount() {
    var hours = PlayerHours(run: 7)
    func totals() -> Set<[UInt64]> {
      Set(hours.rows.map { [$0.day.seconds / 86_400, .init($0.account), $0.playerSeconds] })
    }
    // The pause before the last two is a stall.
    count(&hours, at: [86_385, 86_390, 86_395, 86_400, 90_000, 90_005], account: 8)
    count(&hours, at: [90_006], account: 9)
    #expect(totals() == [[0, 8, 30], [1, 8, 30], [1, 9, 3]])
    count(&hours, at: [2 * 86_400])
    #expect(totals() == [[1, 8, 30], [1, 9, 3]])
  }

  @Test func anOutageOfDaysAndARestoreLoseNothing() throws {
    var (hours, book, database) = (PlayerHours(run: 1), Book(), Database())
    for day: UInt64 in 0..<5 {
      count(&hours, at: day * 86_400...day * 86_400 + 10)
      hours.shelve(in: &book, now: at(day * 86_400 + 10))
    }
    (book, hours) = (try Book(book.bytes).restored(from: stranger, on: volunteer), PlayerHours(run: 2))
    drain(&book, by: &hours, into: &database)
    #expect(database.total == 5 * 30)
  }

  @Test func theNextHomeRepeatsWritesThatAFailoverHasUndone() {
    var (old, next, book, database) = (PlayerHours(run: 1), PlayerHours(run: 2), Book(), Database())
    count(&old, at: 0...10)
    old.confirm(old.nextWrite(besides: book), in: &book)
    old.shelve(in: &book, now: at(10))
    next.confirm(next.nextWrite(besides: book), in: &book)
    var third = PlayerHours(run: 3)
    drain(&book, by: &third, into: &database)
    #expect(database.total == 30)
  }

  @Test func aNewerPageSurvivesTheDeletionOfAnOlderOne() {
    var (door, bridge, doors, database) = (PlayerHours(run: 1), PlayerHours(run: 2), Book(), Database())
    count(&door, at: 0...5)
    door.shelve(in: &doors, now: at(5))
    var bridges: Book = doors
    count(&door, at: 6...10)
    door.shelve(in: &doors, now: at(10))
    drain(&bridges, by: &bridge, into: &database)
    for entry in doors.entries(under: "") { bridges.merge(entry) }
    drain(&bridges, by: &bridge, into: &database)
    #expect(database.total == 30)
  }

  @Test func manyRowsPassInMessagesThatFit() {
    let rows: [SummaryLine.Hours] = (UInt64(0)..<1_000).map {
      let id: String = HostID(rawValue: $0).description
      return .init(host: id, account: .max, day: Timestamp(seconds: 0), run: id, playerSeconds: 1_000_000_000)
    }
    var (hours, book, database) = (PlayerHours(run: .max), Book(), Database())
    PlayerHours.shelve(rows, as: "import", in: &book, now: at(1))
    let players = Dictionary(uniqueKeysWithValues: (UInt64(1)...500).map { (HostID(rawValue: $0), 1) })
    for second: UInt64 in 0...1 { hours.count(players, now: at(second)) { _ in .max } }
    #expect(JSONLine.encode(hours.nextWrite(besides: book).rows).count < 128 << 10)
    drain(&book, by: &hours, into: &database)
    #expect(database.total == 1_000 * 1_000_000_000 + 500)
  }
}
