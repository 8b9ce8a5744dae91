import Control
import RathenaTree

/// An error that a map-server has printed while loading. A tree may cause thousands, so text stays in bytes until it is shown.
package struct LoadError: Sendable {
  private static let lineLimit: Int = 12
  private static let byteLimit: Int = 400
  private static let tag: String = "Error]:"
  /// These follow the error that they explain.
  private static let continuations: [String] = ["Occurred in file", "There is likely a syntax", "Error message:"]

  private static let sourceMark: String = "Source (NPC): "

  private var text: [[UInt8]] = []
  private var sourceText: [UInt8]?

  /// The NPC whose script has caused the error, with its file or its place.
  package var source: String? { sourceText.map { String(decoding: $0, as: UTF8.self).printable(limit: 200) } }

  package var lines: [String] { text.map { String(decoding: $0, as: UTF8.self).printable(limit: 200) } }

  /// Stays the same when lines move.
  package var identity: [UInt8] { text.prefix(2).flatMap { $0.filter { !LoadError.isDigit($0) } } }

  package var location: (file: String, line: Int?)? {
    for line in text {
      for (before, after) in [("script error on ", " line "), ("file '", "'"), ("file from '", "'"), (" of \"", "\"")] {
        guard let start = RuleText.offset(of: before, in: line).map({ $0 + before.utf8.count }),
          let end = RuleText.offset(of: after, in: line, from: start)
        else { continue }
        let digits = RuleText.offset(of: "line", in: line, from: before == " of \"" ? 0 : end).map {
          line[($0 + 4)...].drop { " '".utf8.contains($0) }.prefix(while: LoadError.isDigit)
        }
        return (
          String(decoding: line[start..<end], as: UTF8.self),
          digits.flatMap { Int(String(decoding: $0, as: UTF8.self)) }
        )
      }
    }
    return nil
  }

  package var place: String? {
    location.map { file, line in file.printable(limit: 255) + (line.map { ":\($0)" } ?? "") }
  }

  /// The errors in a map-server's console output, in order.
  package static func all(in output: [UInt8]) -> [LoadError] {
    var (errors, isOpen, awaitsSource) = ([LoadError](), false, false)
    for whole in RuleText.lines(output) {
      var line = Array(ConsoleLine.withoutTimestamp(whole))
      if let start = RuleText.offset(of: tag, in: line) {
        line = Array(line[(start + tag.utf8.count)...].drop { $0 <= 0x20 })
        if errors.isEmpty || !continuations.contains(where: { line.starts(with: $0.utf8) }) {
          errors.append(LoadError())
        }
        (isOpen, awaitsSource) = (true, true)
      } else if line.first == UInt8(ascii: "[") {
        isOpen = false
        // rAthena names the script in debug lines, after a warning that its command has failed.
        let isDetail: Bool =
          RuleText.offset(of: "Debug]:", in: line) != nil || RuleText.offset(of: "returned failure", in: line) != nil
        awaitsSource = awaitsSource && isDetail
        if awaitsSource, let start = RuleText.offset(of: sourceMark, in: line) {
          errors[errors.count - 1].sourceText = Array(line[(start + sourceMark.utf8.count)...].prefix(byteLimit))
        }
      }
      guard isOpen, !line.isEmpty, errors[errors.count - 1].text.count < lineLimit else { continue }
      errors[errors.count - 1].text.append(line.prefix(byteLimit).map { max($0, 0x20) })
    }
    return errors.filter { !$0.text.isEmpty }
  }

  private static func isDigit(_ byte: UInt8) -> Bool { byte >= 0x30 && byte <= 0x39 }
}
