import MeshLab

/// One guild's storage, used from three shards. Ann is the master in Prontera, on the operator's host. Bob in Geffen and
/// Cat in Payon are members on class 1 hosts.
final class GuildStorageScene: ShardScene {
  private struct Guild {
    let cast: ShardCast
    let ann: GameClient
    let bob: GameClient
    let cat: GameClient
  }

  private enum Departure: String, CaseIterable {
    case leaves, expelled, offline
  }

  private static let ore: Int = 31_960
  /// Members get these as guild-bound items. The ring does not stack.
  private static let badge: Int = 31_961
  private static let ring: Int = 31_962
  private static let storageSkill: Int = 10_016
  private static let storageClosed: Int = 0x00f8

  static let name: String = "guild-storage"
  static let content: SceneContent = SceneContent(
    verbs: [
      "vault_open": "return guildopenstorage();",
      "vault_count": "return guildstoragecountitem(atoi(getarg(0)));",
      "vault_count2": "return guildstoragecountitem2(\(ore), 1, 0, 0, 0, 0, 0, 0);",
      "vault_take": "guildstoragedelitem \(ore), 2; guildstoragedelitem2 \(ore), 1, 1, 0, 0, 0, 0, 0, 0;",
      "vault_for": """
      guildstoragedelitem \(ore), 1, atoi(getarg(0));
      return guildstoragecountitem(\(ore), atoi(getarg(0)));
      """,
      "vault_log": "return guildopenstorage_log();",
      "vault_bind": "getitembound \(badge), atoi(getarg(0)), Bound_Guild; getitembound \(ring), 1, Bound_Guild;",
      "vault_guild": "return getcharid(2) > 0;",
    ],
    items: [
      SceneContent.item(ore), SceneContent.item(badge),
      "{Id: \(ring), AegisName: Parity_\(ring), Name: Parity \(ring), Type: Armor, ArmorLevel: 1, Locations: {Shoes: true}}",
    ])

  var rows: [ShardRow] {
    [
      row("reopen", "it opens on another shard as soon as it is closed") { guild in
        for member in [guild.bob, guild.cat, guild.ann] {
          try Self.open(for: member)
          try member.withdraw(2, of: Self.ore)
          try Self.close(for: member)
        }
        return try Self.ores(guild)
      },
      row("busy", "a second member cannot open it, by script or by `@guildstorage`") { guild in
        try Self.open(for: guild.bob)
        let refusal = try guild.cast.output(of: "@guildstorage", typedBy: guild.ann, containing: "already")
        let result = try guild.cat.ask("vault_open")
        try guild.bob.withdraw(1, of: Self.ore)
        try Self.close(for: guild.bob)
        let success = try guild.cast.output(of: "@guildstorage", typedBy: guild.ann, containing: "opened")
        try Self.close(for: guild.ann)
        return "\(refusal); \(result); \(success); \(try Self.ores(guild))"
      },
      row("scripts", "scripts count and delete on every shard, also for members without the right", rights: 0) {
        guild in
        var seen = [try guild.bob.ask("vault_open")]
        for member in [guild.bob, guild.cat, guild.ann] {
          try member.ask("vault_take")
          seen += try [guild.cat, guild.bob].map { try $0.ask("vault_count2") }
        }
        return seen.joined(separator: ", ") + "; " + (try Self.ores(guild))
      },
      row("forwarded", "a script names a member on another shard") { guild in
        try guild.ann.ask("vault_for \(guild.bob.account)") + "; " + Self.ores(guild)
      },
      row("interrupted", "a script deletes items while a member elsewhere has it open") { guild in
        try Self.open(for: guild.bob)
        try guild.bob.withdraw(1, of: Self.ore)
        try guild.cat.ask("vault_take")
        guild.bob.send(GamePacket(0x0365, .u16(try guild.bob.slot(of: Self.ore, in: .storage)), .u32(9)))
        try guild.cast.pause()
        try Self.close(for: guild.bob)
        return try Self.ores(guild)
      },
      row("clear", "`@cleargstorage` after another shard has had it") { guild in
        try Self.open(for: guild.bob)
        try guild.bob.store(5, of: Self.ore)
        try Self.close(for: guild.bob)
        return try guild.cast.output(of: "@cleargstorage", typedBy: guild.ann, containing: "cleaned") + "; "
          + Self.ores(guild)
      },
      row("log", "the log has the entries of all shards") { guild in
        for member in [guild.bob, guild.cat] {
          try Self.open(for: member)
          try member.withdraw(1, of: Self.ore)
          try Self.close(for: member)
        }
        return try [guild.ann, guild.bob].map {
          "result \(try $0.ask("vault_log")) with \(try $0.receive(0x09da).u16(at: 6)) entries"
        }.joined(separator: ", ")
      },
      row("disband", "the guild is disbanded while its storage is open", play: Self.disband),
    ]
      + Departure.allCases.flatMap { departure in
        [false, true].map { isOpen in
          let state = isOpen ? "open" : "closed"
          return row("\(departure)-\(state)", "guild-bound items return to the \(state) storage: \(departure)") {
            try Self.depart(departure, whileOpen: isOpen, $0)
          }
        }
      } + [
        row("move", "a shard moves while the storage is open") { try Self.disturb($0) { try $0.move("geffen") } },
        row("failover", "a map-server is killed while the storage is open") {
          try Self.disturb($0) { try $0.killMapServer(of: "geffen") }
        },
      ]
  }

  /// A guild lists Bob, whose character names no guild. Plain rAthena crashes here, so there is nothing to compare.
  static func playStrayMember(in game: Game) {
    // It opens no storage, so the listed skip of this scene's rows must not match its name.
    game.test("stray-member") {
      let cast = ShardCast(game.meshed, number: 9_001)
      defer { cast.dismiss() }
      let bob = try cast.player(
        "Bob", at: .prontera,
        statements: {
          "INSERT INTO guild_member (guild_id, char_id) VALUES (\(cast.number), \($0));"
        })
      try bob.ask("vault_bind 1")
      _ = try cast.guildMaster("Ann", at: .prontera)
      try game.loop.wait(for: "the guild to drop Bob", every: 0.1) {
        try cast.stage.rathena.query("SELECT 1 FROM guild_member WHERE char_id = \(bob.character)").isEmpty
      }
      try cast.pause()
      let rings = try bob.ask("count \(ring)")
      guard rings == "1", bob.loads == 1 else { throw LabError("Bob has \(rings) rings after \(bob.loads) loads") }
    }
  }

  /// Each has 20 ores, and Ann has stored 10 of hers.
  ///
  /// - Parameter rights: of Bob and Cat.
  private func row(_ name: String, _ title: String, rights: Int = 0x100, play: @escaping (Guild) throws -> String)
    -> ShardRow
  {
    ShardRow(name, title) { cast in
      let (id, ores) = (cast.number, [Self.ore: 20])
      let ann = try cast.player(
        "Ann", at: .prontera, group: ShardCast.administrator, items: ores, columns: ", guild_id = \(id)"
      ) {
        """
        INSERT INTO guild (guild_id, name, char_id, master, guild_lv, max_member)
        SELECT \(id), 'Guild\(id)', char_id, name, 10, 16 FROM `char` WHERE char_id = \($0);
        INSERT INTO guild_member (guild_id, char_id) VALUES (\(id), \($0));
        INSERT INTO guild_position (guild_id, position, name, mode)
        VALUES (\(id), 0, 'Master', 0x111), (\(id), 19, 'Member', \(rights));
        INSERT INTO guild_skill (guild_id, id, lv) VALUES (\(id), \(Self.storageSkill), 1);
        """
      }
      let members = try [("Bob", ShardCast.Place.geffen), ("Cat", .payon)].map { name, place in
        let member = try cast.player(name, at: .prontera, items: ores)
        try cast.join(member, thenGoTo: place, by: ann.inviteToGuild)
        return member
      }
      // A single map-server's scripts see a storage only after its first opening.
      try Self.open(for: ann)
      try ann.store(10, of: Self.ore)
      try Self.close(for: ann)
      return try play(Guild(cast: cast, ann: ann, bob: members[0], cat: members[1]))
    }
  }

  private static func open(for member: GameClient) throws {
    member.discardInbox()
    let result = try member.ask("vault_open")
    guard result == "0" else { throw LabError("guildopenstorage returned \(result) for \(member.name)") }
    try member.receive(0x00f2)
  }

  private static func close(for member: GameClient) throws {
    member.discardInbox()
    try member.closeStorage()
  }

  /// What a script counts. A single map-server saves a closed storage only later; the mesh must have done so.
  private static func stored(_ item: Int, _ guild: Guild) throws -> String {
    let count = try guild.ann.ask("vault_count \(item)")
    guard guild.cast.mesh != nil else { return count }
    let sum =
      "SELECT IFNULL(SUM(amount), 0) FROM guild_storage WHERE guild_id = \(guild.cast.number) AND nameid = \(item)"
    try guild.cast.stage.loop.wait(for: "\(count) of item \(item) in the database", every: 0.1) {
      try guild.cast.stage.rathena.query(sum).joined() == count
    }
    return count
  }

  private static func ores(_ guild: Guild) throws -> String {
    let carried = try [guild.ann, guild.bob, guild.cat].map { try $0.ask("count \(ore)") }
    return "\(try stored(ore, guild)) stored, \(carried.joined(separator: " + ")) carried"
  }

  private static func remove(_ member: GameClient, by sender: GameClient, _ guild: Guild) {
    sender.send(
      GamePacket(
        sender === member ? 0x0159 : 0x015b, .u32(guild.cast.number), .u32(member.account), .u32(member.character),
        .text("Farewell", size: 40)))
  }

  /// Bob goes first, while Cat may have the storage open. Cat follows with a second single badge for the same stack.
  private static func depart(_ departure: Departure, whileOpen isOpen: Bool, _ guild: Guild) throws -> String {
    var seen: [String] = []
    for (member, opener) in [(guild.bob, guild.cat), (guild.cat, guild.ann)] {
      try member.ask("vault_bind 1")
      if departure == .offline {
        try member.logOut()
        try guild.cast.pause(1)
      }
      if isOpen { try open(for: opener) }
      remove(member, by: departure == .leaves ? member : guild.ann, guild)
      if isOpen { try opener.receive(storageClosed) }
      try guild.cast.stage.loop.wait(for: "\(member.name)'s ring in the storage", every: 0.1) {
        try guild.ann.ask("vault_count \(ring)") == "\(seen.count + 1)"
      }
      if departure == .offline { try member.logIn() }
      seen.append("\(member.name) keeps \(try member.ask("count \(badge)")) and \(try member.ask("count \(ring)"))")
    }
    guild.ann.discardInbox()
    try guild.ann.ask("vault_open")
    seen.append("\(try guild.ann.receive(0x00f2).u16(at: 2)) slots")
    try close(for: guild.ann)
    return try (seen + [badge, ring, ore].map { try stored($0, guild) }).joined(separator: ", ")
  }

  private static func disband(_ guild: Guild) throws -> String {
    for member in [guild.bob, guild.cat] {
      remove(member, by: member, guild)
      try guild.cast.stage.loop.wait(for: "\(member.name) to leave", every: 0.1) {
        try member.ask("vault_guild") == "0"
      }
    }
    try open(for: guild.ann)
    try guild.ann.withdraw(4, of: ore)
    guild.ann.disbandGuild("Guild\(guild.cast.number)")
    try guild.ann.receive(storageClosed)
    try guild.cast.pause()
    let rows = try guild.cast.stage.rathena.query(
      "SELECT COUNT(*) FROM guild_storage WHERE guild_id = \(guild.cast.number)")
    return try "\(guild.ann.ask("vault_open")), \(guild.ann.ask("count \(ore)")) carried, \(rows.joined()) rows"
  }

  /// The player's return to the map closes the window, which the player of the single map-server does by hand.
  private static func disturb(_ guild: Guild, by action: (Mesh) throws -> Void) throws -> String {
    try guild.cast.mesh?.settle()
    try open(for: guild.bob)
    try guild.bob.withdraw(3, of: ore)
    if let mesh = guild.cast.mesh {
      try guild.cast.pause()
      try guild.cast.arrive(guild.bob, on: guild.bob.map, upTo: Mesh.loadingLimit) { try action(mesh) }
    } else {
      try close(for: guild.bob)
    }
    for member in [guild.cat, guild.bob] {
      try open(for: member)
      try member.withdraw(1, of: ore)
      try close(for: member)
    }
    return try ores(guild)
  }
}
