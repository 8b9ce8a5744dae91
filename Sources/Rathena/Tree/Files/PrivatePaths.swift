import Configuration
import Control
import KeyStore

/// Checks that each `private` line of the manifest has its effect.
enum PrivatePaths {
  /// Two slips of the finger.
  private static let distanceLimit: Int = 2
  /// Each line without a file is compared with every file of the game.
  private static let missingLimit: Int = 32

  /// A path in lower case.
  private struct Spelling {
    let path: String
    let bytes: [UInt8]
    let name: Substring
    /// Without the suffix, between slashes.
    let stem: [UInt8]

    init(_ path: String) {
      let lower: String = path.lowercased()
      (self.path, bytes, name) = (path, Array(lower.utf8), PrivateFile.name(of: lower))
      stem = Array("/\(lower.prefix { $0 != "." }.drop { $0 == "/" })/".utf8)
    }

    /// What the paths begin and end with alike costs nothing. `nil` beyond the limit.
    func distance(to other: Spelling, limit: Int) -> Int? {
      guard abs(bytes.count - other.bytes.count) <= limit else { return nil }
      var (start, end, otherEnd) = (0, bytes.count, other.bytes.count)
      while start < min(end, otherEnd), bytes[start] == other.bytes[start] { start += 1 }
      while start < min(end, otherEnd), bytes[end - 1] == other.bytes[otherEnd - 1] {
        (end, otherEnd) = (end - 1, otherEnd - 1)
      }
      let found: Int = Suggestions.distance(Array(bytes[start..<end]), Array(other.bytes[start..<otherEnd]))
      return found <= limit ? found : nil
    }
  }

  /// Refuses rules with a private file, or with one that a line without a match may have meant.
  static func check(_ rules: RuleSet) throws(Fault) {
    func target(_ path: String) -> String? { try? PrivateFile.whole(TreePath.resolved(path, in: rules.root)) }
    // The mesh has written the line of a stray file, and the operator may delete that file without knowing of it.
    let lines = rules.manifest.privateLines.filter { !StrayFiles.includes($0.path) || target($0.path) != nil }
    guard !lines.isEmpty else { return }
    let shared = rules.files.keys.filter(TreePath.isInside).sorted()
    let targets = Dictionary(shared.map { (target($0), $0) }) { first, _ in first }
    let missing = lines.filter { target($0.path) == nil }
    if missing.count > missingLimit {
      throw FileManifest.fault(
        missing[missingLimit].number, "more than \(missingLimit) private files do not exist", "Delete their lines.")
    }
    let spellings: [Spelling] = missing.isEmpty ? [] : shared.map(Spelling.init)
    for (path, number) in lines {
      let shown = path.printable(limit: 120)
      if let own = target(path) {
        guard let used = targets[own]?.printable(limit: 120) else { continue }
        throw FileManifest.fault(
          number, "`\(shown)` cannot stay private, because the game's rules include `\(used)`",
          "Remove the line or link that loads it. To give it to all hosts, write `file: \(shown)` instead.")
      } else if let meant = likeliest(for: Spelling(path), among: spellings)?.printable(limit: 120) {
        throw FileManifest.fault(
          number, "`\(shown)` does not exist, and all hosts would get `\(meant)`",
          "Did you mean `private: \(meant)`? If not, delete the line.")
      }
    }
  }

  /// The nearest file whose path is almost the same, or differs in its folder or suffix, or is in a folder of that name.
  private static func likeliest(for typed: Spelling, among files: [Spelling]) -> String? {
    let stem: String = String(decoding: typed.stem, as: UTF8.self)
    let similar: [(path: String, distance: Int)] = files.compactMap { file in
      let isRelated: Bool = file.name == typed.name || RuleText.offset(of: stem, in: file.stem) != nil
      return file.distance(to: typed, limit: isRelated ? .max : distanceLimit).map { (file.path, $0) }
    }
    return similar.min { $0.distance < $1.distance }?.path
  }
}
