import Control
import Glibc
import MeshLab
import WorldData

/// The short game that every change must pass. Twenty players trade, mail and cross between two shards on three hosts,
/// through the operator's daily commands and the common faults. Items and zeny must add up exactly after each step.
struct SmokeGame {
  static var plan: GamePlan {
    GamePlan(
      shards: "shard prontera: prontera\nauto 1\n", contents: [Economy.content, Saboteur.content, SmokeRounds.content],
      hasSingle: false)
  }

  private static let playerCount: Int = 20
  private static let backupCount: Int = 3

  let rounds: SmokeRounds
  let shards: [String]
  private let game: Game
  private let homes: ThreeHomes
  private let saboteur: Saboteur
  private let freezer: Freezer
  private var mesh: Mesh { game.mesh }

  static func play(_ game: Game) throws {
    let smoke = try SmokeGame(game)
    try smoke.playWithOneHome()
    if game.wants("failover.") { try smoke.playWithFailover() }
  }

  init(_ game: Game) throws {
    let (economy, homes) = (try Economy(game, playerCount: SmokeGame.playerCount), try ThreeHomes(game))
    (self.game, self.homes, freezer, shards) = (game, homes, Freezer(game: game), economy.towns.map(\.shard))
    rounds = try SmokeRounds(game, economy: economy, doors: homes.doors)
    saboteur = Saboteur(game, shards: shards, seed: game.options.seed)
  }

  // MARK: One home

  private func playWithOneHome() throws {
    if game.wants("move") { try rounds.play("move") { _ in _ = try saboteur.cause(.move) } }
    if game.wants("crash") { try playCrash("crash") }
    if game.wants("deploy") { try playDeploy("deploy") }
    if game.wants("backup") { try playBackups("backup") }
    var unharmed = mesh.hosts[1]
    if game.wants("frozen-host") {
      try spreadShards(to: unharmed)
      // A host that was taken for dead gets no shard for a minute.
      if mesh.serving(shards[1]) === unharmed { unharmed = mesh.hosts[2] }
      try playFrozenHost("frozen-host")
    }
    if game.wants("frozen-home") || game.wants("home-node") { try spreadShards(to: unharmed) }
    if game.wants("frozen-home") { try playFrozenHome("frozen-home") }
    if game.wants("home-node") { try playKilledHomeNode("home-node") }
    if game.wants("restart") { try playRestart("restart") }
  }

  private func playRestart(_ name: String) throws {
    try rounds.play(name, tolerating: KnownLine.changeOfHome) { _ in
      try Host.stopNodes(of: Array(mesh.hosts.dropFirst()))
      try Host.stopNodes(of: [mesh.home])
      for host in mesh.hosts { try host.startNode() }
      try mesh.settle()
    }
  }

  /// Afterwards, home serves the first shard and not the second.
  func spreadShards(to other: Host) throws {
    try mesh.move(shards[0], to: mesh.home)
    if mesh.serving(shards[1]) === mesh.home { try mesh.move(shards[1], to: other) }
    try mesh.settle()
  }

  func playCrash(_ name: String, of shard: String? = nil) throws {
    try rounds.play(name) { _ in _ = try saboteur.cause(.kill, on: shard) }
  }

  func playDeploy(_ name: String) throws {
    try rounds.play(name) { _ in
      let before = try mesh.world().version
      _ = try saboteur.cause(.deploy)
      guard try mesh.world().version > before else { throw LabError("the deploy has published nothing") }
    }
  }

  func playBackups(_ name: String) throws {
    try spreadShards(to: mesh.hosts[1])
    let folder = mesh.home.machine.folder + "/../backups"
    var backups: [BackupReply] = []
    try rounds.play(name) { _ in
      for _ in 0..<SmokeGame.backupCount { backups.append(try mesh.home.control(json: ["backup", folder])) }
    } inspect: {
      try backups.flatMap { backup in
        try BackupContents(backup).count(using: mesh.rathena).differences(from: rounds.expected)
          .map { "the backup \(backup.path) has \($0)" }
      }
    }
  }

  /// Freezes the host that serves the second shard.
  func playFrozenHost(_ name: String) throws {
    try rounds.play(name, tolerating: [.finalStateUnsent]) { _ in
      try freezer.freezeOwner(of: shards[1])
      try mesh.settle()
    }
  }

  func playFrozenHome(_ name: String) throws {
    try rounds.play(name) { _ in
      try freezer.freezeHome(keeping: shards)
      try mesh.settle()
    }
  }

  func playKilledHomeNode(_ name: String) throws {
    try rounds.play(name, expecting: [.bridgeLost]) { _ in
      guard let node = mesh.home.node else { throw LabError("home has no node") }
      kill(node, SIGKILL)
      try game.loop.wait(for: "the end of home's node", every: 0.1) { mesh.home.node == nil }
      try mesh.home.startNode()
      try mesh.settle()
    }
  }

  // MARK: Failover of home

  func playWithFailover() throws {
    try playOnThreeHomes("failover.enable") { _ in try homes.enable() }
    // A sole bridge goes on writing saves while it is paused. One of three does not.
    if game.wants("failover.pause") {
      try playOnThreeHomes("failover.pause") { _ in
        try freezer.freezeAllButHome()
        try homes.awaitWhole()
      }
    }
    if game.wants("failover.loss") { try playOnThreeHomes("failover.loss", disturb: loseHome) }
  }

  private func playOnThreeHomes(_ name: String, disturb: (Crowd) throws -> Void) throws {
    try rounds.play(name, tolerating: KnownLine.changeOfHome, disturb: disturb) {
      try homes.databaseDifference().map { [$0] } ?? []
    }
  }

  /// Everybody must play on without the old home. It then returns with a state that no longer counts.
  private func loseHome(under crowd: Crowd) throws {
    let (survivors, lost) = (homes.replicas, mesh.home)
    try mesh.move(mesh.shard(of: "prontera"), to: lost)
    try mesh.settle()
    func stranded() throws -> [PlayerReport] {
      try mesh.players().filter { $0.host?.name == lost.name && $0.door.map { $0.name != lost.name } == true }
    }
    try game.loop.wait(for: "players of home's shard at other doors", every: 0.2) { try !stranded().isEmpty }
    let start: Double = LabClock.now
    let reconnect = try homes.strike(.cut)
    try homes.awaitHome(among: survivors)
    Report.note("\(mesh.home.name) is home")
    // After 30 s, the doors would give up their links to the old home by themselves.
    try game.loop.wait(for: "the re-entry of its players", upTo: start + 27 - LabClock.now, every: 0.2) {
      try stranded().isEmpty
    }
    Report.note("the players at other doors have left \(lost.name)")
    try rounds.awaitPlay(of: crowd, actionsPerCouple: 2)
    try reconnect()
    try homes.awaitWhole()
  }
}
