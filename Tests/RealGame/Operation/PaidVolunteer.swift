import Control
import MeshLab
import RathenaTree

/// A volunteer that serves the reward NPC's town. A stopwatch outside the mesh adds up the time of its players.
final class PaidVolunteer {
  static let town: String = RewardScript.map
  static let content: SceneContent = SceneContent(verbs: ["cash": "return #CASHPOINTS;"])

  let host: Host
  private let game: Game
  private let contributor: GameClient
  private var servedSeconds: Double = 0
  private var lastLook: Double = LabClock.now

  /// - Parameter contributor: stands in sight of the NPC's place.
  init(_ game: Game, contributor: GameClient) throws {
    (self.game, self.contributor) = (game, contributor)
    host = try game.mesh.join(
      game.network.addMachine("volunteer"), trustClass: 1, contributor: Int(contributor.account))
    game.loop.repeating(every: 0.5) { [weak self] in
      self?.look()
      return self != nil
    }
  }

  /// While nobody plays. The two clocks differ by some seconds at each login, move and crash.
  func audit() throws -> [String] {
    var counted: Int = 0
    func isRight() -> Bool { abs(Double(counted) - servedSeconds) <= 60 + servedSeconds / 10 }
    try? game.loop.wait(for: "the volunteer's hours", upTo: 60, every: 1) {
      counted = try countedSeconds()
      return isRight()
    }
    return isRight() ? [] : ["the volunteer has served \(Int(servedSeconds)) s, but the database has \(counted)"]
  }

  /// After `rewards enable`. The second visit finds the account's variable reset, as a dishonest host could do.
  func collect() throws -> [String] {
    let (stage, account) = (game.meshed, contributor.account)
    // The suite is too short for whole hours, so an earlier host has left two and a half.
    try game.mesh.rathena.query("INSERT INTO p2p_player_hours VALUES (\(account), '2026-01-01', 'old', 'old', 9000)")
    var problems: [String] = []
    for visit in 1...2 {
      try stage.reconnect()
      try stage.awaitAnswers()
      let least: Int = try countedSeconds() / 3_600
      let talker = Talker(contributor, loop: game.loop)
      try talker.begin(at: "Host Rewards#mesh")
      let window: String = try talker.finish(answers: 1)
      let (paid, most): (Int, Int) = try (stage.number(contributor, "cash"), countedSeconds() / 3_600)
      if !(least...most).contains(paid) {
        problems.append("\(paid) of \(most) hours are paid at visit \(visit): \(window)")
      }
      try contributor.logOut()
      try game.loop.wait(for: "the logout", upTo: 120, every: 1) {
        try game.mesh.rathena.query("SELECT 1 FROM `char` WHERE online AND account_id = \(account)").isEmpty
      }
      try game.mesh.rathena.query("DELETE FROM acc_reg_num WHERE `key` = '#MESH_HOURS_PAID'")
    }
    return problems
  }

  private func countedSeconds() throws -> Int {
    let sum: String = "SELECT SUM(player_seconds) FROM p2p_player_hours WHERE account_id = \(contributor.account)"
    return try Int(game.mesh.rathena.query(sum).joined()) ?? 0
  }

  private func look() {
    let reply: MapsReply? = try? ControlClient(socket: host.nodeFolder + "/data/control.sock", timeout: .seconds(2))
      .ask(MapsRequest(), for: MapsReply.self)
    let maps: [String] = (reply?.shards ?? []).filter { $0.owner?.name == host.name && $0.state == .acting }
      .flatMap(\.maps)
    let players: Int = game.meshed.players.count {
      $0.isConnected && $0.isOnMapServer && !$0.isEntering && maps.contains($0.map)
    }
    servedSeconds += Double(players) * (LabClock.now - lastLook)
    lastLook = LabClock.now
  }
}
