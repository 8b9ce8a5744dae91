import MeshLab
import RathenaTree
import ScriptAnalysis
import WorldData

/// The maps and instances of a tour.
struct TourRoute {
  struct Stop {
    let map: String
    let shard: String
    let flags: Set<String>
  }

  /// Every map that is not an instance template. Shards alternate, so that most steps change the map-server.
  let stops: [Stop]
  let shards: [String]
  let instances: [String]
  /// Lengths of the packets that the build sends to clients.
  let packets: [UInt16: Int16]

  init(world: World, tree: String) throws {
    guard let profile = world.tree?.profile else { throw LabError("the world has no build profile") }
    let folder = TreeFolder(root: tree, sizeLimit: ScriptSource.fileSizeLimit)
    let flags = try LoadedScripts(isRenewal: profile.isRenewal, read: folder.read).mapFlags
    let templates = Set(world.instanceTemplates)
    let spread = world.shards.flatMap { shard -> [(progress: Double, stop: Stop)] in
      let maps = shard.maps.map { world.maps[$0].name }.filter { !templates.contains($0) }
      return maps.enumerated().map { index, map in
        (Double(index) / Double(maps.count), Stop(map: map.text, shard: shard.name.text, flags: flags[map] ?? []))
      }
    }
    stops = spread.sorted { $0.progress < $1.progress }.map(\.stop)
    shards = world.shards.map(\.name.text)
    instances = try InstanceDatabase(isRenewal: profile.isRenewal, read: folder.read).names
    packets = profile.toClient
  }
}
