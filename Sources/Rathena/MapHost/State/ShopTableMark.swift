import RathenaProtocol
import Wire

/// Says in a shard's state whose shop tables are current. rAthena reopens whatever its tables list, and a host's tables stop
/// following the game when a host with another database serves the shard.
///
/// The entry names the host that has served last if its database is private, and is absent otherwise.
enum ShopTableMark {
  static let key: [UInt8] = Array("@shops".utf8)

  /// Records that this host serves the shard now. Returns whether its tables were current.
  static func claim(_ shard: ShardID, isPrivate: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects) -> Bool {
    let own: [UInt8]? = isPrivate ? written(8) { $0.hostID(mesh.ownHost) } : nil
    guard mesh.entries(of: shard, prefix: key).first(where: { $0.key == key })?.value != own else { return true }
    effects.writes.append((shard, key, own))
    return false
  }
}
