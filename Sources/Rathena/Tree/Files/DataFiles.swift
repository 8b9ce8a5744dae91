/// Tells the game's data from other files outside `conf`, `db` and `npc`.
package enum DataFiles {
  /// Nothing with these suffixes is compiled or executed by a host.
  package static let suffixes: [String] = [
    ".txt", ".yml", ".yaml", ".conf", ".dat", ".npc", ".ath", ".scr", ".script", ".cfg", ".ini", ".json", ".xml",
    ".csv", ".tsv", ".lua", ".lub", ".bin", ".bmp",
  ]
  private static let buildFolders: [String] = ["src/", "3rdparty/", "tools/", "build/", "log/", "sql-files/"]
  private static let buildFiles: [String] = ["CMakeLists.txt", "CMakeCache.txt", "Presets.json"]
  /// In the names of documentation, templates, and what servers write.
  private static let ignoredWords: Set<String> = ["log", "logs", "dump", "dumps", "tmpl"]
  private static let ignoredFolders: [String] = ["doc/", "save/", "generated/"]
  private static let secretWords: [String] = [
    "password", "passwd", "secret", "token", "webhook", "apikey", "api_key", "credential", "private key", "bearer ",
  ]

  /// Whether a release may put a file at this relative path without changing what a host builds.
  package static func isData(_ path: String) -> Bool {
    suffixes.contains(where: path.hasSuffix) && !buildFiles.contains(where: path.hasSuffix)
      && !buildFolders.contains(where: path.hasPrefix) && !path.contains("CMakeFiles/")
  }

  /// Whether the mesh may adopt a file, or look into a folder with a final `/`, without being told to.
  static func mayBeInput(_ path: String) -> Bool {
    TreePath.isInside(path) && (path.hasSuffix("/") || isData(path))
      && !(buildFolders + ignoredFolders).contains(where: path.hasPrefix)
      && !words(of: path).contains(where: ignoredWords.contains)
  }

  /// Files of `key: value` lines, from which passwords and addresses can be removed.
  static func isSettings(_ path: String) -> Bool {
    path.hasPrefix("conf/") || [".conf", ".cfg", ".ini"].contains(where: path.hasSuffix)
  }

  /// Whether a file may hold a secret that would reach the hosts. Errs towards `true`, except for scripts and rAthena's
  /// databases, in which items are called tokens.
  static func mayHoldSecret(_ path: String, _ content: [UInt8]) -> Bool {
    func has(_ text: String, in bytes: [UInt8]) -> Bool { RuleText.offset(of: text, in: bytes) != nil }
    if has("\tscript\t", in: content) || has("Header:", in: content) && has("Type:", in: content) { return false }
    let name = words(of: path)
    if name.contains(where: { word in secretWords.contains(where: word.contains) || word == "key" || word == "keys" }) {
      return true
    }
    let shared = isSettings(path) ? PrivateSettings.removed(from: content) : content
    return RuleText.lines(shared).contains { line in
      if isSettings(path), line.starts(with: "//".utf8) || line.starts(with: "#".utf8) { return false }
      let text = line.map { (0x41...0x5a).contains($0) ? $0 + 0x20 : $0 }
      return PrivateSettings.key(of: line) != nil || secretWords.contains { has($0, in: text) }
    }
  }

  private static func words(of path: String) -> [String] { path.lowercased().split { !$0.isLetter }.map(String.init) }
}
