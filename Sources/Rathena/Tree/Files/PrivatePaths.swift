import Configuration
import Control
import KeyStore

/// Checks that each `private` line of the manifest has its effect.
enum PrivatePaths {
  /// Two slips of the finger.
  private static let distanceLimit: Int = 2

  /// Refuses rules with a private file, or with one that a line without a match may have meant.
  static func check(_ rules: RuleSet) throws(Fault) {
    let lines = rules.manifest.privateLines
    guard !lines.isEmpty else { return }
    func target(_ path: String) -> String? { try? PrivateFile.whole(TreePath.resolved(path, in: rules.root)) }
    let shared = rules.files.keys.filter(TreePath.isInside).sorted()
    let targets = shared.map(target)
    for (path, number) in lines {
      let shown = path.printable(limit: 120)
      if let own = target(path) {
        guard let index = targets.firstIndex(of: own) else { continue }
        let used = shared[index].printable(limit: 120)
        throw FileManifest.fault(
          number, "`\(shown)` cannot stay private, because the game's rules include `\(used)`",
          "Remove the line or link that loads it. To give it to all hosts, write `file: \(shown)` instead.")
      } else if let meant = likeliest(for: path, among: shared)?.printable(limit: 120) {
        throw FileManifest.fault(
          number, "`\(shown)` does not exist, and all hosts would get `\(meant)`",
          "Did you mean `private: \(meant)`? If not, delete the line.")
      }
    }
  }

  /// The nearest file whose path is almost the same, or differs in its folder or suffix, or is in a folder of that name.
  private static func likeliest(for path: String, among files: [String]) -> String? {
    func stem(_ path: String) -> Substring { path.prefix { $0 != "." } }
    let typed = path.lowercased()
    func distance(_ file: String) -> Int { Suggestions.distance(Array(typed.utf8), Array(file.lowercased().utf8)) }
    let similar = files.filter { file in
      let file = file.lowercased()
      if PrivateFile.name(of: file) == PrivateFile.name(of: typed) { return true }
      if "/\(stem(file))/".contains("/\(stem(typed).drop { $0 == "/" })/") { return true }
      return abs(file.utf8.count - typed.utf8.count) <= distanceLimit && distance(file) <= distanceLimit
    }
    return similar.min { distance($0) < distance($1) }
  }
}
