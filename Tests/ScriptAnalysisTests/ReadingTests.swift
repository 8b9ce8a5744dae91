import ScriptAnalysis
import Testing
import WorldData

@Suite struct ReadingTests {
  @Test func listsDecideWhichScriptsAreLoaded() throws {
    let tree = ToyTree(
      "aa|mapflag|NoSave|SavePoint\r\naa|mapflag|pvp|off\r\nzz|mapflag|town",
      [
        "conf/map_athena.conf": "import: own\r\n", "own": "npc: one // first\r\nnpc: two\n//npc: old\n",
        "npc/re/scripts_main.conf": "npc: s\ndelnpc: two\nnpc: gone",
        "npc/pre-re/scripts_main.conf": "npc: clear\nnpc: old",
        "one": "aa|mapflag|pvp\naa|mapflag|town", "two": "aa|mapflag|gvg", "old": "aa|mapflag|nomemo",
      ])
    #expect(try tree.scripts().mapFlags == [tree.maps[0]: ["nosave", "town"]])
    #expect(try tree.scripts().notes.map(\.place) == [Place(file: "npc/re/scripts_main.conf", line: 3)])
    #expect(try tree.scripts(isRenewal: false).mapFlags == [tree.maps[0]: ["nomemo"]])
  }

  @Test func circularImportsAreRefused() {
    #expect(throws: ScriptFailure.self) {
      try ToyTree("", ["conf/map_athena.conf": "import: conf/map_athena.conf"]).scripts()
    }
  }

  @Test func legacyEncodingsKeepNamesDistinct() throws {
    var tree = ToyTree(npc("bb", "Y", "") + npc("cc", "Z", "") + npc("aa", "A", #"mes "Y\"; npcshopattach "Z";"#))
    tree.files["s"] = tree.files["s"]!.map { $0 == 0x59 ? 0xb0 : $0 == 0x5a ? 0xb1 : $0 }
    #expect(try tree.summary() == "call aa cc")
  }

  @Test(arguments: ["\u{feff}aa|mapflag|town", "aa mapflag town", "aa,1,1,1|script|A|1,{ mes \"x;\n}"])
  func filesThatRathenaSkipsAreNamed(text: String) throws {
    #expect(try ToyTree(text).scripts().notes.map(\.place) == [Place(file: "s", line: 1)])
  }

  @Test func instancesFollowImportsAndModes() throws {
    let tree = ToyTree(
      "",
      [
        "db/instance_db.yml": "Footer:\n  Imports:\n  - Path: old\n    Mode: Prerenewal\n  - Path: new\n  - Path: own",
        "old": "Body:\n  - Id: 2\n    Enter:\n      Map: aa",
        "new": "\u{feff}Body:\r\n  - Id: 1\r\n    Name: Ann's Cave # deep\r\n    Enter:\r\n      Map: \"1@x\"\r\n",
        "own": "Body:\n  - Id: 1\n    AdditionalMaps:\n      bb: true\n#      cc: true",
      ])
    let instances = try InstanceDatabase(isRenewal: true, read: tree.read)
    #expect(instances.maps.map(\.text) == ["1@x", "bb"])
    #expect(instances.names == ["Ann's Cave"])
  }

  @Test func aForksListReplacesTheStockOne() throws {
    let tree = ToyTree(npc("aa", "Stock", "end;"), ["own.conf": "npc: a.npc", "a.npc": "bonus_script \"{ }\",1;"])
    let scripts = try LoadedScripts(isRenewal: true, lists: ["own.conf"], read: tree.read)
    #expect(scripts.paths == ["a.npc"])
    let facts = try GameFacts(isRenewal: true, files: [], scripts: scripts.paths, read: tree.read)
    #expect(facts.bonusScripts == [Array("{ }".utf8)])
  }
}
