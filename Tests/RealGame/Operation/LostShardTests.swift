import Glibc
import MeshLab

/// What players and consoles show when Geffen's shard loses its host or all its map-servers. Needs `ShardLayout.towns`.
struct LostShardTests {
  private static let shard: String = "geffen"

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    test("warp", expecting: .warpFailed, warpToLostShard)
    test("cut-owner", expecting: .finalStateUnsent, cutOwner)
  }

  /// What the player has earned before must be there in Geffen afterwards.
  private func test(_ name: String, expecting line: KnownLine, _ body: (GameClient) throws -> Void) {
    game.test("lost." + name, expecting: [line]) {
      defer { game.meshed.dismissAll() }
      try mesh.settle()
      let player = try game.meshed.newPlayer(.init(place: .prontera))
      try player.ask("earn")
      let zeny = try player.ask("zeny")
      try body(player)
      try mesh.settle()
      try game.meshed.reconnect()
      try game.meshed.awaitAnswers()
      try game.meshed.warp(player, to: .geffen)
      let found = try player.ask("zeny")
      guard found == zeny else { throw LabError("the player has \(found) zeny instead of \(zeny)") }
    }
  }

  private func warpToLostShard(_ player: GameClient) throws {
    func signal(_ number: Int32) { for process in mesh.mapServers(of: LostShardTests.shard) { kill(process, number) } }
    func removals() throws -> UInt64 { try mesh.hosts.reduce(0) { try $0 + $1.frameCount(of: "2b20") } }
    let before = try removals()
    defer { signal(SIGCONT) }
    try mesh.killAllMapServers(of: LostShardTests.shard)
    try game.loop.wait(for: "the other shards to lose Geffen's maps", every: 0.05) {
      signal(SIGSTOP)
      return try removals() > before
    }
    // The first reply shows that the map-server has read the frame.
    try player.ask("zeny")
    player.say("@parity none warp \(Stage.Place.geffen.words)")
    let place = try player.insist("place")
    guard place.hasPrefix("prontera ") else { throw LabError("the player is at \(place)") }
  }

  private func cutOwner(_ player: GameClient) throws {
    let owner = mesh.hosts[2]
    try mesh.move(LostShardTests.shard, to: owner)
    try mesh.settle()
    let process = try mesh.mapServer(of: LostShardTests.shard)
    try owner.machine.cut()
    let takeover = Result {
      try mesh.wait(for: "a successor") { mesh.serving(LostShardTests.shard).map { $0 !== owner } ?? false }
    }
    try owner.machine.reconnect()
    try takeover.get()
    try game.loop.wait(for: "the end of the old map-server", every: 0.2) { kill(process, 0) != 0 }
  }
}
