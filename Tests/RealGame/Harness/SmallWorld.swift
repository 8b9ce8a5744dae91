/// Reduces a tree to the maps and stock scripts that some scenes name, so that a map-server loads quickly.
struct SmallWorld {
  /// Large, and no scene uses a stock entry of theirs.
  private static let unusedDatabases: [String] = [
    "item_combos", "item_enchant", "item_group_db", "item_packages", "item_reform", "laphine_synthesis",
    "laphine_upgrade", "map_drops",
  ]

  private let maps: [String]
  private let scripts: [String]

  /// - Parameter shards: a shard file, whose maps are loaded too.
  init(for contents: [SceneContent], shards: String?) {
    let named = (shards ?? "").split(separator: "\n").flatMap { $0.split(separator: ":").dropFirst() }
      .flatMap { $0.split(separator: " ").map(String.init) }
    maps = Set(contents.flatMap(\.maps) + named).sorted()
    scripts = contents.flatMap(\.stockScripts)
  }

  /// Before the scenes add their own files.
  func apply(to tree: GameTree) throws {
    try tree.append("\ndelmap: all\n" + maps.map { "map: \($0)\n" }.joined(), to: "conf/import/map_conf.txt")
    for path in SmallWorld.unusedDatabases.flatMap({ ["db/re/\($0).yml", "db/pre-re/\($0).yml"] }) {
      try tree.removeEntries(of: path)
    }
    for folder in ["npc", "npc/re", "npc/pre-re"] {
      for name in Files.names(in: "\(tree.root)/\(folder)") where name.hasSuffix(".conf") {
        let lines = tree.text(of: "\(folder)/\(name)").split(whereSeparator: \.isNewline).filter { line in
          line.hasPrefix("import:") || line.hasPrefix("npc:") && scripts.contains { line.contains($0) }
        }
        try tree.replace("\(folder)/\(name)", with: lines.map { $0 + "\n" }.joined())
      }
    }
  }
}
