import ScriptAnalysis
import Testing
import WorldData

@Suite struct TieTests {
  static let commands: [(String, String)] = [
    (#"NpcShopAttach "Bob1";"#, "call aa bb"),
    (#"if (x) bg_warp 1,"cc.gat",1,1;"#, "call aa cc"),
    (#"bg_warp rand(1,2),"bb",1,1;"#, "call aa bb"),
    (#"mes "npcshopattach \"Bob1\""; /* npcshopattach "Bob1"; */"#, ""),
    (#"set .@m$, "c"; bg_warp 1,.@m$ + "c",1,1;"#, "call aa cc"),
    (#"bg_warp 1,strnpcinfo(2),1,1;"#, "call aa dd"),
    (#"bg_warp 1,strcharinfo(3),1,1;"#, ""),
    (#"bg_warp 1,(x ? "bb" : "cc"),1,1;"#, "computed aa bb; computed aa cc"),
    (#"npcshopattach "Bob" + .@i;"#, "computed aa bb"),
    (#"input .@n$; npcshopattach .@n$;"#, "computed"),
    (#"callfunc "Clear","cc";"#, "call aa cc"),
    (#"Clear("cc");"#, "call aa cc"),
    (#"callsub L,"cc"; end; L: bg_warp 1,getarg(0),1,1; return;"#, "call aa cc"),
    (#"end; OnPCDieEvent: end;"#, "server-wide"),
  ]

  @Test(arguments: commands) func commandsTieMaps(code: String, expected: String) throws {
    let script = [
      "function|script|Clear|{ bg_warp 1,getarg(0),1,1; return; }\n",
      npc("bb", "Bob::Bob1", #"Clear "bb";"#),
      npc("aa", "Ann#dd", code),
    ]
    #expect(try ToyTree(script.joined()).summary() == expected)
  }

  @Test func duplicatesShareTheVariablesOfTheirOriginal() throws {
    let copies = "bb,1,1,1|duplicate(A)|B|1\ncc,1,1,1|duplicate(A)|C|1\n"
    #expect(try ToyTree(npc("-", "A", "x = .n; end; OnInit: .n = 1;") + copies).ties().preferences.isEmpty)
    let counter = ToyTree(npc("-", "A", ".n += 1;") + copies)
    #expect(try counter.ties().preferences == [Set(counter.maps[1...2])])
  }

  @Test func floatingNPCsTieTheirCallersOnlyThroughState() throws {
    let callers = npc("aa", "A", #"doevent "F::OnGo";"#) + npc("bb", "B", #"doevent "F::OnGo";"#)
    #expect(try ToyTree(npc("-", "F", "OnGo: getitem 1,1;") + callers).summary() == "")
    #expect(try ToyTree(npc("-", "F", #"OnGo: bg_warp 1,"cc",1,1;"#) + callers).summary() == "call aa bb cc")
  }

  @Test func instancesRunBesideTheirEntrances() throws {
    let database = [
      "db/instance_db.yml": "Body:\n- Id: 1\n  Name: Cave\n  Enter: {Map: 1@x}\n  AdditionalMaps: {dd: true}"
    ]
    let script = npc("aa", "A", #"instance_create("Cave");"#) + npc("bb", "B", #"instance_enter("Cave");"#)
    let plain = ToyTree(script + npc("1@x", "X", #"bg_warp 1,"cc",1,1;"#), database)
    #expect(try plain.summary() == "call aa bb cc")
    #expect(try plain.ties().instanceMaps.map(\.text) == ["1@x", "dd"])
    let walkable = ToyTree(script + portal("cc", "dd"), database)
    #expect(try walkable.summary() == "instance aa dd")
    #expect(try walkable.ties().instanceMaps.map(\.text) == ["1@x"])
  }
}
