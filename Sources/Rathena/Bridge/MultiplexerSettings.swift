package import RathenaProtocol
import Wire

/// Settings of a bridge's multiplexer.
package struct MultiplexerSettings: Sendable {
  /// Inter-server account (`userid`, `passwd` of map_athena.conf); 23 bytes at most.
  package var user: String
  package var password: String
  /// Known only to this host, and the same after a restart. It keeps stored answers readable when `password` changes.
  package var hostSecret: String?
  package var policy: PolicySettings = PolicySettings()
  /// False: players keep the door of their login, whatever the latency.
  package var prefersNearDoors: Bool = true
  /// Home has failover, so another database can take over and lack every write that has had no answer.
  package var isDatabaseReplicated: Bool = false
  /// Asks home's servers for the SQL errors of each save. Off only where nothing answers an `SQLMarker`.
  package var checksSaves: Bool = false
  package var loginSharing: LoginSharing = .impossible
  /// Random bytes with which doors authenticate their clients' tickets. Nil: doors issue none.
  package var ticketKey: [UInt8]?
  /// Random bytes from which `OnInit` draws, if this bridge starts the game. Nil: it marks no starts.
  package var startSecret: [UInt8]?
  /// What the char-server is told; the same for all bridges.
  package var address = LinkAddress.virtual
  /// A char-server that gets 2,047 maps in one 2afa overruns a buffer; 2,040 were seen to be fine.
  package var mapLimit = 2_040
  /// A stock map-server asks when its link was silent for 60 s. A third of that: two may get lost in a stalled char-server.
  package var keepalive = Nanoseconds.seconds(20)
  /// The link is given up when nothing came for so long, as stock does.
  package var silence = Nanoseconds.seconds(120)
  /// Char-links at once: one map-server per shard and host, and one standby.
  package var streamLimit = 1_024
  /// Kept for the char-server while it is away.
  package var waitingLimit = MultiplexerSettings.usualWaitingLimit
  package static let usualWaitingLimit = 64 << 20
  /// How much of that goes out in one call; the buffer of a call holds 8 MiB.
  package var flushSlice = 2 << 20
  /// Bytes for each host that may wait for the replicas of `@bridge`.
  package var commitLimit: Int = 32 << 20
  /// So long after a save the char-server is asked something, if nothing else was: its answer shows that it has the save.
  package var proofWait = Nanoseconds.seconds(1)
  /// A door's question waits so long for a map-server; the door may ask again.
  package var doorWait = Nanoseconds.seconds(30)
  /// A re-entry that has waited this long for the char-server is served from the cache.
  package var databasePatience: UInt64 = Nanoseconds.milliseconds(500)
  /// How often it is looked at besides what changes.
  package var doorLook = Nanoseconds.seconds(1)
  /// A map-server that stops sends all clients away, and says so to the bridge a moment later, by another way: who is meant
  /// alone hears it when so long nobody else was saved for the last time.
  package var dismissalWait = Nanoseconds.seconds(1)
  /// A login waits at most this long for the end of the same account's session in another game.
  package var exitWait = Nanoseconds.seconds(5)
  /// A shard that was to move gets its next owner within this time, or players go back to where they were.
  package var moveWait = Nanoseconds.seconds(5)
  /// For so long nobody is let in at a reign that ends; if it does not, all goes on. Who has fought is kept by his map-server
  /// for 10 s after he has gone. As long one who was sent away waits for his final save: a stock map-server can hang in its
  /// stop, and is killed after 10 s. A new login waits as long for the final save of the account's last session.
  package var endingWait = Nanoseconds.seconds(15)
  /// After a change of bridge doors say whom they hold. Until then nobody is set offline. Hosts notice a bridge that has lost
  /// its power after up to 20 s, and a player whose door is late would lose his socket.
  package var doorsGrace = Nanoseconds.seconds(30)
  /// So long a door that is out of reach may hold a player: who comes back from there is known.
  package var doorAway = LinkLimits.limbo

  #if MESH_PLANTED_BUGS
    package var planted: DoorBugs = []
  #endif

  package init(user: String, password: String) {
    self.user = user
    self.password = password
  }
}

extension MultiplexerSettings {
  @inline(__always)
  package func breaks(_ bug: DoorBugs) -> Bool {
    #if MESH_PLANTED_BUGS
      planted.contains(bug)
    #else
      false
    #endif
  }
}
