import Control
import MeshLab

/// Deploys whose scripts need the maps of several shards together. Each test joins one more shard to Prontera's.
struct JoinTests {
  private static let path: String = "npc/ties.txt"
  private static let (boss, ware, catalog): (Int, Int, Int) = (31_880, 39_880, 39_881)
  private static let towns: [Stage.Place] = [.geffen, .payon, .init("izlude", 128, 114)]
  private static let content: SceneContent = SceneContent(
    script: towns.map { town in
      """
      \(town.map),\(town.x + 3),\(town.y),4\tscript\tKeeper#\(town.map)\t83,{
        end;
      OnInit:
        monster "\(town.map)", \(town.x - 4), \(town.y), "Guard", 1002, 2, strnpcinfo(3) + "::OnDead";
      OnDead:
        end;
      }
      \(town.map),\(town.x + 5),\(town.y),0,0\tboss_monster\tBoss\t\(boss),1,\(SceneContent.hours),0
      \(town.map)\tmapflag\tnomemo
      """
    }.joined(separator: "\n"),
    verbs: [
      "cart": "setcart 1;",
      "mark": """
      .@map$ = strcharinfo(3);
      set getvariableofnpc(.mark, "Keeper#" + .@map$), 7;
      setmapflag .@map$, MF_NOBRANCH;
      unitkill callfunc("Parity_find", .@map$, "1002");
      setunitdata callfunc("Parity_find", .@map$, "\(boss)"), UMOB_HP, 1234;
      @visit = 5;
      """,
      "marks": """
      .@map$ = strcharinfo(3);
      return getvariableofnpc(.mark, "Keeper#" + .@map$) + " " + getmapflag(.@map$, MF_NOBRANCH) + " "
        + mobcount(.@map$, "Keeper#" + .@map$ + "::OnDead") + " "
        + callfunc("Parity_hp", callfunc("Parity_find", .@map$, "\(boss)") + "") + " " + @visit + " " + .@map$;
      """,
      "asked": #"return getvariableofnpc(.flag, "Asker");"#,
    ], items: [SceneContent.item(ware)], monsters: [SceneContent.monster(boss, ", Class: Boss")],
    files: [path: "// No ties yet.\n", "conf/import/map_conf.txt": "\nnpc: \(path)\n"])

  static var plan: GamePlan {
    let shards: String = towns.map { "shard \($0.map): \($0.map)\n" }.joined()
    return GamePlan(shards: "shard prontera: prontera prt_fild08\n" + shards, contents: [content], hasSingle: false)
  }

  private let game: Game
  private let visitor: GameClient
  /// Each has a shop in one of the `towns`.
  private let merchants: [GameClient]
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) throws {
    self.game = game
    try game.mesh.pinTowns()
    visitor = try game.meshed.newPlayer(.init(place: .prontera))
    // The skills are Pushcart and Vending.
    merchants = try game.meshed.newPlayers(
      JoinTests.towns.map { .init(place: .init($0.map, $0.x - 2, $0.y), skills: [39, 41], items: [JoinTests.ware: 9]) })
    for merchant in merchants {
      for verb in ["mark", "cart"] { try merchant.ask(verb) }
      try merchant.openShop("Wares", selling: 9, of: JoinTests.ware, at: 123)
    }
  }

  func play() {
    game.test("team") {
      try add(
        npc: "Recruiter",
        """
        OnInit:
          waitingroom "Recruits", 2, "Recruiter::OnFull", 1;
          end;
        OnFull:
          bg_warp waitingroom2bg("geffen", 119, 59), "geffen", 121, 59;
        """)
      try deploy(joining: "geffen", because: "geffen` needs one shard (\(JoinTests.path):")
      let recruit = try game.meshed.newPlayer(.init(place: .prontera))
      let room = try recruit.receive(0x00d7) { $0.text(after: "Recruits") != nil }
      try recruit.awaitMap { recruit.send(GamePacket(0x00d9, .u32(room.u32(at: 8)), .text("", size: 8))) }
      // Only a member of the team is sent to this cell.
      try expect([try recruit.ask("place")], ["geffen 121,59"])
      game.meshed.dismiss(recruit)
    }
    game.test("failover") {
      try mesh.settle()
      try mesh.killMapServer(of: "prontera")
      try expectState()
    }
    // The shard that leaves gets another owner first.
    game.test("start-up-question", tolerating: KnownLine.lostLinks) {
      try add(npc: "Asker", #"OnInit: .flag = getmapflag("payon", MF_NOMEMO);"#)
      let owner: Host = mesh.hosts[2]
      try mesh.settle()
      try deploy(joining: "payon", because: "`getmapflag payon at start-up`", options: ["--no-wait"]) {
        try mesh.killMapServer(of: "payon")
        try mesh.drain(owner, waits: false)
      }
      try mesh.undrain(owner)
      try expect([try visitor.ask("asked")], ["1"])
    }
    game.test("catalog") {
      let (path, known): (String, String) = ("db/import/item_db.yml", SceneContent.item(JoinTests.ware))
      let item: String =
        "\(known)\n  - Id: \(JoinTests.catalog)\n    AegisName: Parity_Catalog\n    Name: Catalog\n    Type: Usable\n"
        + "    Script: |\n      searchstores 1, SEARCHSTORE_EFFECT_REMOTE, \"all\";"
      try mesh.rathena.tree.replace(path, with: mesh.rathena.tree.text(of: path).replacing(known, with: item))
      try deploy(joining: "izlude", because: "`searchstores` needs one shard (\(path):")
      try buyFromAfar()
    }
  }

  private func add(npc: String, _ code: String) throws {
    try mesh.rathena.tree.append(
      "prontera,158,182,4\tscript\t\(npc)\t83,{\nend;\n\(code)\nend;\n}\n", to: JoinTests.path)
  }

  private func deploy(
    joining shard: String, because cause: String, options: [String] = [], then fault: () throws -> Void = {}
  )
    throws
  {
    let output = try mesh.deploy(options)
    _ = try output.demand("mesh-ctl deploy")
    guard output.errors.contains("join \(shard) to the shard prontera, because"), output.errors.contains(cause) else {
      throw LabError("the plan lacks the join of \(shard): \(output.errors)")
    }
    try fault()
    try mesh.wait(for: "the end of the shard \(shard)") {
      let files: GameFilesReply = try mesh.home.ask(GameFilesRequest())
      let isLive: Bool = files.hosts.allSatisfy { $0.outdatedServers == 0 && $0.world == files.hosts[0].world }
      return try isLive && mesh.shard(of: shard) == "prontera" && mesh.serving("prontera") != nil
        && !mesh.servers.contains { $0.shard.hasPrefix(shard) }
    }
    try expectState()
  }

  /// A single map-server keeps all of this while a script is loaded.
  private func expectState() throws {
    for (town, merchant) in zip(JoinTests.towns, merchants) {
      try expect([try merchant.insist("marks")], ["7 1 1 1234 5 \(town.map)"])
      let customer = try game.meshed.newPlayer(.init(place: town))
      defer { game.meshed.dismiss(customer) }
      let offer = try customer.insist(on: GamePacket(0x0130, .u32(merchant.account)), answer: 0x0b3d)
      try expect(["\(offer.u16(at: 16)) at \(offer.u32(at: 12))"], ["9 at 123"])
    }
  }

  private func buyFromAfar() throws {
    let customer = try game.meshed.newPlayer(.init(place: .prontera, items: [JoinTests.catalog: 1]))
    try customer.open(item: JoinTests.catalog, window: 0x083a)
    let found = try customer.request(
      GamePacket(variable: 0x0835, .u8(0), .u32(1_000), .u32(0), .u8(1), .u8(0), .u32(JoinTests.ware)), answer: 0x0b64)
    let goods = try customer.request(
      GamePacket(0x083c, .u32(found.u32(at: 11)), .u32(found.u32(at: 7)), .u32(JoinTests.ware)), answer: 0x0b3d)
    try customer.request(
      GamePacket(variable: 0x0801, .u32(found.u32(at: 11)), .u32(goods.u32(at: 8)), .u16(2), .u16(goods.u16(at: 18))),
      answer: 0x0b41)
    try expect([try customer.ask("count \(JoinTests.ware)")], ["2"])
  }

  private func expect(_ found: [String], _ wanted: [String]) throws {
    guard found == wanted else { throw LabError("found \(found) instead of \(wanted)") }
  }
}
