import Foundation
import ScriptAnalysis
import ScriptPermits
import Testing
import Wire
import WorldData

/// Each map is a shard.
@Suite struct PermitAnalysisTests {
  private let others: String =
    npc("bb", "B1", "end; OnA: OnAlias: $a = 1; end; OnB: $b = 1; end;") + npc("-", "Float", "end; OnA: end;")
    + "function|script|Fill|{ set getarg(0), 1; }\nfunction|script|Run|{ donpcevent getarg(0); }\n"

  /// The shards that may do something, if an NPC on map aa has this code.
  private func shards(_ code: String, items: String = "", _ kind: Permit.Kind, _ words: String) throws -> String {
    var tree = ToyTree(others + npc("aa", "A", code))
    tree.files["i.yml"] = Array(items.utf8)
    let scripts = try tree.scripts()
    let built = PermitTable(
      scripts, try DatabaseScripts(among: ["i.yml"], beside: scripts, read: tree.read),
      shards: Dictionary(uniqueKeysWithValues: tree.maps.map { (ShardName($0.text)!, [$0]) }), instanceMaps: [])
    let table = try #require(WorldPermits(built)).table
    let parts = words.split(separator: ",", omittingEmptySubsequences: false).map { Array($0.utf8) }
    return ["aa", "bb", "cc"].filter {
      table.allows(kind, parts[0], Array(parts[1...]), on: ShardID(named: ShardName($0)!))
    }.joined(separator: " ")
  }

  @Test(arguments: [
    (#"donpcevent "B" + .@i + "::OnA";"#, "donpcevent,A,B1::OnA", "aa"),
    (#"donpcevent "B1::OnA";"#, "donpcevent,A,B1::OnB", ""),
    (#"Run("B1::OnA");"#, "donpcevent,A,b1::ona", "aa"),
    (#"Run("B1::OnA");"#, "donpcevent,A,B1::OnB", ""),
    (#"donpcevent "Float::OnA";"#, "donpcevent,A,Float::OnA", ""),
    (#"disablenpc "Float";"#, "disablenpc,A,Float", "aa"),
    (#"donpcevent callsub(L); end; L: return "B1::OnA";"#, "donpcevent,A,B1::OnA", "aa"),
    (#".@e$ = callsub(L); donpcevent .@e$; end; L: .@e$ = "B1::OnA"; return .@e$;"#, "donpcevent,A,B1::OnB", ""),
    ("disablenpc;", "disablenpc,B1", ""),
    ("sleep2 1; disablenpc;", "disablenpc,A", "aa bb cc"),
    ("pvpon strcharinfo(3);", "pvpon,A,bb", ""),
    ("pvpon strcharinfo(3, .@id);", "pvpon,A,bb", "aa"),
    (#"monster "bb",1,1,"M",1002,1;"#, "monster,A,bb,1,1,M,1002,1,B1::OnB", ""),
    (#"monster "cc",1,1,"M",1002,1,"B1::OnA";"#, "donpcevent,,B1::onalias", "aa cc"),
    (#"warpparty "Leader",0,0,.@id;"#, "warpparty,A,bb,5,6,7", "aa"),
    (#"warppartner "bb",1,2;"#, "warpchar,,bb,1,2,150000", "aa"),
  ])
  func calls(code: String, call: String, expected: String) throws { #expect(try shards(code, .call, call) == expected) }

  @Test(arguments: ["bg_create", "waitingroom2bg"]) func teamEvents(command: String) throws {
    let code = command + #" "aa",1,1,"","Float::OnA";"#
    #expect(try ["Float::OnA", "B1::OnA"].map { try shards(code, .event, $0) } == ["aa", ""])
  }

  @Test(arguments: [
    ("if ($x == 1) end;", "$x", ""), ("$x[2] <<= 1;", "$x", "aa"), ("Fill($x);", "$x", "aa"),
    (#"setd "$x" + .@i, 1;"#, "$x12", "aa"), (#"setd "$x" + .@i, 1;"#, "$xy", ""),
    (#"doevent "B1::OnA";"#, "$a", "aa bb"), (#"doevent "B1::OnA";"#, "$b", "bb"),
    (#"doevent "B1::OnA"; warp "cc",1,1;"#, "$a", "aa bb cc"), ("end; OnWhisperGlobal: $x++;", "$x", "aa bb cc"),
    (#"addtimer 1, "B1::OnA";"#, "$a", "aa bb cc"), ("end; OnPCLoginEvent: $x++;", "$x", "aa bb cc"),
    ("$x++; sleep2 1;", "$x", "aa"), ("while (1) { $x++; sleep2 1; }", "$x", "aa bb cc"),
    ("if (a) { sleep2 1; end; } $x++;", "$x", "aa"), ("sleep2 1; if (a) end; $x++;", "$x", "aa bb cc"),
    ("callsub L; $x++; end; L: sleep2 1; return;", "$x", "aa bb cc"),
    ("switch (a) { case 1: sleep2 1; break; case 2: end; } $x++;", "$x", "aa bb cc"),
    ("end; OnInit: .x = 1;", ".nA\t.x", ""), ("end; OnInit: sleep 1; .x = 1;", ".nA\t.x", "aa"),
  ])
  func writes(code: String, key: String, expected: String) throws { #expect(try shards(code, .write, key) == expected) }

  @Test(arguments: [
    ("sleep2 1; getitem 1,1; Zeny += 1; getexp 1,1;", true), (#"L: query_sql "DO 1"; sleep2 1; goto L;"#, true),
    (#"atcommand "@heal"; sleep2 1; makeitem 1,1,"this",1,1; instance_enter "T";"#, true),
    (#"sleep2 1; setd "$a" + .@i, getd(".@b" + .@i); callfunc "Fill", $x; consumeitem 501;"#, true),
    (#"sleep2 1; .@a = getvariableofnpc(.x, instance_npcname("B1")); savepoint "aa",1,1,2,2;"#, true),
    ("sleep2 1; heal 1,1,.@id;", false), ("sleep2 1; getitem 1,1,.@id;", false), ("sleep2 1; attachrid .@id;", false),
    (#"L: atcommand "@heal"; sleep2 1; goto L;"#, false), (#"sleep2 1; setbattleflag "a",1;"#, false),
    (#"sleep2 1; end; OnA: progressbar_npc 0,1; mail 1,"a","b","c";"#, false),
    ("sleep2 1; setd .@name$, 1;", false), (#"sleep2 1; set getd("$" + .@name$), 1;"#, false),
    (#"sleep2 1; callfunc "F" + .@name$;"#, false), ("sleep2 1; consumeitem .@id;", true),
    ("sleep2 1; .@a = getvariableofnpc(.x, .@npc$);", false), (#"sleep2 1; autobonus .@code$,1,1;"#, false),
  ])
  func classZeroResumesOnlyCodeThatItCanCharge(code: String, resumes: Bool) throws {
    #expect(try shards(code, .resumeWithPlayer, "A").isEmpty != resumes)
  }

  @Test func theAnalysisKnowsEachCommandThatTheExtensionCannotCharge() throws {
    let header: URL = CommandFile.root.appending(path: "extension/mesh/pure/commands/volunteer_rules.hpp")
    let list = try #require(String(contentsOf: header, encoding: .utf8).firstMatch(of: /\[\] = \{([^}]*)\}/)).1
    let names: [Substring] = list.matches(of: /\w+/).map(\.output)
    #expect(names.contains("atcommand"))
    for name in names { #expect(try shards("sleep2 1; \(name) 1;", .resumeWithPlayer, "A") == "", "\(name)") }
  }

  @Test(arguments: [
    (#"end; OnPCDieEvent: set a$, getsavepoint(0); savepoint "aa",rand(4,5),7; end; OnA: getitem 1,1;"#, "aa bb cc"),
    ("end; OnPCDieEvent: getitem 1,1;", "aa bb cc"), ("end; OnPCDieEvent: getitem 1,1,.@id;", ""),
    (#"end; OnPCDieEvent: query_sql "DO 1";"#, ""), ("end; OnA: end;", ""),
  ])
  func aHarmlessPlayerEventMayTravelAsATimer(code: String, expected: String) throws {
    #expect(try shards(code, .timer, "A::OnPCDieEvent") == expected)
    #expect(try shards(code, .timer, "A::OnA") == "")
  }

  @Test(arguments: [("points++;", "aa"), ("getitem 1,1;", "aa"), (#"atcommand "@heal";"#, "")])
  func aHarmlessQueuedEventMayLeaveItsShardAsATimer(code: String, expected: String) throws {
    #expect(try shards(#"doevent "A::OnA"; end; OnA: "# + code, .timer, "A::OnA") == expected)
  }

  @Test(arguments: [
    ("initnpctimer; end; OnTimer1: end;", ""), ("initnpctimer 1; end; OnTimer1: end;", "aa bb cc"),
    ("attachnpctimer; end; OnTimer1: getitem 1,1;", "aa"),
    ("end; OnPCLoginEvent: attachnpctimer; end; OnTimer1: getitem 1,1;", "aa bb cc"),
  ])
  func anAttachedTimerTravelsWithItsPlayer(code: String, expected: String) throws {
    #expect(try shards(code, .timer, "A::OnTimer") == expected)
  }

  @Test(arguments: [
    "  - Id: 1\n    Script: |\n      bonus 1;\n      Fill($x);\n  - Id: 2", #"- {Script: "setd \"$x\", 1;"}"#,
    "- {TeamA: {Variable: $x}}",
  ])
  func databasesRunEverywhere(items: String) throws {
    #expect(try shards("", items: items, .write, "$x") == "aa bb cc")
  }

  @Test func namesMatchInLegacyEncodings() {
    let pattern = TextPattern("\u{c7}\u{d1}\u{c2}\u{a5}#\u{1}".utf8)
    #expect(pattern.matches(folded: TextPattern.folded([0xc7, 0xd1, 0xc2, 0xa5, 0x23, 0x37])))
    #expect(!pattern.matches(folded: TextPattern.folded([0xc7, 0xd2, 0xc2, 0xa5, 0x23, 0x37])))
  }
}
