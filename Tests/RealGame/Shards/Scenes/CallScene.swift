import Control
import MeshLab

/// Script commands that name a map, NPC or player of another shard. Ann runs the code, and Bob is in Geffen.
final class CallScene: ShardScene {
  private struct Call {
    enum Effect {
      /// The code returns the result.
      case answer
      /// A script expression, evaluated on Bob's shard, changes.
      case changes(String)
      case bobHears(String)
      case bobArrives(on: String)
      /// An NPC with this name enters or leaves Bob's view.
      case bobSees(String)
    }

    enum Company { case none, party, guild }

    let name: String
    /// It finds Bob in `.@name$`, `.@account` and `.@char`.
    let code: String
    let effect: Effect
    var company: Company = .none
    /// Class 1 hosts may not create items on other shards or change their players and castles.
    var needsClassZero: Bool = false

    init(
      _ name: String, _ code: String, _ effect: Effect = .answer, company: Company = .none, needsClassZero: Bool = false
    ) {
      (self.name, self.code, self.effect, self.company, self.needsClassZero) = (
        name, code, effect, company, needsClassZero
      )
    }
  }

  private static let dummy: Int = 31_950

  private static let forwarded: [Call] = [
    Call("donpcevent", #"donpcevent "ParityRemote::OnCall";"#, .changes(remote(".calls"))),
    Call("everywhere", #"donpcevent "::OnParityEverywhere";"#, .changes(remote(".rounds"))),
    Call("initnpctimer", #"initnpctimer "ParityRemote";"#, .changes(remote(".rings"))),
    Call("enablenpc", #"enablenpc "ParityShy";"#, .bobSees("ParityShy")),
    Call("disablenpc", #"disablenpc "ParityBold";"#, .bobSees("ParityBold")),
    Call("npctalk", #"npctalk "said from afar", "ParityRemote";"#, .bobHears("said from afar")),
    Call("announce", #"announce "to the world", bc_all;"#, .bobHears("to the world")),
    Call("mapannounce", #"mapannounce "geffen", "to the town", bc_map;"#, .bobHears("to the town")),
    Call("areaannounce", #"areaannounce "geffen", 110, 50, 130, 70, "to the square", 0;"#, .bobHears("to the square")),
    Call(
      "monster", #"monster "gef_fild07", 0, 0, "Dummy", \#(dummy), 3, "ParityRemote::OnDead";"#,
      .changes(#"mobcount("gef_fild07", "ParityRemote::OnDead")"#)),
    Call(
      "killmonster", #"killmonster "gef_fild07", "ParityRemote::OnDoomed";"#,
      .changes(#"mobcount("gef_fild07", "ParityRemote::OnDoomed")"#)),
    Call("setmapflag", #"setmapflag "gef_fild07", MF_NOBRANCH;"#, .changes(#"getmapflag("gef_fild07", MF_NOBRANCH)"#)),
    Call(
      "setcell", #"setcell "geffen", 119, 59, 119, 59, CELL_NOVENDING, 1;"#,
      .changes(#"checkcell("geffen", 119, 59, CELL_CHKNOVENDING)"#)),
    Call(
      "makeitem", #"makeitem 909, 2, "geffen", 119, 35;"#,
      .changes(#"getareadropitem("geffen", 117, 33, 121, 37, 909)"#), needsClassZero: true),
    Call(
      "setcastledata", #"setcastledata "prtg_cas01", CD_CURRENT_ECONOMY, 42;"#,
      .changes(#"getcastledata("prtg_cas01", CD_CURRENT_ECONOMY)"#), needsClassZero: true),
    Call("mapwarp", #"mapwarp "geffen", "prontera", 156, 170;"#, .bobArrives(on: "prontera")),
    Call("areawarp", #"areawarp "geffen", 110, 50, 130, 70, "prontera", 156, 171;"#, .bobArrives(on: "prontera")),
    Call("warp", #"warp "prontera", 156, 172, .@char;"#, .bobArrives(on: "prontera")),
    Call("warpparty", #"warpparty "prontera", 156, 173, getcharid(1);"#, .bobArrives(on: "prontera"), company: .party),
    Call("warpguild", #"warpguild "prontera", 156, 174, getcharid(2);"#, .bobArrives(on: "prontera"), company: .guild),
    Call("gather", #"warpparty "payon", 179, 102, getcharid(1);"#, .bobArrives(on: "payon"), company: .party),
    Call("message", #"message .@name$, "a private word";"#, .bobHears("a private word")),
    Call("getitem", "getitem 909, 5, .@account;", .changes("countitem(909)"), needsClassZero: true),
    Call(
      "attachrid", "if (attachrid(.@account)) { getitem 909, 2; Zeny += 9; } end;",
      .changes(#"countitem(909) + " items, " + Zeny + " zeny""#), needsClassZero: true),
  ]

  private static let answered: [Call] = [
    Call("getmapusers", #"return getmapusers("geffen") + " and " + getmapusers("gef_fild07");"#),
    Call(
      "getareausers",
      #"return getareausers("geffen", 110, 50, 130, 70) + " and " + getareausers("geffen", 1, 1, 9, 9);"#),
    Call("getunits", #"return getunits(BL_PC, .@all$) + ", with Bob: " + (inarray(.@all$, .@name$) >= 0);"#),
    Call("isloggedin", #"return isloggedin(.@account, .@char) + " and " + isloggedin(2999999);"#),
    Call("getcharid", #"return (getcharid(0, .@name$) == .@char) + " and " + (getcharid(3, .@name$) == .@account);"#),
    Call("rid2name", "return rid2name(.@account);"),
    Call("strcharinfo", #"return strcharinfo(0, .@char) + " on " + strcharinfo(3, .@char);"#),
    Call("getmapxy", #"getmapxy .@map$, .@x, .@y, BL_PC, .@name$; return .@map$ + " " + .@x + "," + .@y;"#),
    Call("mobcount", #"return mobcount("gef_fild07", "ParityRemote::OnCounted");"#),
    Call(
      "getmapflag", #"return getmapflag("gef_fild07", MF_NOMEMO) + " and " + getmapflag("gef_fild07", MF_NOTRADE);"#),
    Call(
      "checkcell",
      #"return checkcell("geffen", 119, 59, CELL_CHKPASS) + " and " + checkcell("geffen", 1, 1, CELL_CHKPASS);"#),
    Call("getvariableofnpc", "return \(remote(".motto$"));"),
    Call("unknown", #"return getmapusers("nowhere") + " and " + getcharid(0, "Nobody");"#),
  ]

  private static func remote(_ variable: String) -> String { #"getvariableofnpc(\#(variable), "ParityRemote")"# }

  static let name: String = "calls"
  static let content: SceneContent = SceneContent(
    script: """
      gef_fild07\tmapflag\tnomemo
      geffen,121,62,4\tscript\tParityRemote\t4_F_KAFRA1,{
      OnDead:
      OnDoomed:
      OnCounted:
        end;
      OnInit:
        .motto$ = "far and wide";
        monster "gef_fild07", 0, 0, "Dummy", \(dummy), 2, "ParityRemote::OnDoomed";
        monster "gef_fild07", 0, 0, "Dummy", \(dummy), 4, "ParityRemote::OnCounted";
        end;
      OnCall:
        .calls++;
        end;
      OnParityEverywhere:
        .rounds++;
        end;
      OnTimer200:
        .rings++;
        stopnpctimer;
        end;
      }
      geffen,117,62,4\tscript\tParityShy\t4_F_KAFRA1,{
        end;
      OnInit:
        disablenpc "ParityShy";
        end;
      }
      payon,177,104,4\tscript\tParityThief\t4_F_KAFRA1,{
        end;
      OnSteal:
        mapwarp "geffen", "payon", 179, 100;
        end;
      }
      prontera,160,170,4\tscript\tParityBreeder\t4_F_KAFRA1,{
        end;
      OnInit:
        monster "geffen", 60, 180, "Bred", \(dummy), 2;
        .second = $@mobid[1];
        setunitdata .second, UMOB_LEVEL, 77;
        setunitname $@mobid[0], "Firstborn";
        .first = $@mobid[0];
        end;
      }
      -\tscript\tParityFloatingBreeder\t-1,{
      OnInit:
        monster "geffen", 60, 180, "Bred", \(dummy), 1;
        .only = $@mobid[0];
        getunitdata .only, .@data;
        setunitdata .only, UMOB_LEVEL, .@data[UMOB_LEVEL] + 50;
        end;
      }
      function\tscript\tParityStudy\t{
        monster "geffen", 0, 0, "Studied", \(dummy), 3, strnpcinfo(3) + "::OnDead";
        .@id = $@mobid[2];
        unitkill $@mobid[0];
        setunitdata .@id, UMOB_MAXHP, 4200;
        getunitdata .@id, .@data;
        setunitdata .@id, UMOB_LEVEL, .@data[UMOB_MAXHP] / 100;
        setunitname .@id, getunitname(.@id) + " twice";
        setarray getarg(0), .@id, .@data[UMOB_X], .@data[UMOB_Y];
        getfreecell "geffen", .@x, .@y;
        return mobcount("geffen", strnpcinfo(3) + "::OnDead") + " on " + mapid2name(.@data[UMOB_MAPID]) + ", dead "
          + !unitexists($@mobid[0]) + ", free " + checkcell("geffen", .@x, .@y, CELL_CHKPASS)
          + checkcell("geffen", 1, 1, CELL_CHKPASS) + ", exists " + (getmapusers("geffen") >= 0);
      }
      prontera,160,172,4\tscript\tParityStudent\t4_F_KAFRA1,{
      OnDead:
        end;
      OnInit:
        .seen$ = callfunc("ParityStudy", .monster);
        end;
      }
      -\tscript\tParityFloatingStudent\t-1,{
      OnDead:
        end;
      OnInit:
        .seen$ = callfunc("ParityStudy", .monster);
        // The other shards must not complain about the map.
        bg_monster 0, "geffen", 60, 181, "Herald", \(dummy);
        end;
      }
      geffen,115,62,4\tscript\tParityBold\t4_F_KAFRA1,{
        end;
      }
      """,
    verbs: [
      "colours":
        #"announce "Sky is plain", bc_all; announce "Sky is deep", bc_all | bc_blue; announce "Sky at war", bc_woe;"#,
      "steal": #"donpcevent "ParityThief::OnSteal";"#,
      "spawned": """
      $@mobid[0] = 0;
      monster "prt_fild08", 170, 360, "Stray", 1002, 1;
      .@id = $@mobid[0];
      return .@id != 0 ? "an id of " + getunitname(.@id) + ", alive " + unitexists(.@id) : "no id";
      """,
      "bred": """
      getunitdata getvariableofnpc(.second, "ParityBreeder"), .@second;
      getunitdata getvariableofnpc(.only, "ParityFloatingBreeder"), .@only;
      return getunitname(getvariableofnpc(.first, "ParityBreeder")) + ", " + .@second[UMOB_LEVEL] + ", " + .@only[UMOB_LEVEL];
      """,
      "studied": """
      .@npc$ = getarg(0);
      .@id = getvariableofnpc(.monster[0], .@npc$);
      getunitdata .@id, .@data;
      .@stays = .@data[UMOB_X] == getvariableofnpc(.monster[1], .@npc$)
        && .@data[UMOB_Y] == getvariableofnpc(.monster[2], .@npc$);
      return getvariableofnpc(.seen$, .@npc$) + "; " + getunitname(.@id) + ", " + .@data[UMOB_LEVEL] + ", " + .@stays;
      """,
      "users": "return getusers(1);",
      "fortify": #"setcastledata "prtg_cas01", CD_CURRENT_DEFENSE, 17;"#,
      "defence": #"return getcastledata("prtg_cas01", CD_CURRENT_DEFENSE) + " in " + getcastlename("prtg_cas01");"#,
    ],
    moreVerbs: (forwarded + answered).flatMap { call in
      let run = ".@name$ = getarg(0); .@account = atoi(getarg(1)); .@char = atoi(getarg(2));\n\(call.code)"
      guard case .changes(let expression) = call.effect else { return [(key: "call_\(call.name)", value: run)] }
      return [(key: "call_\(call.name)", value: run), (key: "see_\(call.name)", value: "return \(expression);")]
    }, monsters: [SceneContent.monster(dummy)])

  var rows: [ShardRow] {
    CallScene.forwarded.map { call in
      ShardRow(call.name, "`\(call.code.prefix { $0 != ";" })`") { try CallScene.play(call, $0) }
    }
      + CallScene.answered.map { call in
        ShardRow(call.name, "the answer of `\(call.name)`") { try CallScene.play(call, $0) }
      }
      + [
        ShardRow("refused", "a class 1 host cannot fetch strangers (a fixed expectation)", play: CallScene.steal),
        ShardRow("monster-id", "`$@mobid` after a spawn on another shard") { cast in
          try cast.ask(try cast.player("Ann", at: .payon), "spawned")
        },
        ShardRow("start-up-edits", "`OnInit` edits the monsters that it summons on another shard") { cast in
          try cast.ask(try cast.player("Ann", at: .prontera), "bred")
        },
        ShardRow("start-up-reads", "`OnInit` reads another shard's map, and the monsters that it summons there") {
          cast in
          let ann = try cast.player("Ann", at: .prontera)
          let answers: [String] = try ["ParityStudent", "ParityFloatingStudent"].map {
            try cast.ask(ann, "studied \($0)")
          }
          return answers.joined(separator: " | ")
        },
        ShardRow("getusers", "the answer of `getusers`") { cast in
          let players = [try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen)]
          // A single map-server hears the count from the char-server every few seconds.
          try cast.stage.loop.wait(for: "two users", upTo: 30, every: 0.5) { try cast.ask(players[0], "users") == "2" }
          return try cast.ask(players[1], "users")
        },
        ShardRow("colours", "announcements keep their colour") { cast in
          let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
          try cast.ask(ann, "colours")
          try cast.pause()
          return try bob.hear("is ") + ": "
            + bob.view.announcements.keys.filter { $0.contains("Sky") }.sorted().joined(separator: ", ")
        },
        ShardRow("getcastledata", "castle data that another shard has changed") { cast in
          let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
          return try cast.change(of: "defence", askedBy: ann) { try cast.ask(bob, "fortify") }
        },
      ]
  }

  private static func steal(_ cast: ShardCast) throws -> String {
    guard let mesh = cast.mesh else { return "geffen; mapwarp of ParityThief: shard with_geffen: geffen payon" }
    let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
    try cast.ask(ann, "steal")
    try cast.pause(1)
    let misses = try (mesh.home.ask(CallsRequest()) as CallsReply).misses.filter { $0.npc == "ParityThief" }
    return "\(bob.map); " + misses.map { "\($0.command) of ParityThief: \($0.shardLine ?? "no line")" }.joined()
  }

  private static func play(_ call: Call, _ cast: ShardCast) throws -> String {
    let home: Stage.Place = call.needsClassZero ? .prontera : .payon
    let ann = call.company == .guild ? try cast.guildMaster("Ann", at: home) : try cast.player("Ann", at: home)
    let bob = try cast.player("Bob", at: call.company == .none ? .geffen : home)
    switch call.company {
    case .none: try cast.pause()
    case .guild: try cast.join(bob, thenGoTo: .geffen, by: ann.inviteToGuild)
    case .party:
      try ann.createParty("Party\(cast.number)")
      try cast.join(bob, thenGoTo: .geffen, by: ann.inviteToParty)
    }
    let verb = "call_\(call.name) \(bob.name) \(bob.account) \(bob.character)"
    func run() { ann.say("@parity done \(verb)") }
    switch call.effect {
    case .answer: return try cast.ask(ann, verb)
    case .changes: return try cast.change(of: "see_\(call.name)", askedBy: bob, after: run)
    case .bobArrives(let map): return try cast.arrival(of: bob, on: map, after: run)
    case .bobHears(let words):
      run()
      return try cast.hearing(words, by: bob)
    case .bobSees(let npc):
      let wasVisible = bob.view.unit(named: npc) != nil
      run()
      try bob.wait(for: "a change of \(npc)") { (bob.view.unit(named: npc) != nil) != wasVisible }
      return wasVisible ? "disappears" : "appears"
    }
  }
}
