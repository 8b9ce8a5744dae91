import Control
import MeshLab

/// Scripts take their price on a volunteer's host, and give their reward on class 0.
struct VolunteerScriptTests {
  private static let (price, reward, amount): (Int, Int, Int) = (909, 515, 30)
  private static let pay: String = "getitem \(reward), \(amount);"
  /// The test decides when the script goes on.
  private static let nap: String = "while (!@go) sleep2 100;"
  private static let traders: KeyValuePairs<String, String> = [
    "Napper": nap + pay,
    "Usher": #"warp "geffen", 119, 59;"# + nap + pay,
    "Ringer": #"addtimer 600000, "Ringer::OnRing"; end; OnRing: "# + pay,
    "Counter": nap + #"dispbottom "asks"; .@n = mobcount("geffen", "all");"# + pay,
    "Clerk": nap + #"query_sql "SELECT COUNT(*) > " + .@least + " FROM `char`", .@any; if (.@any) "# + pay,
    "Patron": #"mes "One moment."; next; getitem \#(reward), \#(amount), getcharid(3); mes "Here."; close;"#,
  ]

  static var plan: GamePlan {
    let npcs: [String] = traders.enumerated().map { index, trader in
      """
      prontera,\(150 + 2 * index),184,4\tscript\t\(trader.key)\t100,{
        .@least = countitem(\(price)) - 1;
        delitem \(price), 1;
        dispbottom "paid";
        \(trader.value)
        end;
      Mesh_AnyHost:
        end;
      }

      """
    }
    let content = SceneContent(
      script: npcs.joined(),
      verbs: [
        "go": #"@go = 1; addtimercount -600000, "Ringer::OnRing";"#, "autospell": "return getstatus(SC_AUTOSPELL);",
        "map": "return strcharinfo(3);",
      ])
    return GamePlan(hosts: [0, 1], shards: ShardLayout.towns, contents: [content], hasSingle: false)
  }

  let game: Game

  private var mesh: Mesh { game.mesh }
  private var own: Host { mesh.hosts[1] }
  private var volunteer: Host { mesh.hosts[2] }

  func play() throws {
    try mesh.home.control(["sql", "approve", "--all", "--yes"] + mesh.passphrase)
    for town in ["geffen", "payon"] { try mesh.pin(town, to: mesh.home) }
    test("drain", of: ["Napper", "Ringer", "Clerk"]) { _ in
      try mesh.drain(volunteer, waits: true)
      try mesh.undrain(volunteer)
      try mesh.move("prontera", to: own)
    }
    test("second-move", of: ["Napper", "Ringer"]) { _ in
      for host in [own, mesh.home] { try mesh.move("prontera", to: host) }
    }
    test("warp", of: ["Usher"]) { players in
      try game.meshed.awaitText("geffen") { try players[0].insist("map") }
      try game.meshed.warp(players[0], to: .payon)
    }
    test("carried-timer", of: ["Ringer"]) { try game.meshed.warp($0[0], to: .geffen) }
    test("waiting-run", of: ["Counter"]) { players in
      try mesh.whileFrozen("geffen") {
        players[0].say("@parity reply0 go")
        try players[0].hear("asks")
        try mesh.move("prontera", to: own)
      }
    }
    game.test("named-player", endAtACommandForAnyPlayer)
    game.test("saved-status", dropAStatusWithAnUnsafeSkill)
  }

  /// Each trader's customer gets the reward once, and it counts against the volunteer.
  private func test(_ name: String, of traders: [String], after change: ([GameClient]) throws -> Void) {
    game.test(name) {
      defer { game.meshed.dismissAll() }
      let players: [GameClient] = try customers(of: traders)
      let before: Int64 = try mesh.items(createdBy: volunteer)
      try change(players)
      try mesh.settle()
      for player in players {
        try game.meshed.awaitText("\(Self.amount)") {
          _ = try player.insist("go")
          return try player.insist("count \(Self.reward)")
        }
      }
      try game.loop.wait(for: "the rewards in the ledger of \(volunteer.name)", every: 0.5) {
        try mesh.items(createdBy: volunteer) == before + Int64(Self.amount * players.count)
      }
      let counts: [String] = try players.map { try $0.insist("count \(Self.reward)") }
      guard Set(counts) == ["\(Self.amount)"] else { throw LabError("the players have \(counts) rewards") }
    }
  }

  private func customers(of traders: [String]) throws -> [GameClient] {
    try mesh.pin("prontera", to: volunteer)
    try mesh.settle()
    let players: [GameClient] = try traders.map { trader in
      let player = try game.meshed.newPlayer(Stage.Character(place: .prontera, items: [Self.price: 1]))
      player.click(try player.see(trader) { $0.unit(named: trader) }.id)
      try player.hear("paid")
      return player
    }
    try mesh.unpin("prontera")
    return players
  }

  private func endAtACommandForAnyPlayer() throws {
    defer { game.meshed.dismissAll() }
    try mesh.pin("prontera", to: volunteer)
    let player = try game.meshed.newPlayer(Stage.Character(place: .prontera, items: [Self.price: 1]))
    let talker = Talker(player, loop: game.loop)
    try talker.begin(at: "Patron")
    let loads: Int = player.loads
    try mesh.move("prontera", to: mesh.home)
    try mesh.wait(for: "the player's return") { player.loads > loads }
    _ = try talker.finish(answers: 2)
    try game.loop.wait(for: "the report about that script", every: 0.5) {
      Files.text(mesh.home.nodeLog).contains("needs class 0 rights for getitem")
    }
    guard try player.insist("count \(Self.reward)") == "0" else { throw LabError("the script has gone on") }
  }

  /// The level of Summon Flora indexes a table of five.
  private func dropAStatusWithAnUnsafeSkill() throws {
    defer { game.meshed.dismissAll() }
    let (autospell, summonFlora) = (83, 232)
    for (level, expected) in [(5, "1"), (60_000, "0")] {
      let player = try game.meshed.newOfflinePlayer(.init(place: .geffen))
      _ = try mesh.rathena.query(
        "INSERT INTO sc_data (account_id, char_id, type, tick, val1, val2, val3, val4) SELECT account_id, char_id, "
          + "\(autospell), 600000, 1, \(summonFlora), \(level), 100 FROM `char` ORDER BY char_id DESC LIMIT 1")
      try player.logIn()
      let found: String = try player.insist("autospell")
      guard found == expected else { throw LabError("with the level \(level), `getstatus` gives \(found)") }
    }
  }
}
