import MeshLab

/// One game, on a single map-server or on the mesh, with the tools that scenes share.
final class ParityStage {
  struct Place {
    let map: String
    let x: Int
    let y: Int

    init(_ map: String, _ x: Int, _ y: Int) { (self.map, self.x, self.y) = (map, x, y) }
  }

  /// A character as it is written to the database before its first login.
  struct Character {
    var place: Place
    var group: Int = 0
    var skills: [Int] = []
    /// Amounts by item.
    var items: [Int: Int] = [:]
    /// More SQL, given the character's id.
    var statements: (Int) -> String = { _ in "" }
    var sourceAddress: UInt32 = 0
  }

  static let startingZeny: Int = 1_000_000

  let loop: GameLoop
  let rathena: LabRathena
  /// `nil` on the single map-server.
  let mesh: ParityMesh?
  /// Counts the disturbances from 1.
  var round: Int = 0
  var disturbance: Disturbance = .move
  /// When the players were back after the last disturbance. An earlier event says nothing about restored state.
  var resumedAt: Double = 0
  /// Those who should be connected.
  private(set) var players: [GameClient] = []
  private let server: GameServer
  private var accounts: Int = 0
  private var questions: Int = 0

  init(loop: GameLoop, rathena: LabRathena, mesh: ParityMesh?, usesDoor: Bool = false, packets: [UInt16: Int16]) throws
  {
    (self.loop, self.rathena, self.mesh) = (loop, rathena, mesh)
    server = try GameServer(
      loginServer: rathena.address,
      charServer: mesh == nil && !usesDoor ? rathena.charServerAddress : rathena.charDoorAddress,
      packets: packets)
  }

  // MARK: Players

  /// Logs in a level 99 knight that no scene has used.
  func newPlayer(_ character: Character) throws -> GameClient { try newPlayers([character])[0] }

  func newPlayers(_ characters: [Character]) throws -> [GameClient] {
    let numbers = (0..<characters.count).map { accounts + 1 + $0 }
    accounts += characters.count
    return try zip(characters, numbers).map { character, number in
      try rathena.query(statements(for: character, number: number))
      let client = loop.addClient(user: "player\(number)", password: LabRathena.password, server: server)
      client.sourceAddress = character.sourceAddress
      try client.logIn()
      players.append(client)
      return client
    }
  }

  private func statements(for character: Character, number: Int) -> String {
    let (id, place) = (150_000 + number, character.place)
    // Flag 3 grants a skill whatever the job. Skill 1 allows trades and parties.
    let skills = ([(1, 9)] + character.skills.map { ($0, 1) }).map { "(\(id), \($0), \($1), 3)" }
    let items =
      ["(\(id), \(ParityContent.charm), 1, 1, 1)"] + character.items.sorted(by: <).map { "(\(id), \($0), \($1), 1, 0)" }
    return """
      UPDATE login SET group_id = \(character.group) WHERE account_id = \(2_000_000 + number);
      UPDATE `char` SET zeny = \(ParityStage.startingZeny), class = 7, base_level = 99, job_level = 50, str = 99, agi = 99,
      vit = 99, `int` = 99, dex = 99, luk = 99, hp = 9000, max_hp = 9000, sp = 300, max_sp = 300,
      last_map = '\(place.map)', last_x = \(place.x), last_y = \(place.y) WHERE char_id = \(id);
      INSERT INTO skill (char_id, id, lv, flag) VALUES \(skills.joined(separator: ", "));
      INSERT INTO inventory (char_id, nameid, amount, identify, equip) VALUES \(items.joined(separator: ", "));
      \(character.statements(id))
      """
  }

  /// Closes the client for good.
  func dismiss(_ client: GameClient) {
    client.disconnect()
    players.removeAll { $0 === client }
  }

  /// Logs in again everyone who was disconnected. The first attempt may only end the old session.
  func reconnect() throws {
    for player in players where !player.isConnected {
      try loop.wait(for: "the login of \(player.name)", upTo: 120, every: 0.5) { (try? player.logIn()) != nil }
    }
  }

  /// Waits until every player gets an answer. What a player types during a re-entry is dropped.
  func awaitAnswers() throws {
    var silent = players
    try loop.wait(for: "an answer for every player", upTo: 120, every: 0.5) {
      silent.removeAll { !$0.takeAll { $0.text(after: "probe=") }.isEmpty }
      for player in silent { player.say("@parity probe zeny") }
      return silent.isEmpty
    }
  }

  // MARK: Actions

  /// Calls a verb of `ParityContent` as this player, and returns its reply.
  @discardableResult
  func ask(_ client: GameClient, _ verb: String) throws -> String {
    questions += 1
    client.say("@parity reply\(questions) \(verb)")
    return try client.hear("reply\(questions)=")
  }

  func number(_ client: GameClient, _ verb: String) throws -> Int {
    let reply = try ask(client, verb)
    guard let number = Int(reply) else { throw LabError("\(verb) gave \"\(reply)\"") }
    return number
  }

  func warp(_ client: GameClient, to place: Place) throws {
    try client.awaitMap { client.say("@parity warp warp \(place.map) \(place.x) \(place.y)") }
  }

  /// The id of a living monster.
  func monster(_ kind: Int, on map: String, askedBy client: GameClient) throws -> Int {
    let id = try number(client, "find \(map) \(kind)")
    guard id != 0 else { throw LabError("no monster \(kind) lives on \(map)") }
    return id
  }

  /// A script weakens the monster, and the player's own attack kills it.
  func kill(_ monster: Int, by client: GameClient) throws {
    try loop.wait(for: "the death of monster \(monster)") {
      guard try ask(client, "weaken \(monster)") == "1" else { return true }
      client.attack(monster)
      let end = LabClock.now + 1
      repeat { try loop.run(for: 0) } while client.view.units[monster] != nil && LabClock.now < end
      return false
    }
  }

  /// Waits for an event that a timer causes, and returns the seconds from `start` to it.
  func seconds(from start: Double, upTo limit: Double, to what: String, _ time: () -> Double?) throws -> Double {
    try loop.wait(for: what, upTo: start + limit - LabClock.now) { time().map { $0 > start } ?? false }
    let end = time() ?? start
    guard end > resumedAt else {
      throw LabError("\(what) came after \((end - start).shown) s, before the players were back")
    }
    return end - start
  }
}
