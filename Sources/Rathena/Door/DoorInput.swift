package import Hashing
package import RathenaProtocol
package import Wire

package enum DoorInput {
  /// For each accepted connection, `Door.admits` comes first.
  case charClient(PlainConnectionID, from: AddressAlias?, side: PlayerSide = .unknown, waits: Bool = false)
  /// The clients that wait at the char door may go on.
  case charServerReady
  /// Answers one of `takeEditQuestions`.
  case editAllowed(account: UInt32)
  case alias(AliasOrder)
  /// `address` is the IPv4 address behind the alias.
  case player(PlainConnectionID, from: AddressAlias?, address: UInt32? = nil, side: PlayerSide = .unknown)
  /// Answers one of `questions`. Nil: there is no map door.
  case chosen(PlainConnectionID, LinkAddress?)
  /// A map host's message about a player stream.
  case stream(PlayerMessage, from: HostID)
  /// An `OutputBundle`, valid during the call only.
  case bundle(UnsafeRawBufferPointer, from: HostID)
  case verdict(door: UInt64, DoorVerdict)
  /// This reign has begun, so earlier reigns of other hosts have ended.
  case reignBegan(Reign)
  /// Disconnects those of `Door.stranded`.
  case dismissStranded
  case bridgeOpened
  case bridgeClosed
  case spares(SpareDoors)
  /// The active world's catalogue for clients.
  case catalogue(version: UInt64, root: Digest)
  /// Answers a `fetch` action. Nil: there is no such object.
  case fetched(PlainConnectionID, ClientObject, [UInt8]?)
  case clientRules(ClientRules, isTableMeasured: Bool)
  case blocks(BlockList)
  /// Comes once a second. `canReport`: the serving bridge understands `CheckReport`.
  case tick(canReport: Bool)
  case linkUp(HostID)
  case linkDown(HostID)
  case placementChanged
  case deadline(Timer)
}

package enum DoorEvent: Sendable {
  /// A client was rejected at the char door.
  case charDoor(CharDoorEnd)
  /// Of a player at the map door, by account.
  case mapDoor(UInt32, MapDoorEvent)
  case mapDoorEnded(UInt32, MapDoorEnd)
  case finding(ClientFinding)
}

/// A player whose socket is at this host's map door.
package struct DoorGuest: Hashable, Sendable {
  package var player: PlayerKey
  /// The reign that serves the player, or did so last.
  package var reign: Reign?
  package var place: DoorPlace?
  package var isServed: Bool
  /// No bridge serves, and the map-server has not answered the client.
  package var awaitsBridge: Bool

  package init(player: PlayerKey, reign: Reign?, place: DoorPlace?, isServed: Bool, awaitsBridge: Bool = false) {
    self.player = player
    self.reign = reign
    self.place = place
    self.isServed = isServed
    self.awaitsBridge = awaitsBridge
  }
}
