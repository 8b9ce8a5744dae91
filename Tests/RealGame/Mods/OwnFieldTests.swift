import MeshLab
import RathenaTree

/// A mod's own player fields last until the logout, as on a single map-server.
struct OwnFieldTests {
  static var plan: GamePlan { GamePlan(hasSingle: false, mod: mod) }

  /// The sources do not explain `mod_note`. The mod sets two fields and starts a timer for each login.
  private static let mod: SourceMod = SourceMod(
    playerFields: """
      int32 mod_count, mod_late, mod_rings, mod_beats, mod_gifts, mod_self, mod_npc;
      std::string mod_title;
      struct s_mod_ban { uint16 skill; t_tick until; };
      std::vector<s_mod_ban> mod_bans;
      int32 mod_alarm = INVALID_TIMER;
      block_list* mod_seen;
      int32* mod_note;
      """,
    insertions: [
      (
        "src/map/pc.cpp", "sd->state.active = 1;",
        "sd->mod_count = 0; void mod_greet(map_session_data*); mod_greet(sd);"
      ),
      ("src/map/clif.cpp", "if(sd->state.connect_new) {", "sd->mod_late = 0;"),
      ("src/custom/atcommand_def.inc", "", "ACMD_DEF(modset), ACMD_DEF(modalarm), ACMD_DEF(modshow),"),
      ("src/custom/atcommand.inc", "", commands),
    ])

  private static let commands: String = #"""
    static int32 mod_id(const block_list* unit) { return unit->id; }
    static TIMER_FUNC(mod_gift) {
      if (map_session_data* sd = map_id2sd(id)) sd->mod_gifts++;
      return 0;
    }
    void mod_greet(map_session_data* sd) { add_timer(gettick() + 1000, mod_gift, sd->status.account_id, 0); }
    static TIMER_FUNC(mod_beat) {
      if (map_session_data* sd = map_id2sd(id)) sd->mod_beats++;
      return 0;
    }
    static TIMER_FUNC(mod_ring) {
      map_session_data* sd = map_id2sd(id);
      if (sd == nullptr || sd->mod_alarm != tid) return 0;
      sd->mod_alarm = INVALID_TIMER;
      sd->mod_rings += static_cast<int32>(data);
      if (sd->mapindex == mapindex_name2id("izlude")) pc_setpos(sd, mapindex_name2id("geffen"), 119, 59, CLR_TELEPORT);
      return 0;
    }
    ACMD_FUNC(modset) {
      sd->mod_count = sd->mod_late = 7;
      sd->mod_title = "Seven";
      sd->mod_bans.push_back({7, 0});
      sd->mod_bans.back().until = gettick() + 3600000;
      sd->mod_self = sd->status.account_id;
      sd->mod_seen = map_id2bl(sd->mod_self);
      sd->mod_npc = mod_id(reinterpret_cast<block_list*>(npc_name2id("Parity")));
      sd->mod_note = new int32(7);
      add_timer_interval(gettick() + 200, mod_beat, sd->status.account_id, 0, 200);
      return 0;
    }
    ACMD_FUNC(modalarm) {
      sd->mod_alarm = add_timer(gettick() + atoi(message), mod_ring, sd->status.account_id, 7);
      return 0;
    }
    ACMD_FUNC(modshow) {
      const bool is_banned = sd->mod_bans.size() == 1 && sd->mod_bans[0].skill == 7 &&
        DIFF_TICK(sd->mod_bans[0].until, gettick()) > 3000000 && DIFF_TICK(sd->mod_bans[0].until, gettick()) <= 3600000;
      const block_list* npc = map_id2bl(sd->mod_npc);
      sprintf(atcmd_output, "%s=%d %d %s %d %d %d %d/%d/%d", message, sd->mod_count, sd->mod_late, sd->mod_title.c_str(),
        is_banned, map_id2sd(sd->mod_self) == sd, npc == nullptr || npc->type == BL_NPC, sd->mod_gifts, sd->mod_rings,
        sd->mod_beats);
      clif_displaymessage(fd, atcmd_output);
      return 0;
    }
    """#

  /// The values, whether the tick, the player's id and the NPC's id are right, and the gifts of the login.
  private static let expected: String = "7 7 Seven 1 1 1 1"
  /// In seconds.
  private static let alarm: Double = 6

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() throws {
    game.test("undecided") { try expectShards { $0 == 1 } }
    try mesh.rathena.tree.append("player: mod_note reset\n", to: CarriedFields.path)
    try mesh.setUp(["--shards", "per-map"])
    test("warp") { player in
      try expectShards { $0 > 2 }
      for town: Stage.Place in [.geffen, .payon, .prontera] {
        try game.meshed.warp(player, to: town)
        _ = try read(player)
      }
    }
    test("timer-warps", at: Stage.Place("izlude", 128, 114)) { player in
      try player.wait(for: "the timer's warp") { player.map == "geffen" && !player.isEntering }
    }
    test("move") { player in try player.awaitMap { try mesh.move(mesh.shard(of: "prontera")) } }
    test("crash") { player in try player.awaitMap { try mesh.killMapServer(of: mesh.shard(of: "prontera")) } }
    test("deploy") { _ in
      try mesh.rathena.tree.replace(CarriedFields.path, with: "")
      _ = try mesh.deploy().demand("mesh-ctl deploy")
      try expectShards { $0 == 1 }
    }
  }

  private func test(_ name: String, at place: Stage.Place = .prontera, disturb: (GameClient) throws -> Void) {
    game.test(name) {
      defer { game.meshed.dismissAll() }
      try mesh.settle()
      let player: GameClient = try game.meshed.newPlayer(.init(place: place, group: ShardCast.administrator))
      player.say("@modset")
      player.say("@modalarm \(Int(OwnFieldTests.alarm * 1_000))")
      let due: Double = LabClock.now + OwnFieldTests.alarm
      // The gift comes, and everything is replicated.
      try game.loop.run(for: 2)
      try disturb(player)
      try game.meshed.awaitAnswers()
      if try read(player).rings > 0, LabClock.now < due - 0.5 { throw LabError("the timer has fired early") }
      // A second gift would come within a second.
      try game.loop.run(for: max(due - LabClock.now, 0) + 1.5)
      let (before, start) = (try read(player), LabClock.now)
      guard before.rings == 7 else { throw LabError("the timer has added \(before.rings) instead of 7") }
      try game.loop.run(for: 2)
      let rate: Double = Double(try read(player).beats - before.beats) / (LabClock.now - start)
      guard (2.5...7.5).contains(rate) else {
        throw LabError("the interval timer fires \(rate.shown) times a second, not 5")
      }
    }
  }

  /// Also checks the values that never change.
  private func read(_ player: GameClient) throws -> (rings: Int, beats: Int) {
    player.say("@modshow fields")
    let parts: [Substring] = try player.hear("fields=").split(separator: "/")
    guard parts.count == 3, parts[0] == OwnFieldTests.expected, let rings = Int(parts[1]), let beats = Int(parts[2])
    else {
      throw LabError("on \(player.map), the fields are \(parts) instead of \(OwnFieldTests.expected)")
    }
    return (rings, beats)
  }

  private func expectShards(_ isRight: (Int) -> Bool) throws {
    let count: Int = try mesh.shards().count
    guard isRight(count) else { throw LabError("the game has \(count) shards") }
  }
}
