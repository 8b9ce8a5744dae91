import ScriptAnalysis
import Testing
import WorldData

@Suite struct TieTests {
  static let commands: [(String, String)] = [
    (#"DoNpcEvent "Bob1::OnGo";"#, "call aa bb"),
    (#"donpcevent "::OnGo";"#, "call aa bb"),
    (#"if (getmapusers("cc.gat") > 1) end;"#, "call aa cc"),
    (#"monster "aa",rand(1,2),0,"bb",1,1,"Bob1::OnGo";"#, "call aa bb"),
    (#"mes "enablenpc \"Bob1\""; /* enablenpc "Bob1"; */"#, ""),
    (#"set .@m$, "c"; killmonsterall .@m$ + "c";"#, "call aa cc"),
    (#"killmonsterall strnpcinfo(2);"#, "call aa dd"),
    (#"killmonsterall strcharinfo(3);"#, ""),
    (#"mapannounce (x ? "bb" : "cc"),"",0;"#, "computed aa bb; computed aa cc"),
    (#"enablenpc "Bob" + .@i;"#, "computed aa bb"),
    (#"input .@n$; enablenpc .@n$;"#, "computed"),
    (#"callfunc "Clear","cc";"#, "call aa cc"),
    (#"instance_warpall "cc",1,1;"#, "call aa cc"),
    (#"getmapxy(.@m$,.@x,.@y,BL_NPC,"Bob1");"#, "call aa bb"),
    (#"Clear("cc");"#, "call aa cc"),
    (#"callsub L,"cc"; end; L: cleanmap getarg(0); return;"#, "call aa cc"),
    (#".@g = getcastledata("cc",1);"#, "castle aa cc"),
    (#"$Score[1]++;"#, "variable aa bb"),
    (#"setd "$sc" + .@x$, 1;"#, "computed aa bb"),
    (#".@a = $constant + $@partymembercount;"#, ""),
    (#"end; OnPCDieEvent: end;"#, "server-wide"),
    (#"warp "bb",1,1; end;"#, ""),
    (#"warp "bb",1,1; getitem 1,1;"#, "warp aa bb"),
    (#"if (x) { warp "bb",1,1; } else if (y) x = 2; else { x = 1; } close;"#, ""),
    (#"switch (x) { case 1: warp "bb",1,1; break; case 2: x = 1; } end;"#, ""),
    (#"switch (x) { case 1: warp "bb",1,1; break; case 2: end; } x = 1;"#, "warp aa bb"),
    (#"callfunc "Go"; end;"#, ""),
    (#"callfunc "Go"; x = 1;"#, "warp aa bb"),
  ]

  @Test(arguments: commands) func commandsTieMaps(code: String, expected: String) throws {
    let script = [
      "function|script|Clear|{ cleanmap getarg(0); return; }\n",
      "function|script|Go|{ warp \"bb\",1,1; return; }\n",
      npc("-", "Setup", "end; OnInit: $constant = 1; end;"),
      npc("bb", "Bob::Bob1", #"Clear "bb"; OnGo: .@a = $score + $constant + $@partymembercount;"#),
      npc("aa", "Ann#dd", code),
    ]
    #expect(try ToyTree(script.joined()).summary() == expected)
  }

  @Test func duplicatesNeedTheirOriginalAndShareItsVariables() throws {
    let copies = "bb,1,1,1|duplicate(A)|B|1\ncc,1,1,1|duplicate(A)|C|1\n"
    #expect(try ToyTree(npc("aa", "A", "end;") + copies).summary() == "duplicate aa bb; duplicate aa cc")
    #expect(try ToyTree(npc("-", "A", "x = .n; end; OnInit: .n = 1;") + copies).summary() == "")
    #expect(try ToyTree(npc("-", "A", ".n += 1;") + copies).summary() == "npc-variable bb cc")
  }

  @Test func floatingNPCsTieTheirCallersOnlyThroughState() throws {
    let callers = npc("aa", "A", #"doevent "F::OnGo";"#) + npc("bb", "B", #"doevent "F::OnGo";"#)
    #expect(try ToyTree(npc("-", "F", "OnGo: getitem 1,1;") + callers).summary() == "")
    #expect(try ToyTree(npc("-", "F", #"OnGo: cleanmap "cc";"#) + callers).summary() == "call aa bb cc")
    #expect(try ToyTree(npc("-", "F", "OnPCLoginEvent: $logins++;")).summary() == "server-wide")
  }

  @Test func instancesRunBesideTheirEntrances() throws {
    let database = [
      "db/instance_db.yml": "Body:\n- Id: 1\n  Name: Cave\n  Enter: {Map: 1@x}\n  AdditionalMaps: {dd: true}"
    ]
    let script = npc("aa", "A", #"instance_create("Cave");"#) + npc("bb", "B", #"instance_enter("Cave");"#)
    let plain = ToyTree(script + npc("1@x", "X", #"cleanmap "cc";"#), database)
    #expect(try plain.summary() == "call aa bb cc; instance aa bb")
    #expect(try plain.ties().instanceMaps.map(\.text) == ["1@x", "dd"])
    let walkable = ToyTree(script + portal("cc", "dd"), database)
    #expect(try walkable.summary() == "instance aa bb dd")
    #expect(try walkable.ties().instanceMaps.map(\.text) == ["1@x"])
  }
}
