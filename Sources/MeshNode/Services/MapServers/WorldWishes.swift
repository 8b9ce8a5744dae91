package import RathenaMapHost
package import WorldData

extension MapServerWish {
  /// Of a shard of the active world. An instance is made from maps of the map-server on which its entrance is, and nobody
  /// knows which that is: so each has those of all.
  package init(_ shard: WorldShard, of world: World, isOwner: Bool, isHeld: Bool) {
    let own = shard.maps.map { world.maps[$0].name }
    let known = Set(own)
    let others = world.instanceTemplates.filter { !known.contains($0) }
    self.init(
      shard: shard.id, name: shard.name.text, maps: (own + others).map(\.text), isOwner: isOwner, isHeld: isHeld)
  }
}
