package import Control

/// A host's console lines and events until they are sent to the bridge.
package struct UploadQueue {
  package static let (lineLimit, eventLimit): (Int, Int) = (2_000, 500)
  /// More than the JSON around a line or an event.
  private static let overhead: Int = 400

  private var lines: [ConsoleEntry] = []
  /// By shard.
  private var gaps: [String: ConsoleEntry] = [:]
  private var events: [EventReport] = []

  package init() {}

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

  /// Takes as much as fits into one upload.
  package mutating func next() -> TextUpload? {
    guard !lines.isEmpty || !events.isEmpty else { return nil }
    var room: Int = TextUpload.sizeLimit - Self.overhead
    // JSON at most doubles text without control characters.
    func fits(_ text: String) -> Bool {
      room -= 2 * text.utf8.count + Self.overhead
      return room >= 0
    }
    let first: [EventReport] = Array(events.prefix { fits($0.text) })
    let upload = TextUpload(lines: Array(lines.prefix { fits($0.text) }), events: first)
    events.removeFirst(upload.events.count)
    lines.removeFirst(upload.lines.count)
    if lines.count < Self.lineLimit { (lines, gaps) = (lines + gaps.values.sorted { $0.shard < $1.shard }, [:]) }
    return upload
  }
}
