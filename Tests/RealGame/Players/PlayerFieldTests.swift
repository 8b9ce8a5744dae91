import MeshLab

/// Checks that the table in `docs/reference/player-fields.md` classes every field of the tree's `map_session_data`.
struct PlayerFieldTests {
  private static let page: String = "docs/reference/player-fields.md"
  /// In the rAthena tree: more rows, for a fork's own fields.
  private static let forkPage: String = "doc/mesh-player-fields.md"
  private static let classes: Set<String> = ["Carried", "Rebuilt", "Ended"]

  let game: Game

  func check() {
    game.test("player-fields") {
      let header = Files.text(game.options.tree + "/src/map/pc.hpp")
      let pages = ["\(game.options.release)/\(Self.page)", "\(game.options.tree)/\(Self.forkPage)"]
      let listed = try Self.fields(listedIn: pages.map(Files.text).joined(separator: "\n"))
      let missing = try Self.fields(of: header, missingFrom: listed)
      guard missing.isEmpty else {
        throw LabError(
          "map_session_data has fields that \(Self.page) does not class: \(missing.joined(separator: ", ")). "
            + "After a crossing, move or failover, they start as at a login. If they are your fork's own, read "
            + "\"A fork's own fields\" on that page, and list them in your tree's \(Self.forkPage).")
      }
      let planted = header.replacing("} state;", with: "uint32 planted : 1; } state; std::map<int, int> one, two[3];")
      let found = try Self.fields(of: planted, missingFrom: listed)
      guard found == ["state.planted", "one", "two"] else { throw LabError("of three new fields, it finds \(found)") }
    }
  }

  private static func fields(of header: String, missingFrom listed: Set<String>) throws -> [String] {
    guard let members = MemberList.members(of: "map_session_data", in: header), members.contains("state.active") else {
      throw LabError("src/map/pc.hpp has no map_session_data that this test can read")
    }
    return members.filter { !listed.contains($0) && !listed.contains($0.prefix { $0 != "." } + ".*") }
  }

  /// A row has a class, fields in backticks, and a note.
  private static func fields(listedIn text: String) throws -> Set<String> {
    var listed: Set<String> = []
    for line in text.split(whereSeparator: \.isNewline) where line.hasPrefix("|") {
      let cells = line.split(separator: "|").map { $0.split(separator: " ") }
      guard cells.count > 1, cells[1].first?.hasPrefix("`") == true else { continue }
      guard classes.contains(cells[0].joined()), cells.count > 2, !cells[2].isEmpty else {
        throw LabError("this row needs one of the classes \(classes.sorted()) and a note: \(line)")
      }
      for word in cells[1] {
        let field = String(word.filter { $0 != "`" && $0 != "," })
        guard listed.insert(field).inserted else { throw LabError("\(field) is listed twice") }
      }
    }
    return listed
  }
}
