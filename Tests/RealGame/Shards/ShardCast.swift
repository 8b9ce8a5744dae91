import MeshLab

/// The players of one row on one server. Their names end with the row's number, so both servers use the same names.
final class ShardCast {
  typealias Place = Stage.Place

  /// Stock groups: 1 may use commands such as `@autoloot`, and 99 may use all.
  static let superPlayer: Int = 1
  static let administrator: Int = 99
  /// Seconds in which a repeated effect would show after the first.
  static let echoTime: Double = 0.4

  let stage: Stage
  let number: Int
  /// The same on both servers.
  let seed: UInt64
  /// Whether `--full` was given.
  let isFull: Bool
  private var players: [GameClient] = []

  init(_ stage: Stage, number: Int, seed: UInt64 = 0, isFull: Bool = false) {
    (self.stage, self.number, self.seed, self.isFull) = (stage, number, seed, isFull)
  }

  /// `nil` on the single map-server.
  var mesh: Mesh? { stage.mesh }

  /// - Parameter columns: more assignments to columns of `char`, each after a comma.
  func player(
    _ name: String, at place: Place, group: Int = 0, skills: [Int] = [], items: [Int: Int] = [:], columns: String = "",
    statements: @escaping (Int) -> String = { _ in "" }
  ) throws -> GameClient {
    let fullName = "\(name)\(number)"
    let player = try stage.newPlayer(
      .init(
        place: place, group: group, skills: skills, items: items,
        statements: { "UPDATE `char` SET name = '\(fullName)'\(columns) WHERE char_id = \($0); \(statements($0))" }))
    players.append(player)
    return player
  }

  /// A player whose door is not home's, and who therefore stays connected while home's node is away.
  func playerAwayFromHome(_ name: String, at place: Place, items: [Int: Int] = [:]) throws -> GameClient {
    for attempt in 1...20 {
      let candidate: GameClient = try player("\(name)\(attempt)x", at: place, items: items)
      guard let mesh else { return candidate }
      try stage.loop.wait(for: "the door of \(candidate.name)", every: 0.1) { try mesh.door(of: candidate) != nil }
      if try mesh.door(of: candidate) !== mesh.home { return candidate }
      stage.dismiss(candidate)
    }
    throw LabError("home's door gets all players on \(place.map)")
  }

  /// The master of a guild with the row's number, which has learnt these guild skills.
  func guildMaster(_ name: String, at place: Place, guildSkills: [Int] = []) throws -> GameClient {
    let guild = number
    return try player(name, at: place, columns: ", guild_id = \(guild)") { id in
      """
      INSERT INTO guild (guild_id, name, char_id, master, guild_lv, max_member)
      SELECT \(guild), 'Guild\(guild)', char_id, name, 10, 16 FROM `char` WHERE char_id = \(id);
      INSERT INTO guild_member (guild_id, char_id) VALUES (\(guild), \(id));
      INSERT INTO guild_position (guild_id, position, name, mode) VALUES (\(guild), 0, 'Master', 0x111);
      """ + guildSkills.map { "INSERT INTO guild_skill (guild_id, id, lv) VALUES (\(guild), \($0), 1);" }.joined()
    }
  }

  /// The player leaves the game after the row.
  func adopt(_ player: GameClient) -> GameClient {
    players.append(player)
    return player
  }

  /// The player stays in the game after the row.
  func keep(_ player: GameClient) -> GameClient {
    players.removeAll { $0 === player }
    return player
  }

  func dismiss() {
    for player in players { stage.dismiss(player) }
    players = []
  }

  // MARK: Observations

  @discardableResult
  func ask(_ player: GameClient, _ verb: String) throws -> String { try stage.ask(player, verb) }

  func pause(_ seconds: Double = ShardCast.echoTime) throws { try stage.loop.run(for: seconds) }

  /// Runs `action` and waits until the player's answer to `verb` changes.
  func change(of verb: String, askedBy player: GameClient, after action: () throws -> Void) throws -> String {
    let before = try ask(player, verb)
    try action()
    try stage.loop.wait(for: "\(verb) to change from \"\(before)\"", every: 0.05) { try ask(player, verb) != before }
    try pause()
    return "from \(before) to \(try ask(player, verb))"
  }

  /// Waits for `marker`, and says how often it arrived.
  func hearing(_ marker: String, by player: GameClient) throws -> String {
    let rest = try player.hear(marker)
    try pause()
    return "\"\(marker)\(rest)\" \(1 + player.takeAll { $0.text(after: marker) }.count) ×"
  }

  /// Runs `action` and waits until the player has loaded `map`.
  func arrive(_ player: GameClient, on map: String, upTo seconds: Double? = nil, after action: () throws -> Void) throws
  {
    let loads = player.loads
    try action()
    try stage.loop.wait(for: "\(player.name) to go from \(player.map) to \(map)", upTo: seconds) {
      player.loads > loads && player.map == map
    }
  }

  /// The same, and returns where the server has put the player.
  func arrival(of player: GameClient, on map: String, after action: () throws -> Void) throws -> String {
    try arrive(player, on: map, after: action)
    return try ask(player, "place")
  }

  /// Types a command and returns its messages in alphabetical order, once one of them contains `marker`.
  func output(of command: String, typedBy player: GameClient, containing marker: String) throws -> String {
    player.discardInbox()
    player.say(command)
    let first = try player.receive(0x008e) { $0.text(after: marker) != nil }
    try pause()
    let messages = [first] + player.takeAll { $0.id == 0x008e ? $0 : nil }
    return messages.map { $0.text(at: 4).replacing("|", with: "/") }.sorted().joined(separator: "; ")
  }

  /// Forms a party or guild while all members stand together, then sends the guest away. Rows about the group then do
  /// not depend on invitations across shards.
  func join(_ guest: GameClient, thenGoTo place: Place, by invite: (GameClient) throws -> Void) throws {
    try invite(guest)
    try stage.warp(guest, to: place)
    try pause()
  }
}
