import ScriptAnalysis
import Testing
import WorldData

/// What the extension carries between shards ties no maps.
@Suite struct ExtensionTieTests {
  static let commands: [(code: String, ties: String)] = [
    (#"donpcevent "Bob::OnGo";"#, ""),
    (#"if (getmapusers("cc") > 1) end;"#, ""),
    (#"monster "cc",1,1,"x",1,1,"Bob::OnGo";"#, ""),
    (#".@g = getcastledata("cc",1);"#, ""),
    (#"warp "bb",1,1; getitem 1,1;"#, ""),
    (#"input .@n$; enablenpc .@n$;"#, ""),
    ("agitstart;", ""),
    (#"setitemscript 1,"{}";"#, "server-wide"),
    (#"bg_warp 1,"cc",1,1;"#, "call aa cc"),
    (#"getwaitingroomusers "Bob";"#, ""),
    (#"npcshopattach "Bob";"#, "call aa bb"),
    // Class 0 hosts alone may forward this one.
    (#"npcshopitem "Bob",1,1;"#, "call aa bb"),
  ]

  @Test(arguments: commands) func onlyWhatCannotCrossTies(code: String, ties: String) throws {
    let bob = npc("bb", "Bob", "OnGo: end;")
    #expect(try ToyTree(bob + npc("aa", "Ann", code)).summary() == ties)
  }

  @Test(arguments: [
    (".@a = $set;", false), ("$set = 2;", false), ("$read++;", false), (".@a = $raised;", false), ("$set++;", true),
    ("$set[1] += 2;", true), ("set $set, $set + 1;", true), ("if (!$set) $set = 1;", true), ("$raised = 0;", true),
  ])
  func onlyUpdatesOfAVariablePreferOneShard(code: String, isPreferred: Bool) throws {
    let tree = ToyTree(npc("bb", "Bob", "$set = 1; .@a = $read; ++$raised;") + npc("aa", "Ann", code))
    #expect(try tree.summary() == "")
    #expect(try tree.ties().preferences == (isPreferred ? [Set(tree.maps.prefix(2))] : []))
  }

  @Test func floatingNPCsTieThroughTimersAndLocalCommands() throws {
    let callers = npc("aa", "A", #"doevent "F::OnGo";"#) + npc("bb", "B", #"doevent "F::OnGo";"#)
    #expect(try ToyTree(npc("-", "F", #"OnGo: cleanmap "cc";"#) + callers).summary() == "")
    #expect(try ToyTree(npc("-", "F", "OnGo: initnpctimer; end; OnTimer1: end;") + callers).summary() == "call aa bb")
    #expect(try ToyTree(npc("-", "F", #"OnGo: bg_warp 1,"cc",1,1;"#) + callers).summary() == "call aa bb cc")
    #expect(try ToyTree(npc("-", "F", "OnGo: .n++;") + callers).summary() == "")
  }

  @Test func playerEventsMayUpdateVariables() throws {
    #expect(try ToyTree(npc("-", "F", "OnPCLoginEvent: $logins++;")).summary() == "")
  }

  static let loose: [String] = [
    npc("aa", "A", "end;") + "bb,1,1,1|duplicate(A)|B|1\n",
    npc("aa", "A", "$n++;") + npc("bb", "B", "$n = 0;"),
    npc("aa", "A", "OnDead: end;") + "bb,0,0|monster|M|1002,1,0,0,\"A::OnDead\"\n",
    npc("aa", "A", #"monster "bb",1,1,"x",1,1; unitkill $@mobid[0];"#),
  ]

  @Test(arguments: loose) func whatWorksAcrossShardsIsOnlyPreferred(script: String) throws {
    let tree = ToyTree(script)
    #expect(try tree.summary() == "")
    #expect(try tree.ties().preferences == [Set(tree.maps.prefix(2))])
  }

  @Test func duplicatesOfMarketsNeedTheirOriginal() throws {
    #expect(try ToyTree("aa,1,1,1|marketshop|A|1,501:1:1\nbb,1,1,1|duplicate(A)|B|1\n").summary() == "duplicate aa bb")
  }

  @Test func preferencesHoldWhileTheGroupIsSmall() throws {
    let copies = ["m34", "m57"].map { "\($0),1,1,1|duplicate(A)|\($0)|1\n" }
    var tree = ToyTree(npc("m10", "A", "end;") + copies.joined())
    tree.maps = (10..<58).map { MapName("m\($0)")! }
    let groups = try ScriptGrouper(tree.ties()).groups(of: tree.maps, count: 24)
    #expect(groups.map { $0.map(\.text).sorted() }.contains(["m10", "m34"]))
  }
}
