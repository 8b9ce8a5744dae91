import ScriptAnalysis
import Testing
import WorldData

/// The ties for which `setup` and `deploy` join shards.
@Suite struct RequiredTieTests {
  private static let all: String = "1@x aa bb cc dd"
  private static let others: String =
    npc("bb", "Bob", #"OnAsk: getmapflag "dd",1; end; OnInit: setcell "bb",1,1,1,1,1,1; setwall "dd",1,1,1,1,1,"w";"#)
    + "cc,0,0|monster|M|1002,1,0,0,\"Ann::OnDead\"\ncc,1,1,1|marketshop|Market|1,501:1:1\n"
    + "function|script|Flag|{ return getmapflag(getarg(0),1); }\n"

  private func required(_ script: String, files: [String: String] = [:], isOld: Bool = false) throws -> String {
    let toy = ToyTree(Self.others + script, files)
    var tree = TreeTraits()
    tree.items = try DatabaseScripts(among: Array(files.keys), beside: toy.scripts(), read: toy.read)
    (tree.barters, tree.searchesAllMaps) = (try BarterShops(isRenewal: true, read: toy.read), isOld)
    let instances = try InstanceDatabase(isRenewal: true, read: toy.read)
    let ties = try ScriptTies(toy.scripts(), instances: instances, maps: Set(toy.maps), tree: tree).ties
    return Set(ties.filter(\.isRequired).map { $0.maps.map(\.text).sorted().joined(separator: " ") }).sorted()
      .joined(separator: "; ")
  }

  static let inPlay: [(String, String)] = [
    (#"waitingroom2bg "cc",1,1;"#, "aa cc"),
    (#"bg_warp 1,(x ? "bb" : "cc"),1,1;"#, "aa bb; aa cc"),
    (#"mapwarp "bb","cc",1,1; getmapflag "bb",1;"#, ""),
    (#"unitwarp .@id,"bb",1,1;"#, "aa bb"),
    (#"unitwarp getcharid(3),"bb",1,1;"#, ""),
    (#"initnpctimer "Bob",1;"#, "aa bb"),
    (#"initnpctimer "Bob"; attachnpctimer; attachnpctimer "" + strcharinfo(0);"#, ""),
    (#"attachnpctimer .@name$;"#, all),
    (#"pcfollow getcharid(3),.@leader;"#, all),
    (#"callshop "Market",1;"#, "aa cc"),
    (#"duplicate_dynamic "Bob";"#, ""),
    (#"searchstores 1,SEARCHSTORE_EFFECT_REMOTE,"all";"#, all),
    (#"searchstores 1,SEARCHSTORE_EFFECT_NORMAL,"all"; searchstores 1,1; searchstores 1,1,"this";"#, ""),
    (#"searchstores 1,0,"bb";"#, "aa bb"),
    (#"end; OnPCDieEvent: bg_warp 1,"aa",1,1;"#, all),
  ]

  static let atStartUp: [(String, String)] = [
    (#"OnInit: getmapflag "bb",1;"#, "aa bb"),
    (#"OnAgitInit: guardianinfo "bb",1,1;"#, "aa bb"),
    (#"OnInterIfInit: .x = getvariableofnpc(.x,"Bob");"#, "aa bb"),
    (#"OnInit: callsub L; end; L: Flag "cc"; return;"#, "aa cc"),
    (#"OnInit: donpcevent "Bob::OnAsk";"#, "bb dd"),
    (#"OnInit: end; OnLater: getmapflag "bb",1;"#, ""),
    (#"OnInit: while (1) { sleep 1; getmapflag "bb",1; }"#, ""),
    (#"OnInit: if (x) sleep 1; getmapflag "bb",1;"#, "aa bb"),
    (#"OnInit: query_sql "q",.@n$; getnpcid 0,.@n$;"#, all),
    (#"OnInit: mobcount "cc","all"; mobcount "dd","all";"#, "aa cc"),
    (#"OnInit: mobcount "cc","Ann::OnDead";"#, "aa cc"),
    (#"OnInit: monster "cc",1,1,"x",1,1,"Ann::OnOwn"; mobcount "cc","Ann::OnOwn"; getunitname $@mobid[0];"#, ""),
    (#"OnInit: getunitname guardian("cc",1,1,"x",1);"#, "aa cc"),
    (#"OnInit: getfreecell "bb",.@x,.@y; checkcell "cc",1,1,CELL_CHKPASS;"#, "aa bb"),
    (#"OnInit: checkcell "cc",1,1,CELL_CHKNPC;"#, "aa cc"),
    (#"OnInit: checkwall "w";"#, "aa dd"),
  ]

  @Test(arguments: inPlay + atStartUp) func onlyWhatDiffersIsRequired(code: String, ties: String) throws {
    #expect(try required(npc("aa", "Ann", code)) == ties)
  }

  @Test(arguments: [
    (#"OnInit: getmapflag "bb",1;"#, all), (#"OnClock1200: duplicate "Bob","cc",1,1;"#, all),
    (#"OnInit: bg_monster 0,"cc",1,1,"x",1;"#, ""), (#"OnInit: sleep 1; bg_monster 0,"cc",1,1,"x",1;"#, all),
  ])
  func floatingNPCsRunOnAnyShard(code: String, ties: String) throws {
    #expect(try required(npc("-", "F", code)) == ties)
  }

  @Test func copiesAreFoundOnlyBesideTheirMaker() throws {
    let maker = npc("aa", "Ann", #"$@copy$ = duplicate("Ann","aa",1,1,"Twin#" + .@i);"#)
    #expect(try required(maker) == "")
    #expect(try required(maker + npc("dd", "Dan", #"enablenpc "Twin#2";"#)) == "aa dd")
    #expect(try required(maker + npc("dd", "Dan", "unloadnpc $@copy$;")) == "aa dd")
  }

  @Test func eventsRunBesideTheirCallers() throws {
    let arena = npc("aa", "Ann", #"OnJoin: bg_join 1,"aa",1,1;"#)
    #expect(try required(arena + npc("dd", "Dan", #"doevent "Ann::OnJoin";"#)) == "aa dd")
  }

  @Test func itemsAreUsedOnAnyMap() throws {
    func item(_ code: String) -> [String: String] { ["db/item_db.yml": "Body:\n- Id: 1\n  Script: \(code)\n"] }
    #expect(try required("", files: item(#"searchstores 1,1,"all";"#)) == Self.all)
    #expect(try required("", files: item("searchstores 1,1;")) == "")
    #expect(try required("", files: item("searchstores 1,1;"), isOld: true) == Self.all)
  }

  @Test func barterShopsStayOnTheirMap() throws {
    let shops = ["npc/barters.yml": "Body:\n- Name: Swap\n  Map: dd\n- Name: Free\n"]
    #expect(try required(npc("aa", "Ann", #"callshop "Swap"; callshop "Free";"#), files: shops) == "aa dd")
  }
}
