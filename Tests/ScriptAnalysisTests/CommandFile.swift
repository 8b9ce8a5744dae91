import Foundation
import Testing

/// `extension/mesh/commands.inc`, and the texts that are generated from it.
struct CommandFile {
  struct Row {
    let isScript: Bool
    let name: String
    let reach: String
    let operand: String
    let argument: String
    let method: String
    let note: String
  }

  static let root: URL = URL(filePath: #filePath).appending(path: "../../..").standardized

  let rows: [Row]

  init() throws {
    let text = try String(contentsOf: CommandFile.root.appending(path: "extension/mesh/commands.inc"), encoding: .utf8)
    rows = try text.split(separator: "\n").filter { !$0.hasPrefix("//") }.map { line in
      let pattern = /MESH_(SCRIPT|AT)\(([\w ]+), (\w+), (\w+), (\d+), (\w+), "(.*)"\)/
      let (_, kind, name, reach, operand, argument, method, note) = try #require(
        line.wholeMatch(of: pattern), "\(line)"
      )
      .output
      return Row(
        isScript: kind == "SCRIPT", name: String(name), reach: String(reach), operand: String(operand),
        argument: String(argument), method: String(method), note: String(note).replacing(#"\""#, with: "\""))
    }
  }

  var swiftSource: String {
    let lines = rows.filter(\.isScript).map {
      "    \($0.name.lowercased()) \($0.reach) \($0.operand) \($0.argument) \($0.method)"
    }
    func names(where isWanted: (Row) -> Bool) -> [String] {
      rows.filter { !$0.isScript && isWanted($0) }.flatMap {
        $0.name.split(separator: " ").map { "    " + $0.lowercased() }
      }
    }
    let own = names { ["local", "answered"].contains($0.reach) }
    let naming = names { $0.method == "call" && ["name", "prefix", "prefix_or_id", "player"].contains($0.operand) }
    return """
      // Generated from extension/mesh/commands.inc by `MESH_WRITE_PAGES=1 bootstrap/test CommandTableTests`.
      extension CommandTable {
        static let generatedRows: String = \"""
      \(lines.joined(separator: "\n"))
          \"""

        static let generatedOwnAtCommands: String = \"""
      \(own.joined(separator: "\n"))
          \"""

        static let generatedNamingAtCommands: String = \"""
      \(naming.joined(separator: "\n"))
          \"""
      }

      """
  }

  var scriptPage: String {
    """
    # Script commands

    Generated from `extension/mesh/commands.inc`.
    The table has the commands that name a map, an NPC or a player. See also [Scripts](../scripts.md).

    - A *forwarded* command acts on the target's shard.
    - An *answered* command returns what that shard knows.
    - A command that *needs one shard* makes `setup` and `deploy` keep its maps together.
    - A *local* command needs no other shard.

    *Limited for volunteers* marks warps. A volunteer may warp another shard's players only within that shard, to
    class 0 or to their save point, unless its own player takes a party, guild or partner along.

    | Class | Target | Commands | Note |
    |---|---|---|---|

    """
      + lines(isScript: true) { target, names, note in "\(target) | \(names) | \(note)" }
  }

  /// In the form that the real-game stage compares with a tree.
  var atPage: String {
    """
    # `@` commands

    Generated from `extension/mesh/commands.inc`.
    The classes are those of [script commands](script-commands.md).

    - A shortened name must be unique in the whole game.
    - A `#` command runs on the named player's shard. If `#recall Ann Bob` needs yet another shard, Ann must be on
      class 0.
    - A command that names a player waits up to two minutes while that player has no map-server.
    - `atcommand` in a script does not wait for another shard.
    - After a move or a failover, that shard's members of a duel form their own duel.

    | Class | Commands | Target or reason |
    |---|---|---|

    """
      + lines(isScript: false) { target, names, note in
        let sentences = [target.isEmpty ? "" : "Target: \(target).", note].filter { !$0.isEmpty }
        return "\(names) | \(sentences.joined(separator: " "))"
      }
  }

  /// Commands with the same class, operand and note share a line.
  private func lines(isScript: Bool, cells: (_ target: String, _ names: String, _ note: String) -> String) -> String {
    let classes = ["forwarded": "Forwarded", "answered": "Answered", "one_shard": "Needs one shard", "local": "Local"]
    let operands = [
      "npc": "NPC", "event": "NPC", "name": "player", "character": "player", "account": "player", "world": "all shards",
      "prefix": "player", "prefix_or_id": "player", "none": "",
    ]
    let limits = ["trusted": "From class 0 hosts only.", "guarded": "Limited for volunteers."]
    var text = ""
    for reach in ["forwarded", "answered", "one_shard", "local"] {
      let groups = Dictionary(grouping: rows.filter { $0.isScript == isScript && $0.reach == reach }) { row in
        let limit = [limits[row.method] ?? ""]
        return [
          operands[row.operand] ?? row.operand, (limit + [row.note]).filter { !$0.isEmpty }.joined(separator: " "),
        ]
      }
      for (key, members) in groups.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
        let words = members.flatMap { $0.name.split(separator: " ") }
        let names = Set(words.map { "`\(isScript ? "" : "@")\($0)`" }).sorted().joined(separator: ", ")
        text += "| \(classes[reach] ?? reach) | \(cells(key[0], names, key[1])) |\n"
      }
    }
    return text
  }
}
