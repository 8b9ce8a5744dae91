import MeshLab

/// What a player is told about players on other shards. A row lists each notice as often as it arrives.
final class NoticeScene: ShardScene {
  private static let blade: Int = 39_870
  /// Its id needs more than 16 bits.
  private static let box: Int = 139_870
  private static let ore: Int = 909

  static let name: String = "notices"
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tParityLounge\t-1,{
      OnInit:
        channel_create "#lounge", "[Lounge]", "", CHAN_OPT_BASE | CHAN_OPT_ANNOUNCE_JOIN | CHAN_OPT_ANNOUNCE_LEAVE;
        end;
      }
      """,
    verbs: [
      "noticedie": #"savepoint "payon", 179, 100; percentheal -100, 0;"#,
      "noticejob": "jobchange Job_Merchant;",
      "noticelevel": "BaseLevel = 77;",
      "noticewed": "return marriage(getarg(0));",
      "noticedivorce": "divorce;",
      "noticerefine": "refineui();",
      "noticegrade": "enchantgradeui();",
    ],
    items: [
      """
      {Id: \(blade), AegisName: Notice_Blade, Name: Blade, Type: Weapon, SubType: Dagger, WeaponLevel: 2, \
      Locations: {Right_Hand: true}, Refineable: true, Gradable: true}
      """,
      "{Id: \(box), AegisName: Notice_Box, Name: Box, Type: Usable, Script: \"getgroupitem IG_ORE;\"}",
    ],
    entries: [
      "db/import/refine.yml": [
        """
        {Group: Weapon, Levels: [{Level: 2, RefineLevels: [{Level: 1, BroadcastSuccess: true, \
        Chances: [{Type: Normal, Rate: 10000, Price: 0, Material: Jellopy}]}]}]}
        """
      ],
      "db/import/enchantgrade.yml": [
        """
        {Type: Weapon, Levels: [{Level: 2, Grades: [{Grade: None, Chances: [{Refine: 0, Chance: 10000}], \
        Catalyst: {Item: Jellopy, AmountPerStep: 1, MaximumSteps: 1, ChanceIncrease: 1}, \
        Options: [{Option: 0, Item: Jellopy}]}]}]}
        """
      ],
      "db/import/item_group_db.yml": [
        "{Group: ORE, SubGroups: [{SubGroup: 9, List: [{Index: 0, Item: Jellopy, Rate: 1, Announced: true}]}]}"
      ],
    ])

  var rows: [ShardRow] { [couple, party, guild, clan, booking, items, grade, channel, failover] }

  private var party: ShardRow {
    ShardRow("party", "a member joins, advances, logs in again, dies, respawns and leaves") { cast in
      let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
      try ann.createParty("Party\(cast.number)")
      try cast.meet(ann, bob)
      let log = NoticeLog(of: ann, in: cast)
      func member(_ packet: GamePacket) -> String {
        "\(packet.text(at: 47)) on \(packet.text(at: 71)), job \(packet.u16(at: 14)), offline \(packet.u8(at: 22))"
      }
      try log.expect(0x0ae4, as: member) {
        let offer = try ann.request(GamePacket(0x00fc, .u32(bob.account)), answer: 0x02c6, at: bob)
        bob.send(GamePacket(0x02c7, .u32(offer.u32(at: 2)), .u8(1)))
      }
      try ann.request(GamePacket(0x07d7, .u32(0), .u8(1), .u8(1)), answer: 0x07d8, at: bob) { $0.u8(at: 7) == 1 }
      try log.expect(0x0abd, from: 6) { try cast.ask(bob, "noticejob") }
      try log.expect(0x0abd, from: 6) { try cast.ask(bob, "noticelevel") }
      try log.expect(0x0ae4, as: member) { try bob.reselectCharacter() }
      try log.expect(0x0ab2, from: 6) { try cast.ask(bob, "noticedie") }
      try log.expect(0x0ab2, from: 6) { try cast.arrive(bob, on: "payon") { bob.send(GamePacket(0x00b2, .u8(0))) } }
      try cast.stage.warp(bob, to: .prontera)
      let roster = try ann.receive(0x0ae5) { $0.text(after: "prontera") != nil }
      try log.expect(0x0105, from: 6) { bob.send(GamePacket(0x0100)) }
      return log.text + "; job and level in the roster: \(roster.bytes.suffix(4))"
    }
  }

  private var guild: ShardRow {
    ShardRow("guild", "a member joins, logs in again, and is expelled, but not from a GvG map") { cast in
      let ann = try cast.guildMaster("Ann", at: .payon)
      let bob = try cast.player("Bob", at: .geffen, columns: ", hair = 7, hair_color = 3")
      try cast.meet(ann, bob)
      try ann.inviteToGuild(bob)
      try cast.stage.warp(bob, to: .init("guild_vs1", 50, 50))
      try cast.meet(ann, bob)
      func expel(_ reason: String) {
        ann.send(GamePacket(0x015b, .u32(cast.number), .u32(bob.account), .u32(bob.character), .text(reason, size: 40)))
      }
      expel("in a fight")
      try cast.meet(ann, bob)
      try cast.stage.warp(bob, to: .geffen)
      let log = NoticeLog(of: ann, in: cast)
      try log.expect(0x01f2, count: 2, from: 10) { try bob.reselectCharacter() }
      try log.expect(0x0a82, as: { $0.text(at: 2) }, after: { expel("in town") })
      return log.text
    }
  }

  private var clan: ShardRow {
    ShardRow("clan", "a clan's count and chat after a member has crossed twice") { cast in
      let ann = try cast.player("Ann", at: .payon, columns: ", clan_id = 3")
      let bob = try cast.player("Bob", at: .geffen, columns: ", clan_id = 3")
      try ann.receive(0x0988) { $0.u16(at: 2) == 2 }
      for place in [Stage.Place.payon, .prontera] { try cast.stage.warp(bob, to: place) }
      let most = [ann, bob].flatMap { $0.takeAll { $0.id == 0x0988 ? $0.u16(at: 2) : nil } }.max()
      let log = NoticeLog(of: ann, in: cast)
      try log.expect(0x098e, as: { $0.text(at: 28) }, after: { bob.tellClan("hello") })
      try log.expect(0x0988, from: 2) { try bob.logOut() }
      return "at most \(most ?? 0) online; \(log.text)"
    }
  }

  private var booking: ShardRow {
    ShardRow("booking", "a party booking is entered, taken along, changed, found, and ended by a logout") { cast in
      let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
      let log = NoticeLog(of: ann, in: cast)
      func search() throws {
        try log.expect(0x0805, as: { "\($0.bytes.count) bytes \($0.text(at: 9)) \($0.bytes.prefix(53).dropFirst(37))" })
        {
          ann.send(GamePacket(0x0804, .u16(0), .u16(0), .u16(-1), .u32(0), .u16(10)))
        }
      }
      try log.expect(0x0809, from: 34) { bob.send(GamePacket(0x0802, .u16(50), .u16(1), .text("", size: 12))) }
      try cast.stage.warp(bob, to: .prontera)
      try log.expect(0x080a, from: 6) { bob.send(GamePacket(0x0808, .u16(4), .text("", size: 10))) }
      try search()
      try log.expect(0x080b, from: 6) { try bob.logOut() }
      try search()
      return log.text
    }
  }

  private var items: ShardRow {
    ShardRow("items", "the announcements of refining and a box's prize") { cast in
      let ann = try cast.player("Ann", at: .payon)
      let bob = try cast.player("Bob", at: .geffen, items: [Self.blade: 1, Self.box: 1, Self.ore: 1])
      let (log, blade) = (NoticeLog(of: ann, in: cast), GamePacket.Field.u16(try bob.slot(of: Self.blade)))
      try log.expect(0x07fd, from: 4) { try bob.open(item: Self.box, window: 0x07fd) }
      try cast.ask(bob, "noticerefine")
      try log.expect(0x0ada, from: 2) {
        bob.send([GamePacket(0x0aa3, blade, .u32(Self.ore), .u8(0)), GamePacket(0x0aa4)])
      }
      return log.text
    }
  }

  private var grade: ShardRow {
    ShardRow("grade", "the announcement of grading") { cast in
      let ann = try cast.player("Ann", at: .payon)
      let bob = try cast.player("Bob", at: .geffen, items: [Self.blade: 1, Self.ore: 1])
      let (log, blade) = (NoticeLog(of: ann, in: cast), GamePacket.Field.u16(try bob.slot(of: Self.blade)))
      try cast.ask(bob, "noticegrade")
      try log.expect(0x0b5e, from: 2) { bob.send(GamePacket(0x0b5b, blade, .text("", size: 10))) }
      return log.text
    }
  }

  private var channel: ShardRow {
    ShardRow("channel", "a player joins a channel, crosses and leaves it") { cast in
      let ann = try cast.player("Ann", at: .payon, group: ShardCast.superPlayer)
      let bob = try cast.player("Bob", at: .geffen, group: ShardCast.superPlayer)
      try ann.joinChannel("#lounge")
      let log = NoticeLog(of: ann, in: cast)
      try log.expect(0x02c1, count: 2, as: { $0.text(at: 12) }) {
        try bob.joinChannel("#lounge")
        try cast.stage.warp(bob, to: .prontera)
        bob.say("@channel leave #lounge")
      }
      return log.text
    }
  }

  private var failover: ShardRow {
    ShardRow("failover", "a booking, a clan's count, and a login on a new map-server that lacks the guild") { cast in
      let (ann, bob) = (try cast.guildMaster("Ann", at: .payon), try cast.player("Bob", at: .geffen))
      let cat = try cast.player("Cat", at: .geffen, columns: ", clan_id = 2")
      try cast.meet(ann, bob)
      try ann.inviteToGuild(bob)
      try bob.logOut()
      try ann.receive(0x01f2) { $0.u32(at: 2) == bob.account && $0.u32(at: 10) == 0 }
      let entry = GamePacket(0x0802, .u16(50), .u16(1), .text("", size: 12))
      try cat.request(entry, answer: 0x0809, at: ann)
      // Otherwise this answer could arrive late, and pass for that of the second booking.
      try cat.receive(0x0803)
      return try cast.afterFailover(of: ["geffen"], awaiting: [cat]) {
        let again = try cat.insist(on: entry, answer: 0x0803).u16(at: 2)
        let log = NoticeLog(of: ann, in: cast)
        try log.expect(0x01f2, from: 10) { try cast.stage.reconnect() }
        let counts = Set(cat.takeAll { $0.id == 0x0988 ? $0.u16(at: 2) : nil })
        return
          "\(log.text); a second booking gets \(again), withdrawn \(ann.hasReceived(0x080b)); clan \(counts.sorted())"
      }
    }
  }

  private var couple: ShardRow {
    ShardRow("couple", "the partner's name in a call, and a divorce") { cast in
      let missYou = 336
      let (ann, bob) = (try cast.player("Ann", at: .payon, skills: [missYou]), try cast.player("Bob", at: .payon))
      try cast.ask(ann, "noticewed \(bob.name)")
      try cast.stage.warp(bob, to: .geffen)
      let log = NoticeLog(of: ann, in: cast)
      try log.expect(0x01e6, as: { $0.text(at: 2) }, after: { ann.use(skill: missYou) })
      try log.expect(0x0205, as: { $0.text(at: 2) }, after: { try cast.ask(bob, "noticedivorce") })
      return log.text + "; Bob is divorced from \(try bob.receive(0x0205).text(at: 2))"
    }
  }
}

/// What a player is told after each of a row's steps.
private final class NoticeLog {
  private(set) var text: String = ""
  private let player: GameClient
  private let cast: ShardCast

  init(of player: GameClient, in cast: ShardCast) { (self.player, self.cast) = (player, cast) }

  /// Runs `action`, waits for `count` packets with this id, and lists them with their repeats.
  func expect(_ id: Int, count: Int = 1, as format: (GamePacket) -> String, after action: () throws -> Void) throws {
    player.forget(id)
    try action()
    let first = try (0..<count).map { _ in try player.receive(id) }
    try cast.pause()
    text += "\(String(id, radix: 16)) \((first + player.takeAll { $0.id == id ? $0 : nil }).map(format)) "
  }

  /// Lists their bytes from `offset` on, which leaves out ids that differ between the servers.
  func expect(_ id: Int, count: Int = 1, from offset: Int, after action: () throws -> Void) throws {
    func format(_ packet: GamePacket) -> String {
      packet.bytes.dropFirst(offset).map { String($0, radix: 16) }.joined(separator: " ")
    }
    try expect(id, count: count, as: format, after: action)
  }
}

extension ShardCast {
  /// Waits until each player's shard knows the other player: a whisper follows its sender's presence.
  func meet(_ one: GameClient, _ other: GameClient) throws {
    for (speaker, listener) in [(one, other), (other, one)] {
      speaker.whisper("well met", to: listener.name)
      try listener.hear("well met")
    }
  }
}
