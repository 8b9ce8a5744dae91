import GameFiles
package import RathenaMapHost
package import WorldData

extension MapServerWish {
  /// Of a shard of the active world.
  package init(_ shard: WorldShard, of world: World, isOwner: Bool, isHeld: Bool) {
    self.init(
      shard: shard.id, name: shard.name.text, maps: world.loadedMaps(of: shard), isOwner: isOwner, isHeld: isHeld)
  }
}
