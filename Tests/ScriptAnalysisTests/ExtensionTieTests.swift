import ScriptAnalysis
import Testing
import WorldData

/// Ties in a tree with the extension.
@Suite struct ExtensionTieTests {
  static let commands: [(code: String, without: String, with: String)] = [
    (#"donpcevent "Bob::OnGo";"#, "call aa bb", ""),
    (#"if (getmapusers("cc") > 1) end;"#, "call aa cc", ""),
    (#"monster "cc",1,1,"x",1,1,"Bob::OnGo";"#, "call aa bb; call aa cc", ""),
    (#".@g = getcastledata("cc",1);"#, "castle aa cc", ""),
    (#"warp "bb",1,1; getitem 1,1;"#, "warp aa bb", ""),
    (#"input .@n$; enablenpc .@n$;"#, "computed", ""),
    ("agitstart;", "server-wide", ""),
    (#"setitemscript 1,"{}";"#, "server-wide", "server-wide"),
    (#"bg_warp 1,"cc",1,1;"#, "call aa cc", "call aa cc"),
    (#"getwaitingroomusers "Bob";"#, "call aa bb", ""),
    (#"npcshopattach "Bob";"#, "call aa bb", "call aa bb"),
    // Class 0 hosts alone may forward this one.
    (#"npcshopitem "Bob",1,1;"#, "call aa bb", "call aa bb"),
    (".@a = $set;", "variable aa bb", ""),
    ("$set = 2;", "variable aa bb", ""),
    ("$read++;", "variable aa bb", ""),
    ("$set++;", "variable aa bb", ""),
    ("$set[1] += 2;", "variable aa bb", ""),
    ("set $set, $set + 1;", "variable aa bb", ""),
    ("if (!$set) $set = 1;", "variable aa bb", ""),
    ("$raised = 0;", "variable aa bb", ""),
    (".@a = $raised;", "variable aa bb", ""),
  ]

  private func summaries(_ script: String) throws -> [String] {
    try [false, true].map { hasExtension in
      var tree = ToyTree(script)
      tree.hasExtension = hasExtension
      return try tree.summary()
    }
  }

  @Test(arguments: commands) func onlyWhatCannotCrossTies(code: String, without: String, with: String) throws {
    let bob = npc("bb", "Bob", "OnGo: $set = 1; .@a = $read; ++$raised;")
    #expect(try summaries(bob + npc("aa", "Ann", code)) == [without, with])
  }

  @Test func floatingNPCsTieThroughTimersAndLocalCommands() throws {
    let callers = npc("aa", "A", #"doevent "F::OnGo";"#) + npc("bb", "B", #"doevent "F::OnGo";"#)
    #expect(try summaries(npc("-", "F", #"OnGo: cleanmap "cc";"#) + callers) == ["call aa bb cc", ""])
    #expect(try summaries(npc("-", "F", "OnGo: initnpctimer; end; OnTimer1: end;") + callers)[1] == "call aa bb")
    #expect(try summaries(npc("-", "F", #"OnGo: bg_warp 1,"cc",1,1;"#) + callers)[1] == "call aa bb cc")
    #expect(try summaries(npc("-", "F", "OnGo: .n++;") + callers)[1] == "")
  }

  @Test func playerEventsMayUpdateVariables() throws {
    #expect(try summaries(npc("-", "F", "OnPCLoginEvent: $logins++;")) == ["server-wide", ""])
  }

  static let loose: [(script: String, old: String)] = [
    (npc("aa", "A", "end;") + "bb,1,1,1|duplicate(A)|B|1\n", "duplicate aa bb"),
    (npc("aa", "A", "$n++;") + npc("bb", "B", "$n = 0;"), "variable aa bb"),
    (npc("aa", "A", "OnDead: end;") + "bb,0,0|monster|M|1002,1,0,0,\"A::OnDead\"\n", "call aa bb"),
    (npc("aa", "A", #"monster "bb",1,1,"x",1,1; unitkill $@mobid[0];"#), ""),
  ]

  @Test(arguments: loose) func whatWorksAcrossShardsIsOnlyPreferred(script: String, old: String) throws {
    var tree = ToyTree(script)
    tree.hasExtension = true
    #expect(try tree.summary() == "")
    #expect(try tree.ties().preferences == [Set(tree.maps.prefix(2))])
    tree.isExtensionOld = true
    #expect(try tree.summary() == old)
  }

  @Test func duplicatesOfMarketsNeedTheirOriginal() throws {
    #expect(try summaries("aa,1,1,1|marketshop|A|1,501:1:1\nbb,1,1,1|duplicate(A)|B|1\n")[1] == "duplicate aa bb")
  }

  @Test func preferencesHoldWhileTheGroupIsSmall() throws {
    let copies = ["m34", "m57"].map { "\($0),1,1,1|duplicate(A)|\($0)|1\n" }
    var tree = ToyTree(npc("m10", "A", "end;") + copies.joined())
    tree.hasExtension = true
    tree.maps = (10..<58).map { MapName("m\($0)")! }
    let groups = try ScriptGrouper(tree.ties()).groups(of: tree.maps, count: 24)
    #expect(groups.map { $0.map(\.text).sorted() }.contains(["m10", "m34"]))
  }
}
