package import RathenaFirewall
package import RathenaProtocol
package import Wire

/// The char-link of one map-server, as the caller numbers it; never used twice.
package struct StreamID: Hashable, Comparable, Sendable, CustomStringConvertible {
  package let rawValue: UInt64

  package init(_ rawValue: UInt64) { self.rawValue = rawValue }

  package var description: String { String(rawValue) }

  package static func < (left: StreamID, right: StreamID) -> Bool { left.rawValue < right.rawValue }
}

/// A shard as the world has it.
package struct ServedShard: Hashable, Sendable {
  package let shard: ShardID
  package let maps: [LinkMapName]
  /// Those of `maps` that exist only to be copied into instances, besides the ones named like `1@tower`.
  package let templates: [LinkMapName]
  /// Set for a shard that has left the world. It serves its maps until this one has a map-server with them.
  package let heir: ShardID?

  package init(shard: ShardID, maps: [LinkMapName], templates: [LinkMapName] = [], heir: ShardID? = nil) {
    self.heir = heir
    self.templates = templates
    self.shard = shard
    self.maps = maps
  }
}

/// Everything that can happen to a bridge's multiplexer. Bytes are valid during the call only.
package enum MultiplexerInput {
  /// This bridge serves (it owns `@bridge`), or holds its slot at the char-server and serves nobody.
  case active(Bool)
  /// All shards of the active world. Replaces what was known.
  case world([ServedShard])
  /// Of the world's rAthena build.
  case dialect(LinkDialect)
  case worldRules(WorldRules)
  /// Comes before any message of the host. A host that was never described counts as class 2.
  case host(HostID, trustClass: UInt8)
  /// What the register says of a shard; nil: nobody owns it.
  case owner(ShardID, Reign?)
  /// The map-server of this reign is gone for good, though the reign goes on: it will start anew or elsewhere.
  case gone(Reign)
  /// The shard is about to go to another host, and players have had their time to go there, or its map-server is gone: who
  /// still comes waits for that one.
  case ending(Reign)
  /// Rows of a presence table that a bridge before this one has kept.
  case restore([PresenceRow])
  /// Any other entry that a bridge before this one has kept; comes before the rows.
  case inherit(StateEntry)
  /// A stored answer that is forged, or that another bridge has written under another password.
  case unverifiedAnswer(number: UInt64, character: UInt32)
  /// What a bridge before this one knew of logins; comes before the rows.
  case restoreLogins([KnownLogin])

  /// A char door has sent a player to a map door (`CharDoorQuestion`): he will ask for this map.
  /// `isExposed`: that door is not of class 0.
  case chosen(PlayerKey, LinkMapName, isExposed: Bool = false)
  /// What a map door says. Who has his socket there outlives his map-server.
  case door(DoorID, DoorReport)
  /// A host with doors is dead, and all its clients have lost their sockets.
  case doorsGone(HostID)
  /// Every door is to close its client. The map-servers then log the players out.
  case closeGame
  /// Undoes `closeGame` and `stopMerging`.
  case openGame
  /// Repeated until the game starts, which is nil. See `GameStop`.
  case stopPhase(StopPhase?)
  /// A text for all players.
  case announce([UInt8])
  /// The client has not reached the map door to which it was sent. It may still come, or log in again.
  case notArrived(PlayerKey)
  /// A client has left this door for another, and its host is dead. The link to it may still be up.
  case doorLost(DoorID)
  /// The player is to leave the map-server, in order to re-enter through another door.
  case vacate(DoorID, atOnce: Bool)
  /// Answers a `DoorQuestion`. Nil: the player stays at this door.
  case nextDoor(DoorID, DoorAddress?)

  /// The bridge has stood still for so many nanoseconds, which count against nobody.
  case stall(UInt64)
  /// The bridge pauses, and another one may begin to write.
  case fence
  /// Whether no other host has the role of a bridge.
  case onlyBridge(Bool)
  case start(GameStart)
  /// Whether a class 0 host that owns a shard has no link to this bridge.
  case ownerCutOff(Bool)
  /// The replicas have all changes up to this `MultiplexerEffects.commitTicket`, or their log has refused one.
  case committed(ticket: UInt64, isRefused: Bool = false)

  case upstreamOpened
  /// Bytes of the char-server, as they came.
  case upstream(UnsafeRawBufferPointer)
  case upstreamClosed
  /// Follows `upstreamOpened`. The char-server may not have noticed that its connection to the database is lost.
  case databaseMayHaveRestarted
  /// Before each link is ready: the newest mail that the database has, or nil while that is unknown. In a replicated database,
  /// attachments that no map-server has acknowledged are back in their mails by now.
  case storedMail([MailStamp]?)
  /// Once a second. See `ServerProbe`.
  case probeServers
  /// The link must end. The char-server may have sent these last bytes while its database accepted no writes.
  case upstreamAbandoned(UnsafeRawBufferPointer)

  /// A host begins anew: its streams are closed, and it hands in every save that it was not told as taken.
  case hostBegins(HostID)
  /// A map-server of a host has begun its char-link, for its host's reign or as a warm standby before it. `door` is where
  /// clients of its shard are sent. It follows its host into later reigns.
  case streamOpened(StreamID, Reign, process: ProcessNumber, door: LinkAddress)
  /// Precedes the map-server's admission. `isLogged` is false while the shard's log does not take its state.
  case streamExtended(StreamID, isLogged: Bool)
  case relay(RelayMessage, StreamID)
  /// One whole frame, sent in that reign. `sequence` rises within a reign; whatever is not above the last one has been
  /// handled before. 0: not numbered (`Command.isNumbered`).
  case frame(UnsafeRawBufferPointer, StreamID, Epoch, sequence: UInt64)
  /// A save that a host's outbox has kept of an earlier reign of a shard that it owns now, under the reign and sequence that
  /// it was logged with; rising within a reign. The caller has checked that the sender is the owner.
  case leftSave(UnsafeRawBufferPointer, Reign, sequence: UInt64)
  /// The owner has handed in all that was left when its reign began; only now its map-server is let in. Said once in a
  /// reign, and again to each bridge.
  case caughtUp(Reign)
  /// The link is gone. Its players are still where they were (see `gone` and `owner`).
  case streamClosed(StreamID)

  /// This bridge is about to stop, so no save may wait any more, and no guild-bound items may be taken.
  case stopMerging
  /// The char-server is to get and confirm everything that has come so far. See `GameCut`.
  case sync

  case keptSaves(KeptSaveOrder)
  /// A client at the char door waits for `Multiplexer.mayEdit`.
  case editWanted(account: UInt32)
  case firewall(FirewallInput)
  case deadline(Timer)
}
