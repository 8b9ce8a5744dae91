import Control
import MeshLab
import WorldData

/// A mesh whose only door is the class 0 home and whose two shards run on class 1 hosts, with the tools that scenes share.
final class TrustStage {
  /// Each is a shard of its own.
  enum Town: String, CaseIterable {
    case prontera, geffen

    /// Free cells away from NPCs.
    fileprivate var cell: (x: Int, y: Int) { self == .prontera ? (156, 150) : (119, 40) }
  }

  enum Item {
    static let potion: Int = 501
    static let emperium: Int = 714
  }

  /// The pet's items are for trees without an equipment database. The short autosave makes the char-server write guilds at once.
  static let excerpt: LabExcerpt = LabExcerpt(
    shards: [["prontera", "prtg_cas01", "prt_gld"], ["geffen"]],
    stockScripts: ["npc/other/Global_Functions.txt", "npc/guild/agit_main.txt", "npc/guild/prtg_cas01.txt"],
    script: TrustScript.text,
    items: [
      "{Id: 9001, AegisName: Poring_Egg, Name: Egg, Type: PetEgg}",
      "{Id: 10013, AegisName: Backpack, Name: Backpack, Type: PetArmor}",
    ], charServerSettings: ["autosave_time: 1"])
  /// Every new player has this much zeny, 20 potions and an Emperium.
  static let startingZeny: Int = 100_000
  static let loadingLimit: Double = 600

  let lab: Lab
  let play: LabPlay
  let loop: GameLoop = GameLoop()
  /// Database values and NPC replies that were as expected.
  private(set) var checks: Int = 0
  private let rathena: LabRathena
  private let server: GameServer
  private var players: Int = 0
  private var questions: Int = 0

  init(_ lab: Lab) throws {
    guard let play = lab.play, let rathena = play.rathena else { throw LabError("the lab has no rAthena") }
    guard let profile = try lab.publishedWorld().tree?.profile else { throw LabError("the world has no build profile") }
    (self.lab, self.play, self.rathena) = (lab, play, rathena)
    server = try GameServer(
      loginServer: rathena.address, charServer: rathena.charDoorAddress, packets: profile.toClient)
    for (town, host) in zip(Town.allCases, lab.members.dropFirst()) {
      try lab.pin(town.rawValue, to: host, within: GameLoop.patience)
    }
  }

  var home: Lab.Member { lab.members[0] }

  // MARK: The mesh

  /// Waits until each town is served by its own class 1 host, and checks that home is class 0 and the only door.
  func awaitVolunteers() throws {
    try loop.wait(for: "each town on its pinned host", upTo: TrustStage.loadingLimit, every: 1) {
      zip(Town.allCases, lab.members.dropFirst()).allSatisfy { play.serving($0.rawValue) === $1 }
    }
    guard let members = lab.members(seenBy: home, within: GameLoop.patience)?.members else {
      throw LabError("home does not list its members")
    }
    for member in members {
      let isHome = member.name == home.name
      guard member.trustClass == (isHome ? 0 : 1), member.roles.contains("door") == isHome else {
        throw LabError("unexpected class or roles: \(member)")
      }
    }
  }

  func ask<Answer: Reply>(_ request: ControlRequest) throws -> Answer {
    guard let answer: Answer = lab.ask(home, request, within: GameLoop.patience) else {
      throw LabError("home does not answer \(request)")
    }
    return answer
  }

  // MARK: Players

  /// Prepares a character that no scene has used, and logs it in.
  func newPlayer(in town: Town = .prontera, group: Int = 0, skills: [Int] = [], items: [Int] = []) throws -> GameClient
  {
    players += 1
    let (account, character) = (2_000_000 + players, 150_000 + players)
    // Flag 3 grants a skill whatever the job. Skill 1 allows trades and parties.
    let skillRows = ([(1, 9)] + skills.map { ($0, 1) }).map { "(\(character), \($0), \($1), 3)" }
    let itemRows = ([(Item.potion, 20), (Item.emperium, 1)] + items.map { ($0, 1) }).map {
      "(\(character), \($0), \($1), 1)"
    }
    try rathena.query(
      """
      UPDATE login SET group_id = \(group) WHERE account_id = \(account);
      UPDATE `char` SET zeny = \(TrustStage.startingZeny), base_level = 50, str = 50, `int` = 50, sp = 60, max_sp = 60,
      last_map = '\(town)', last_x = \(town.cell.x), last_y = \(town.cell.y) WHERE char_id = \(character);
      INSERT INTO skill (char_id, id, lv, flag) VALUES \(skillRows.joined(separator: ", "));
      INSERT INTO inventory (char_id, nameid, amount, identify) VALUES \(itemRows.joined(separator: ", "))
      """)
    let client = loop.addClient(user: "player\(players)", password: LabRathena.password, server: server)
    try client.logIn()
    return client
  }

  /// Walks through a portal into another shard.
  func cross(_ client: GameClient, to town: Town) throws {
    try client.awaitMap { client.say("@cross \(town) \(town.cell.x) \(town.cell.y)") }
    guard client.map == town.rawValue else { throw LabError("\(client.name) is on \(client.map), not on \(town)") }
  }

  func logOut(_ client: GameClient) throws {
    try client.logOut()
    try expect("online", of: client, is: 0)
  }

  /// Runs a verb of `TrustScript` and returns its reply.
  @discardableResult
  func npc(_ client: GameClient, _ verb: String) throws -> String {
    questions += 1
    client.say("@npc reply\(questions) \(verb)")
    return try client.hear("reply\(questions)=")
  }

  // MARK: Checks

  @discardableResult
  func query(_ statements: String) throws -> String {
    try rathena.query(statements).map { $0.replacing("\t", with: " ") }.joined(separator: ", ")
  }

  func number(_ statement: String) throws -> Int {
    var value: Int?
    try loop.wait(for: "a result of \(statement)", every: 0.3) {
      value = Int(try query(statement))
      return value != nil
    }
    return value ?? 0
  }

  /// Waits for a result, written with spaces between columns and commas between rows.
  func expect(_ statement: String, is expected: some CustomStringConvertible, upTo seconds: Double = GameLoop.patience)
    throws
  {
    try expect(statement, is: expected.description, upTo: seconds) { try query(statement) }
  }

  func expect(_ columns: String, of client: GameClient, is expected: some CustomStringConvertible) throws {
    try expect("SELECT \(columns) FROM `char` WHERE char_id = \(client.character)", is: expected)
  }

  func expect(_ amount: Int, of item: Int, heldBy client: GameClient) throws {
    try expect(
      "SELECT COALESCE(SUM(amount), 0) FROM inventory WHERE char_id = \(client.character) AND nameid = \(item)",
      is: amount)
  }

  /// Waits until the player's map-server gives this reply to a verb of `TrustScript`.
  func expect(_ client: GameClient, _ verb: String, is expected: some CustomStringConvertible) throws {
    try expect("\(verb) of \(client.name)", is: expected.description, upTo: GameLoop.patience) { try npc(client, verb) }
  }

  private func expect(_ what: String, is expected: String, upTo seconds: Double, read: () throws -> String) throws {
    var seen = ""
    try loop.wait(for: "\"\(expected)\" from \(what); got \"\(seen)\"", upTo: seconds, every: 0.3) {
      seen = try read()
      return seen == expected
    }
    checks += 1
  }
}
