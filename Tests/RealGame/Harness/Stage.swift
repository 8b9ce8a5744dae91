import MeshLab
import RathenaProtocol

/// The players of one server, the mesh or the single map-server, and the tools that scenes share.
final class Stage {
  struct Place {
    let map: String
    let x: Int
    let y: Int

    init(_ map: String, _ x: Int, _ y: Int) { (self.map, self.x, self.y) = (map, x, y) }
  }

  /// A level 99 knight, as it is written to the database before its first login.
  struct Character {
    var place: Place
    var group: Int = 0
    var skills: [Int] = []
    /// Amounts by item.
    var items: [Int: Int] = [:]
    /// More SQL, given the character's id.
    var statements: (Int) -> String = { _ in "" }
    /// `nil`: another one for each login.
    var sourceAddress: UInt32?
  }

  static let startingZeny: Int = 1_000_000
  static let (startingHP, startingSP): (Int, Int) = (9_000, 300)

  let loop: GameLoop
  let rathena: Rathena
  /// `nil` on the single map-server.
  let mesh: Mesh?
  let sentPackets: SentPackets = SentPackets()
  /// For characters that name none. 0 lets the system choose.
  var sourceAddress: UInt32?
  var loginDoors: LoginDoors?
  /// Counts the disturbances from 1.
  var round: Int = 0
  var disturbance: Disturbance = .move
  /// Whether a row, such as `dialogue.next`, will be read after this disturbance.
  var wantsRow: (String) -> Bool = { _ in true }
  /// The game time at which the players were back after the last disturbance. An earlier event says nothing about restored state.
  var resumedAt: Double = 0
  /// Those who should be connected.
  private(set) var players: [GameClient] = []
  private let packets: FrameTable
  private var accounts: Int = 0

  /// - Parameter packets: measured lengths of the packets that the build sends.
  init(_ rathena: Rathena, mesh: Mesh?, packets: [UInt16: Int16], loop: GameLoop) {
    guard let shipped = FrameTable.client(date: 2021_11_03) else { preconditionFailure("a shipped table is missing") }
    (self.loop, self.rathena, self.mesh, self.packets) = (loop, rathena, mesh, shipped.overridden(by: packets))
  }

  // MARK: Players

  var server: GameServer {
    var server = GameServer(host: rathena.machine.address, port: Rathena.loginPort, packets: packets)
    (server.sentPackets, server.doors, server.sourceAddress) = (sentPackets, loginDoors, sourceAddress)
    return server
  }

  /// Creates an account with one character, and returns the user name. Both servers number their accounts alike.
  func newAccount(_ character: Character) throws -> String {
    accounts += 1
    let (account, id, place) = (2_000_000 + accounts, 150_000 + accounts, character.place)
    // Flag 3 grants a skill whatever the job. Skill 1 allows trades and parties.
    let skills = ([(1, 9)] + character.skills.map { ($0, 1) }).map { "(\(id), \($0), \($1), 3)" }
    let items =
      ["(\(id), \(SceneContent.charm), 1, 1, 1)"] + character.items.sorted(by: <).map { "(\(id), \($0), \($1), 1, 0)" }
    try rathena.query(
      """
      INSERT INTO login SET account_id = \(account), userid = 'player\(accounts)', user_pass = '\(Rathena.password)',
      sex = 'M', group_id = \(character.group);
      INSERT INTO `char` SET char_id = \(id), account_id = \(account), name = 'Player \(accounts)', sex = 'M',
      zeny = \(Stage.startingZeny), class = 7, base_level = 99, job_level = 50, str = 99, agi = 99, vit = 99, `int` = 99,
      dex = 99, luk = 99, hp = \(Stage.startingHP), max_hp = hp, sp = \(Stage.startingSP), max_sp = sp,
      last_map = '\(place.map)',
      last_x = \(place.x), last_y = \(place.y), save_map = 'prontera', save_x = 156, save_y = 191;
      INSERT INTO skill (char_id, id, lv, flag) VALUES \(skills.joined(separator: ", "));
      INSERT INTO inventory (char_id, nameid, amount, identify, equip) VALUES \(items.joined(separator: ", "));
      \(character.statements(id))
      """)
    return "player\(accounts)"
  }

  /// Logs in a character that no scene has used.
  func newPlayer(_ character: Character) throws -> GameClient {
    let client = try newOfflinePlayer(character)
    try client.logIn()
    return client
  }

  /// The caller logs this player in.
  func newOfflinePlayer(_ character: Character) throws -> GameClient {
    let client = loop.addClient(user: try newAccount(character), server: server)
    if let address = character.sourceAddress { client.sourceAddress = { address } }
    players.append(client)
    return client
  }

  func newPlayers(_ characters: [Character]) throws -> [GameClient] { try characters.map(newPlayer) }

  /// Closes the client for good.
  func dismiss(_ client: GameClient) {
    loop.remove(client)
    players.removeAll { $0 === client }
  }

  func dismissAll() { players.forEach(dismiss) }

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

  /// Calls a verb of `SceneContent` as this player, and returns its reply.
  @discardableResult
  func ask(_ client: GameClient, _ verb: String) throws -> String { try client.ask(verb) }

  func number(_ client: GameClient, _ verb: String) throws -> Int {
    let reply = try ask(client, verb)
    guard let number = Int(reply) else { throw LabError("\(verb) gave \"\(reply)\"") }
    return number
  }

  /// Reads again and again until the text is the expected one.
  @discardableResult
  func awaitText(_ expected: String, _ read: () throws -> String) throws -> String {
    var last = ""
    do {
      try loop.wait(for: "`\(expected)`", every: 0.1) {
        last = try read()
        return last == expected
      }
    } catch { throw LabError("\(error); the last reading was `\(last)`") }
    return last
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
    try loop.elapse(upTo: start + limit - loop.gameTime, for: what) { time().map { $0 > start } ?? false }
    let end = time() ?? start
    guard end > resumedAt else {
      throw LabError("\(what) came after \((end - start).shown) s, before the players were back")
    }
    return end - start
  }
}
