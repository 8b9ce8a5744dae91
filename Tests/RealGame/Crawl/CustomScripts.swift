/// The optional scripts that a tree lists, switched off, in `npc/scripts_custom.conf`.
struct CustomScripts {
  private static let list: String = "npc/scripts_custom.conf"
  /// The WoE controller's header asks operators to disable these.
  private static let stockControllers: [String] = [
    "npc/guild/agit_controller.txt", "npc/guild2/agit_start_se.txt", "npc/re/guild3/agit_start_te.txt",
  ]

  private let tree: GameTree
  private let paths: [String]

  init(of tree: GameTree) {
    self.tree = tree
    paths = tree.text(of: CustomScripts.list).split(whereSeparator: \.isNewline)
      .compactMap { $0.prefixMatch(of: #/\/*\s*npc:\s*(npc\/custom\/\S+)/#).map { String($0.1) } }
      .filter { Files.exists("\(tree.root)/\($0)") }
  }

  /// rAthena loads a file once, however often it is named. The scenes' script is named again, because `@reloadscript`
  /// forgets the files of `map_conf.txt`.
  func switchOn() throws {
    let replaced = paths.contains("npc/custom/woe_controller.txt") ? CustomScripts.stockControllers : []
    let lines = (paths + [GameTree.scriptPath]).map { "npc: \($0)\n" } + replaced.map { "delnpc: \($0)\n" }
    try tree.append("\n" + lines.joined(), to: CustomScripts.list)
  }

  /// Where their NPCs stand, written like `CrawlTarget.place`.
  var places: Set<String> {
    let headers = paths.flatMap { path in
      Files.bytes("\(tree.root)/\(path)").split(separator: UInt8(ascii: "\n")).map {
        $0.prefix { $0 != UInt8(ascii: "\t") }
      }
    }
    let fields = headers.map { $0.split(separator: UInt8(ascii: ",")) }.filter { $0.count == 4 }
    return Set(fields.map { String(decoding: Array($0.prefix(3).joined(separator: ",".utf8)), as: UTF8.self) })
  }
}
