import Glibc
import MeshLab

/// The only home is upgraded under a player. A standby elsewhere must serve the player and run SQL, although the shard is
/// pinned to home, whose new map-servers never finish loading.
struct HomeUpgradeTest {
  let game: Game

  func play() throws {
    defer { game.meshed.dismissAll() }
    let (mesh, home) = (game.mesh, game.mesh.home)
    let shard = try mesh.shard(of: "prontera")
    try mesh.pin(shard, to: home)
    try mesh.settle()
    let player = try game.meshed.newPlayer(.poor(at: .prontera))
    try withoutNewMapServers(at: home) {
      try home.restart(with: game.options.release)
      try game.loop.wait(for: "another host to serve \(shard) while home loads", upTo: 90, every: 0.2) {
        mesh.serving(shard).map { $0 !== home } == true && !home.machine.processes(named: "map-server").isEmpty
      }
      _ = try player.insist("zeny")
      // The scribes write only positive numbers.
      guard try player.ask("home_write -1") == "-1" else { throw LabError("the player's script could not write") }
      try mesh.unpin(shard)
    }
    try mesh.settle()
  }

  private func withoutNewMapServers(at host: Host, _ body: () throws -> Void) throws {
    let old = host.machine.processes(named: "map-server")
    var isOver = false
    defer { isOver = true }
    game.loop.repeating(every: 0.1) {
      for process in host.machine.processes(named: "map-server") where !old.contains(process) {
        kill(process, isOver ? SIGCONT : SIGSTOP)
      }
      return !isOver
    }
    try body()
  }
}
