import MeshLab
import Wire

/// Plays each step of the smoke game as one test: the players log in, play through the step and leave, and everything is
/// counted.
final class SmokeRounds {
  /// Only the login and logout events carry the number of visits, so it falls behind when one of them is lost.
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tVisits\t-1,{
      OnPCLoginEvent:
        logins++;
        @visits = visits + 1;
        end;
      OnPCLogoutEvent:
        if (@visits) visits = @visits;
      }
      """)

  /// Each of these must succeed just before a disturbance, and again after it. A warp always leads to another shard.
  private static let essentials: [Couple.Action] = [.trade, .sendMail, .collectMail, .warp]
  /// Seconds between a couple's actions.
  private static let pause: Double = 0.5

  /// What the players owned at the last count.
  private(set) var expected: Economy.Holdings
  private let game: Game
  private let economy: Economy
  private let server: GameServer
  private var chance: Chance
  private var reported: Set<Substring> = []

  init(_ game: Game, economy: Economy, doors: LoginDoors) throws {
    var server = game.meshed.server
    // A connection to a host that is cut off never closes, so a player soon tries a new login.
    (server.doors, server.failuresBeforeLogin) = (doors, 2)
    (self.game, self.economy, self.server, chance) = (game, economy, server, Chance(seed: game.options.seed))
    expected = try economy.count().total
  }

  /// Throws if the game has not recovered, because later steps would only wait for their limits.
  ///
  /// - Parameters:
  ///   - disturb: returns once the mesh has settled again.
  ///   - inspect: returns further problems. The players have left, and `expected` is still that from before the step.
  func play(
    _ name: String, expecting lines: [KnownLine] = [], tolerating tolerated: [KnownLine] = [],
    disturb: (Crowd) throws -> Void, inspect: () throws -> [String] = { [] }
  ) throws {
    var problems: [String] = []
    do {
      try playThrough(name, disturb)
      let count = try economy.count(expecting: expected)
      problems = count.differences(from: expected)
      problems += try lostVisits() + inspect()
      // Each step is blamed only for its own damage.
      expected = count.total
    } catch {
      game.record(name, problems: problems + ["seed \(game.options.seed): \(error)"], tolerating: lines + tolerated)
      throw LabError("the game cannot go on after `\(name)`")
    }
    game.record(name, problems: problems, expecting: lines, tolerating: tolerated)
  }

  /// The characters that are out and lack a logout event, each with their number.
  static func lostVisits(in rathena: Rathena) throws -> [Substring] {
    let query: String = """
      SELECT char_id, SUM(IF(`key` = 'logins', value, -value)) AS lost FROM char_reg_num JOIN `char` USING (char_id)
      WHERE `key` IN ('logins', 'visits') AND NOT online GROUP BY char_id HAVING lost
      """
    return try rathena.query(query)
  }

  private func lostVisits() throws -> [String] {
    let rows: Set<Substring> = Set(try SmokeRounds.lostVisits(in: game.mesh.rathena))
    defer { reported.formUnion(rows) }
    return rows.subtracting(reported).sorted().map { "character and lost logout events: \($0)" }
  }

  /// Waits until every couple has played on, and the crowd has traded, mailed and crossed shards.
  func awaitPlay(of crowd: Crowd, actionsPerCouple count: Int) throws {
    let earlier = crowd.actions
    try crowd.awaitActions(count, on: game.loop)
    try crowd.awaitEach(of: SmokeRounds.essentials, since: earlier, on: game.loop)
  }

  private func playThrough(_ name: String, _ disturb: (Crowd) throws -> Void) throws {
    try game.mesh.settle()
    let crowd = try Crowd(economy, server: server, pause: SmokeRounds.pause, isBusy: true, chance: &chance)
    do {
      try awaitPlay(of: crowd, actionsPerCouple: 1)
      let (start, before) = (LabClock.now, crowd.actions)
      Report.note("\(name) begins")
      try disturb(crowd)
      let after = crowd.actions
      let counts = SmokeRounds.essentials.map { "\($0.rawValue) \(after[$0, default: 0] - before[$0, default: 0])" }
      Report.note("\(name) is over after \((LabClock.now - start).shown) s, with \(counts.joined(separator: ", "))")
      try awaitPlay(of: crowd, actionsPerCouple: 3)
    } catch {
      for (action, failure) in try crowd.dismiss().failures { Report.note("\(action.rawValue) has failed: \(failure)") }
      throw error
    }
    _ = try crowd.dismiss()
  }
}
