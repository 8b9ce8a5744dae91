package import Control

/// What a tree's map configuration and map index say about the maps that its map-server can load.
package struct MapIndex {
  /// The map-server reads its maps from a client's archive instead of the map caches.
  package let usesArchive: Bool
  /// The value of `db_path`.
  package let dataFolder: String
  /// `nil` for a tree without an index.
  private var names: Set<String>?

  package init(of root: String) throws(Fault) {
    let configuration = try MixedSettings(.map, of: root, interConfiguration: "").configuration
    usesArchive = configuration?.isOn("use_grf", byDefault: false) ?? false
    dataFolder = configuration?["db_path"]?.value ?? "db"
    // Some forks have moved the index to YAML, or split it by mode.
    var pending = ["", "import/", "re/", "pre-re/"].flatMap { [dataFolder] folder in
      ["txt", "yml"].map { "\(dataFolder)/\(folder)map_index.\($0)" }
    }
    var seen: Set<String> = []
    while let path = pending.popLast(), seen.count < ServerConfiguration.fileLimit {
      guard seen.insert(path).inserted, let content = try TreePath.content(path, in: root) else { continue }
      pending += RuleText.paths(after: "Path:", in: content)
      let found = MapIndex.names(in: content, isYAML: !path.hasSuffix(".txt"))
      if !found.isEmpty { names = (names ?? []).union(found) }
    }
  }

  /// A map-server drops a map that has no number.
  package func has(_ map: String) -> Bool { names?.contains(map) ?? true }

  package static func names(in content: [UInt8], isYAML: Bool) -> [String] {
    let words =
      isYAML
      ? RuleText.paths(after: "Map:", in: content)
      : RuleText.lines(content).filter { !$0.starts(with: "//".utf8) }.map { line in
        let word = line.drop(while: ConfigurationDialect.isSpace).prefix { !ConfigurationDialect.isSpace($0) }
        // rAthena reads 11 bytes.
        return String(decoding: word.prefix(11), as: UTF8.self)
      }
    return words.map { String($0.prefix { $0 != "." }) }.filter { !$0.isEmpty }
  }
}
