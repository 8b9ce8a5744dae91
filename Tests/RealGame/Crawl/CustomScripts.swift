/// The optional scripts in a tree's `npc/custom`.
struct CustomScripts {
  static let folder: String = "npc/custom"

  private static let list: String = "npc/scripts_custom.conf"
  /// The stock scripts that an optional one replaces. The WoE controller's header asks operators to disable them.
  private static let replaced: [String: [String]] = [
    "npc/custom/woe_controller.txt": [
      "npc/guild/agit_controller.txt", "npc/guild2/agit_start_se.txt", "npc/re/guild3/agit_start_te.txt",
    ],
    "npc/custom/official/GeffenMagicTournament.txt": ["npc/re/instances/GeffenMagicTournament.txt"],
  ]

  /// Those that `npc/scripts_custom.conf` names, in its order, and then the others.
  let paths: [String]
  private let tree: GameTree

  init(of tree: GameTree) {
    self.tree = tree
    let present = CustomScripts.scripts(in: CustomScripts.folder, of: tree.root)
    let listed = tree.text(of: CustomScripts.list).split(whereSeparator: \.isNewline)
      .compactMap { $0.prefixMatch(of: #/\/*\s*npc:\s*(npc\/custom\/\S+)/#).map { String($0.1) } }
    var seen: Set<String> = []
    paths = (listed.filter(present.contains) + present).filter { seen.insert($0).inserted }
  }

  /// rAthena loads a file once, however often it is named. The scenes' script is named again, because `@reloadscript`
  /// forgets the files of `map_conf.txt`.
  func switchOn() throws {
    let replaced = paths.flatMap { CustomScripts.replaced[$0] ?? [] }
    let lines = (paths + [GameTree.scriptPath]).map { "npc: \($0)\n" } + replaced.map { "delnpc: \($0)\n" }
    try tree.append("\n" + lines.joined(), to: CustomScripts.list)
  }

  /// Where their NPCs stand outside instances, written like `CrawlTarget.place`.
  var places: Set<String> { Set(paths.flatMap(npcs).map(\.place).filter { !$0.contains("@") }) }

  /// In the order of the file, with the name that the server shows.
  func npcs(in path: String) -> [(place: String, name: String)] {
    Files.bytes("\(tree.root)/\(path)").split(separator: UInt8(ascii: "\n")).compactMap { line in
      let fields = line.split(separator: UInt8(ascii: "\t")).prefix(3).map { String(decoding: $0, as: UTF8.self) }
      guard fields.count == 3, case let place = fields[0].split(separator: ","), place.count == 4 else { return nil }
      return (place.prefix(3).joined(separator: ","), String(fields[2].split(separator: "::").first ?? ""))
    }
  }

  private static func scripts(in folder: String, of root: String) -> [String] {
    Files.names(in: "\(root)/\(folder)").sorted().flatMap { name -> [String] in
      if name.hasSuffix(".txt") { return ["\(folder)/\(name)"] }
      return name.contains(".") ? [] : scripts(in: "\(folder)/\(name)", of: root)
    }
  }
}
