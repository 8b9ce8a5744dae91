import Glibc
import MeshLab
import Wire

/// What a player can still do, get or lose around a departure to another shard. A burst is one TCP segment.
final class DepartureScene: ShardScene {
  private typealias Packets = (GameClient) throws -> [GamePacket]

  private static let (prize, pebble, wing, egg): (Int, Int, Int, Int) = (39_970, 39_971, 39_972, 9_001)
  private static let (achievement, teleport): (Int, Int) = (290_070, 26)
  private static let (gift, reward): (Int, Int) = (5_000, 300)
  private static let start: Stage.Place = Stage.Place("prt_fild08", 170, 370)
  private static let portal: Stage.Place = Stage.Place("prt_fild08", 170, 367)
  /// Seconds for which a stopped char-server gives the map-server the chance to let a player go too early.
  private static let temptation: Double = 0.8

  /// Each NPC gives the prize, and then runs this.
  private static let warps: KeyValuePairs<String, String> = [
    "warp": #"warp "geffen", 119, 59;"#,
    "savepoint": #"warp "SavePoint", 0, 0;"#,
    "unitwarp": #"unitwarp 0, "geffen", 119, 59;"#,
    "areawarp": #"areawarp "prt_fild08", 169, 369, 171, 371, "geffen", 119, 59;"#,
    "warpparty": #"warpparty "geffen", 119, 59, getcharid(1);"#,
    "go": #"atcommand "@go 2"; getitem \#(prize), 1;"#,
    "recall": #"atcommand "@load"; getitem \#(prize), 1;"#,
    "eject": #"maprespawnguildid "prt_fild08", 0, 2; getitem \#(prize), 1;"#,
    "twice": #"warp "payon", 179, 100; warp "geffen", 119, 59;"#,
    "back": #"warp "payon", 179, 100; warp "prontera", 156, 180;"#,
  ]

  static let name: String = "departure"
  static let content: SceneContent = SceneContent(
    script: warps.enumerated().map { index, warp in
      """
      prt_fild08,\(166 + index),373,4\tscript\tGiver \(warp.key)\t4_F_KAFRA1,{
        getitem \(prize), 1;
        \(warp.value)
        end;
      }

      """
    }.joined() + """
      prt_fild08,\(portal.x),\(portal.y),0\twarp\tParityDeparture\t0,0,geffen,119,59
      prt_fild08,166,370,4\tscript\tParityFerry\t4_F_KAFRA1,{
        end;
      OnOpen:
        waitingroom "Ferry", 5, "ParityFerry::OnFull", 4, 120;
      OnFull:
        end;
      OnBoard:
        warpwaitingpc "geffen", 119, 59;
        getitem \(prize), $@warpwaitingpcnum + ($@warpwaitingpc[0] == getcharid(3));
        delwaitingroom;
        end;
      }
      -\tscript\tParityBacklog\t-1,{
        end;
      OnPrize:
        getitem \(prize), 1;
        end;
      }
      """,
    verbs: [
      "lay": "makepet 1002;",
      "blink": #"warp "Random", 0, 0;"#,
      "sweep": #"areawarp "prt_fild08", 170, 370, 170, 370, "geffen", 119, 59;"#,
      "crowd": #"return getareausers("prt_fild08", 170, 370, 170, 370);"#,
      "hire": #"getitem \#(prize), 1; mercenary_create 6017, 1800000; warp "geffen", 119, 59;"#,
      "perish": "unitkill getcharid(3);",
      "backlog": #"doevent "ParityBacklog::OnPrize"; doevent "ParityBacklog::OnPrize"; warp "geffen", 119, 59;"#,
      "errand": #"atcommand "@go 2"; errand$ = strcharinfo(3);"#,
      "ferry": #"donpcevent "ParityFerry::OnOpen";"#,
      "embark": #"doevent "ParityFerry::OnBoard";"#,
      "errand_map": "return errand$;",
      "brood": "bpet;",
      // This also gives the owner what the pet already carries.
      "scavenge": "petloot 30; return getpetinfo(PETINFO_CLASS);",
      "belongings": """
      return countitem(\(prize)) + " prizes, " + countitem(\(pebble)) + " pebbles, " + countitem(\(wing)) + " wings, "
        + countitem(\(egg)) + " eggs, " + Zeny + " zeny";
      """,
    ],
    items: [
      SceneContent.item(prize), SceneContent.item(pebble),
      #"{Id: \#(wing), AegisName: Parity_\#(wing), Name: Parity Wing, Type: Usable, Script: 'warp "geffen", 119, 59;'}"#,
    ],
    entries: [
      "db/import/achievement_db.yml": [
        "{Id: \(achievement), Group: Adventure, Name: Farewell, Rewards: {Script: 'Zeny += \(reward);'}}"
      ]
    ])

  /// What a client can send before or after the packet that makes it leave.
  enum Action: String, CaseIterable, CustomDebugStringConvertible {
    case claim, lay, collect, earn, drop
    /// These would make the player leave, so they come only afterwards.
    case click, blink, useWing

    static let harmless: [Action] = [.claim, .lay, .collect, .earn, .drop]

    var debugDescription: String { rawValue }

    func packet(of player: GameClient) throws -> GamePacket {
      switch self {
      case .claim: GamePacket(0x0a25, .u32(DepartureScene.achievement))
      case .lay: player.speech("@parity none lay")
      case .collect: GamePacket(0x09f1, .u64(player.character), .u8(0))
      case .earn: player.speech("@parity none earn")
      case .drop: GamePacket(0x0363, .u16(try player.slot(of: DepartureScene.pebble)), .u16(1))
      case .click: try DepartureScene.click("warp", by: player)
      case .blink: player.speech("@parity none blink")
      case .useWing: GamePacket(0x0439, .u16(try player.slot(of: DepartureScene.wing)), .u32(player.account))
      }
    }
  }

  var rows: [ShardRow] { bursts + leftovers + waits + failures }

  // MARK: Bursts

  private var bursts: [ShardRow] {
    let byNpc = DepartureScene.warps.map { name, _ in
      burst(name, "the NPC with `\(name)`", to: name == "back" ? "prontera" : "geffen") { ann in
        if name == "warpparty" { try ann.createParty(ann.name) }
        return [try DepartureScene.click(name, by: ann)]
      }
    }
    return byNpc + [
      ShardRow("prizes", "three clicks on an NPC that gives a prize and warps") { cast in
        try DepartureScene.leave(cast, by: { [try Action.click.packet(of: $0)] }, after: [.click, .click])
      },
      ShardRow("teleport", "a click on that NPC, and a teleport") { cast in
        try DepartureScene.leave(cast, by: { [try Action.click.packet(of: $0)] }, after: [.blink])
      },
      burst("item", "an item that warps") { [try Action.useWing.packet(of: $0)] },
      burst("command", "`@warp`") { [$0.speech("@warp geffen 119 59")] },
      burst("load", "`@load`") { [$0.speech("@load")] },
      burst("skill", "Teleport to the save point") { ann in
        try ann.cast(DepartureScene.teleport, level: 2, answer: 0x0abe)
        return [GamePacket(0x011b, .u16(DepartureScene.teleport), .text("geffen.gat", size: 16))]
      },
      burst("respawn", "a respawn") { [$0.speech("@parity none perish"), GamePacket(0x00b2, .u8(0))] },
      DepartureScene.burst("portal", "a portal") { players, cast, send in
        let (x, y) = (DepartureScene.portal.x, DepartureScene.portal.y)
        try send([GamePacket(0x035f, .u8(x >> 2), .u8(x << 6 | y >> 4), .u8(y << 4))])
        try cast.stage.loop.wait(for: "the arrivals") { players.allSatisfy { $0.map == "geffen" } }
      },
      DepartureScene.burst("stop", "a stop") { players, cast, send in
        guard let mesh = cast.mesh else { return try send([]) }
        let (process, loads) = (try mesh.mapServer(of: try mesh.shard(of: players[0].map)), players.map(\.loads))
        try DepartureScene.withOpenRequests(on: mesh, cast, send: send) { kill(process, SIGTERM) }
        try mesh.wait(for: "the re-entries") { zip(players, loads).allSatisfy { $0.loads > $1 } }
        try mesh.settle()
      },
    ]
  }

  /// For a departure that no packet causes at once. What a client sends during it may count or not, so each burst ends
  /// with its request. The function that `depart` gets sends the bursts, with more packets before the request.
  static func burst(
    _ name: String, _ title: String,
    depart: @escaping ([GameClient], ShardCast, ([GamePacket]) throws -> Void) throws -> Void
  ) -> ShardRow {
    ShardRow("burst-" + name, "bursts around " + title) { cast in
      var random = Chance(seed: name.utf8.reduce(cast.seed) { mix64($0 ^ UInt64($1)) })
      let bursts: [[Action]] = [Action.claim, .lay, .collect].map { request in
        (0...random.below(4)).map { _ in random.happens(0.5) ? Action.earn : .drop } + [request]
      }
      let players = try bursts.map { _ in try traveller(cast) }
      try depart(players, cast) { more in
        for (player, actions) in zip(players, bursts) {
          var packets = try actions.map { try $0.packet(of: player) }
          packets.insert(contentsOf: more, at: packets.count - 1)
          player.send(packets)
        }
      }
      return try zip(players, bursts).map { try "\($1): " + outcome(of: $0, awaiting: $1, cast) }.joined(
        separator: "; ")
    }
  }

  /// Runs `disturb` when the requests of those bursts have left the map-server, and before their answers.
  static func withOpenRequests(
    on mesh: Mesh, _ cast: ShardCast, send: ([GamePacket]) throws -> Void, disturb: () throws -> Void
  ) throws {
    guard let host = mesh.serving(try mesh.shard(of: start.map)) else { throw LabError("no host serves \(start.map)") }
    let counts = try ["3064", "3080", "304a"].map { ($0, try host.frameCount(of: $0)) }
    try withoutCharServer(cast) {
      try send([])
      try cast.stage.loop.wait(for: "the requests", every: 0.05) {
        try counts.allSatisfy { try host.frameCount(of: $0) > $1 }
      }
      try disturb()
      try cast.pause(temptation)
    }
  }

  /// One player sends each request that the char-server must answer directly before leaving. The seed decides the rest.
  private func burst(_ name: String, _ title: String, to map: String = "geffen", by departure: @escaping Packets)
    -> ShardRow
  {
    ShardRow("burst-" + name, "bursts around " + title) { cast in
      var random = Chance(seed: name.utf8.reduce(cast.seed) { mix64($0 ^ UInt64($1)) })
      return try [Action.claim, .lay, .collect].map { request in
        let before = Action.harmless.filter { $0 != request && random.happens(0.3) } + [request]
        let after = (0...random.below(4)).map { _ in Action.allCases[random.below(Action.allCases.count)] }
        return try "\(before) and \(after): "
          + DepartureScene.leave(cast, to: map, before: before, by: departure, after: after)
      }.joined(separator: "; ")
    }
  }

  private static func leave(
    _ cast: ShardCast, to map: String = "geffen", before: [Action] = [], by departure: Packets, after: [Action]
  ) throws -> String {
    let ann = try traveller(cast)
    defer { cast.stage.dismiss(ann) }
    let packets = try before.map { try $0.packet(of: ann) } + departure(ann) + after.map { try $0.packet(of: ann) }
    try cast.arrive(ann, on: map) { ann.send(packets) }
    return try outcome(of: ann, awaiting: before, cast)
  }

  // MARK: What no save contains

  private var leftovers: [ShardRow] {
    let prize = DepartureScene.prize
    return [
      ShardRow("pet-loot", "what a pet has picked up before a warp") { cast in
        let ann = try cast.player("Ann", at: .prontera, items: [prize: 3])
        try ann.ask("lay")
        let hatching = GamePacket(0x01a7, .u16(try ann.slot(of: DepartureScene.egg)))
        try ann.ask("brood")
        ann.send(hatching)
        try cast.stage.loop.wait(for: "the pet", every: 0.1) { try ann.insist("scavenge") == "1002" }
        try ann.drop(3, of: prize)
        try ann.wait(for: "the pet to take the prizes") { ann.view.groundItem(prize) == nil }
        try cast.stage.warp(ann, to: .geffen)
        _ = try ann.insist("scavenge")
        return try ann.ask("count \(prize)") + " prizes"
      },
      ShardRow("queued-events", "two events that wait for a script that warps") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try cast.arrive(ann, on: "geffen") { ann.say("@parity none backlog") }
        try cast.stage.loop.wait(for: "both events", every: 0.1) { try ann.insist("count \(prize)") == "2" }
        try cast.pause()
        return try ann.ask("count \(prize)") + " prizes"
      },
      ShardRow("after-go", "the map that a script sees after `@go`") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try cast.arrive(ann, on: "geffen") { ann.say("@parity none errand") }
        return try ann.insist("errand_map") + " at " + ann.ask("place")
      },
      ShardRow("waiting-room", "the rest of a script whose player leaves by `warpwaitingpc`") { cast in
        let ann = try DepartureScene.traveller(cast)
        try ann.ask("ferry")
        let room = try ann.receive(0x00d7) { $0.text(after: "Ferry") != nil }
        try ann.request(GamePacket(0x00d9, .u32(room.u32(at: 8)), .text("", size: 8)), answer: 0x00db)
        try cast.arrive(ann, on: "geffen") { ann.say("@parity none embark") }
        return try ann.insist("belongings") + " at " + ann.ask("place")
      },
    ]
  }

  // MARK: A slow char-server

  private var waits: [ShardRow] {
    [
      ShardRow("portal", "an egg that arrives after its player has walked to a portal") { cast in
        let ann = try DepartureScene.traveller(cast)
        try cast.arrive(ann, on: "geffen") {
          try DepartureScene.withoutCharServer(cast) {
            ann.walk(x: DepartureScene.portal.x, y: DepartureScene.portal.y)
            try ann.ask("lay")
            try cast.pause(DepartureScene.temptation)
          }
        }
        return try DepartureScene.outcome(of: ann, awaiting: [.lay], cast)
      },
      ShardRow("swept", "an egg that arrives after another player's `areawarp`") { cast in
        let (ann, bob) = (try DepartureScene.traveller(cast), try DepartureScene.bystander(cast))
        try cast.arrive(ann, on: "geffen") {
          try DepartureScene.withoutCharServer(cast) {
            try ann.ask("lay")
            try bob.ask("sweep")
          }
        }
        return try DepartureScene.outcome(of: ann, awaiting: [.lay], cast)
      },
      ShardRow("gone", "what others can do with a warped player who still awaits an egg") { cast in
        let (ann, bob) = (try DepartureScene.traveller(cast), try DepartureScene.bystander(cast))
        return try DepartureScene.withoutCharServer(cast) {
          try ann.ask("lay")
          try bob.ask("sweep")
          let refusal = try bob.request(GamePacket(0x00e4, .u32(ann.account)), answer: 0x01f5)
          // The reason is the distance, or that this map-server no longer has the player.
          return "\(try bob.ask("crowd")) players, trade \(refusal.u8(at: 2) < 2 ? "refused" : "possible")"
        }
      },
      ShardRow("logout", "the saved place of a player who disconnects during such a warp") { cast in
        let (ann, bob) = (try DepartureScene.traveller(cast), try DepartureScene.bystander(cast))
        try DepartureScene.withoutCharServer(cast) {
          try ann.ask("lay")
          try bob.ask("sweep")
          cast.stage.dismiss(ann)
          try bob.ask("crowd")
        }
        var rows: [Substring] = []
        try cast.stage.loop.wait(for: "the logout", upTo: 60, every: 0.2) {
          rows = try cast.stage.rathena.query(
            "SELECT last_map, last_x, last_y FROM `char` WHERE char_id = \(ann.character) AND NOT online")
          return !rows.isEmpty
        }
        return rows.joined()
      },
    ]
  }

  static func withoutCharServer<Value>(_ cast: ShardCast, _ body: () throws -> Value) throws -> Value {
    guard let process = cast.stage.rathena.process(of: .char) else { throw LabError("there is no char-server") }
    kill(process, SIGSTOP)
    defer { kill(process, SIGCONT) }
    return try body()
  }

  // MARK: Failures

  private var failures: [ShardRow] {
    let click: Packets = { [try Action.click.packet(of: $0)] }
    return [
      failure("kill-crossing", "a crash before the client hears of its warp", SIGKILL, after: "2b05", by: click),
      failure("kill-load", "the same for `@load`", SIGKILL, after: "2b05") { [$0.speech("@load")] },
      failure("kill-waiting", "a crash while a warp waits for an answer", SIGKILL, after: "3070") {
        [$0.speech("@parity none hire")]
      },
      failure("stop-crossing", "a stop before the client hears of its warp", SIGTERM, after: "2b05", by: click),
    ]
  }

  /// The map-server gets the signal when its node has passed on `frame`, which the char-server does not answer yet.
  private func failure(_ name: String, _ title: String, _ signal: Int32, after frame: String, by: @escaping Packets)
    -> ShardRow
  {
    ShardRow(name, title) { cast in
      let ann = try DepartureScene.traveller(cast)
      let packets = try by(ann)
      try cast.arrive(ann, on: "geffen", upTo: Mesh.loadingLimit) {
        guard let mesh = cast.mesh else { return ann.send(packets) }
        let shard = try mesh.shard(of: ann.map)
        guard let host = mesh.serving(shard) else { throw LabError("no host serves \(shard)") }
        let (process, count) = (try mesh.mapServer(of: shard), try host.frameCount(of: frame))
        try DepartureScene.withoutCharServer(cast) {
          ann.send(packets)
          try cast.stage.loop.wait(for: "frame \(frame)", every: 0.05) { try host.frameCount(of: frame) > count }
          kill(process, signal)
          try mesh.wait(for: "the map-server's end", every: 0.05) { kill(process, 0) != 0 }
        }
      }
      let outcome = Result { try DepartureScene.outcome(of: ann, awaiting: [], cast) }
      try cast.mesh?.settle()
      return try outcome.get()
    }
  }

  // MARK: Players

  /// Has a mail whose number is the character's, a completed achievement, and a save point in Geffen.
  static func traveller(_ cast: ShardCast, zeny: Int? = nil) throws -> GameClient {
    let ann = try cast.stage.newPlayer(
      .init(place: start, group: ShardCast.administrator, items: [pebble: 10, wing: 10]) { id in
        """
        UPDATE `char` SET save_map = 'geffen', save_x = 119, save_y = 59 WHERE char_id = \(id);
        \(zeny.map { "UPDATE `char` SET zeny = \($0) WHERE char_id = \(id);" } ?? "")
        INSERT INTO skill (char_id, id, lv, flag) VALUES (\(id), \(teleport), 2, 3);
        INSERT INTO achievement SET char_id = \(id), id = \(achievement), completed = NOW();
        INSERT INTO mail SET id = \(id), dest_id = \(id), title = 'Gift', time = UNIX_TIMESTAMP(), status = 2, zeny = \(gift);
        """
      })
    try ann.openMailbox(containing: ann.character)
    return cast.adopt(ann)
  }

  private static func bystander(_ cast: ShardCast) throws -> GameClient {
    try cast.player("Bob", at: .init(start.map, start.x + 1, start.y))
  }

  private static func click(_ name: String, by player: GameClient) throws -> GamePacket {
    GamePacket(0x0090, .u32(try player.see("the NPC") { $0.unit(named: "Giver \(name)") }.id), .u8(0))
  }

  /// Waits for the answers to these requests.
  private static func outcome(of player: GameClient, awaiting requests: [Action], _ cast: ShardCast) throws -> String {
    let zeny = Stage.startingZeny + (requests.contains(.claim) ? reward : 0) + (requests.contains(.collect) ? gift : 0)
    var belongings = ""
    try cast.stage.loop.wait(for: "the answers to \(requests); the player has \(belongings)", every: 0.1) {
      belongings = try player.insist("belongings")
      let lacksEgg = requests.contains(.lay) && belongings.contains(" 0 eggs")
      return try cast.stage.number(player, "zeny") >= zeny && !lacksEgg
    }
    return try player.ask("belongings") + " at " + player.ask("place")
  }
}
