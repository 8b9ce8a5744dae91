import Control
import MeshLab

/// The smoke game on a mesh of the previous release whose hosts are upgraded one at a time, under players and with the
/// manual's commands.
///
/// Home is not the first, so that an old bridge serves a new map host too.
struct MixedSmokeGame {
  static var plan: GamePlan {
    var plan: GamePlan = SmokeGame.plan
    (plan.startsReleased, plan.buildsExtension) = (true, true)
    return plan
  }

  private let game: Game
  private let smoke: SmokeGame
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) throws { (self.game, smoke) = (game, try SmokeGame(game)) }

  /// Each later step needs the upgrades, so they are played whatever tests are selected.
  func play() throws {
    let (first, last) = (mesh.hosts[1], mesh.hosts[2])
    try playUpgrade("upgrade.first-host", of: first)
    try playMixedSteps("old-bridge", on: first)

    // The players on the other host stay in the game, and the new bridge knows them only from the state of `@bridge`.
    try place(on: last)
    try smoke.rounds.play("upgrade.home", expecting: [.bridgeLost]) { _ in
      try upgrade(mesh.home)
    } inspect: {
      try unreadableState()
    }
    try playMixedSteps("new-bridge", on: last)
    try step("new-bridge.backup", on: last, smoke.playBackups)
    try step("new-bridge.frozen-home", on: last, smoke.playFrozenHome)
    try step("new-bridge.home-node", on: last, smoke.playKilledHomeNode)
    try step("new-bridge.frozen-host", on: last, smoke.playFrozenHost)

    try playUpgrade("upgrade.last-host", of: last)
    try playExtensionUpgrade()
    if game.wants("failover.") { try smoke.playWithFailover() }
  }

  // MARK: Two versions

  /// - Parameter host: its version is not the bridge's.
  private func playMixedSteps(_ prefix: String, on host: Host) throws {
    let shard: String = smoke.shards[1]
    try step(prefix + ".move", on: host) { name in
      try smoke.rounds.play(name) { _ in
        for owner in [mesh.home, host] {
          try mesh.move(shard, to: owner)
          try mesh.settle()
        }
      }
    }
    try step(prefix + ".crash", on: host) { try smoke.playCrash($0, of: shard) }
    try step(prefix + ".deploy", on: host, smoke.playDeploy)
  }

  private func step(_ name: String, on host: Host, _ play: (String) throws -> Void) throws {
    guard game.wants(name) else { return }
    try place(on: host)
    try play(name)
  }

  /// Afterwards, home serves the first shard and this host the second, so each warp crosses between the two.
  private func place(on host: Host) throws {
    try mesh.move(smoke.shards[1], to: host)
    try smoke.spreadShards(to: host)
  }

  // MARK: Upgrades

  private func playUpgrade(_ name: String, of host: Host) throws {
    try place(on: host)
    try smoke.rounds.play(name) { _ in try upgrade(host) }
  }

  private func upgrade(_ host: Host) throws {
    try Host.upgrade([host], to: game.options.release)
    try mesh.settle()
    try mesh.awaitOK(at: host)
  }

  /// A bridge reports the entries of `@bridge` that it cannot read with this event.
  private func unreadableState() throws -> [String] {
    let reply: EventsReply = try mesh.home.ask(EventsRequest(limit: EventsRequest.limitMaximum))
    return reply.events.filter { $0.origin == nil && $0.name.rawValue == "bridge.limit" }.map {
      "home reports: \($0.text)"
    }
  }

  private func playExtensionUpgrade() throws {
    try smoke.rounds.play("upgrade.extension") { _ in
      let before = try smoke.shards.map(mesh.mapServer)
      _ = try mesh.deploy().demand("mesh-ctl deploy")
      try mesh.settle()
      guard try Set(smoke.shards.map(mesh.mapServer)).isDisjoint(with: before) else {
        throw LabError("a map-server with the old extension still serves")
      }
      let check: String = try mesh.home.run(["rathena", "check", mesh.rathena.tree.root]).output
      guard check.contains("the extension is active") else { throw LabError("the extension is outdated: \(check)") }
    }
  }
}
