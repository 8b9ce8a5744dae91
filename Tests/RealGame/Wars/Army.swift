import MeshLab
import Wire

/// Players of six guilds who fight at ten places of one castle. Each acts once a second.
final class Army {
  /// The raw value of a skill is its id.
  enum Deed: Int, CaseIterable {
    case walk = -1, attack = -2
    case safetyWall = 12, pneuma = 25, stormGust = 89, ankleSnare = 117
    case increaseAgility = 29, blessing = 34, song = 321
    /// A skill of the homunculus.
    case bulwark = 8_006
  }

  private static let edition: WarEdition = SecondWar.edition
  private static let fronts: [(x: Int, y: Int)] = [
    (87, 214), (209, 230), (304, 189), (242, 60), (110, 118), (87, 165), (233, 83), (201, 130), (224, 168), (256, 203),
  ]
  private static let (lute, blueGemstone, trap, castling): (Int, Int, Int, Int) = (39_870, 717, 1_065, 8_005)
  /// Each player has one of these sets of skills.
  private static let trades: [[Deed]] = [
    [.stormGust, .safetyWall], [.pneuma, .blessing, .increaseAgility], [.ankleSnare], [.song], [.bulwark],
  ]

  static let content: SceneContent = SceneContent(
    verbs: [
      "enlist": "delitem \(SceneContent.charm), 1; equip \(lute); percentheal 100, 100;",
      "breed": #"atcommand "@makehomun 6002";"#, "train": #"atcommand "@homlevel 98";"#,
    ],
    items: [
      """
      {Id: \(lute), AegisName: Army_Lute, Name: Army Lute, Type: Weapon, SubType: Musical, WeaponLevel: 1, Range: 9, \
      Gender: Male, Locations: {Right_Hand: true}, \
      Script: "bonus bMaxHP,200000; bonus bMaxSP,5000; bonus bNoCastCancel2; bonus2 bResEff,Eff_Freeze,10000;"}
      """
    ])

  private let stage: Stage
  private var players: [GameClient] = []
  /// By the owner's account.
  private var homunculi: [Int: Int] = [:]
  private var chance: Chance

  /// Before the servers start, because they read the castles only then.
  init(of size: Int, on stage: Stage, seed: UInt64) throws {
    (self.stage, chance) = (stage, Chance(seed: seed))
    // Cell 0,0 stands for a random one.
    players = try (0..<size).map { number in
      try stage.newOfflinePlayer(
        .init(
          place: .init("prontera", 0, 0), skills: Army.trade(of: number).filter { $0 != .bulwark }.map(\.rawValue),
          items: [Army.lute: 1, Army.blueGemstone: 100, Army.trap: 100],
          statements: GuildRows(id: 1 + number / Army.fronts.count % 6).join))
    }
    try stage.rathena.query("INSERT INTO guild_castle SET castle_id = \(Army.edition.castle.id), guild_id = 1")
  }

  /// Starts the war, and brings everybody to the castle.
  func march() throws {
    for (number, player) in players.enumerated() {
      try player.logIn()
      if number == 0 { try player.ask("\(Army.edition.name)_start") }
      try player.ask("enlist")
      if Army.trade(of: number).contains(.bulwark) { try raiseHomunculus(of: player) }
      let front = Army.fronts[number % Army.fronts.count]
      try stage.warp(player, to: .init(Army.edition.castle.map, front.x, front.y))
    }
  }

  /// Returns how often the map-server has confirmed each deed.
  func fight(for seconds: Int) throws -> [Deed: Int] {
    var confirmed: [Deed: Int] = [:]
    let start = LabClock.now
    for turn in 0..<seconds * players.count {
      while LabClock.now < start + Double(turn) / Double(players.count) { try stage.loop.run(for: 0) }
      // Also when the turns are late.
      if turn % 30 == 0 { try stage.loop.run(for: 0) }
      let number = turn % players.count
      let player = players[number]
      guard player.isConnected, player.map == Army.edition.castle.map else {
        throw LabError("\(player.name) has left the war")
      }
      for deed in player.takeAll({ deed(of: player, in: $0) }) { confirmed[deed, default: 0] += 1 }
      player.discardInbox()
      act(number)
    }
    return confirmed
  }

  func dismiss() { players.forEach(stage.dismiss) }

  private static func trade(of number: Int) -> [Deed] { trades[number / fronts.count % trades.count] }

  private func raiseHomunculus(of player: GameClient) throws {
    try player.ask("breed")
    homunculi[player.account] = try player.receive(0x0230).u32(at: 4)
    try player.ask("train")
    for skill in Array(repeating: Army.castling, count: 5) + [Deed.bulwark.rawValue] { player.raise(skill: skill) }
  }

  private func act(_ number: Int) {
    let (player, trade, front) = (players[number], Army.trade(of: number), number % Army.fronts.count)
    let (x, y) = (Army.fronts[front].x - 5 + chance.below(11), Army.fronts[front].y - 5 + chance.below(11))
    let other = players[front + Army.fronts.count * chance.below(players.count / Army.fronts.count)].account
    let deed = [.walk, .attack, trade[chance.below(trade.count)]][chance.below(3)]
    switch deed {
    case .walk: player.walk(x: x, y: y)
    case .attack:
      player.attack(other)
      if let homunculus = homunculi[player.account] {
        player.send(GamePacket(0x0233, .u32(homunculus), .u32(other), .u8(0)))
      }
    case .safetyWall, .pneuma, .stormGust, .ankleSnare:
      // Within a trap's range.
      let cell = [player.view.cell.x, player.view.cell.y].map { $0 - 2 + chance.below(5) }
      player.send(GamePacket(0x0366, .u16(1), .u16(deed.rawValue), .u16(cell[0]), .u16(cell[1])))
    case .increaseAgility, .blessing: player.use(skill: deed.rawValue, on: other)
    case .song, .bulwark: player.use(skill: deed.rawValue)
    }
  }

  private func deed(of player: GameClient, in packet: GamePacket) -> Deed? {
    func isOwn(at offset: Int) -> Bool { [player.account, homunculi[player.account]].contains(packet.u32(at: offset)) }
    return switch packet.id {
    case 0x0087: .walk
    case 0x08c8 where isOwn(at: 2): .attack
    case 0x0117 where isOwn(at: 4), 0x09cb where isOwn(at: 12): Deed(rawValue: packet.u16(at: 2))
    default: nil
    }
  }
}
