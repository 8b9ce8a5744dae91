import MeshLab

/// What players wait for. Each time runs from one client's packet to the packet that shows its effect.
struct PlayFigures {
  static let samples: Int = 11
  private static let potion: Int = 501

  static let content: SceneContent = SceneContent(
    verbs: [
      "post": "$parity_figure = atoi(getarg(0));",
      "watch": """
      dispbottom "watching " + getarg(0);
      while ($parity_figure != atoi(getarg(0))) sleep2 1;
      """,
      "shout": #"mapannounce "geffen", "shout " + getarg(0) + ".", bc_map;"#,
      "query": #"return mobcount("geffen", "all");"#,
      "sql": #"return query_sql("SELECT name FROM `char` ORDER BY char_id LIMIT " + atoi(getarg(0)), .@name$);"#,
    ])

  let game: Game
  let stopwatch: Stopwatch
  private var stage: Stage { game.meshed }

  func measure() throws {
    let ann: GameClient = try stage.newPlayer(.init(place: .payon, items: [PlayFigures.potion: 10]))
    let bob: GameClient = try stage.newPlayer(.init(place: .geffen))
    defer { [ann, bob].forEach(stage.dismiss) }
    for sample in 1...PlayFigures.samples {
      bob.say("@parity seen\(sample) watch \(sample)")
      try bob.hear("watching \(sample)")
      try time("a `$` variable reaches another shard") {
        ann.say("@parity none post \(sample)")
        try bob.hear("seen\(sample)=")
      }
      try time("a forwarded call") {
        ann.say("@parity none shout \(sample)")
        try bob.hear("shout \(sample).")
      }
      try time("an answered call, there and back") { try ann.ask("query") }
      try time("a script's SQL, for 1 row") { try ann.ask("sql 1") }
      try time("a script's SQL, for 500 rows") { try ann.ask("sql 500") }
      try measureWarps(of: bob, "")
    }
    for _ in 1...3 { try measureMail(from: ann, to: bob) }
    try measureConnect()
  }

  private func measureWarps(of player: GameClient, _ suffix: String) throws {
    for (origin, title) in [(Stage.Place("gef_fild07", 0, 0), "a local warp"), (.payon, "a crossing")] {
      try stage.warp(player, to: origin)
      try time(title + suffix) { try stage.warp(player, to: .geffen) }
    }
  }

  private func measureMail(from sender: GameClient, to receiver: GameClient) throws {
    // rAthena takes one mail a second.
    try game.loop.run(for: 1)
    try time("a mail is sent") {
      try sender.sendMail("Figure", to: receiver.name, zeny: 10, item: PlayFigures.potion, amount: 1)
    }
    let newest: String = try game.mesh.rathena.query("SELECT MAX(id) FROM mail").joined()
    guard let id = Int(newest) else { throw LabError("the database has no mail") }
    try time("a mail is collected") { try receiver.collectMail(id) }
  }

  private func measureConnect() throws {
    let machine: Machine = try game.network.addMachine("player")
    try stopwatch.time("mesh-connect starts") { try NetworkPlayers.startConnect(on: [machine], game) }
    var server = GameServer(host: "127.0.0.1", port: Rathena.loginPort, packets: stage.server.packets)
    (server.staysOnHost, server.sourceAddress) = (true, 0)
    try machine.visit {
      for _ in 1...3 {
        let player = game.loop.addClient(user: try stage.newAccount(.init(place: .geffen)), server: server)
        defer { game.loop.remove(player) }
        try time("a login through mesh-connect", player.logIn)
        try measureWarps(of: player, " through mesh-connect")
      }
    }
    try machine.powerOff()
  }

  private func time<Value>(_ title: String, _ action: () throws -> Value) throws {
    // What the last action has caused is over.
    try game.loop.run(for: 0.02)
    try stopwatch.time(title, action)
  }
}
