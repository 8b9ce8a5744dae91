import Control
import Glibc
import MeshLab

/// A class 2 host goes through the upgrade from the previous release, which has left plain values on its disk.
final class StrangersReplica {
  private static let content: SceneContent = SceneContent(verbs: [
    // TEXT: goes into the map state, and into a save.
    "confide":
      #"$@confided$ = getarg(0); set getvariableofnpc(.confided$, "Parity"), getarg(0); confided$ = getarg(0);"#
  ])

  static var plan: GamePlan {
    GamePlan(
      hosts: [0, 2], shards: ShardLayout.towns, contents: [Earners.content, content],
      settings: [GamePlan.withoutStandbys], startsReleased: true, hasSingle: false)
  }

  private let game: Game
  private let earners: Earners
  private var mesh: Mesh { game.mesh }
  private var stranger: Host { mesh.hosts[2] }

  init(_ game: Game) throws {
    self.game = game
    earners = try Earners(game.meshed, places: (0..<2).flatMap { _ in [.prontera, .geffen, .payon] })
  }

  func play() {
    game.test("upgrade", tolerating: KnownLine.lostLinks + [.finalStateUnsent], upgrade)
    game.test("backup", expectSecretInBackup)
    game.test(
      "recovery", tolerating: KnownLine.lostLinks + [.finalStateUnsent, .charServerLost, .bridgeLost],
      recoverFromStranger)
  }

  private func upgrade() throws {
    let (old, new): (String, String) = ("old7Hq2xw", "newZk93pd")
    let confidant: GameClient = try game.meshed.newPlayer(.poor(at: .prontera))
    try confidant.ask("confide \(old)")
    try earners.earn()
    // A snapshot is due after a minute.
    try mesh.wait(for: "the stranger's plain log and snapshot", every: 1) {
      let files: [Substring] = try strangersFiles(with: old)
      return ["/log-", "/snapshot-"].allSatisfy { kind in files.contains { $0.contains(kind) } }
    }
    try Host.upgrade(mesh.hosts, to: game.options.release)
    try mesh.settle()
    var left: [Substring] = []
    try game.loop.wait(for: "the end of the plain values in \(left)", upTo: 120, every: 1) {
      left = try strangersFiles(with: old)
      return left.isEmpty
    }
    _ = try confidant.insist("confide \(new)")
    try earners.earn()
    try earners.pause()
    left = try strangersFiles(with: new)
    guard left.isEmpty else { throw LabError("a new value is plain in \(left)") }
    let lost: [String] = game.meshed.players.filter { !$0.isConnected }.map(\.name)
    guard lost.isEmpty else { throw LabError("\(lost) are disconnected") }
  }

  private func expectSecretInBackup() throws {
    let home: Host = mesh.home
    let backups: String = home.machine.folder + "/backups"
    try home.control(["backup", backups])
    let script: String = #"tar -xOf "$1"/*/records.tar.gz ./book >"$1.book""#
    try Command.demand(["sh", "-c", script, "sh", backups], folder: home.machine.folder)
    let folder: String = home.nodeFolder + "/keys/shard-secrets"
    let secrets: [[UInt8]] = Files.names(in: folder).map { Files.bytes("\(folder)/\($0)") }
    guard secrets.count == 1, Files.bytes(backups + ".book").contains(secrets[0]) else {
      throw LabError("the backup lacks the shards' secret")
    }
  }

  /// The last saves reach neither the database nor home's replicas, and their owner is lost.
  private func recoverFromStranger() throws {
    let (home, owner): (Host, Host) = (mesh.home, mesh.hosts[1])
    try mesh.drain(home, waits: false)
    try awaitReplicas(on: [owner, stranger])
    try earners.earn()
    try mesh.rathena.stop(.char)
    for _ in 0..<3 { try earners.earn() }
    try earners.pause()
    // A crash may lose the last fraction of a second.
    try game.loop.run(for: 2)
    try owner.machine.powerOff()
    for player in game.meshed.players { player.disconnect() }
    try awaitReplicas(on: [stranger])
    // The bridge has the saves in its memory.
    guard let node = home.node else { throw LabError("home has no node") }
    kill(node, SIGKILL)
    try game.loop.wait(for: "the end of home's node") { home.node == nil }
    guard try earners.isDatabaseBehind() else { throw LabError("the database has the saves already") }
    try mesh.startAtHome([.char])
    try home.startNode()
    try mesh.undrain(home)
    try mesh.settle()
    try mesh.wait(for: "the recovered saves", every: 1) { try !earners.isDatabaseBehind() }
    try earners.earn()
    let problems: [String] = try earners.audit()
    guard problems.isEmpty else { throw LabError(problems.joined(separator: "; ")) }
  }

  private func awaitReplicas(on hosts: [Host]) throws {
    try mesh.wait(for: "replicas only on \(hosts.map(\.name))") {
      try (hosts[0].ask(MapsRequest()) as MapsReply).shards.allSatisfy { shard in
        shard.owner?.name == hosts[0].name && shard.copies.count == hosts.count
      }
    }
  }

  private func strangersFiles(with text: String) throws -> [Substring] {
    let words: [String] = ["grep", "-rlsaF", "--devices=skip", text, stranger.nodeFolder]
    return try Command.run(words, folder: stranger.machine.folder).output.split(separator: "\n")
  }
}
