package import Control

/// A host's reports until the bridge has them. A crash never waits behind text.
package struct UploadQueue {
  package static let (lineLimit, eventLimit, crashLimit): (Int, Int, Int) = (2_000, 500, 20)
  /// In ticks.
  private static let pauses: ClosedRange<Int> = 2...30
  /// More than the JSON around a line or an event.
  private static let overhead: Int = 400

  private struct Flight {
    let upload: Upload
    var pause: Int = UploadQueue.pauses.lowerBound
    var wait: Int = UploadQueue.pauses.lowerBound
  }

  private var lines: [ConsoleEntry] = []
  /// By shard.
  private var gaps: [String: ConsoleEntry] = [:]
  private var events: [EventReport] = []
  private var crashes: [CrashReport] = []
  private var flights: [Flight] = []
  private var lastNumber: UInt64

  package init(at start: Timestamp) { lastNumber = start.nanoseconds / 1_000 }

  package mutating func add(_ news: [ConsoleEntry]) {
    // A start's errors must not delay the lines of play.
    for line in news {
      if lines.count < (line.wasServing ? Self.lineLimit : Self.lineLimit / 10) {
        lines.append(line)
      } else {
        let old = gaps[line.shard]
        gaps[line.shard] = .gap(
          of: (old?.count ?? 0) &+ line.count, shard: line.shard, at: line.at,
          wasServing: line.wasServing || old?.wasServing == true)
      }
    }
  }

  /// Leaves out what the bridge sees for itself, and the routine of links.
  package mutating func add(_ news: [EventReport]) {
    let own = news.filter { event in
      let name = event.name.rawValue
      return event.origin == nil && !name.hasPrefix("member.") && !(name.hasPrefix("peer.") && event.health == .ok)
    }
    events = (events + own.map(\.bounded)).suffix(Self.eventLimit)
  }

  package mutating func add(_ crash: CrashReport) { crashes = (crashes + [crash]).suffix(Self.crashLimit) }

  package mutating func acknowledge(_ receipt: [UInt8]) { flights.removeAll { $0.upload.receipt == receipt } }

  /// Once a second while the bridge can be reached. Returns what to send.
  package mutating func tick() -> [Upload] {
    var due: [Upload] = []
    for index in flights.indices {
      flights[index].wait -= 1
      guard flights[index].wait == 0 else { continue }
      flights[index].pause = min(2 * flights[index].pause, Self.pauses.upperBound)
      flights[index].wait = flights[index].pause
      due.append(flights[index].upload)
    }
    return due + [nextCrash(), nextText()].compactMap(\.self)
  }

  package mutating func nextCrash() -> Upload? {
    guard !crashes.isEmpty, flights.allSatisfy({ $0.upload.crash == nil }) else { return nil }
    var upload = Upload(number: lastNumber + 1)
    upload.crash = crashes.removeFirst()
    return launch(upload)
  }

  private mutating func nextText() -> Upload? {
    guard !lines.isEmpty || !events.isEmpty, flights.allSatisfy({ $0.upload.crash != nil }) else { return nil }
    var (upload, room) = (Upload(number: lastNumber + 1), Upload.byteLimit - Self.overhead)
    // JSON at most doubles text without control characters.
    func fits(_ text: String) -> Bool {
      room -= 2 * text.utf8.count + Self.overhead
      return room >= 0
    }
    upload.events = Array(events.prefix { fits($0.text) })
    upload.lines = Array(lines.prefix { fits($0.text) })
    events.removeFirst(upload.events.count)
    lines.removeFirst(upload.lines.count)
    if lines.count < Self.lineLimit { (lines, gaps) = (lines + gaps.values.sorted { $0.shard < $1.shard }, [:]) }
    return launch(upload)
  }

  private mutating func launch(_ upload: Upload) -> Upload {
    lastNumber = upload.number
    flights.append(Flight(upload: upload))
    return upload
  }
}
