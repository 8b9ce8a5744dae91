import Control
import GameFiles
import Hashing
import KeyStore
import NodeRuntime
import RathenaTree
import SecureChannel
import Testing
import Wire
import WorldData

/// `mesh-ctl deploy` of a tiny tree. Most deploys change one script, and the others also a setting.
final class DeployCommands: Activity {
  private unowned let world: ServiceWorld
  private let workspace: String
  private var releases: [Release] = []
  private var rules: TreeListing?

  init(_ world: ServiceWorld) {
    self.world = world
    workspace = world.folder.path + "/workspace"
    let files = [
      "map-server": "#!/bin/sh\n", "conf/map_athena.conf": "npc: npc/a.txt\n", "conf/inter_athena.conf": "",
      "conf/battle_athena.conf": "base_exp_rate: 100\n", "sql-files/main.sql": "DO 1;\n",
    ]
    for (path, text) in files { world.folder.write("workspace/" + path, text) }
  }

  func command() throws {
    guard let node = world.home.bridge else { return }
    let version = try publish(at: node)
    var reply: GameFilesReply?
    let isDone = world.time.poll(forSeconds: 12) {
      reply = try? SimulatedClient.ask(GameFilesRequest(), at: node.machine, in: world).get()
      return reply?.isSource == true && reply?.hosts.allSatisfy { $0.world >= version && $0.release >= version } == true
    }
    guard isDone, let hosts = reply?.hosts else { return world.time.note("the deploy has not ended") }
    world.time.note("deployed on \(hosts.map(\.host.shown))")
    world.counts["deploy", default: 0] += 1
    for machine in world.machines where hosts.contains(where: { $0.host.name == machine.name }) {
      guard !serves(machine, version) else { continue }
      throw Violation(.falseDeploy, "\(machine.name) is counted, but does not serve version \(version)")
    }
  }

  func checkSettled() throws {
    guard let version = world.machines.compactMap({ $0.worlds.newest?.mark.version }).max() else { return }
    let behind = world.machines.filter { !serves($0, version) }
    guard !behind.isEmpty else { return }
    // Hosts fetch only from the bridge. One that has taken over without all files asks for another deploy.
    if let bridge = world.home.bridge, !serves(bridge.machine, version),
      bridge.warnings.contains(where: { $0.sentence.contains("run `mesh-ctl deploy` at home") })
    {
      world.counts["deploy that must be repeated", default: 0] += 1
      try command()
    }
    throw Violation(.differentFiles, "\(behind.map(\.name)) do not serve version \(version)")
  }

  /// By the files on its disk.
  private func serves(_ machine: SimulatedMachine, _ version: UInt64) -> Bool {
    let release = releases[Int(version) - 1]
    return machine.worlds.state.active?.version == release.version
      && SimulatedTree.read(machine.tree)?.rules?.digest == release.rules
  }

  private func store(of machine: SimulatedMachine) -> ReleaseStore {
    ReleaseStore(dataFolder: NodeFolder(machine.folder).data, network: world.network.network.id) { _, _, _ in true }
  }

  private func publish(at node: SimulatedNode) throws -> UInt64 {
    let version = UInt64(releases.count + 1)
    world.time.note("deploy of version \(version) at \(node.machine.name)")
    world.folder.write("workspace/npc/a.txt", "mes \"\(version)\";\n")
    if world.time.chance.happens(0.3) {
      world.folder.write("workspace/conf/battle_athena.conf", "base_exp_rate: \(100 + version)\n")
    }
    let (network, signer) = (world.network.network, world.network.signer)
    let store = self.store(of: node.machine)
    let deployed = releases.last.flatMap { try? store.release($0.version) }?.release
    let draft = try ReleaseDraft(
      RuleExport(of: workspace, interConfiguration: ""), of: workspace, after: deployed, in: store,
      memo: FileMemo(entries: [:], now: 0))
    let release = try draft.store(
      in: store, network: network.id, version: version, after: deployed,
      changes: rules.map { draft.rules.differences(from: $0, limit: .max) } ?? [])
    try store.add(SignedRelease(release, keyID: signer.key.id) { signer.sign(domain: SignedRelease.domain, $0) })
    releases.append(release)
    rules = draft.rules
    let loaded: Result<GameFilesReply, Fault> = SimulatedClient.ask(
      LoadFilesRequest(version: version), at: node.machine, in: world)
    if case .success = loaded { SimulatedWorlds(world: world).publish(try document(version), at: node) }
    return version
  }

  private func document(_ version: UInt64) throws -> SignedWorld {
    var settings = WorldSettings()
    settings.ownersTrustClass = 1
    let map = WorldMap(
      name: try #require(MapName("prontera")), size: try #require(MapSize(width: 10, height: 10)),
      address: Digest(ofFile: [1]))
    let shard = WorldShard(name: try #require(ShardName("prontera")), maps: [0])
    return try SignedWorld(
      unsigned: World(
        network: world.network.network.id, version: version, notBefore: 1, expiry: .max,
        salt: [UInt8](repeating: 1, count: World.saltSize), voters: [WorldVoter(host: world.machines[0].id, store: 1)],
        settings: settings, tree: SimulatedTree.read(workspace), maps: [map], shards: [shard]))
  }
}
