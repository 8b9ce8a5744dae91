import Configuration
package import Control
import Wire

/// One of rAthena's files in `src/custom`, with or without the extension's block. All bytes outside the block are kept.
///
/// A new block goes to the top. There, no unterminated last line, open comment or missing comma of the operator can
/// affect it, and nothing outside the block has to change.
package struct HookFile: Sendable {
  static let begin: String = "// athena-mesh extension: begin (written by `mesh-ctl rathena write --extension`)"
  static let end: String = "// athena-mesh extension: end"

  /// The block's lines without markers and line ends; `nil` if there is no block.
  package let block: [String]?
  /// The non-empty lines outside the block, trimmed.
  let otherLines: [(number: Int, text: String)]
  private let content: [UInt8]
  /// The bytes of the block with its markers, or the empty range where a new block goes.
  private let range: Range<Int>
  private let lineEnd: String

  /// - Parameter place: the file's path, for errors.
  package init(_ content: [UInt8], at place: String) throws(Fault) {
    try HookFile.requireText(content, at: place)
    let start = content.withoutByteOrderMark.startIndex
    let lines = HookFile.lines(of: content[start...])
    let markers = try HookFile.markers(in: lines, at: place)
    self.content = content
    range =
      markers.map { lines[$0.lowerBound].range.lowerBound..<lines[$0.upperBound].range.upperBound } ?? start..<start
    block = markers.map { lines[$0].dropFirst().dropLast().map(\.text) }
    otherLines = lines.indices.filter { markers?.contains($0) != true && !lines[$0].text.isEmpty }
      .map { ($0 + 1, HookFile.trimmed(lines[$0].text)) }
    lineEnd = RuleText.offset(of: "\r\n", in: content) == nil ? "\n" : "\r\n"
  }

  static func requireText(_ content: [UInt8], at place: String) throws(Fault) {
    guard !SavedText.hasUTF16Mark(content), !RuleText.isBinary(content) else {
      throw Fault(
        .extensionFiles, ["reason": "\(place) is UTF-16 or binary, which the compiler cannot read"], at: place,
        notes: ["Save the file as UTF-8."])
    }
  }

  /// The file with this block, or without a block for `nil`.
  package func content(with block: [String]?) -> [UInt8] {
    let lines = block.map { [HookFile.begin] + $0 + [HookFile.end] } ?? []
    return content[..<range.lowerBound] + lines.flatMap { ($0 + lineEnd).utf8 } + content[range.upperBound...]
  }

  struct Line {
    /// Without the line end and trailing white space.
    let text: String
    /// With the line end.
    let range: Range<Int>
  }

  /// Like the compiler, accepts LF, CRLF and CR.
  static func lines(of bytes: ArraySlice<UInt8>) -> [Line] {
    var lines: [Line] = []
    var rest = bytes
    while !rest.isEmpty {
      var text = rest.prefix { $0 != 0x0a && $0 != 0x0d }
      let isCRLF = rest[text.endIndex...].starts(with: [0x0d, 0x0a])
      let end = min(rest.endIndex, text.endIndex + (isCRLF ? 2 : 1))
      while text.last == 0x20 || text.last == 0x09 { text.removeLast() }
      lines.append(Line(text: String(decoding: text, as: UTF8.self), range: rest.startIndex..<end))
      rest = rest[end...]
    }
    return lines
  }

  static func trimmed(_ text: String) -> String { String(text.drop { $0 == " " || $0 == "\t" }) }

  /// The indices of the first and last line of the block.
  private static func markers(in lines: [Line], at place: String) throws(Fault) -> ClosedRange<Int>? {
    let found = lines.indices.filter { lines[$0].text.contains("athena-mesh extension:") }
    guard !found.isEmpty else { return nil }
    let expected = [begin, end]
    let wrong = found.indices.first { $0 >= expected.count || trimmed(lines[found[$0]].text) != expected[$0] }
    guard wrong != nil || found.count < expected.count else { return found[0]...found[1] }
    let reason =
      switch wrong {
      case nil: "has a begin marker without an end marker"
      case 0 where trimmed(lines[found[0]].text) == end: "has an end marker without a begin marker"
      default: "has a changed or repeated marker"
      }
    throw Fault(
      .extensionFiles, ["reason": "\(place) \(reason)"], at: "\(place):\(found[wrong ?? 0] + 1)",
      notes: ["Delete the extension's lines and markers by hand, or put them between these lines:", begin, end])
  }
}
