import ScriptAnalysis
import Testing
import WorldData

@Suite("Groups without GM powers")
struct PlayerGroupsTests {
  private static let base: String = """
    Body:
      - Id: 0
        Name: Player
        Commands:
          jumpto: true
      - Id: 1
        Name: Helper
        Level: 1
        Commands:
          kick: true
      - Id: 2
        Name: Senior
        Inherit:
          helper: true
          Donor: true
    Footer:
      Imports:
      - Path: conf/import/groups.yml
    """
  private static let commands: String = """
    Body:
      - Command: go
        Help: |
          Params: [<town
          - Command: none
      - Command: baselevelup
        Aliases:
          - blvl
      - Command: zeny
        Aliases: [money, cash2]
    """

  private func ids(importing items: String) throws -> [Int] {
    let files: [String: String] = [
      "conf/groups.yml": Self.base, "conf/import/groups.yml": "Body:\n" + items, "conf/atcommands.yml": Self.commands,
    ]
    return try PlayerGroups(isRenewal: true) { path in files[path].map { .found(Array($0.utf8)) } ?? .missing }.ids
  }

  @Test(arguments: [
    "Commands: { autoloot: true, storage: true, mapmove: true, restock: true }", "Level: 5",
    "Inherit: { Player: true }",
    "Commands: { jumpto: true }", "Permissions: { can_trade: true, show_bossmobs: true, any_warp: false }",
  ])
  func comfortsAreNoPowers(line: String) throws {
    #expect(try ids(importing: "  - Id: 6\n    Name: Donor\n    \(line)\n") == [0, 6])
  }

  @Test(arguments: [
    "Commands: { Item: true }", "Commands: { blvl: true }", "Commands: { cash2: true }",
    "Commands: { reloadscript: true }", "CharCommands: { autoloot: true }", "Permissions: { all_commands: true }",
    "Permissions: { all_permission: true }", "Level: 60", "Inherit: { Senior: true }",
  ])
  func powersMakeAGM(line: String) throws {
    #expect(try ids(importing: "  - Id: 6\n    Name: Donor\n    \(line)\n") == [0])
  }

  @Test func anImportTakesAPowerFromAGroupAndItsHeirs() throws {
    #expect(try ids(importing: "  - Id: 1\n    Commands:\n      kick: false\n") == [0, 1, 2])
    #expect(try ids(importing: "  - Id: 2\n    Inherit:\n      Helper: false\n") == [0, 2])
  }
}
