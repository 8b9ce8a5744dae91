import MeshLab
import RathenaTree

/// Checks that the inventories class every field of the tree's game objects.
struct FieldTests {
  private static let classes: Set<String> = ["Carried", "Rebuilt", "Ended"]
  /// By inventory and header.
  private static let types: KeyValuePairs<String, [String: [String]]> = [
    "fights": [
      "mob": ["mob_data"], "unit": ["unit_data"], "status": ["status_change", "status_change_entry"],
      "skill": ["s_skill_unit_group", "skill_unit", "skill_timerskill"], "homunculus": ["homun_data"],
      "mercenary": ["s_mercenary_data"], "elemental": ["s_elemental_data"], "pet": ["pet_data"],
    ],
    "battlegrounds": [
      "battleground": [
        "s_battleground_data", "s_battleground_member_data", "s_battleground_queue", "s_battleground_map",
      ]
    ],
  ]

  let game: Game

  func check() {
    game.test("player-fields") {
      let table = try ClassTable("player-fields", classes: Self.classes, options: game.options)
      let (type, header) = ("map_session_data", header("pc"))
      try table.require(fields(of: type, in: header), kind: "fields of \(type)")
      let planted = header.replacing("} state;", with: "uint32 planted : 1; } state; std::map<int, int> one, two[3];")
      let found = table.unclassed(fields(of: type, in: planted))
      guard found == ["state.planted", "one", "two"] else { throw LabError("of three new fields, it finds \(found)") }
    }
    for (page, headers) in Self.types {
      for (file, type) in headers.flatMap({ file, types in types.map { (file, $0) } }).sorted(by: <) {
        game.test("fields.\(type)") {
          try ClassTable(page, classes: Self.classes, options: game.options)
            .require(fields(of: type, in: header(file)), kind: "fields of \(type)", under: type)
        }
      }
    }
  }

  private func fields(of type: String, in header: String) -> [String] {
    MemberList(header: Array(header.utf8)).members(of: type)?.flatMap(\.paths) ?? []
  }

  private func header(_ name: String) -> String { Files.text("\(game.options.tree)/src/map/\(name).hpp") }
}
