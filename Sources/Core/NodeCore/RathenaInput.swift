package import RathenaBridge
package import RathenaDoor
package import RathenaFirewall
package import RathenaMapHost
package import RathenaProtocol
package import Wire

/// The roles of this node, from its configuration and certificate.
package struct RathenaDuties: Sendable {
  package var runsMapServers: Bool = false
  package var queueLimits: HostQueueLimits = HostQueueLimits()
  /// Set on a bridge.
  package var bridge: MultiplexerSettings?
  package var isDoor: Bool = false
  /// The most players at the map door.
  package var doorLimit: Int = 0
  /// Hosts up to this trust class are told their players' addresses.
  package var addressTrustClass: UInt8 = 0
  package var doors: MapDoorSettings = MapDoorSettings()
  /// See `Door.Settings.secret`.
  package var doorSecret: [UInt8]?
  /// Overrides the client date of the world's build profile.
  package var clientDate: Int?
  /// No other host can use the database of this host's map-servers.
  package var hasPrivateDatabase: Bool = false
  /// The state that replaces the mesh's own: a backup's, or an empty one after plain rAthena has run. Nil again once the
  /// bridge has ended its `FreshStart`.
  package var freshStart: SavedGame?

  package init() {}
}

/// Who has connected to a listener of this node.
package enum RathenaGuest: Hashable, Sendable {
  case mapServer(ShardID, ProcessNumber)
  case playLink(ShardID, ProcessNumber)
  case charClient
  case player
}

/// What the shell tells the rAthena roles. Bytes are valid during the call only.
package enum RathenaInput {
  /// Comes once, before any other input.
  case begin(RathenaDuties)
  case accepted(PlainConnectionID, RathenaGuest, from: Endpoint? = nil)
  case opened(PlainConnectionID)
  case received(PlainConnectionID, UnsafeRawBufferPointer)
  /// Also for a connection that could not be opened.
  case closed(PlainConnectionID)
  /// The shard's map-server has ended, and this host is not starting another one.
  case mapServerGone(ShardID, hasCrashed: Bool = false)
  /// This node is about to stop, so its players should move to other doors. See `Node.playersToMove`.
  case closeDoor
  /// Disconnects the players whose sessions would end with this node, so that its map-servers log them out.
  case dismissPlayers
  /// The operator returns to plain rAthena. See `GameClosure`.
  case closeGame
  /// Comes once a second. See `BridgeInput.maintenance`.
  case maintenance(StopPhase?, start: UInt64)
  /// The serving bridge shows this text to all players.
  case announce(String)
  /// This node is about to stop its map-servers.
  case ending
  /// The shard's map-server is to be emptied of players, stopped and replaced.
  case empty(ShardID)
  /// The shard's map-server is to reload scripts.
  case reload(ShardID, ReloadRequest)
  /// These two are described in `MapHostInput`.
  case handOver(ShardID)
  case inherit(ShardJoin, [MapRecordChange])
  /// Kills the map-server that `drillTarget` has named.
  case drill(Reign)
  case firewall(FirewallInput)
  case clientRules(ClientRules)
  /// The key of `AddressAlias`. It comes before the first player.
  case aliasSecret([UInt8])
  /// The operator's order to the serving bridge.
  case block(BlockOrder)
  case keptSaves(KeptSaveOrder)
  /// Comes once a second.
  case site(DoorSite)
  /// The shell has tried a TCP connection to one of `Node.doorsToProbe`.
  case probed(LinkAddress, isOpen: Bool)
  /// Once a second. See `GameHealth`.
  case checkHealth
  /// These five are described in `BridgeInput`.
  case tableMark(TableMark?)
  case beginCut(UInt64)
  case endCut(UInt64)
  case checkDatabase
  /// See `BridgeInput.homeMoves`.
  case homeMoves(within: UInt64)
  case database(DatabaseState)
  /// See `MultiplexerInput.storedMail`.
  case storedMail([MailStamp]?)
  /// For the shell of another home host; at most `CharLinkMessage.requestLimit` bytes. Dropped without a link, and lost
  /// with one.
  case toHome(HostID, [UInt8])
  /// Answers a `fetch` action. Nil: there is no such object.
  case fetched(PlainConnectionID, ClientObject, [UInt8]?)
  /// For the shell of the serving bridge; at most `CharLinkMessage.requestLimit` bytes. Dropped unless `canSendRequest`,
  /// and lost with a link, so the sender repeats it until a reply comes.
  case request(topic: Topic, [UInt8])
  /// The same for one bridge, which takes only `Topic.standbyLogRows` unless it serves.
  case toBridge(HostID, topic: Topic, [UInt8])
  case reply(topic: Topic, to: HostID, [UInt8])
}

package enum RathenaEvent: Sendable {
  case door(DoorEvent)
  case mapHost(MapHostEvent)
  case bridge(BridgeEvent)
  /// The count of state entries that could not be kept has reached a power of two.
  case notKept(UInt64)
  /// A host has overrun a queue, so its link is broken off.
  case hostTooSlow(HostID)
  /// The count of messages refused for lack of a role has reached a power of two. The host sent the latest.
  case missingRole(HostID, Roles, count: UInt64)
  case reply(topic: Topic, [UInt8])
  /// From a class 0 host with the roles `bridge` and `home`, or an answer to one.
  case fromHome(HostID, [UInt8])
  /// This bridge has closed the game.
  case gameClosed(by: HostID)
}

/// The state of the rAthena roles, for status reports.
package struct RathenaSight {
  /// The serving bridge, as far as this host knows.
  package var bridge: HostID?
  /// This host is the serving bridge.
  package var isActive: Bool = false
  package var multiplexer: Multiplexer?
  package var runsMapServers: Bool = false
  package var isBridgeReached: Bool = false
  package var links: [LinkSight] = []
  package var frameCounts: FrameCounts = FrameCounts()
  /// Reigns of this host without a linked map-server.
  package var unserved: [Reign] = []
  /// Saves in the outbox.
  package var saves: [(reign: Reign, count: Int, bytes: Int)] = []
  package var savesCounted: SaveOutboxCounters = SaveOutboxCounters()
  /// Messages refused because the sender's certificate lacks the role.
  package var roleRefusals: UInt64 = 0

  package init() {}
}
