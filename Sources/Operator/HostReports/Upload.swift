package import Control

/// What a host tells the serving bridge, as JSON. The bridge answers with the number.
package struct Upload: Codable, Hashable, Sendable {
  package static let byteLimit: Int = 128 << 10

  /// A repetition has the same number.
  package var number: UInt64
  package var lines: [ConsoleEntry] = []
  package var events: [EventReport] = []
  package var crash: CrashReport?

  package init(number: UInt64) { self.number = number }

  /// No time in the result is later than `now`.
  package init?(_ bytes: [UInt8], at now: Timestamp) {
    guard bytes.count <= Self.byteLimit, let sent = JSONLine.decode(Upload.self, from: bytes) else { return nil }
    (number, events, crash) = (sent.number, sent.events.map(\.bounded), sent.crash?.bounded)
    crash?.at = min(sent.crash?.at ?? now, now)
    lines = sent.lines.map { original in
      var line = original
      line.at = min(line.at, now)
      return line.bounded
    }
  }

  package var bytes: [UInt8] { JSONLine.encode(self) }
  package var receipt: [UInt8] { Array(String(number).utf8) }
}
