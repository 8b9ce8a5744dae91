import MeshLab
import Wire
import WorldData

/// Causes one fault at a time, and repairs what an operator would repair.
final class Saboteur {
  enum Fault: String, CaseIterable {
    case move, kill, deploy
    case hostPower = "host-power"
    case homePower = "home-power"
  }

  private static let path: String = "npc/edition.txt"
  static let content: SceneContent = SceneContent(files: [
    path: script(0), "conf/import/map_conf.txt": "\nnpc: \(path)\n",
  ])
  /// The longest time without power, in seconds. Short outages end before the failover, and long ones after it.
  private static let outage: Double = 15

  private let game: Game
  private var chance: Chance
  /// The shards with players, and the hosts besides home, that faults may hit.
  private var shards: [String]
  private var hosts: [Host]
  private var edition: Int = 0
  private var mesh: Mesh { game.mesh }

  init(_ game: Game, shards: [String], seed: UInt64) {
    (self.game, self.shards, hosts, chance) = (game, shards, Array(game.mesh.hosts.dropFirst()), Chance(seed: seed))
  }

  private static func script(_ edition: Int) -> String {
    "-\tscript\tEdition\t-1,{\nOnInit:\n\t.edition = \(edition);\n\tend;\n}\n"
  }

  /// Keeps one node and one map-server with players out of all later faults, because a restart would hide a leak.
  func spare() throws -> (host: Host, shard: String) {
    let (host, shard) = (hosts.removeLast(), shards.removeLast())
    try mesh.pin(shard, to: host)
    try mesh.settle()
    return (host, shard)
  }

  /// Returns when the fault struck, once the mesh has settled again.
  ///
  /// - Parameter chosen: the shard that is hit, instead of a random one.
  func cause(_ fault: Fault, on chosen: String? = nil) throws -> Double {
    let shard = chosen ?? shards[chance.below(shards.count)]
    var time = LabClock.now
    switch fault {
    case .move: try mesh.move(shard)
    case .kill:
      let process = try mesh.mapServer(of: shard)
      try mesh.killMapServer(of: shard)
      time = LabClock.now
      try mesh.wait(for: "a successor for \(shard)") { (try? mesh.mapServer(of: shard)).map { $0 != process } ?? false }
    case .deploy:
      edition += 1
      try mesh.rathena.tree.replace(Saboteur.path, with: Saboteur.script(edition))
      _ = try mesh.deploy().demand("mesh-ctl deploy")
    case .hostPower, .homePower:
      let owners = shards.compactMap(mesh.serving)
      let busy = hosts.filter { host in owners.contains { $0 === host } }
      let host =
        fault == .homePower ? mesh.home : (busy.isEmpty ? hosts : busy).randomElement(using: &chance) ?? mesh.home
      if fault == .hostPower, busy.isEmpty {
        try mesh.move(shard, to: host)
        try mesh.settle()
      }
      time = LabClock.now
      try host.machine.powerOff()
      try game.loop.run(for: Saboteur.outage * chance.unit())
      try mesh.boot(host)
    }
    try mesh.settle()
    return time
  }
}
