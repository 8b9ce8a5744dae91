import Control
import MeshLab

/// Home is the door and the map host of a `mesh-connect` player. It is destroyed, and then its replacement is cut off.
struct LostDoorTest {
  let game: Game
  let homes: ThreeHomes
  /// The player's own.
  let machine: Machine

  func play() throws {
    let (mesh, home) = (game.mesh, game.mesh.home)
    let shard = try mesh.shard(of: "prontera")
    try mesh.pin(shard, to: home)
    try NetworkPlayers.startConnect(on: [machine], game)
    var server = GameServer(host: "127.0.0.1", port: Rathena.loginPort, packets: game.meshed.server.packets)
    server.staysOnHost = true
    let user = try game.meshed.newAccount(.poor(at: .init("prontera", 156, 100)))
    let player = try Walker(user: user, server: server, at: machine)
    try awaitSteps(of: player, after: "the login")
    for fault in [ThreeHomes.Fault.destroy, .cut] {
      try mesh.settle()
      try game.loop.wait(for: "home's door and a spare", upTo: 60, every: 0.3) {
        try mesh.players().contains { $0.account == player.account && $0.door?.name == home.name } && hasSpare
      }
      try mesh.unpin(shard)
      let survivors = homes.replicas
      let repair = try homes.strike(fault)
      try homes.awaitHome(among: survivors)
      try awaitSteps(of: player, after: fault.rawValue)
      try repair()
      try homes.awaitWhole()
      // The replacement became a bridge after the login, and must know the player all the same.
      if fault == .destroy, mesh.home !== home { try homes.move(to: home) }
      try homes.awaitWhole()
      if fault == .destroy { try showThatClientsFollow(on: shard) }
      try mesh.pin(shard, to: home)
      try awaitSteps(of: player, after: "the repair of \(fault.rawValue)")
    }
    try mesh.unpin(shard)
    _ = try player.leave()
  }

  /// A new bridge sends a player to a nearer door only after it has seen a client follow to another host.
  private func showThatClientsFollow(on shard: String) throws {
    if game.mesh.serving(shard) === game.mesh.home { try game.mesh.move(shard) }
    try game.meshed.newPlayer(.poor(at: .prontera)).logOut()
  }

  private var hasSpare: Bool {
    let lines = Files.text(machine.folder + "/mesh-connect.log").split(separator: "\n")
    return lines.last { $0.contains(", door ") }?.contains("spare ready") == true
  }

  private func awaitSteps(of player: Walker, after event: String) throws {
    let start = LabClock.now
    try game.loop.wait(for: "the player's steps after \(event)", upTo: 120, every: 0.1) {
      player.disconnects > 0 || player.servedAt > start + 1
    }
    guard player.disconnects == 0 else { throw LabError("the player was disconnected after \(event)") }
  }
}
