import ScriptAnalysis
import Testing
import Wire
import WorldData

@Suite struct TrustTests {
  private static let instance = [
    "db/instance_db.yml": "Body:\n  - Id: 1\n    Name: Cave\n    Enter:\n      Map: 1@x\n"
  ]

  private func trust(_ tree: ToyTree, castles: [String] = []) throws -> ScriptTrust {
    let scripts = try tree.scripts()
    return try ScriptTrust(
      scripts, DatabaseScripts(among: ["db/items.yml"], beside: scripts, read: tree.read),
      instances: InstanceDatabase(isRenewal: true, read: tree.read), maps: Set(tree.maps),
      castles: Set(castles.map { MapName($0)! }), aliases: ["at": "autotrade", "out": "kickall"])
  }

  /// With a shard for each map, and `dd` as the one that runs the NPCs without a map.
  private func sites(_ tree: ToyTree, castles: [String] = []) throws -> [CallSite] {
    let shards = ["aa", "bb", "cc", "dd"].map { (ShardName($0)!, [MapName($0)!]) }
    return try trust(tree, castles: castles).sites(
      in: Dictionary(uniqueKeysWithValues: shards), timerMap: MapName("dd"))
  }

  private func restricted(_ script: String, _ files: [String: String] = [:]) throws -> String {
    let sites = try sites(ToyTree(script, files))
    return ["aa", "bb", "cc", "dd"].filter { name in sites.contains { $0.belongs(to: ShardID(named: ShardName(name)!)) }
    }
    .joined(separator: " ")
  }

  @Test(arguments: [
    #"setbattleflag "base_exp_rate", 110;"#, "addmonsterdrop 1002, 501, 1;", "setiteminfo 501, 0, 1;",
    #"setitemscript 501, "{}";"#, #"channel_delete "x";"#, "attachrid .@id;", "addrid 0;", "getguildmember .@guild;",
    "getitem 501, 1, .@id;",
    ".@a$ = getcharip();", #"atcommand "@kickall";"#, "atcommand .@text$;", #"charcommand "@heal";"#,
    #"atcommand "@out";"#, #"atcommand "@vip +1d " + .@name$;"#, #"atcommand "@ban 1d " + strcharinfo(0);"#,
    #"makeitem 501, 1, "bb", 1, 1;"#, #"makeitem 501, 1, .@map$, 1, 1;"#, #"unloadnpc "Far";"#,
    #"mapwarp "bb", "cc", 1, 1;"#, #"npcshopitem "Common", 501, 1;"#, #"warpparty "bb", 1, 1, .@party;"#,
    #"getpartymember 1, 2; sc_start 1, 1, 1, 1, 1, $@partymemberaid[0];"#,
    #"monster "bb", 0, 0, "A", 1002, 1; unitkill $@mobid[0];"#, #"next; mail 1, "a", "b", "c";"#,
    #"sleep2 5; atcommand "@heal";"#, "Mesh_Class0: getitem 501, 1;", #"callfunc "Rates";"#,
    #"donpcevent "Common::OnRates";"#, #"initnpctimer "Common";"#, #"instance_create "Cave";"#,
    #"monster "aa", 0, 0, "A", 1002, 1, "Common::OnRates";"#,
  ])
  func theShardOfSuchAScriptNeedsClassZero(code: String) throws {
    #expect(try restricted(npc("aa", "A", code) + Self.others, Self.instance) == "aa")
  }

  @Test(arguments: [
    "delitem 501, 1; sleep2 5000; getitem 502, 1;", "getitem 501, 1, getcharid(3);", #"atcommand "@heal";"#,
    #"mail 1, "a", "b", "c";"#, #"makeitem 501, 1, "aa", 1, 1;"#, #"makeitem 501, 1, strcharinfo(3), 1, 1;"#,
    #"monster "bb", 0, 0, "A", 1002, 1;"#, #"monster "aa", 0, 0, "A", 1002, 1; unitkill $@mobid[0];"#,
    #"warpparty "bb", 1, 1, getcharid(1);"#, #"savepoint "bb", 1, 1, 2, 2;"#, #"donpcevent "Common::OnHarmless";"#,
    #"donpcevent "Far::OnWake";"#, #"atcommand "@at";"#, #"atcommand "@vip +1d " + strcharinfo(0);"#,
    #"Mesh_AnyHost: setbattleflag "base_exp_rate", 110;"#,
  ])
  func volunteersMayRunSuchAScript(code: String) throws {
    #expect(try restricted(npc("aa", "A", code) + Self.others, Self.instance) == "")
  }

  private static let others: String =
    npc("bb", "Far", "end; OnWake: end;") + npc("1@x", "Inside", "setiteminfo 501, 0, 1;")
    + npc("-", "Common", #"end; OnHarmless: $a++; end; OnRates: OnTimer5: setbattleflag "a", 1; end;"#)
    + "function|script|Rates|{ setbattleflag \"a\", 1; return; }\n"

  @Test(arguments: [
    npc("-", "A", #"OnPCLoginEvent: setbattleflag "a", 1;"#), npc("aa", "A", #"end; OnPCDieEvent: attachrid 1;"#),
    npc("-", "A", #"OnInit: bindatcmd "a", "A::OnDo"; end; OnDo: setbattleflag "a", 1;"#),
    npc("aa", "A", #"addtimer 5, "A::OnDo"; end; OnDo: setbattleflag "a", 1;"#),
    npc("aa", "A", "for (.@i = 0; .@i < 9; .@i++) { attachrid .@id[.@i]; getitem 501, 1; }"),
    npc("aa", "A", "addrid 0; .@a$ = getcharip();"),
  ])
  func whatPlayersStartAnywhereConcernsEveryShard(script: String) throws {
    #expect(try restricted(script) == "aa bb cc dd")
  }

  @Test func anItemConcernsEveryShard() throws {
    let tree = ToyTree("", ["db/items.yml": "Body:\n  - Id: 1\n    Script: setbattleflag \"a\", 1;\n"])
    #expect(try sites(tree).map { "\($0.location) \($0.shards.count)" } == ["db/items.yml:3 0"])
  }

  @Test func theClockNeedsOnlyOneShard() throws {
    let clock = npc("-", "A", #"OnPCLoginEvent: $a++; end; OnInit: OnClock0600: setbattleflag "a", 1;"#)
    #expect(try restricted(clock) == "dd")
    #expect(try restricted(clock + "bb,0,0|monster|A|1002,1,0,0,\"A::OnClock0600\"\n") == "bb dd")
    let shards = [ShardName("hunt")!: [MapName("aa")!], ShardName("town")!: [MapName("bb")!]]
    let first = try trust(ToyTree(clock + "aa,0,0|monster|A|1002,1\n")).sites(in: shards, timerMap: nil)
    #expect(first.map(\.shards) == [[ShardID(named: ShardName("town")!)]])
  }

  @Test func eachCauseNamesItsLine() throws {
    let sites = try sites(ToyTree(npc("aa", "A", "mes 1;\nsetiteminfo 501, 0, 1;")), castles: ["bb"])
    #expect(sites.map(\.location) == ["db/castle_db.yml:1", "s:2"])
    #expect(
      sites.map(\.form) == [
        .trusted(cause: "bb is a castle"), .trusted(cause: "`setiteminfo` changes the whole world"),
      ])
  }

  @Test func theLayoutGathersTheMapsThatNeedClassZero() throws {
    let monsters = ["aa", "bb", "cc", "dd"].map { "\($0),0,0|monster|A|1002,1\n" }.joined()
    let tree = ToyTree(portal("aa", "bb") + portal("cc", "dd") + monsters)
    let grouper = try ScriptGrouper(tree.ties(), trust: trust(tree, castles: ["aa"]), queries: [MapName("cc")!])
    let groups = grouper.groups(of: Array(tree.maps.prefix(4)), count: 2)
    #expect(groups.map { $0.map(\.text).sorted() } == [["aa", "cc"], ["bb", "dd"]])
  }
}
