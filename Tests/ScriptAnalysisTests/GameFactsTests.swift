import ScriptAnalysis
import Testing
import WorldData

@Suite struct GameFactsTests {
  private func facts(_ files: [String: String]) throws -> GameFacts {
    try GameFacts(isRenewal: true, files: files.keys.sorted(), read: ToyTree("", files).read)
  }

  @Test func importsMoveAndAddCastles() throws {
    let found = try facts([
      "db/castle_db.yml": "Footer:\n  Imports:\n  - Path: old\n    Mode: Prerenewal\n  - Path: new\n  - Path: own",
      "old": "Body:\n  - Id: 9\n    Map: aa",
      "new": "\u{feff}Body:\r\n  - Id: 0\r\n    Map: aa\r\n  - Id: 1\r\n    Map: bb # north\r\n",
      "own": "Body:\n  - Id: 0\n    Name: Keep\n  - Id: 1\n    Map: \"cc\"\n  - Id: 2\n    Map: dd.gat",
    ])
    #expect(found.castles.mapValues(\.text) == [0: "aa", 1: "cc", 2: "dd"])
  }

  @Test func onlyWholeLiteralsAreBonusScripts() throws {
    let found = try facts([
      "db/items.yml": #"bonus_script "{ bonus bStr,1; }",60; bonus_script("{ skill \"X\",1; }" , 5);"#,
      "npc/a.txt": #"bonus_script "{ bonus bDex," + .@n + "; }",60; bonus_script .@s$,1; bonus_script "open"#,
      "conf/notes.txt": #"bonus_script "{ end; }",1;"#,
    ])
    let texts = found.bonusScripts.map { String(decoding: $0, as: UTF8.self) }
    #expect(texts.sorted() == ["{ bonus bStr,1; }", #"{ skill "X",1; }"#])
  }

  @Test func tooManyBonusScriptsAreRefused() throws {
    func script(_ count: Int) -> String { (0..<count).map { "bonus_script \"\($0)\",1;\n" }.joined() }
    #expect(try facts(["npc/a.txt": script(GameFacts.limit)]).bonusScripts.count == GameFacts.limit)
    #expect(throws: ScriptFailure.self) { try facts(["npc/a.txt": script(GameFacts.limit + 1)]) }
  }
}
