import Glibc
import MeshLab

/// What players and consoles show when Geffen's shard loses a char-link or all its map-servers. Needs `ShardLayout.towns`.
struct LostShardTests {
  private static let shard: String = "geffen"

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    test("warp", warpToLostShard)
    test("relink", warpWithoutLink)
    test("link", expecting: [.finalStateUnsent], stopWithoutLink)
  }

  /// What the player has earned before must be there in Geffen afterwards.
  private func test(_ name: String, expecting lines: [KnownLine] = [], _ body: (GameClient) throws -> Void) {
    game.test("lost." + name, expecting: lines) {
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
    defer { signal(SIGCONT) }
    try mesh.killAllMapServers(of: LostShardTests.shard)
    func keepStopped(for seconds: Double) throws {
      let end = LabClock.now + seconds
      while LabClock.now < end {
        signal(SIGSTOP)
        try game.loop.run(for: 0.05)
      }
    }
    try keepStopped(for: 3)
    try player.awaitMap {
      player.say("@parity none warp \(Stage.Place.geffen.words)")
      // Longer than the extension and the bridge wait for a crossing.
      try keepStopped(for: 32)
      signal(SIGCONT)
      try mesh.settle()
    }
    let place = try player.insist("place")
    guard place.hasPrefix("geffen ") else { throw LabError("the player is at \(place)") }
  }

  /// rAthena forgets the other shards' maps until it has a link again, a second later.
  private func warpWithoutLink(_ player: GameClient) throws {
    try game.meshed.warp(player, to: .geffen)
    guard let owner = mesh.serving(LostShardTests.shard) else { throw LabError("geffen has no owner") }
    let process = try mesh.mapServer(of: LostShardTests.shard)
    // The char-link is the first of its two connections to the node.
    let charLink = #"grep -F "$(ss -Htnp | awk '/"mesh-node"/ { print $4 }')" | head -n 1"#
    try player.awaitMap {
      try closeConnections(of: process, on: owner, only: charLink)
      player.say("@parity none warp \(Stage.Place.prontera.words)")
    }
    let place = try player.insist("place")
    guard place.hasPrefix("prontera ") else { throw LabError("the player is at \(place)") }
  }

  /// - Parameter filter: a command that chooses among the lines "local peer", which are in the order of the descriptors.
  private func closeConnections(of process: pid_t, on host: Host, only filter: String = "cat") throws {
    let script = #"""
      ss -Htnp | grep -F "pid=$1," | sort -t= -k3n | awk '{ print $4, $5 }' | \#(filter) |
        while read -r a b; do ss -Kt src "$a" dst "$b"; done
      """#
    try Command.demand(
      host.machine.command(["sh", "-c", script, "sh", "\(process)"], in: host.directory), folder: host.machine.folder)
  }

  /// A host that was cut off closes the link of a map-server and stops it. The line needs the map-server to notice the
  /// closed link first.
  private func stopWithoutLink(_ player: GameClient) throws {
    let owner = mesh.hosts[2]
    try mesh.move(LostShardTests.shard, to: owner)
    try mesh.settle()
    let process = try mesh.mapServer(of: LostShardTests.shard)
    try game.meshed.warp(player, to: .geffen)
    // A crash may lose the last fraction of a second.
    try game.loop.run(for: 2)
    guard let node = owner.node else { throw LabError("\(owner.name) has no node") }
    defer { for stopped in [process, node] { kill(stopped, SIGCONT) } }
    for stopped in [node, process] { kill(stopped, SIGSTOP) }
    try closeConnections(of: process, on: owner)
    for signal in [SIGTERM, SIGCONT] { kill(process, signal) }
    try game.loop.wait(for: "the end of the map-server", every: 0.1) {
      owner.mapServer(of: LostShardTests.shard) == nil
    }
  }
}
