import MeshLab

/// State that scripts create: variables, NPCs, timers, map flags, cells and market stock.
final class ScriptScene: ParityScene {
  /// A row that is only script: `change` runs before each disturbance with the round in `.@n`, and `read` is an expression.
  private struct Check {
    let name: String
    let title: String
    let change: String
    let read: String
  }

  private static let checks: [Check] = [
    Check(
      name: "permanent", title: "$ variables: a number, a text and an array",
      change: #"$parity = 5000000000 + .@n; $parity$ = "it's \"" + .@n + "\" %s"; $parity_list[.@n * 100] = -.@n;"#,
      read: #"$parity + " " + $parity$ + " " + getarraysize($parity_list) + " " + $parity_list[100]"#),
    Check(
      name: "cleared", title: "$ variables that were set to 0 again",
      change: "$parity_flag[.@n] = 1; $parity_flag[.@n - 1] = 0; $parity_default = 0;",
      read: #"$parity_flag[.@n - 1] + " " + $parity_flag[.@n] + " " + $parity_default"#),
    Check(
      name: "temporary", title: "$@ variables", change: #"$@parity += .@n; $@parity$[.@n] = "round" + .@n;"#,
      read: #"$@parity + " " + implode($@parity$, "/")"#),
    Check(
      name: "npc-variables", title: "NPC variables, one of them also set by OnInit",
      change: #"donpcevent "ParityKeeper::OnChange";"#,
      read: #"getvariableofnpc(.count, "ParityKeeper") + " " + getvariableofnpc(.names$[1], "ParityKeeper")"#),
    Check(
      name: "flags", title: "map flags: set, with a value, and removed",
      change: """
        if (.@n % 2) setmapflag "geffen", MF_NOTELEPORT; else removemapflag "geffen", MF_NOTELEPORT;
        setmapflag "geffen", MF_BEXP, 100 + .@n;
        removemapflag "geffen", MF_NOBRANCH;
        """,
      read: """
        getmapflag("geffen", MF_NOTELEPORT) + " " + getmapflag("geffen", MF_BEXP) + " " + getmapflag("geffen", MF_NOBRANCH)
        """),
    Check(
      name: "cells", title: "cells: blocked, opened again, and a wall",
      change: """
        setcell "prontera", 152, 110 + .@n, 153, 110 + .@n, CELL_WALKABLE, 0;
        setcell "prontera", 152, 109 + .@n, 152, 109 + .@n, CELL_WALKABLE, 1;
        setwall "prontera", 158, 110 + .@n, 2, 6, 0, "parity" + .@n;
        """,
      read: """
        checkcell("prontera", 152, 110 + .@n, CELL_CHKPASS) + " " + checkcell("prontera", 152, 109 + .@n, CELL_CHKPASS)
        + " " + checkcell("prontera", 153, 111, CELL_CHKPASS) + " " + checkcell("prontera", 158, 111, CELL_CHKPASS)
        + " " + checkwall("parity1")
        """),
  ]

  private static let shownNPCs: [String] = [
    "ParityDisabled", "ParityEnabled", "ParityHidden", "ParityCloaked", "ParityMoved",
  ]
  private static let potion: Int = 501

  static let name: String = "scripts"
  static let content: SceneContent = SceneContent(
    script: """
      geffen\tmapflag\tnobranch
      -\tscript\tParityKeeper\t-1,{
      OnInit:
        .count = 100;
        $parity_default = 9;
        $parity_starts++;
        disablenpc "ParityEnabled";
        end;
      OnChange:
        .count++;
        .names$[1] = .names$[1] + "x";
        end;
      }
      -\tscript\tParityClock\t-1,{
        end;
      OnTimer7200000:
        end;
      }
      -\tscript\tParityAlarm\t-1,{
        end;
      OnTimer500:
        .early++;
        end;
      OnTimer30000:
        .late++;
        stopnpctimer;
        mapannounce "prontera", "alarm", bc_map;
        end;
      }
      -\tscript\tParitySleeper\t-1,{
        end;
      OnSleep:
        .@word$ = "dream" + $@parity_round;
        setarray .@list[0], 4, 5, 6;
        .@sum = 30 + callsub(L_Nap, 12);
        .log$ = .log$ + .@word$ + ":" + .@list[2] + ":" + .@sum + " ";
        mapannounce "prontera", "awake", bc_map;
        end;
      L_Nap:
        sleep 30000;
        return getarg(0);
      }
      prontera,150,125,4\tmarketshop\tParityMarket\t83,\(potion):50:100

      """
        + shownNPCs.enumerated().map { "prontera,\(152 + $0),122,4\tscript\t\($1)\t83,{\nend;\n}\n" }.joined(),
    verbs: [
      "visibility": """
      .@n = atoi(getarg(0));
      if (.@n % 2) { disablenpc "ParityDisabled"; enablenpc "ParityEnabled"; }
      else { enablenpc "ParityDisabled"; disablenpc "ParityEnabled"; }
      hideonnpc "ParityHidden";
      cloakonnpc "ParityCloaked";
      movenpc "ParityMoved", 156, 122 + .@n;
      """,
      "starts": "return $parity_starts;",
      "startclock": #"initnpctimer "ParityClock";"#,
      "clock": #"return getnpctimer(0, "ParityClock");"#,
      "starttimers": """
      $@parity_round = atoi(getarg(0));
      initnpctimer "ParityAlarm";
      donpcevent "ParitySleeper::OnSleep";
      """,
      "alarms": #"return getvariableofnpc(.early, "ParityAlarm") + " " + getvariableofnpc(.late, "ParityAlarm");"#,
      "dreams": #"return getvariableofnpc(.log$, "ParitySleeper");"#,
    ],
    moreVerbs: checks.enumerated().flatMap { index, check in
      [
        ("change\(index)", ".@n = atoi(getarg(0));\n\(check.change)"),
        ("read\(index)", ".@n = atoi(getarg(0));\nreturn \(check.read);"),
      ]
    })

  private let stage: Stage
  private var player: GameClient!
  private var timersStarted: Double = 0

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    ScriptScene.checks.enumerated().map { index, check in
      ParityRow(check.name, check.title, .text { [self] in try stage.ask(player, "read\(index) \(stage.round)") })
    } + [
      // A new world and a start apply their own OnInit, which `StartTests` counts.
      ParityRow(
        "initialised", "a $ variable that OnInit increments", after: Disturbance.brief,
        .kept { [self] in try stage.ask(player, "starts") }),
      ParityRow("visibility", "NPCs on screen, with their cells and options", .text(npcsOnScreen)),
      ParityRow("market", "market stock before a purchase", .text(buyAtMarket)),
      ParityRow(
        "npc-timer", "shift of a running NPC timer",
        .steady(tolerance: 1.5, unit: "s") { [self] in
          Double(try stage.number(player, "clock")) / 1_000 - stage.loop.gameTime
        }),
      ParityRow(
        "timer-label", "an OnTimer label runs after", after: Disturbance.brief, waits: true,
        .number(tolerance: 1.5, unit: "s") { [self] in try delay(of: "alarm") }),
      ParityRow(
        "sleep", "a sleeping script continues after", after: Disturbance.brief, waits: true,
        .number(tolerance: 1.5, unit: "s") { [self] in try delay(of: "awake") }),
      ParityRow(
        "timer-count", "runs of a past and a pending label", waits: true, .text { [self] in try later("alarms") }),
      ParityRow(
        "sleep-locals", "local variables after the sleep", waits: true, .text { [self] in try later("dreams") }),
    ]
  }

  func setUp() throws {
    player = try stage.newPlayer(.init(place: .init("prontera", 155, 120)))
    try stage.ask(player, "startclock")
  }

  func prepare() throws {
    for index in ScriptScene.checks.indices { try stage.ask(player, "change\(index) \(stage.round)") }
    try stage.ask(player, "visibility \(stage.round)")
    _ = try buyAtMarket()
  }

  /// Timers that no row waits for could end just as the next round starts them again, on one server only.
  func startTimers() throws {
    guard rows.contains(where: { $0.waits && stage.wantsRow("scripts.\($0.name)") }) else { return }
    try stage.ask(player, "starttimers \(stage.round)")
    timersStarted = stage.loop.gameTime
  }

  /// Enters the map anew, because a client that stayed on it was told about the changes in other packets.
  private func npcsOnScreen() throws -> String {
    try stage.warp(player, to: .init("prontera", 155, 120))
    try stage.ask(player, "place")
    return ScriptScene.shownNPCs.compactMap(player.view.unit).map {
      "\($0.name.dropFirst(6)) \($0.x),\($0.y) \($0.options)"
    }
    .joined(separator: "; ")
  }

  private func buyAtMarket() throws -> String {
    player.discardInbox()
    player.click(try player.see("the market") { $0.unit(named: "ParityMarket") }.id)
    let stock = try player.receive(0x0b7a).u32(at: 13)
    player.send(GamePacket(variable: 0x09d6, .u32(ScriptScene.potion), .u32(3)))
    try player.receive(0x0b4e)
    player.send(GamePacket(0x09d8))
    return "\(stock)"
  }

  private func delay(of announcement: String) throws -> Double {
    try stage.seconds(from: timersStarted, upTo: 40, to: announcement) { player.view.announcements[announcement] }
  }

  /// Asks once the timers are due.
  private func later(_ verb: String) throws -> String {
    try stage.loop.elapse(timersStarted + 32 - stage.loop.gameTime)
    return try stage.ask(player, verb)
  }
}
