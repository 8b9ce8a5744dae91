package import RathenaProtocol
package import Wire

/// A connected player, as far as it matters for the place of its shard.
package struct PlayerOrigin: Hashable, Sendable {
  package let shard: ShardID
  /// As the bridge's own char door saw it.
  package let alias: AddressAlias
  /// The door of a player who would not change to one beside the shard's next owner.
  package let fixedDoor: HostID?

  package init(shard: ShardID, alias: AddressAlias, fixedDoor: HostID? = nil) {
    (self.shard, self.alias, self.fixedDoor) = (shard, alias, fixedDoor)
  }
}

extension DoorChoice {
  /// Omits those who logged in at an earlier bridge.
  var origins: [PlayerOrigin] {
    multiplexer.presence.sorted.compactMap { row in
      let account = row.player.account
      guard let door = multiplexer.scene.sessions.door(of: account), let alias = arrivals.source(of: account) else {
        return nil
      }
      return PlayerOrigin(shard: row.reign.shard, alias: alias, fixedDoor: followsOwner(account) ? nil : door.host)
    }
  }
}
