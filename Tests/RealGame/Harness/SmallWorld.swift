/// Reduces a tree to the maps and stock scripts that some scenes name, and to the common items and monsters. A map-server
/// then loads in a second, and hosts have few files to fetch.
struct SmallWorld {
  /// The stock entries that stay, by database. Scenes add their own entries.
  private static let entries: [String: [ClosedRange<Int>]] = [
    "item_db_usable": items, "item_db_etc": items, "item_db_equip": [1_101...2_999, 5_001...5_200, 9_001...10_099],
    "mob_db": monsters, "item_combos": [], "item_enchant": [], "item_packages": [],
    "item_reform": [], "laphine_synthesis": [], "laphine_upgrade": [], "map_drops": [],
  ]
  /// The classic items, and what the roulette, the WoE controller, airships, pets and refining use. In older trees,
  /// the catalogs 12581 and 12591 would leave the game one shard.
  private static let items: [ClosedRange<Int>] = [
    501...7_999, 12_000...12_580, 12_582...12_590, 12_592...12_899, 14_001...14_001, 22_777...22_777, 25_290...25_464,
    1_000_325...1_000_371,
  ]
  /// The classic monsters, and those into which a Drops evolves.
  private static let monsters: [ClosedRange<Int>] = [1_001...1_950, 3_495...3_495, 3_790...3_790]
  /// Those that rAthena's own code looks up.
  private static let itemGroups: [String] = [
    "ELEMENT", "GEMSTONE", "GIANT_FLY_WING", "MF_NORETURN", "MF_NOTELEPORT", "ORE", "POISON", "POTION",
    "PRIVATE_AIRSHIP", "THROWABLE", "TOKEN_OF_SIEGFRIED",
  ]

  private let maps: [String]
  private let scripts: [String]

  /// - Parameter shards: a shard file, whose maps are loaded too.
  init(for contents: [SceneContent], shards: String?) {
    let named = (shards ?? "").split(separator: "\n").flatMap { $0.split(separator: ":").dropFirst() }
      .flatMap { $0.split(separator: " ").map(String.init) }
    // Prontera stays first on the single map-server, because rAthena's `instance_list` takes the first map for a missing one.
    var seen: Set<String> = []
    maps = (contents.flatMap(\.maps) + named).filter { seen.insert($0).inserted }
    scripts = contents.flatMap(\.stockScripts)
  }

  /// Before the scenes add their own files.
  func apply(to tree: GameTree, isRenewal: Bool) throws {
    let (mode, otherMode) = isRenewal ? ("re", "pre-re") : ("pre-re", "re")
    try tree.append("\ndelmap: all\n" + maps.map { "map: \($0)\n" }.joined(), to: "conf/import/map_conf.txt")
    try SmallWorld.reduceDatabases(of: tree, in: "db/" + mode)
    for folder in ["npc", "npc/" + mode] {
      for name in Files.names(in: "\(tree.root)/\(folder)") where name.hasSuffix(".conf") {
        let lines = tree.text(of: "\(folder)/\(name)").split(whereSeparator: \.isNewline).filter { line in
          line.hasPrefix("import:") || line.hasPrefix("npc:") && scripts.contains { line.contains($0) }
        }
        try tree.replace("\(folder)/\(name)", with: lines.map { $0 + "\n" }.joined())
      }
    }
    let unused = ["-name", "*.txt"] + (scripts + ["npc/custom/"]).flatMap { ["!", "-path", "*\($0)*"] }
    try Command.demand(["find", tree.root + "/npc"] + unused + ["-delete"], folder: tree.root)
    try Command.demand(["rm", "-rf", "\(tree.root)/db/\(otherMode)", tree.root + "/db/import-tmpl"], folder: tree.root)
  }

  private static func reduceDatabases(of tree: GameTree, in folder: String) throws {
    func condition(_ field: String, isIn ranges: [ClosedRange<Int>]) -> String {
      (ranges.map { "\(field) + 0 >= \($0.lowerBound) && \(field) + 0 <= \($0.upperBound)" } + ["0"]).joined(
        separator: " || ")
    }
    func keepEntries(of name: String, where isWanted: String) throws {
      let program =
        "/^Footer:/ { isLeftOut = 0 } /^  - / { isLeftOut = !(\(isWanted)) } !isLeftOut; /^Body:/ { isLeftOut = 1 }"
      try tree.filter("\(folder)/\(name).yml", through: program)
    }
    for (name, ids) in entries { try keepEntries(of: name, where: condition("$3", isIn: ids)) }
    try keepEntries(of: "item_group_db", where: "toupper($3) ~ /^(\(itemGroups.joined(separator: "|")))\\r?$/")
    try tree.filter(folder + "/mob_skill_db.txt", through: condition("$0", isIn: monsters))
    // Megabytes of examples.
    try tree.filter("db/import/job_stats.yml", through: "!/^#/")
  }
}
