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

  private static let shards: [ShardName: [MapName]] = Dictionary(
    uniqueKeysWithValues: ["aa", "bb", "cc", "dd"].map { (ShardName($0)!, [MapName($0)!]) })

  /// With a shard for each map, and `dd` as the one that runs the NPCs without a map.
  private func sites(_ tree: ToyTree, castles: [String] = []) throws -> [CallSite] {
    try trust(tree, castles: castles).sites(in: Self.shards, timerMap: MapName("dd"))
  }

  private static func names(of sites: [CallSite]) -> String {
    shards.keys.filter { name in sites.contains { $0.belongs(to: ShardID(named: name)) } }.map(\.text).sorted()
      .joined(separator: " ")
  }

  private func restricted(_ script: String, _ files: [String: String] = [:]) throws -> String {
    try Self.names(of: sites(ToyTree(script, files)))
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

  private static let rates: String = #"setbattleflag "a", 1;"#

  /// The code of an NPC on `aa`, in which `%` needs class 0, and the shards on which `%` can run.
  private static let journeys: [(String, String)] = [
    // A sleeping script crosses with its player.
    (#"warp "bb", 1, 1; sleep2 5; %"#, "aa bb"), (#"warp "bb", 1, 1; sleep3 5; %"#, "aa bb"),
    (#"warp "bb", 1, 1; sleep2 5; mes "a"; next; %"#, "aa bb"),
    (#"setarray .@m$, "bb", "cc"; warp .@m$[rand(2)], 1, 1; sleep2 5; %"#, "aa bb cc"),
    (#"warp "bb", 1, 1; sleep2 5; warp "cc", 1, 1; sleep2 5; % warp "dd", 1, 1;"#, "aa bb cc"),
    (#"while (1) { sleep2 5; % warp "bb", 1, 1; }"#, "aa bb"),
    (#"warpparty "bb", 1, 1, getcharid(1); sleep2 5; %"#, "aa bb"),
    (#"warpguild "bb", 1, 1, getcharid(2); sleep2 5; %"#, "aa bb"),
    (#"warpchar "bb", 1, 1, getcharid(0); sleep2 5; %"#, "aa bb"), (#"warpwaitingpc "bb", 1, 1; sleep2 5; %"#, "aa bb"),
    (#"mapwarp "aa", "bb", 1, 1; sleep2 5; %"#, "aa bb"),
    (#"areawarp "aa", 1, 1, 2, 2, "bb", 1, 1; sleep2 5; %"#, "aa bb"),
    (#"unitwarp 0, "bb", 1, 1; sleep2 5; %"#, "aa bb"), (#"atcommand "@warp bb 1 1"; sleep2 5; %"#, "aa bb"),
    (#"instance_enter "Hole"; sleep2 5; %"#, "aa cc"),
    // Also through labels, functions and events.
    (#"warp "bb", 1, 1; goto L_On; L_Off: end; L_On: sleep2 5; %"#, "aa bb"),
    (#"callsub L_Go; sleep2 5; % end; L_Go: warp "bb", 1, 1; return;"#, "aa bb"),
    (#"callfunc "Send", "bb"; sleep2 5; %"#, "aa bb"), (#"warp "bb", 1, 1; callfunc "Nap"; %"#, "aa bb"),
    (#"callfunc "Trip", "bb"; %"#, "aa bb"), (#"warp "bb", 1, 1; sleep2 5; callfunc "Rates";"#, "aa bb"),
    (#"warp "bb", 1, 1; sleep2 5; donpcevent "Common::OnRates";"#, "aa bb"),
    // What is a cause only on another shard.
    (#"warp "bb", 1, 1; sleep2 5; makeitem 501, 1, "aa", 1, 1;"#, "bb"),
    (#"monster "aa", 0, 0, "A", 1002, 1; .@id = $@mobid[0]; warp "bb", 1, 1; sleep2 5; unitkill .@id;"#, "bb"),
    (#"warp "bb", 1, 1; sleep2 5; mail 1, "a", "b", "c";"#, "aa bb"),
    // The destination is unknown, or the player has the time to go anywhere.
    (#"warp "SavePoint", 0, 0; sleep2 5; %"#, all), (#"input .@m$; warp .@m$, 1, 1; sleep2 5; %"#, all),
    (#"warp @back$, 1, 1; sleep2 5; % end; OnMark: @back$ = strcharinfo(3);"#, all),
    (#"atcommand "@go 1"; sleep2 5; %"#, all), ("sleep2 60000; %", all), ("sleep2 .@time; %", all),
    ("while (.@a) sleep2 1000; %", all), ("L_Again: sleep2 1000; if (.@a) goto L_Again; %", all),
    // The event of `doevent` waits until its caller has ended, and so crosses as a timer.
    (#"doevent "A::OnDo"; warp "bb", 1, 1; end; OnDo: %"#, "aa bb"),
    (#"warp "bb", 1, 1; doevent "Common::OnRates";"#, "aa bb"),
    // Timers follow their player.
    ("attachnpctimer; initnpctimer; end; OnTimer5: %", all), ("initnpctimer 1; end; OnTimer5: %", all),
    (#"addtimer 5, strnpcinfo(3) + "::OnDo"; end; OnDo: %"#, all),
    // An attached script goes to its new player.
    ("attachrid .@id; %", all), (#"attachrid .@id; callfunc "Rates";"#, all),
    ("attachrid .@id; getitem 501, 1; attachrid .@back;", all),
    ("for (.@i = 0; .@i < 9; .@i++) if (attachrid(.@id[.@i])) setquest 1;", all),
    (#"attachrid .@id; next; mail 1, "a", "b", "c";"#, all), ("addrid 2, 0, .@party; %", all),
    (#"addrid 5, 0, "bb"; %"#, "aa bb"),
    // A monster's event runs where the monster is.
    (#"monster "bb", 0, 0, "A", 1002, 1, "A::OnDead"; end; OnDead: %"#, "aa bb"),
    (#"areamonster "bb", 0, 0, 1, 1, "A", 1002, 1, "Common::OnRates";"#, "aa bb"),
    // These stay. A warp ends a dialogue, and `sleep` detaches the player.
    (#"warp "bb", 1, 1; %"#, "aa"), (#"warp "bb", 1, 1; next; %"#, "aa"), (#"warp "bb", 1, 1; sleep 60000; %"#, "aa"),
    (#"% warp "bb", 1, 1; sleep2 60000; getitem 501, 1;"#, "aa"), (#"sleep2 5000; % warp "SavePoint", 0, 0;"#, "aa"),
    (#"if (.@a) { warp "bb", 1, 1; end; } sleep2 5; %"#, "aa"), (#"warp "Random", 0, 0; sleep2 5; %"#, "aa"),
    (#"menu "a", L_Go, "b", L_Nap; L_Nap: sleep2 5; % end; L_Go: warp "SavePoint", 0, 0;"#, "aa"),
    (#"while (select("a:b") == 1) { sleep2 1000; % }"#, "aa"), ("for (.@i = 0; .@i < 9; .@i++) sleep2 100; %", "aa"),
    ("sleep2 5; % end; OnLater: sleep2 60000; getitem 501, 1;", "aa"), (#"doevent "Common::OnRates";"#, "aa"),
    ("if (attachrid(.@id)) getitem 501, 1;", "aa"), (#"if (callfunc("Visit")) getitem 501, 1;"#, "aa"),
    (#"attachrid .@id; mail 1, "a", "b", "c";"#, "aa"), ("addrid 1; %", "aa"),
    ("marriage .@groom$; attachrid .@groom; getitem 501, 1; attachrid .@bride;", "aa"),
  ]

  private static let all: String = "aa bb cc dd"

  @Test(arguments: journeys) func aScriptNeedsClassZeroWhereverItGoesOn(code: String, shards: String) throws {
    let functions: String = [
      "Send|{ warp getarg(0), 1, 1;", "Nap|{ sleep2 5;", "Trip|{ warp getarg(0), 1, 1; sleep2 5;",
      "Visit|{ attachrid $id;", "Rates|{ " + Self.rates,
    ].map { "function|script|\($0) return; }\n" }.joined()
    let others: String =
      npc("cc", "Digger", #"instance_create "Hole";"#) + npc("-", "Common", "end; OnRates: " + Self.rates)
    let instance = ["db/instance_db.yml": "Body:\n  - Id: 1\n    Name: Hole\n    Enter:\n      Map: 1@x\n"]
    let script: String = functions + npc("aa", "A", code.replacing("%", with: Self.rates)) + others
    #expect(try restricted(script, instance) == shards)
  }

  @Test func theScriptsOfAnInstanceStayThere() throws {
    let inside: String = npc("1@x", "Inside", #"warp "bb", 1, 1; sleep2 60000; attachrid .@id; "# + Self.rates)
    #expect(try restricted(npc("aa", "A", #"instance_create "Cave";"#) + inside, Self.instance) == "aa")
  }

  @Test func theClocksMonstersNeedClassZeroForTheirEvent() throws {
    let code: String = #"OnClock0600: monster "bb", 0, 0, "A", 1002, 1, "A::OnDead"; end; OnDead: "# + Self.rates
    #expect(try restricted(npc("-", "A", code)) == "bb dd")
  }

  @Test(arguments: [
    ("%", "aa"), (#"% warp "bb", 1, 1; sleep2 5;"#, "aa"), (#"warp "bb", 1, 1; sleep2 5; %"#, "aa bb"),
    (#"monster "cc", 0, 0, "A", 1002, 1, "A::OnDead"; end; OnDead: %"#, "aa cc"), ("attachrid .@id; %", all),
    (#"addtimer 5, "A::OnDo"; end; OnDo: %"#, all), ("end; OnPCLoginEvent: %", all),
  ])
  func aQueryBelongsToEachShardThatRunsIt(code: String, shards: String) throws {
    let tree = ToyTree(npc("aa", "A", code.replacing("%", with: #"query_sql "DELETE FROM a";"#)))
    var queries = try ScriptQueries(tree.scripts(), instanceMaps: [])
    queries.follow(try trust(tree))
    #expect(Self.names(of: queries.sites(in: Self.shards)) == shards)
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
