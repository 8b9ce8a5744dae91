import Control

// Text from a map-server or another host passes through these before it is kept.

extension String {
  /// Without control characters, and at most `limit` bytes long.
  func bounded(_ limit: Int) -> String {
    let text = printable(limit: limit)
    guard text.utf8.count > limit else { return text }
    var room = limit - "…".utf8.count
    let start = text.unicodeScalars.prefix { scalar in
      room -= scalar.utf8.count
      return room >= 0
    }
    return String(start) + "…"
  }
}

extension ConsoleEntry {
  static let textLimit: Int = 400

  var bounded: ConsoleEntry {
    var line = self
    (line.shard, line.text, line.firstAt) = (shard.bounded(64), text.bounded(Self.textLimit), min(firstAt, at))
    return line
  }
}

extension CrashReport {
  static let (frameLimit, lineLimit): (Int, Int) = (32, 20)

  var bounded: CrashReport {
    var crash = self
    let texts: [WritableKeyPath<CrashReport, String?>] = [\.input, \.place, \.script, \.label, \.function, \.command]
    for text in texts { crash[keyPath: text] = self[keyPath: text]?.bounded(192) }
    (crash.source, crash.core, crash.coreNote) = (source?.bounded(256), core?.bounded(512), coreNote?.bounded(256))
    crash.shard = shard.bounded(64)
    crash.player?.name = player?.name.bounded(72) ?? ""
    crash.backtrace = backtrace.prefix(Self.frameLimit).map { $0.bounded(200) }
    crash.lastLines = lastLines.suffix(Self.lineLimit).map { $0.bounded(300) }
    return crash
  }
}

extension EventReport {
  var bounded: EventReport {
    var event = EventReport(
      sequence: 0, at: at, name: EventName(rawValue: name.rawValue.bounded(40)), health: health,
      text: text.bounded(1_000))
    event.code = code?.bounded(8)
    return event
  }
}
