import SharedBook
import Testing
import Wire

/// Hosts in a line, so that every change has to be passed on.
private struct Hosts {
  var books: [Book]
  var syncs: [BookSync]
  var chance: Chance
  var now: UInt64 = 0
  var underWay: [(from: Int, to: Int, bytes: [UInt8])] = []

  init(_ count: Int, seed: UInt64) {
    books = Array(repeating: Book(), count: count)
    syncs = Array(repeating: BookSync(), count: count)
    chance = Chance(seed: seed)
  }

  func id(_ index: Int) -> HostID { HostID(rawValue: UInt64(index)) }
  mutating func draw(_ count: Int) -> Int { Int(chance.next() % UInt64(count)) }

  /// Returns the number of messages.
  @discardableResult
  mutating func second(losing percent: Int = 0) throws -> Int {
    now += Nanoseconds.seconds(1)
    for host in books.indices {
      let linked = [host - 1, host + 1].filter(books.indices.contains).map(id)
      for (peer, message) in syncs[host].due(books[host], among: linked, at: now) {
        underWay.append((host, Int(peer.rawValue), message.bytes))
      }
    }
    let sent = underWay
    underWay = []
    for (from, to, bytes) in sent where draw(100) >= percent {
      #expect(bytes.count < 256 << 10)
      let message = try bytes.withUnsafeBytes { try BookMessage($0) }
      if let answer = syncs[to].receive(message, from: id(from), into: &books[to]) {
        underWay.append((to, from, answer.bytes))
      }
    }
    return sent.count
  }

  mutating func restart(_ host: Int, with book: Book) {
    (books[host], syncs[host]) = (book, BookSync())
    for other in syncs.indices { syncs[other].linkDown(id(host)) }
    underWay.removeAll { $0.from == host || $0.to == host }
  }
}

@Suite struct BookTests {
  @Test func theOldestAliasSecretOutlastsNewHostsLostDisksAndARestore() throws {
    var hosts = Hosts(3, seed: 1)
    for (host, time) in [(0, 20), (1, 10), (2, 30)] {
      hosts.books[host].offer(aliasSecret: [UInt8(time)], drawnAt: UInt64(time))
    }
    for _ in 0..<3 { try hosts.second() }
    hosts.restart(1, with: Book())
    for host in 0..<3 { hosts.books[host].offer(aliasSecret: [40], drawnAt: 40) }
    for _ in 0..<3 { try hosts.second() }
    #expect(hosts.books.map(\.aliasSecret) == [[10], [10], [10]])
    #expect(hosts.books[0].restored(from: hosts.id(0), on: hosts.id(5)).aliasSecret == [10])
  }

  @Test(arguments: 1...40 as ClosedRange<UInt64>)
  func allCopiesAgreeAfterLossesAndRestartsAndThenFallSilent(seed: UInt64) throws {
    var hosts = Hosts(4, seed: seed)
    for _ in 0..<60 {
      let host = hosts.draw(4)
      switch hosts.draw(8) {
      case 0: hosts.restart(host, with: try Book(hosts.books[host].bytes))
      case 1: hosts.restart(host, with: Book())
      default:
        let (key, value, clock) = ("key\(hosts.draw(5))", [UInt8](repeating: 7, count: hosts.draw(3)), hosts.draw(4))
        hosts.books[host].set(key, to: value, at: UInt64(clock))
      }
      try hosts.second(losing: 30)
    }
    for _ in 0..<20 { try hosts.second() }
    #expect(Set(hosts.books.map(\.bytes)).count == 1 && !hosts.books[0].bytes.isEmpty)
    #expect(try hosts.second() == 0)
  }

  @Test func aLaterWriteWinsAlsoOnAHostWhoseClockIsBehind() throws {
    var hosts = Hosts(3, seed: 1)
    hosts.books[0].set("pin", to: [1], at: 9_000_000)
    for _ in 0..<5 { try hosts.second() }
    let old = hosts.books[0]
    hosts.books[2].set("pin", to: [], at: 5)
    hosts.restart(0, with: old)
    for _ in 0..<5 { try hosts.second() }
    #expect(hosts.books.allSatisfy { $0["pin"] == nil && $0.values(under: "").isEmpty })
  }

  @Test func aLargeBookTravelsInPiecesAndAnOversizedEntryIsRefused() throws {
    var hosts = Hosts(2, seed: 1)
    for number in 0..<5 {
      hosts.books[0].set("\(number)", to: [UInt8](repeating: 1, count: Book.Entry.valueLimit), at: 1)
    }
    for _ in 0..<12 { try hosts.second() }
    #expect(hosts.books[1].values(under: "").count == 5 && !hosts.books[0].hasOverflowed)
    hosts.books[0].set("0", to: [UInt8](repeating: 2, count: Book.Entry.valueLimit + 1), at: 2)
    #expect(hosts.books[0].hasOverflowed && hosts.books[0]["0"]?.first == 1)
  }

  @Test func aRestoredGameKeepsWhatTheOperatorHasChosen() {
    let (old, new, other) = (HostID(rawValue: 1), HostID(rawValue: 2), HostID(rawValue: 3))
    var book = Book()
    book.set(BookKey.pins + "1", to: Array(old.description.utf8), at: 1)
    book.set(BookKey.pins + "2", to: Array(other.description.utf8), at: 1)
    let rest = [
      BookKey.settings + "a", BookKey.backupSchedule, BookKey.backupResults, BookKey.operatorKey, BookKey.drains + "a",
    ]
    for key in rest { book.set(key, to: [1], at: 1) }
    let restored = book.restored(from: old, on: new)
    #expect(restored.values(under: "").map(\.name) == ["backup/schedule", "pin/1", "pin/2", "setting/a"])
    #expect(restored.values(under: BookKey.pins).map(\.value) == [new, other].map { Array($0.description.utf8) })
  }
}
