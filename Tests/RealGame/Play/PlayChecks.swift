import MeshLab

/// The players of a play scene, and its checks of the database and of the map-server.
final class PlayChecks {
  /// Each is a shard of its own.
  enum Town: String, CaseIterable {
    case prontera, geffen

    /// Free cells away from NPCs.
    var place: Stage.Place { self == .prontera ? .init(rawValue, 156, 150) : .init(rawValue, 119, 40) }
  }

  enum Item {
    static let potion: Int = 501
    static let emperium: Int = 714
  }

  /// Every new player has this much zeny, 20 potions and an Emperium.
  static let startingZeny: Int = 100_000

  let stage: Stage

  init(_ stage: Stage) { self.stage = stage }

  var loop: GameLoop { stage.loop }

  // MARK: Players

  func newPlayer(in town: Town = .prontera, group: Int = 0, skills: [Int] = [], items: [Int] = []) throws -> GameClient
  {
    let amounts = [(Item.potion, 20), (Item.emperium, 1)] + items.map { ($0, 1) }
    return try stage.newPlayer(
      .init(
        place: town.place, group: group, skills: skills, items: Dictionary(uniqueKeysWithValues: amounts),
        statements: { "UPDATE `char` SET zeny = \(PlayChecks.startingZeny), base_level = 50 WHERE char_id = \($0)" }))
  }

  /// Warps into another shard.
  func cross(_ client: GameClient, to town: Town) throws {
    try stage.warp(client, to: town.place)
    guard client.map == town.rawValue else { throw LabError("\(client.name) is on \(client.map), not on \(town)") }
  }

  func logOut(_ client: GameClient) throws {
    try client.logOut()
    try expect("online", of: client, is: 0)
  }

  /// Runs a verb of `PlayScript` and returns its reply.
  @discardableResult
  func npc(_ client: GameClient, _ verb: String) throws -> String { try client.ask("play_" + verb) }

  // MARK: Checks

  @discardableResult
  func query(_ statements: String) throws -> String {
    try stage.rathena.query(statements).map { $0.replacing("\t", with: " ") }.joined(separator: ", ")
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

  /// Waits until the player's map-server gives this reply to a verb of `PlayScript`.
  func expect(_ client: GameClient, _ verb: String, is expected: some CustomStringConvertible) throws {
    try expect("\(verb) of \(client.name)", is: expected.description, upTo: GameLoop.patience) { try npc(client, verb) }
  }

  private func expect(_ what: String, is expected: String, upTo seconds: Double, read: () throws -> String) throws {
    var seen = ""
    try loop.wait(for: "\"\(expected)\" from \(what); got \"\(seen)\"", upTo: seconds, every: 0.3) {
      seen = try read()
      return seen == expected
    }
  }
}
