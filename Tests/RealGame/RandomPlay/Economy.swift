import Control
import MeshLab

/// The players, goods and towns of random play.
///
/// Nothing in it creates or destroys value: mail is free, and items stay on the ground. Every count must therefore be exact.
struct Economy {
  /// Amounts by item, and zeny under the key `zeny`.
  typealias Holdings = [Int: Int]

  static let zeny: Int = 0
  /// With many kinds, a duplicate and a loss hardly ever cancel out.
  static let kinds: Range<Int> = 39_000..<39_200
  private static let amountOfEachKind: Int = 6
  /// In seconds.
  private static let savingTime: Double = 20
  private static let guildSize: Int = 10
  private static let (pushcart, vending, guildStorage): (Int, Int, Int) = (39, 41, 10_016)
  /// `GSTORAGE_NO_STORAGE`
  static let noGuildStorage: String = "4"
  /// A cell in each town that a shard may have.
  private static let entrances: [Stage.Place] = [.prontera, .geffen, .payon, Stage.Place("morocc", 156, 93)]

  static let content: SceneContent = SceneContent(
    maps: entrances.map(\.map),
    verbs: [
      // WHERE N: the first kind from the Nth on that the inventory or the cart holds, and its amount.
      "random_goods": """
      if (getarg(0) == "cart" && !checkcart()) return 0;
      for (.@i = 0; .@i < \(kinds.count); .@i++) {
        .@item = \(kinds.lowerBound) + (atoi(getarg(1)) + .@i) % \(kinds.count);
        if (getarg(0) == "cart") .@amount = cartcountitem(.@item); else .@amount = countitem(.@item);
        if (.@amount > 0) return .@item + " " + .@amount;
      }
      """,
      // One line for each kind that lies anywhere on the player's map.
      "random_ground": """
      for (.@item = \(kinds.lowerBound); .@item < \(kinds.upperBound); .@item++) {
        .@amount = getareadropitem(strcharinfo(3), 0, 0, 511, 511, .@item);
        if (.@amount > 0) dispbottom "ground=" + .@item + " " + .@amount;
      }
      """,
      "random_cart": "if (!checkcart()) setcart 1;",
      "random_storage": "openstorage;",
      "random_guild": "return getguildname(getcharid(2));",
      "random_guildstorage": "return guildopenstorage();",
      // MAP: a cell with room for drops, and far enough from NPCs for a shop.
      "random_clearing": """
      for (.@x = 60; .@x < 300; .@x += 7)
        for (.@y = 60; .@y < 300; .@y += 7) {
          .@free = 0;
          for (.@i = 0; .@i < 25; .@i++) .@free += checkcell(getarg(0), .@x - 2 + .@i % 5, .@y - 2 + .@i / 5, CELL_CHKPASS);
          if (.@free < 25) continue;
          if (getareaunits(BL_NPC, getarg(0), .@x - 12, .@y - 12, .@x + 12, .@y + 12) == 0) return .@x + " " + .@y;
        }
      """,
    ], items: kinds.map(SceneContent.item),
    files: [
      "conf/import/battle_conf.txt":
        "\nmail_zeny_fee: 0\nmail_attachment_price: 0\nmail_daily_count: 0\nflooritem_lifetime: 36000000\n"
    ])

  /// One in each shard that has a town.
  let towns: [(shard: String, place: Stage.Place)]
  let users: [String]
  /// Whether it opens, on the single map-server if there is one. A pre-renewal build may lack the guild skill.
  let hasGuildStorage: Bool
  private let game: Game
  /// Looks at the ground, and owns nothing.
  private let auditors: [String]

  /// - Parameter playerCount: an even number.
  init(_ game: Game, playerCount: Int = 50) throws {
    self.game = game
    // The scout is the master of a guild that no player is in.
    let (stage, number) = (game.hasSingle ? game.single : game.meshed, playerCount * Economy.guildSize)
    let scout = try stage.newPlayer(.init(place: .prontera, statements: { Economy.membership(of: number, id: $0) }))
    defer { stage.dismiss(scout) }
    let towns = try game.mesh.shards().compactMap { shard -> (shard: String, place: Stage.Place)? in
      for entrance in Economy.entrances where shard.maps.contains(entrance.map) {
        let town = entrance.map
        if scout.map != town { try stage.warp(scout, to: entrance) }
        let cell = try scout.insist("random_clearing \(town)").split(separator: " ").compactMap { Int($0) }
        if cell.count == 2 { return (shard.name, Stage.Place(town, cell[0], cell[1])) }
      }
      return nil
    }
    guard towns.count >= 2 else { throw LabError("only \(towns.count) shards have a town to play in") }
    self.towns = towns
    try game.loop.wait(for: "the scout's guild", every: 0.1) { try scout.ask("random_guild") != "null" }
    hasGuildStorage = try scout.ask("random_guildstorage") != Economy.noGuildStorage
    users = try (0..<playerCount).map { player in
      let own = Economy.kinds.filter { $0 % playerCount == player }.map { ($0, Economy.amountOfEachKind) }
      return try game.meshed.newAccount(
        .init(
          place: towns[player / 2 % towns.count].place, skills: [Economy.pushcart, Economy.vending],
          items: Dictionary(uniqueKeysWithValues: own), statements: { Economy.membership(of: player, id: $0) }))
    }
    auditors = try towns.map { try game.meshed.newAccount(.poor(at: $0.place)) }
  }

  /// Seconds between a couple's actions. The faster pace takes a whole core.
  var pause: Double { game.options.isFull ? 0.4 : 1 }

  /// Every member may use the guild's storage.
  private static func membership(of player: Int, id: Int) -> String {
    let (guild, isMaster) = (1 + player / guildSize, player % guildSize == 0)
    let founding = """
      INSERT INTO guild (guild_id, name, char_id, master, guild_lv, max_member)
      SELECT \(guild), 'Guild\(guild)', char_id, name, 10, 16 FROM `char` WHERE char_id = \(id);
      INSERT INTO guild_position (guild_id, position, name, mode) VALUES (\(guild), 0, 'Master', 0x111), (\(guild), 1, 'Member', 0x100);
      INSERT INTO guild_skill (guild_id, id, lv) VALUES (\(guild), \(guildStorage), 1);
      """
    return (isMaster ? founding : "") + """
      INSERT INTO guild_member (guild_id, char_id, position) VALUES (\(guild), \(id), \(isMaster ? 0 : 1));
      UPDATE `char` SET guild_id = \(guild) WHERE char_id = \(id);
      """
  }

  /// The characters' names, in the order of `users`.
  func names() throws -> [String] {
    let list = users.map { "'\($0)'" }.joined(separator: ", ")
    return try game.mesh.rathena.query(
      "SELECT name FROM `char` JOIN login USING (account_id) WHERE userid IN (\(list)) ORDER BY char_id"
    ).map(String.init)
  }

  /// Repeats the login until the mesh accepts it. The player leaves after `body`.
  func withPlayer(_ user: String, _ body: (GameClient) throws -> Void) throws {
    let player = game.loop.addClient(user: user, server: game.meshed.server)
    defer { game.loop.remove(player) }
    try game.loop.wait(for: "the login of \(user)", upTo: 120, every: 1) { (try? player.logIn()) != nil }
    try body(player)
  }

  // MARK: Counting

  /// Everything that exists, by where it is.
  struct Count: Equatable {
    var places: [String: Holdings] = [:]

    /// What is in a database.
    init(query: (String) throws -> [Substring]) throws {
      let statements =
        ["inventory", "cart_inventory", "storage", "guild_storage", "mail_attachments"].map {
          "SELECT '\($0)', nameid, SUM(amount) FROM \($0) WHERE nameid NOT IN (0, \(SceneContent.charm)) GROUP BY nameid"
        } + [
          "SELECT 'characters', 0, SUM(zeny) FROM `char`", "SELECT 'mail', 0, COALESCE(SUM(zeny), 0) FROM mail",
          "SELECT 'bank', 0, COALESCE(SUM(value), 0) FROM acc_reg_num WHERE `key` = '#BANKVAULT'",
        ]
      for row in try query(statements.joined(separator: ";")) {
        let fields = row.split(separator: "\t")
        guard fields.count == 3, let key = Int(fields[1]), let amount = Int(fields[2]) else {
          throw LabError("unexpected row: \(row)")
        }
        places[String(fields[0]), default: [:]][key] = amount
      }
    }

    var total: Holdings { places.values.reduce([:]) { $0.merging($1, uniquingKeysWith: +) } }

    func differences(from expected: Holdings) -> [String] {
      let total = total
      return Set(total.keys).union(expected.keys).sorted().filter { total[$0] ?? 0 != expected[$0] ?? 0 }.map { key in
        let subject = key == Economy.zeny ? "zeny" : "item \(key)"
        return "\(total[key] ?? 0) instead of \(expected[key] ?? 0) of \(subject) (\(whereabouts(of: key)))"
      }
    }

    func whereabouts(of key: Int) -> String {
      places.compactMap { place, holdings in holdings[key].map { "\(place) \($0)" } }.sorted().joined(separator: ", ")
    }
  }

  /// Repeats a wrong count for a while, because the last saves may be under way.
  func count(expecting expected: Holdings) throws -> Count {
    var latest = try count()
    let end = LabClock.now + Economy.savingTime
    while latest.total != expected, LabClock.now < end {
      try game.loop.run(for: 2)
      latest = try count()
    }
    return latest
  }

  /// The players must have left.
  func count() throws -> Count {
    var online: [Substring] = []
    try game.loop.wait(for: "the logout of \(online)", upTo: 180, every: 0.3) {
      online = try game.mesh.rathena.query("SELECT name FROM `char` WHERE online")
      return online.isEmpty
    }
    var count = try Count { try game.mesh.rathena.query($0) }
    for user in auditors {
      try withPlayer(user) { auditor in
        try auditor.ask("random_ground")
        for line in auditor.takeAll({ $0.id == 0x02c1 ? $0.text(after: "ground=") : nil }) {
          let numbers = line.split(separator: " ").compactMap { Int($0) }
          guard numbers.count == 2 else { throw LabError("unexpected item on the ground: \(line)") }
          count.places["the ground of \(auditor.map)", default: [:]][numbers[0]] = numbers[1]
        }
      }
    }
    return count
  }
}
