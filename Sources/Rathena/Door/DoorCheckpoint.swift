package import RathenaProtocol

/// The state of a `MapDoor` from which another door can continue the session.
package struct DoorCheckpoint: Hashable, Sendable {
  /// The reign that serves the player, or did so last.
  package var reign: Reign
  package var place: DoorPlace
  package var isDead: Bool = false
  /// False while the player waits for a map-server.
  package var isServed: Bool = true
  package var isLoading: Bool = false
  package var isRepeatingLogin: Bool = false

  package init(reign: Reign, place: DoorPlace) {
    self.reign = reign
    self.place = place
  }
}

/// A session that was at another door.
package struct ResumedSession: Hashable, Sendable {
  package var door: DoorID
  /// The client's first packet.
  package var first: [UInt8]
  package var checkpoint: DoorCheckpoint
  /// The map-server's clock.
  package var tick: UInt32

  package init(door: DoorID, first: [UInt8], checkpoint: DoorCheckpoint, tick: UInt32) {
    self.door = door
    self.first = first
    self.checkpoint = checkpoint
    self.tick = tick
  }
}
