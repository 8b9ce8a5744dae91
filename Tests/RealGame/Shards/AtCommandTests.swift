import MeshLab

/// Checks that the command table classes every `@` command of the tree.
struct AtCommandTests {
  private static let classes: Set<String> = ["Forwarded", "Answered", "Needs one shard", "Local"]

  let game: Game

  func check() {
    game.test("at-commands") {
      let table = try ClassTable("at-commands", in: "docs/reference", classes: Self.classes, options: game.options)
      let sources = ["map/atcommand.cpp", "custom/atcommand_def.inc"].map {
        Files.text("\(game.options.tree)/src/\($0)")
      }
      try table.require(sources.flatMap(Self.commands), kind: "commands")
      let planted = "ACMD_DEF(one), ACMD_DEF(who),\r\n\tACMD_DEF2R( \"Two\", who, 1), // ACMD_DEF(three),"
      let found = table.unclassed(Self.commands(in: planted))
      guard found == ["@one", "@two"] else { throw LabError("of two new commands, it finds \(found)") }
    }
  }

  private static func commands(in source: String) -> [String] {
    source.split(whereSeparator: \.isNewline).filter { $0.drop(while: \.isWhitespace).hasPrefix("ACMD_DEF") }
      .flatMap { $0.prefix { $0 != "/" }.matches(of: /ACMD_DEF\w*\s*\(\s*"?(\w+)/) }.map { "@" + $0.1.lowercased() }
  }
}
