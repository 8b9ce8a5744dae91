import Configuration
package import Control
import Glibc
import KeyStore

/// `conf/mesh_files.txt` as the operator has typed it: every line is understood, warned of or refused.
///
/// Hosts of all releases must find the same files in a deployed manifest, so `FileManifest` knows only one spelling.
/// This type translates the others into it before anything is published.
package struct TypedManifest {
  private static let keys: [String] = ["private", "file", "scripts", FileManifest.stockKey]

  /// Has the original bytes, unless hosts would misread them.
  package private(set) var manifest: FileManifest
  package private(set) var warnings: [String] = []
  /// One for each line whose spelling was changed.
  package private(set) var corrections: [String] = []
  private let root: String

  init(of root: String) throws(Fault) {
    let name = PrivateFile.name(of: FileManifest.path)
    for folder in ["conf", "conf/import"] {
      for other in (try? FolderWalk.names(in: "\(root)/\(folder)")) ?? []
      where ["\(name)", "\(name).txt"].contains(other.lowercased()) && "\(folder)/\(other)" != FileManifest.path {
        throw Fault(
          .worldInput, ["reason": "\(folder)/\(other) is not read"], at: "\(folder)/\(other)",
          notes: ["Move its lines to \(FileManifest.path), and delete it."])
      }
    }
    try self.init(FileManifest(of: root).content, of: root)
  }

  package init(_ content: [UInt8], of root: String) throws(Fault) {
    self.root = root
    manifest = FileManifest(content)
    var lines: [ArraySlice<UInt8>] = []
    let text = try SavedText.decoded(content, of: "\(root)/\(FileManifest.path)")
    for line in TypedLine.all(in: text) { lines.append(try translate(line)[...]) }
    let translated = FileManifest(RuleText.joined(lines))
    guard !corrections.isEmpty || SavedText.hasUTF16Mark(content) || !translated.agrees(with: manifest) else { return }
    manifest = translated
    if corrections.isEmpty { corrections = ["\(FileManifest.path): hosts need UTF-8 without a BOM, and LF line ends"] }
  }

  /// For a command that passes on a tree's files and must not change the tree. Returns the warnings.
  package static func requireExact(in root: String, interConfiguration: String) throws(Fault) -> [String] {
    let typed = try TypedManifest(of: root)
    if let first = typed.corrections.first {
      throw Fault(.worldInput, ["reason": first.printable(limit: 200)], at: FileManifest.path)
    }
    if !typed.manifest.privateFiles.isEmpty {
      try PrivatePaths.check(RuleSet(of: root, interConfiguration: interConfiguration))
    }
    return typed.warnings
  }

  private mutating func translate(_ line: TypedLine) throws(Fault) -> [UInt8] {
    func fault(_ reason: String, _ advice: String) -> Fault { FileManifest.fault(line.number, reason, advice) }
    guard !line.bytes.contains(0) else { throw fault("this is not text", "Save the file as UTF-8.") }
    if line.isBlank { return line.bytes }
    guard let entry = line.entry, TypedManifest.keys.contains(entry.key) else {
      try passOver(line)
      return line.bytes
    }
    let literal = ConfigurationDialect.map.pairs(in: line.bytes).first { $0.key == entry.key }?.text
    let value: String
    if entry.key == FileManifest.stockKey {
      guard let isOn = entry.truth else { throw fault("`\(entry.key)` is neither yes nor no", "Write `yes` or `no`.") }
      if let literal, ServerConfiguration.yesWords.contains(literal.lowercased()) == isOn { return line.bytes }
      value = isOn ? "yes" : "no"
    } else {
      value = try path(of: entry, literal: literal, in: line)
      if literal.map(TreePath.normalized) == value { return line.bytes }
    }
    let text = "\(entry.key): \(value)"
    guard ConfigurationDialect.map.pairs(in: Array(text.utf8)).map(\.text) == [value] else {
      throw fault("this is not a path", "Write one path on each line, relative to rAthena's folder.")
    }
    corrections.append("\(FileManifest.path):\(line.number): hosts need the spelling `\(text)`")
    let comment = entry.comment.isEmpty ? "" : " //\(entry.comment.drop { $0 == "#" || $0 == "/" })"
    return Array((text + comment).utf8)
  }

  /// Warns of a heading. Anything else may have been meant to keep a file private.
  private mutating func passOver(_ line: TypedLine) throws(Fault) {
    let word = line.text.drop { !$0.isLetter }.prefix { $0.isLetter || $0 == "_" }
    let meant = Suggestions.nearest(to: String(word), among: TypedManifest.keys)
    guard meant != "private", line.text.allSatisfy({ $0.isASCII && !":=/\\.".contains($0) }) else {
      throw FileManifest.fault(
        line.number, "`\(line.text.printable(limit: 80))` is not understood",
        meant.map { "Did you mean `\($0):`? A comment starts with //." }
          ?? "Start the line with `private:`, `file:`, `scripts:`, `stock_scripts:` or, for a comment, //.")
    }
    warn(line, "this line is ignored; start a comment with //")
  }

  /// - Parameter literal: the value as hosts read it, which counts if a file has that very name.
  private mutating func path(of entry: TypedLine.Entry, literal: String?, in line: TypedLine) throws(Fault) -> String {
    var path = TreePath.normalized(entry.value.replacing("\\", with: "/"))
    var problem: String?
    if let literal, kind(of: literal) == S_IFREG {
      path = TreePath.normalized(literal)
      let rest = entry.value.dropFirst(literal.count).drop(while: \.isWhitespace)
      if !TypedLine.isBlank(rest) { problem = "is followed by other text" }
    }
    path = relative(path)
    if kind(of: path) == S_IFDIR {
      problem = path.isEmpty ? "is not a path" : "is a folder"
    } else if kind(of: path) == nil, entry.key != "private" || !StrayFiles.includes(path) {
      // A private file may have been deleted, or be on another home host. `PrivatePaths` looks for a misspelling.
      let isPlain = path.allSatisfy { $0.isLetter || $0.isNumber || "/._-@".contains($0) }
      if isPlain { warn(line, "`\(path)` does not exist") } else { problem = "does not exist" }
    }
    guard let problem else { return path }
    let reason = "`\(path.printable(limit: 120))` \(problem)"
    let advice = "Name one file on each line, relative to rAthena's folder and without wildcards."
    guard entry.key != "private" else { throw FileManifest.fault(line.number, reason, advice) }
    warn(line, "\(reason). \(advice)")
    return path
  }

  /// Makes a path that leads into the tree from outside relative to it.
  private func relative(_ path: String) -> String {
    guard path.hasPrefix("/") || path.hasPrefix("../"), let tree = try? PrivateFile.whole(root) else { return path }
    let end = path.indices.prefix(ConfigurationDialect.lineLimit).dropFirst().first { index in
      path[index] == "/" && (try? PrivateFile.whole(TreePath.resolved(String(path[..<index]), in: root))) == tree
    }
    return end.map { String(path[$0...].dropFirst()) } ?? path
  }

  private func kind(of path: String) -> mode_t? {
    var status = stat()
    return stat(TreePath.resolved(path, in: root), &status) == 0 ? status.st_mode & S_IFMT : nil
  }

  private mutating func warn(_ line: TypedLine, _ text: String) {
    warnings.append("\(FileManifest.path):\(line.number): \(text)")
  }
}
