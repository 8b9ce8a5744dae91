package import Control

/// Turns the output of one map-server into console lines, and into a report if it crashes.
package struct ConsoleTap {
  /// Different errors between two calls of `takeLines`, and as many other lines. A start can print 40,000 errors.
  package static let lineLimit: Int = 100
  private static let noteLimit: Int = 64
  /// rAthena names the script or statement of an error in debug lines.
  private static let errorTags: [[UInt8]] = [
    "[Error]", "[Fatal Error]", "[SQL]", "[Warning]", "[Debug]: Source (", "[Debug]: Data:", "[Debug]: Function:",
    "[Debug]: at ",
  ].map { Array($0.utf8) }

  /// Until then only errors reach the console.
  package var isServing: Bool = false
  package let shard: String
  private let noteTag: [UInt8]
  private var notes: [String] = []
  private var lines: [ConsoleEntry] = []
  private var places: [[UInt8]: Int] = [:]
  private var errorCount: Int = 0
  private var leftOut: UInt32 = 0
  private var tail: [[UInt8]] = []
  /// The streams whose last line with a tag was an error.
  private var inError: Set<Int> = []

  /// - Parameter mark: the extension begins its crash notes with this secret.
  package init(shard: String, mark: String) { (self.shard, noteTag) = (shard, Array("[Crash \(mark)]: ".utf8)) }

  /// - Parameter bytes: whole lines.
  package mutating func read(_ bytes: [UInt8], stream: Int, at now: Timestamp) {
    // What follows the last line feed is a progress message, as is everything before a carriage return.
    for whole in bytes.split(separator: 0x0a, omittingEmptySubsequences: false).dropLast() {
      guard let last = whole.split(separator: 0x0d).last else { continue }
      let plain = Self.withoutColours(last.prefix(2 * ConsoleEntry.textLimit))
      if plain.starts(with: noteTag) {
        if notes.count < Self.noteLimit { notes.append(String(decoding: plain[noteTag.count...], as: UTF8.self)) }
      } else if plain.contains(where: { $0 > 0x20 }) {
        let line = Array(ConsoleLine.withoutTimestamp(plain[...]))
        if tail.count == CrashReport.lineLimit { tail.removeFirst() }
        tail.append(line)
        if line[0] == UInt8(ascii: "[") { inError.remove(stream) }
        if Self.errorTags.contains(where: { line.starts(with: $0) }) { inError.insert(stream) }
        add(line, isError: inError.contains(stream), at: now)
      }
    }
  }

  private mutating func add(_ line: [UInt8], isError: Bool, at now: Timestamp) {
    guard isServing || isError else { return }
    if let place = places[line] {
      lines[place].count &+= 1
      lines[place].at = now
    } else if (isError ? errorCount : lines.count - errorCount) < Self.lineLimit {
      places[line] = lines.count
      if isError { errorCount += 1 }
      let text = String(decoding: line, as: UTF8.self)
      lines.append(ConsoleEntry(text, shard: shard, at: now, isError: isError, wasServing: isServing).bounded)
    } else {
      leftOut &+= 1
    }
  }

  /// Also turns tabs into spaces.
  private static func withoutColours(_ line: ArraySlice<UInt8>) -> [UInt8] {
    guard line.contains(where: { $0 < 0x20 }) else { return Array(line) }
    var (rest, plain) = (line, [UInt8]())
    while let byte = rest.popFirst() {
      if byte == 0x1b, rest.first == UInt8(ascii: "[") {
        rest = rest.dropFirst().drop { $0 < 0x40 }.dropFirst()
      } else {
        plain.append(byte == 0x09 ? 0x20 : byte)
      }
    }
    return plain
  }

  package mutating func takeLines(at now: Timestamp) -> [ConsoleEntry] {
    defer { (lines, places, errorCount, leftOut) = ([], [:], 0, 0) }
    return leftOut == 0 ? lines : lines + [.gap(of: leftOut, shard: shard, at: now, wasServing: isServing)]
  }

  /// The extension's last note. The process then closes its files, and only writes its core.
  package var fatalSignal: Int32? {
    let key = "signal "
    return notes.last.flatMap { $0.hasPrefix(key) ? Int32($0.dropFirst(key.count)) : nil }
  }

  /// - Parameter complete: adds what the output cannot tell.
  package func crash(at now: Timestamp, complete: (inout CrashReport) -> Void = { _ in }) -> CrashReport {
    var crash = CrashReport(at: now, shard: shard)
    (crash.wasServing, crash.lastLines) = (isServing, tail.map { String(decoding: $0, as: UTF8.self) })
    let fields: [Substring: WritableKeyPath<CrashReport, String?>] = [
      "input": \.input, "place": \.place, "script": \.script, "label": \.label, "source": \.source,
      "function": \.function, "command": \.command,
    ]
    for note in notes {
      let key = note.prefix { $0 != " " }
      let value = String(note.dropFirst(key.count + 1))
      if let field = fields[key] { crash[keyPath: field] = value }
      if key == "frame" { crash.backtrace.append(value) }
      if key == "player" { crash.player = Self.player(value) }
    }
    complete(&crash)
    return crash.bounded
  }

  /// By bytes, because a name may begin with an accent that would join the space before it.
  private static func player(_ note: String) -> CrashReport.Player? {
    let words = note.utf8.split(separator: 0x20, maxSplits: 2, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    guard words.count == 3, let account = UInt32(words[0]), let character = UInt32(words[1]) else { return nil }
    return CrashReport.Player(account: account, character: character, name: words[2])
  }
}

extension ConsoleEntry {
  /// Stands for lines that were too many.
  static func gap(of count: UInt32, shard: String, at: Timestamp, wasServing: Bool) -> ConsoleEntry {
    let text = "[mesh]: a line was left out; see map-servers/\(shard)/output on this host"
    var line = ConsoleEntry(text, shard: shard, at: at, isError: true, wasServing: wasServing)
    line.count = count
    return line
  }
}
