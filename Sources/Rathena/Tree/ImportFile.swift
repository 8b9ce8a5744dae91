import Configuration
package import Control
import KeyStore
import Wire

/// A file of `conf/import` with a part of ours at its end. Everything else in it is the operator's and stays, byte for byte.
package struct ImportFile: Sendable {
  static let begin = "// athena-mesh: written by `mesh-ctl rathena write`, begin"
  static let end = "// athena-mesh: end"
  static let sizeLimit = 4 << 20

  /// Relative to the tree.
  package let path: String
  private let root: String
  /// `nil`: there is no such file.
  private let old: [UInt8]?
  /// Lines outside of our part, and inside of it, without their ends.
  private let others: [ArraySlice<UInt8>]
  private let before: [String]
  private var after: [String]
  private var isMoved: Bool = false

  package init(_ path: String, of root: String) throws(Fault) {
    self.path = path
    self.root = root
    let place = "\(root)/\(path)"
    switch SystemFiles().read(place, limit: ImportFile.sizeLimit) {
    case .found(let facts, let bytes):
      guard facts.isRegular, bytes.count <= ImportFile.sizeLimit else {
        throw Fault(.cannotRead, ["file": place, "reason": "it is no configuration file"], at: place)
      }
      old = bytes
    case .missing: old = nil
    case .failed(let reason): throw Fault(.cannotRead, ["file": place, "reason": reason], at: place)
    }
    var others: [ArraySlice<UInt8>] = []
    var before: [String] = []
    var isOurs = false
    for line in (old ?? []).split(separator: 0x0a, omittingEmptySubsequences: false) {
      let text = ImportFile.text(line)
      if text == ImportFile.begin {
        isOurs = true
      } else if isOurs, text == ImportFile.end {
        isOurs = false
      } else if isOurs {
        before.append(text)
      } else {
        others.append(line)
      }
    }
    if isOurs {
      throw Fault(
        .fileDamaged, ["file": place, "reason": "the athena-mesh block has no end line"], at: place,
        notes: ["Its last line is:  \(ImportFile.end)"])
    }
    self.others = others
    self.before = before
    after = before
  }

  private static func text(_ line: ArraySlice<UInt8>) -> String {
    String(decoding: line.withoutByteOrderMark.filter { $0 != 0x0d }, as: UTF8.self)
  }

  /// The line numbers of the mesh's block in a file.
  static func managedLines(in content: [UInt8]) -> Range<Int> {
    guard RuleText.offset(of: begin, in: content) != nil else { return 0..<0 }
    let lines = RuleText.lines(content).map(text)
    guard let first = lines.firstIndex(of: begin), let last = lines[first...].firstIndex(of: end) else { return 0..<0 }
    return (first + 1)..<(last + 1)
  }

  /// Sets a key of our part, `nil`: takes it out again; what an earlier run has set under other keys stays.
  package mutating func set(_ key: String, _ value: String?) {
    let lines = value.map { ["\(key): \($0)"] } ?? []
    let index = after.firstIndex { $0.hasPrefix(key + ":") }
    after.replaceSubrange(index.map { $0..<($0 + 1) } ?? after.count..<after.count, with: lines)
  }

  /// What our part has had for a key.
  func formerValues(_ key: String) -> [String] {
    before.filter { $0.hasPrefix(key + ": ") }.map { String($0.dropFirst(key.utf8.count + 2)) }
  }

  /// Adds a line of a key that may be there several times.
  package mutating func add(_ key: String, _ value: String) {
    let line = "\(key): \(value)"
    if !after.contains(line) { after.append(line) }
  }

  /// Takes our part out again.
  package mutating func clear() { after = [] }

  /// Our part as it will be.
  var lines: [String] { after }

  mutating func replace(with lines: [String]) { after = lines }

  /// Puts our part behind the lines that were added after it.
  mutating func moveToEnd() { isMoved = !before.isEmpty }

  package var isChanged: Bool { before != after || isMoved }

  /// rAthena finds no settings in UTF-16, and would miss ours too.
  func requireReadable() throws(Fault) {
    guard SavedText.hasUTF16Mark(old ?? []) else { return }
    let place = "\(root)/\(path)"
    throw Fault(
      .cannotRead, ["file": place, "reason": "it is UTF-16, which rAthena cannot read"], at: place,
      notes: ["Save it as UTF-8 without a byte order mark."])
  }

  /// Lines that go and that come. Passwords are not shown.
  package var difference: [String] {
    guard before != after else { return isMoved ? ["move the mesh's lines behind those that override them"] : [] }
    let gone = before.filter { !after.contains($0) }.map { "- " + ImportFile.hidden($0) }
    return gone + after.filter { !before.contains($0) }.map { "+ " + ImportFile.hidden($0) }
  }

  private static func hidden(_ line: String) -> String {
    let isSecret = ["passwd:", "map_server_pw:", "log_db_pw:"].contains { line.hasPrefix($0) }
    return isSecret ? line.prefix { $0 != ":" } + ": ******" : line
  }

  var content: [UInt8] {
    var lines = others
    // `split` has made it of the last line's end.
    if let last = lines.last, last.isEmpty { lines.removeLast() }
    var content = Array(lines.joined(separator: [0x0a]))
    if !content.isEmpty { content.append(0x0a) }
    if !after.isEmpty {
      content += Array(([ImportFile.begin] + after + [ImportFile.end]).joined(separator: "\n").utf8) + [0x0a]
    }
    return content
  }

  /// Whole or not at all. Owner and mode stay as they are; a new file belongs to whom its folder belongs to, because
  /// rAthena's servers have to read it.
  package func write() throws(Fault) {
    // Passwords may stand in it.
    try TreeWriter.write(content, to: "\(root)/\(path)", mode: 0o640)
  }
}
