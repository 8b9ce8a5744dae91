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
      let pattern = /MESH_(SCRIPT|AT)\((\w+), (\w+), (\w+), (\d+), (\w+), "(.*)"\)/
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
    return """
      // Generated from extension/mesh/commands.inc by `MESH_WRITE_PAGES=1 bootstrap/test CommandTableTests`.
      extension CommandTable {
        static let generatedRows: String = \"""
      \(lines.joined(separator: "\n"))
          \"""
      }

      """
  }

  var markdown: String {
    "\n### Script commands\n\n" + table(isScript: true) + "\n### `@` commands\n\n" + table(isScript: false)
  }

  /// Commands with the same class, operand and note share a line.
  private func table(isScript: Bool) -> String {
    let classes = ["forwarded": "Forwarded", "answered": "Answered", "one_shard": "Needs one shard", "local": "Local"]
    let operands = [
      "npc": "NPC", "event": "NPC", "name": "player", "character": "player", "account": "player", "world": "all shards",
      "none": "",
    ]
    let limits = ["trusted": "From class 0 hosts only.", "guarded": "[Limited for volunteers](#volunteers)."]
    var text = "| Class | Target | Commands | Note |\n|---|---|---|---|\n"
    for reach in ["forwarded", "answered", "one_shard", "local"] {
      let groups = Dictionary(grouping: rows.filter { $0.isScript == isScript && $0.reach == reach }) { row in
        let limit = [limits[row.method] ?? ""]
        return [
          operands[row.operand] ?? row.operand, (limit + [row.note]).filter { !$0.isEmpty }.joined(separator: " "),
        ]
      }
      for (key, members) in groups.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
        let names = Set(members.map { "`\(isScript ? "" : "@")\($0.name)`" }).sorted().joined(separator: ", ")
        text += "| \(classes[reach] ?? reach) | \(key[0]) | \(names) | \(key[1]) |\n"
      }
    }
    return text
  }
}
