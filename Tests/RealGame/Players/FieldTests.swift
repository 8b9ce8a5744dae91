import MeshLab

/// Checks that the reference pages class every field of the tree's game objects.
struct FieldTests {
  private static let classes: Set<String> = ["Carried", "Rebuilt", "Ended"]

  let game: Game

  func check() {
    game.test("player-fields") {
      let table = try ClassTable("player-fields", classes: Self.classes, options: game.options)
      let (type, header) = ("map_session_data", header("pc"))
      try table.require(MemberList.members(of: type, in: header) ?? [], kind: "fields of \(type)")
      let planted = header.replacing("} state;", with: "uint32 planted : 1; } state; std::map<int, int> one, two[3];")
      let found = table.unclassed(MemberList.members(of: type, in: planted) ?? [])
      guard found == ["state.planted", "one", "two"] else { throw LabError("of three new fields, it finds \(found)") }
    }
  }

  private func header(_ name: String) -> String { Files.text("\(game.options.tree)/src/map/\(name).hpp") }
}
