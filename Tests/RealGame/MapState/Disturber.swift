import Control
import Glibc
import MeshLab

/// Causes each `Disturbance` on a mesh of three hosts. It hits all shards at once, and never home.
final class Disturber: ParityDisturber {
  private let mesh: Mesh
  /// Placement distrusts a host for a while after its return.
  private var lastKilled: Host?

  init(_ mesh: Mesh) { self.mesh = mesh }

  private func shards() throws -> [String] { try mesh.shards().map(\.name) }

  /// Boots hosts that are off. Waits until one host other than home serves all shards, and the mesh has settled.
  /// Returns whether a shard had to move.
  @discardableResult
  func settle() throws -> Bool {
    for host in mesh.hosts where host.node == nil {
      try mesh.boot(host)
      lastKilled = host
    }
    try mesh.settle()
    let owners = try shards().compactMap(mesh.serving)
    let target = owners.first { $0 !== mesh.home } ?? mesh.hosts[lastKilled === mesh.hosts[1] ? 2 : 1]
    try gather(on: target)
    return owners.contains { $0 !== target }
  }

  private func gather(on host: Host) throws {
    for shard in try shards() { try mesh.move(shard, to: host) }
    try mesh.settle()
  }

  /// Returns the action that causes the disturbance, so that all look-ups are done before the scenes' last moment.
  /// The action of a brief disturbance may run on another thread.
  func plan(_ disturbance: Disturbance, editedScript: String = "") throws -> () throws -> Void {
    let (mesh, shards) = (mesh, try shards())
    switch disturbance {
    case .kill:
      let processes = try shards.map(mesh.mapServer)
      return { for process in processes { kill(process, SIGKILL) } }
    case .killHost:
      guard let owner = mesh.serving(shards[0]) else { throw LabError("\(shards[0]) has no map-server") }
      return owner.machine.powerOff
    case .move: return { for shard in shards { try mesh.move(shard) } }
    case .newWorld:
      return {
        try mesh.rathena.tree.replaceAddedScript(with: editedScript)
        _ = try mesh.deploy(["--replace"]).demand("mesh-ctl deploy")
      }
    case .restart:
      return {
        try Host.stopNodes(of: mesh.hosts)
        for host in mesh.hosts { try host.startNode() }
        try mesh.wait(for: "map-servers after the restart") { shards.allSatisfy { mesh.serving($0) != nil } }
      }
    case .drainDoor, .stopDoor, .drainOwner, .killDrained:
      let door = mesh.hosts[2]
      try gatherPlayers(at: door)
      try gather(on: disturbance == .drainOwner || disturbance == .killDrained ? door : mesh.hosts[1])
      let processes = try shards.map(mesh.mapServer)
      return { try self.close(door, by: disturbance, mapServers: processes) }
    }
  }

  func diagnose(_ players: [GameClient]) throws -> [String] {
    try (players.map { ["player", "\($0.account)"] } + [["bridge", "frames"]]).map { try mesh.home.run($0).output }
  }

  private func gatherPlayers(at door: Host) throws {
    // A player may pass through one of these on the way.
    let others = mesh.hosts.filter { $0 !== door }
    for host in others { try mesh.drain(host, waits: false) }
    try mesh.wait(for: "all players at \(door.name)") {
      try others.allSatisfy { try mesh.playerCount(atDoorOf: $0) == 0 }
    }
    for host in others { try mesh.undrain(host) }
    try mesh.settle()
  }

  private func close(_ door: Host, by disturbance: Disturbance, mapServers: [pid_t]) throws {
    if disturbance == .stopDoor { return try Host.stopNodes(of: [door]) }
    if disturbance == .killDrained {
      // A frozen map-server can neither hand over its players nor stop in good order.
      for process in mapServers { kill(process, SIGSTOP) }
      try mesh.drain(door, waits: false)
      // Doors make their offers once a second.
      let end = LabClock.now + 2
      try mesh.wait(for: "the doors' offers") { LabClock.now >= end }
      for process in mapServers { kill(process, SIGKILL) }
    }
    try mesh.drain(door, waits: true)
    guard try mesh.playerCount(atDoorOf: door) == 0 else { throw LabError("the drain has left players at the door") }
    try mesh.undrain(door)
  }
}
