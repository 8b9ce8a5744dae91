import Control
import MeshLab

/// Two OpenKores hunt, shop and cross shards through each disturbance, one of them behind `mesh-connect`. After each step,
/// what a client believes must be what the server has.
struct RealClientTests {
  static var plan: GamePlan {
    GamePlan(
      shards: "shard prontera: prontera\nshard prt_fild08: prt_fild08\nauto 1\n", contents: [content], hasSingle: false)
  }

  private static let (town, field): (String, String) = ("prontera", "prt_fild08")
  private static let (potion, jellopy): (Int, Int) = (501, 909)
  private static let content: SceneContent = SceneContent(
    maps: [field],
    script: """
      prontera,156,22,0\twarp\tGateOut\t1,1,prt_fild08,170,369
      prt_fild08,170,375,0\twarp\tGateIn\t1,1,prontera,156,30
      prontera,152,32,4\tshop\tGrocer\t83,\(potion):50
      prt_fild08,170,362,5,5\tmonster\tPrey\t31881,12,1000,0
      """,
    verbs: [
      "bless": "sc_start SC_BLESSING, 3000000, 10;",
      // Map, cell, zeny, inventory, Blessing and the units in sight.
      "state": """
      getmapxy .@map$, .@x, .@y;
      getinventorylist;
      for (.@i = 0; .@i < @inventorylist_count; .@i++) .@item$[.@i] = @inventorylist_id[.@i] + "x" + @inventorylist_amount[.@i];
      for (.@i = getareaunits(BL_PC|BL_MOB|BL_NPC, .@map$, .@x - 14, .@y - 14, .@x + 14, .@y + 14, .@id) - 1; .@i >= 0; .@i--) {
        if (.@id[.@i] != getcharid(3) && !compare(getunitname(.@id[.@i]), "Gate")) .@unit$[getarraysize(.@unit$)] = .@id[.@i];
      }
      return .@map$ + " " + .@x + "," + .@y + " " + Zeny + " " + implode(.@item$, ",") + " " + (getstatus(SC_BLESSING, 1) > 0)
        + " " + implode(.@unit$, ",");
      """,
    ],
    monsters: [
      "{Id: 31881, AegisName: PREY, Name: Prey, Level: 99, Hp: 5, Ai: '06', Drops: [{Item: Jellopy, Rate: 10000}]}"
    ])

  private let game: Game
  private let clients: [OpenKore]
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) throws {
    guard let source = game.options.openkore else { throw LabError("this suite needs --openkore") }
    let machines: [Machine] = try ["direct", "tunnelled"].map { try game.network.addMachine($0) }
    try NetworkPlayers.startConnect(on: [machines[1]], game)
    self.game = game
    clients = try zip(machines, [game.mesh.home.machine.address, "127.0.0.1"]).map { machine, server in
      try OpenKore(
        from: source, on: machine, user: game.meshed.newAccount(.init(place: .init(Self.town, 156, 30))),
        server: server,
        maps: [Self.town, Self.field], loop: game.loop)
    }
  }

  func play() throws {
    try game.loop.wait(for: "the logins", upTo: 180, every: 0.5) {
      clients.allSatisfy { $0.count(of: "You are now in the game") > 0 }
    }
    for client in clients { try game.loop.wait(for: "the blessing") { try client.ask("bless") != nil } }
    game.test("quiet-crossing", playQuietCrossing)
    round("move") { try mesh.move(Self.field) }
    round("crash") { try mesh.killMapServer(of: Self.field) }
    round("deploy") {
      try mesh.rathena.tree.append("\n// Edited.\n", to: GameTree.scriptPath)
      _ = try mesh.deploy(["--replace"]).demand("deploy")
    }
    round("host-loss", tolerating: KnownLine.lostLinks) {
      let doors: [String?] = try mesh.players().map(\.door?.name)
      let host: Host = mesh.hosts.dropFirst().last { doors.contains($0.name) } ?? mesh.hosts[1]
      try mesh.move(Self.field, to: host)
      try mesh.settle()
      try host.machine.powerOff()
    }
    game.test("tunnel-kept") {
      guard clients[1].count(of: "Connecting to Account Server") == 1 else {
        throw LabError("the tunnelled client has logged in again")
      }
    }
  }

  /// The console shows no news that a warp would not show.
  private func playQuietCrossing() throws {
    let lines: [Substring] = try clients[0].console {
      for map in [Self.field, Self.town] { try cross(to: map) }
    }
    let news: [Substring] = lines.filter { $0.contains(#/(?i)level|blessing|achievement|mail|exp|parser|error/#) }
    guard news.isEmpty else { throw LabError("a crossing has shown \(news)") }
  }

  private func round(_ name: String, tolerating lines: [KnownLine] = [], disturb: () throws -> Void) {
    game.test(name, tolerating: lines) {
      try mesh.settle()
      try cross(to: Self.field)
      for client in clients { try client.run("conf attackAuto 2") }
      try awaitKills()
      try disturb()
      try mesh.settle()
      try awaitKills()
      for client in clients { try client.run("conf attackAuto 0") }
      try compare()
      try cross(to: Self.town)
      try shop()
    }
  }

  /// Each monster drops one item.
  private func awaitKills() throws {
    for client in clients {
      var before: Int?
      try game.loop.wait(for: "more loot for \(client.machine.name)", upTo: 120, every: 0.3) {
        guard let count = try client.ask("count \(Self.jellopy)").flatMap({ Int($0) }) else { return false }
        before = before ?? count
        return count != before
      }
    }
  }

  private func cross(to map: String) throws {
    for client in clients {
      try game.loop.wait(for: "OpenKore to reach \(map)", upTo: 60, every: 1) {
        guard try client.evaluate("$field->baseName") != map else { return true }
        if try client.evaluate("AI::action()").isEmpty {
          try client.run(map == Self.field ? "move 156 22" : "move 170 375")
        }
        return false
      }
      try client.run("ai clear")
    }
    try compare()
  }

  private func shop() throws {
    for client in clients {
      let zeny: Int? = Int(try client.evaluate("$char->{zeny}"))
      try client.run("talknpc 152 32 b b0,2")
      try game.loop.wait(for: "the purchase", every: 0.3) { try Int(client.evaluate("$char->{zeny} + 100")) == zeny }
      try client.run("ai clear")
    }
    try compare()
  }

  /// A client may still be walking, and a monster may respawn between the two readings.
  private func compare() throws {
    func fields(_ state: String) -> [[Substring]] {
      state.split(separator: " ").map { $0.split(separator: ",").sorted() }
    }
    for client in clients {
      var (own, served): (String, String?) = ("", nil)
      try game.loop.wait(
        for: "\(client.machine.name) to have `\(served ?? "no answer")` instead of `\(own)`", upTo: 30, every: 0.3
      ) {
        (served, own) = try (client.ask("state"), client.ownState())
        return served.map(fields) == fields(own) && fields(own).dropFirst(4).first == ["1"]
      }
    }
  }
}
