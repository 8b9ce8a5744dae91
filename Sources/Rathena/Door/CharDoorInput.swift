package import RathenaProtocol
package import Wire

/// Everything that can happen to one client's connection at the char door. Bytes are valid during the call only.
package enum CharDoorInput {
  case client(UnsafeRawBufferPointer)
  case clientClosed
  /// The connection that `opensServer` asked for is there.
  case serverOpened
  case server(UnsafeRawBufferPointer)
  /// It is gone, or could not be made.
  case serverClosed
  /// Answer to `asksForDoor`; nil: there is none.
  case door(LinkAddress?)
}

/// What a call into the char door wants done. The caller empties it after each call.
package struct CharDoorEffects {
  package let buffer: MessageBuffer
  /// A connection of this client's own to the char-server; asked for once, never shared, never used again.
  package var opensServer = false
  package var toServer: [MessageRange] = []
  package var toClient: [MessageRange] = []
  package var asksForDoor: CharDoorQuestion?
  /// Both sides, when what is above has been written.
  package var closes: CharDoorEnd?

  package init(buffer: MessageBuffer) { self.buffer = buffer }

  package mutating func removeAll() {
    buffer.removeAll()
    opensServer = false
    toServer.clear()
    toClient.clear()
    asksForDoor = nil
    closes = nil
  }
}

/// A player has chosen a character: where is he sent?
package struct CharDoorQuestion: Hashable, Sendable {
  package let player: PlayerKey
  /// Nil for a name that is none.
  package let map: LinkMapName?
}

package enum CharDoorEnd: Hashable, Sendable {
  case clientClosed
  case serverClosed
  /// Its first packet was another one than 0065: it would kill a stock char-server.
  case wrongFirstPacket
  /// More than a client sends before the char-server is there, or more came from the char-server than is held.
  case tooMuch
  case noDoor
  /// The client has waited in vain for the end of a takeover.
  case noCharServer
  /// An edit of a character has waited in vain for the account's saves.
  case unsettledSaves
}

package struct CharDoorCounters: Hashable, Sendable {
  package var toServer: UInt64 = 0
  package var toClient: UInt64 = 0
  package var rewritten: UInt64 = 0

  package init() {}
}
