import Foundation
import ScriptAnalysis
import Testing

private let realTree: String? = ProcessInfo.processInfo.environment["MESH_RATHENA"]

/// Keeps everything that derives from the command table current. `MESH_WRITE_PAGES=1` rewrites the generated files.
@Suite struct CommandTableTests {
  /// rAthena's functions that find a map, an NPC or a player by name or id, or visit all players.
  private static let lookUps: [String] = [
    "map_mapname2mapid", "mapindex_name2id", "npc_name2id", "npc_event_do", "map_nick2sd", "map_charid2sd",
    "script_nick2sd", "script_charid2sd", "script_accid2sd", "script_mapid2sd", "script_rid2bl", "mapit_getallusers",
    "map_foreachpc",
  ]

  @Test func swiftFormIsCurrent() throws {
    try compare(
      try CommandFile().swiftSource, with: "Sources/Rathena/ScriptAnalysis/Reading/GeneratedCommandRows.swift")
  }

  @Test(arguments: [true, false]) func referencePageIsCurrent(isScript: Bool) throws {
    let file = try CommandFile()
    let path = "docs/reference/\(isScript ? "script-commands" : "at-commands").md"
    try compare(isScript ? file.scriptPage : file.atPage, with: path)
  }

  @Test func everyRowHasKnownWords() throws {
    for row in try CommandFile().rows {
      #expect(CommandTable.Reach(rawValue: row.reach) != nil, "\(row.name)")
      #expect(!row.isScript || CommandTable.Operand(rawValue: row.operand) != nil, "\(row.name)")
      #expect(row.method == "none" || !row.name.contains(" "), "\(row.name)")
    }
  }

  /// The layout can keep only maps and NPCs together.
  @Test func fewCommandsNeedAPlayerOnTheSameShard() {
    let loose = CommandTable.scriptRows.filter { $0.reach == .oneShard && ![.map, .npc, .event].contains($0.operand) }
    #expect(Set(loose.map(\.name)) == ["adopt", "attachnpctimer", "pcfollow"])
  }

  @Test func operandsWithoutTheExtensionAreUnchanged() {
    let expected = StockOperands.table.flatMap { row in
      row.commands.split(whereSeparator: \.isWhitespace).map { "\($0) \(row.role) \(row.index)" }
    }
    let derived = ScriptCommands.operands.flatMap { name, operands in operands.map { "\(name) \($0.role) \($0.index)" }
    }
    #expect(Set(derived).symmetricDifference(expected).sorted() == [])
    #expect(derived.count == expected.count)
  }

  @Test(.enabled(if: realTree != nil, "MESH_RATHENA names no rAthena tree"))
  func noScriptCommandOfTheTreeIsMissing() throws {
    let source = try Data(contentsOf: URL(filePath: try #require(realTree) + "/src/map/script.cpp"))
    var seekers: Set<Substring> = []
    var commands: [(name: Substring, function: Substring)] = []
    var current: Substring?
    for bytes in [UInt8](source).split(separator: UInt8(ascii: "\n")) {
      let line = String(decoding: bytes, as: UTF8.self)
      let words = line.split { !$0.isLetter && !$0.isNumber && $0 != "_" }
      if line.hasPrefix("}") { current = nil }
      if let current, words.contains(where: { word in Self.lookUps.contains { word.hasPrefix($0) } }) {
        seekers.insert(current)
      }
      guard words.count > 1 else { continue }
      if line.hasPrefix("BUILDIN_FUNC") {
        current = words[1]
      } else if words[0].hasPrefix("BUILDIN_DEF2"), words.count > 2 {
        commands.append((words[2], words[1]))
      } else if words[0].hasPrefix("BUILDIN_DEF") {
        commands.append((words[1], words[1]))
      }
    }
    let needed = Set(commands.filter { seekers.contains($0.function) }.map { $0.name.lowercased() })
    #expect(needed.count > 50, "the source of the tree was not understood")
    let classed = try CommandFile().rows.filter(\.isScript).map { $0.name.lowercased() }
    #expect(needed.subtracting(classed).sorted() == [])
  }

  private func compare(_ text: String, with path: String) throws {
    let file = CommandFile.root.appending(path: path)
    guard ProcessInfo.processInfo.environment["MESH_WRITE_PAGES"] != "1" else {
      return try Data(text.utf8).write(to: file)
    }
    let isCurrent = try String(contentsOf: file, encoding: .utf8) == text
    #expect(isCurrent, "\(path) is out of date: run MESH_WRITE_PAGES=1 bootstrap/test CommandTableTests")
  }
}
