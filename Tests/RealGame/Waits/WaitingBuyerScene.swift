import MeshLab

/// A script in Geffen has taken its payment and waits. Whatever happens then, it records the sale and gives the reward.
final class WaitingBuyerScene: ShardScene {
  private static let (coupon, reward): (Int, Int) = (39_840, 39_841)
  /// Of each buyer at the start.
  private static let coupons: Int = 5
  private static let table: String = "buyer_sales"
  private static let sold: String = "1 paid, 1 recorded, 1 rewarded in geffen"
  private static let soldAnywhere: String = "1 paid, 1 recorded, 1 rewarded"
  private static let page: String = "One moment. Thank you. [close]"
  private static let portal: Stage.Place = Stage.Place("geffen", 115, 61)
  private static let notice: String = "Please wait."
  /// Seconds after which a waiting player is told, and in which any other player must be served.
  private static let (noticeDelay, serviceLimit): (Double, Double) = (5, 3)

  private static let pay: String = "delitem \(coupon), 1;"
  private static let insert: String = #"query_sql "INSERT INTO \#(table) VALUES (" + getcharid(0) + ")";"#
  private static let enter: String = ".@size = getarraysize($buyer_list); $buyer_list[.@size] = getcharid(0);"
  private static let give: String = "getitem \(reward), 1; buyer_map$ = strcharinfo(3);"

  static let name: String = "buyer"
  static let content: SceneContent = SceneContent(
    script: """
      geffen,121,62,4\tscript\tMerchant\t4_F_KAFRA1,{
        \(pay)
        mes "One moment.";
        \(insert)
        \(give)
        mes "Thank you.";
        close;
      }
      geffen,119,62,4\tscript\tRaffle\t4_F_KAFRA1,{
        \(pay)
        mes "One coupon, please.";
        next;
        \(enter)
        \(give)
        mes "Good luck.";
        close;
      }
      geffen,117,63,4\tscript\tTeller\t4_F_KAFRA1,{
        \(insert)
        .@far = mobcount("payon", "all");
        .turn = .turn + 1;
        dispbottom "turn=" + .turn;
        end;
      }
      payon,183,104,4\tscript\tBuyerClerk\t4_F_KAFRA1,{
        end;
      OnSale:
        query_sql "INSERT INTO \(table) VALUES (-1)";
        end;
      }
      \(portal.map),\(portal.x),\(portal.y),0\twarp\tBuyerPortal\t1,1,payon,179,100
      """,
    verbs: [
      "buyer_buy": pay + insert + give,
      "buyer_enter": pay + enter + give,
      "buyer_order": """
      \(pay)
      donpcevent "BuyerClerk::OnSale";
      query_sql "UPDATE \(table) SET buyer = " + getcharid(0) + " WHERE buyer = -1";
      \(give)
      """,
      "buyer_push": "attachrid getcharid(3, getarg(0)); pushpc DIR_WEST, 3; end;",
      "buyer_sweep": #"areawarp "geffen", 119, 59, 119, 59, "payon", 179, 100;"#,
      "buyer_send": #"warpchar "payon", 179, 100, atoi(getarg(0));"#,
      "buyer_send_partner": #"warppartner "payon", 179, 100;"#,
      "buyer_tally": """
      query_sql "SELECT COUNT(*) FROM \(table) WHERE buyer = " + getcharid(0), .@records;
      for (.@i = 0; .@i < getarraysize($buyer_list); .@i++) if ($buyer_list[.@i] == getcharid(0)) .@records++;
      .@paid = \(coupons) - countitem(\(coupon));
      return .@paid + " paid, " + .@records + " recorded, " + countitem(\(reward)) + " rewarded in " + buyer_map$;
      """,
    ],
    items: [coupon, reward].map(SceneContent.item),
    files: [
      "sql-files/real-game.sql": "CREATE TABLE \(table) (buyer INT) ENGINE=MyISAM;\n",
      // `@reloadscript` reads only the scripts that these files list.
      "npc/re/scripts_main.conf": "\nnpc: npc/added.txt\n", "npc/pre-re/scripts_main.conf": "\nnpc: npc/added.txt\n",
    ])

  var rows: [ShardRow] {
    [
      ShardRow("notice", "the player and the operator hear of a long wait", gives: Self.sold, play: Self.longWait),
      ShardRow("queue", "a buyer's next click does not overtake another buyer", gives: "1 2 3", play: Self.queue),
      outage("database", "the database stands still", .databaseFrozen, quick: 45, full: 45),
    ] + departures + disturbances + lastRows
  }

  /// After a restart, home gets no shard for minutes, which would delay a crash's row.
  private var lastRows: [ShardRow] {
    [
      outage("home", "home's node is stopped", .homeKilled, quick: 40, full: 60),
      ShardRow(
        "contested", "another shard has the lock after `next`, and home's node is stopped",
        gives: "\(Self.sold); 2 paid, 2 recorded, 2 rewarded in payon", tolerating: Stop.homeKilled.lines,
        play: Self.contest),
      disturbance("reload", "`@reloadscript`") { cast, _, _ in
        try cast.player("Gus", at: .geffen, group: ShardCast.administrator).forceReload("script")
      },
    ]
  }

  // MARK: Long waits

  private static func longWait(_ cast: ShardCast) throws -> String {
    try cast.mesh?.home.awaitEndOfWaitReport()
    let (ann, bob) = (try buyer("Ann", cast), try cast.playerAwayFromHome("Bob", at: .geffen))
    try cast.whileWaiting(for: table, after: { ann.say("@parity bought buyer_buy") }) {
      guard let mesh = cast.mesh else { return }
      try expectNotices(0, of: ann)
      try serve(bob, for: noticeDelay + 2, cast)
      try cast.stage.loop.wait(for: "`status` to name the wait", every: 0.5, until: mesh.home.reportsWaitingScripts)
    }
    try ann.hear("bought=")
    if cast.mesh != nil { try expectNotices(1, of: ann) }
    try expectNotices(0, of: bob)
    return try tally(of: ann)
  }

  /// The script's second wait begins after Bob has queued, so it comes after his in each round.
  private static func queue(_ cast: ShardCast) throws -> String {
    let (ann, bob) = (try buyer("Ann", cast), try buyer("Bob", cast))
    let teller: Int = try ann.see("the teller") { $0.unit(named: "Teller") }.id
    try cast.whileWaiting(for: table, after: { ann.click(teller) }) {
      for player in [bob, ann] {
        player.click(teller)
        try cast.pause(1)
      }
    }
    return try [ann, bob, ann].map { try $0.hear("turn=") }.joined(separator: " ")
  }

  /// - Parameter quick: seconds without `--full`.
  private func outage(_ name: String, _ title: String, _ stop: Stop, quick: Double, full: Double) -> ShardRow {
    ShardRow(name, title, gives: Self.sold, tolerating: stop.lines) { cast in
      let (ann, bob) = (try Self.buyer("Ann", cast), try cast.playerAwayFromHome("Bob", at: .geffen))
      try cast.during(stop) {
        ann.say("@parity bought buyer_buy")
        try Self.serve(bob, for: cast.isFull ? full : quick, cast)
      }
      try ann.hear("bought=")
      if cast.mesh != nil { try Self.expectNotices(1, of: ann) }
      return try Self.tally(of: ann)
    }
  }

  private static func contest(_ cast: ShardCast) throws -> String {
    let (ann, cat) = (try buyer("Ann", cast), try buyer("Cat", at: .payon, cast))
    let bob: GameClient = try cast.playerAwayFromHome("Bob", at: .geffen)
    let raffle: Int = try ann.see("the raffle") { $0.unit(named: "Raffle") }.id
    ann.click(raffle)
    try ann.receive(0x00b5)
    try cast.ask(cat, "buyer_enter")
    try cast.during(.homeKilled) {
      ann.send(GamePacket(0x00b9, .u32(raffle)))
      cat.say("@parity entered buyer_enter")
      try serve(bob, for: cast.isFull ? 60 : 12, cast)
    }
    try ann.hear("Good luck.")
    try cat.hear("entered=")
    return try "\(tally(of: ann)); \(tally(of: cat))"
  }

  /// A player who does not wait plays on. The single map-server has no outage to sit out.
  private static func serve(_ player: GameClient, for seconds: Double, _ cast: ShardCast) throws {
    guard cast.mesh != nil else { return }
    let end: Double = LabClock.now + seconds
    while LabClock.now < end {
      let start: Double = LabClock.now
      try player.ask("zeny")
      let delay: Double = LabClock.now - start
      guard delay < serviceLimit else { throw LabError("another player has waited for \(delay.shown) s") }
      try cast.pause(1)
    }
  }

  private static func expectNotices(_ wanted: Int, of player: GameClient) throws {
    let count: Int = player.takeAll { $0.text(after: notice) }.count
    guard count == wanted else { throw LabError("\(player.name) got \(count) notices instead of \(wanted)") }
  }

  // MARK: The player leaves

  private var departures: [ShardRow] {
    [
      ShardRow("portal", "the player is walking to a portal", gives: Self.sold) { cast in
        let ann: GameClient = try Self.buyer("Ann", at: .init("geffen", 123, Self.portal.y), cast)
        func walk() { ann.walk(x: Self.portal.x, y: Self.portal.y) }
        func start() {
          walk()
          ann.say("@parity bought buyer_buy")
        }
        try cast.whileWaiting(for: Self.table, after: start) {
          guard cast.mesh != nil else { return }
          try cast.pause(2)
          try Self.expectInGeffen(ann)
          walk()
          try cast.pause(2)
          try Self.expectInGeffen(ann)
        }
        try cast.stage.loop.wait(for: "the portal", every: 0.5) {
          if ann.map == "geffen" { walk() }
          return ann.map == "payon" && !ann.isEntering
        }
        return try Self.tally(of: ann)
      },
      ShardRow(
        "knock-back", "a push into a portal while another shard's event runs", gives: Self.soldAnywhere,
        play: Self.knockBack),
      removal("areawarp", "another player's `areawarp`", by: .init("geffen", 122, 59), to: "payon") { _ in
        "@parity swept buyer_sweep"
      },
      removal("far-areawarp", "an `areawarp` from another shard", by: .prontera, to: "payon") { _ in
        "@parity swept buyer_sweep"
      },
      removal("warpchar", "another player's `warpchar`", by: .init("geffen", 122, 59), to: "payon") {
        "@parity sent buyer_send \($0.character)"
      },
      removal("warppartner", "the partner's `warppartner`", by: .init("geffen", 122, 59), to: "payon") { _ in
        "@parity sent buyer_send_partner"
      },
      removal("recall", "a GM's `@recall`", by: .prontera, to: "prontera") { "@recall \($0.name)" },
      removal("kick", "a GM's `@kick`", by: .prontera, to: nil) { "@kick \($0.name)" },
    ]
  }

  /// rAthena makes this crossing itself, so the script follows its player and rewards there.
  private static func knockBack(_ cast: ShardCast) throws -> String {
    let ann: GameClient = try buyer("Ann", at: .init("geffen", portal.x + 3, portal.y), cast)
    let gm: GameClient = try cast.player("Gus", at: .geffen, group: ShardCast.administrator)
    try cast.pause()
    try cast.whileWaiting(for: table, after: { ann.say("@parity bought buyer_order") }) {
      gm.say("@parity pushed buyer_push \(ann.name)")
      try ann.wait(for: "the portal") { ann.map == "payon" && !ann.isEntering }
      try cast.pause(1)
    }
    return try cast.stage.awaitText(soldAnywhere) { try String(Self.tally(of: ann).prefix(Self.soldAnywhere.count)) }
  }

  /// - Parameter goal: where the GM's line sends the buyer. `nil`: out of the game.
  private func removal(
    _ name: String, _ title: String, by post: Stage.Place, to goal: String?, line: @escaping (GameClient) -> String
  ) -> ShardRow {
    ShardRow(name, title, gives: Self.sold) { cast in
      let ann: GameClient = try Self.buyer("Ann", cast)
      let gm: GameClient = try cast.player(
        "Gus", at: post, group: ShardCast.administrator, columns: ", partner_id = \(ann.character)")
      try cast.pause()
      try cast.whileWaiting(for: Self.table, after: { ann.say("@parity bought buyer_buy") }) {
        gm.say(line(ann))
        try cast.pause(1)
        if cast.mesh != nil { try Self.expectInGeffen(ann) }
      }
      if let goal {
        try ann.wait(for: "the warp to \(goal)") { ann.map == goal && !ann.isEntering }
      } else {
        try ann.awaitDisconnect()
        try cast.stage.reconnect()
      }
      return try Self.tally(of: ann)
    }
  }

  private static func expectInGeffen(_ player: GameClient) throws {
    guard player.map == "geffen" else { throw LabError("\(player.name) has gone to \(player.map) during the wait") }
  }

  // MARK: The map-server changes

  private var disturbances: [ShardRow] {
    [
      disturbance("crash", "the map-server is killed") { cast, _, _ in try cast.crash("geffen") },
      ShardRow("absent", "the same, and the player logs in only later", gives: Self.sold) { cast in
        let ann: GameClient = try Self.buyer("Ann", cast)
        try cast.whileWaiting(for: Self.table, after: { ann.say("@parity bought buyer_buy") }) {
          try cast.mesh?.killAllMapServers(of: "geffen")
          ann.disconnect()
          try cast.mesh?.settle()
        }
        try cast.pause(1)
        try cast.stage.reconnect()
        return try cast.stage.awaitText(Self.sold) { try Self.tally(of: ann) }
      },
      disturbance("move", "the shard moves") { _, mesh, _ in try mesh.move("geffen") },
      disturbance("door", "the player's door is drained", by: Self.drainDoor),
    ]
  }

  /// The page that the script has begun before its wait must be whole at the end.
  private func disturbance(
    _ name: String, _ title: String, by disturb: @escaping (ShardCast, Mesh, _ buyer: GameClient) throws -> Void
  ) -> ShardRow {
    ShardRow(name, title, gives: Self.sold) { cast in
      let ann: GameClient = try Self.buyer("Ann", cast)
      let merchant: Int = try ann.see("the merchant") { $0.unit(named: "Merchant") }.id
      try cast.whileWaiting(for: Self.table, after: { ann.click(merchant) }) {
        guard let mesh = cast.mesh else { return }
        try disturb(cast, mesh, ann)
        try mesh.settle()
      }
      var window: DialogueWindow = DialogueWindow()
      try cast.stage.awaitText(Self.page) {
        for packet in ann.takeAll({ $0 }) { window.apply(packet) }
        return (window.lines + (window.prompt?.id == 0x00b6 ? ["[close]"] : [])).joined(separator: " ")
      }
      ann.send(GamePacket(0x0146, .u32(window.prompt?.u32(at: 2) ?? merchant)))
      return try Self.tally(of: ann)
    }
  }

  private static func drainDoor(_ cast: ShardCast, _ mesh: Mesh, of buyer: GameClient) throws {
    guard let host = try mesh.door(of: buyer) else { throw LabError("the player has no door") }
    for town in ShardLayout.townNames { try mesh.unpin(town) }
    try mesh.drain(host, waits: false)
    defer { try? mesh.undrain(host) }
    try cast.stage.loop.wait(for: "another door", upTo: 60, every: 0.25) { try (mesh.door(of: buyer) ?? host) !== host }
  }

  // MARK: Buyers

  private static func buyer(_ name: String, at place: Stage.Place = .geffen, _ cast: ShardCast) throws -> GameClient {
    let player: GameClient = try cast.playerAwayFromHome(name, at: place, items: [coupon: coupons])
    _ = try player.insist("zeny")
    return player
  }

  private static func tally(of player: GameClient) throws -> String {
    try player.insist("buyer_tally", meanwhile: player.declineDialogue)
  }
}
