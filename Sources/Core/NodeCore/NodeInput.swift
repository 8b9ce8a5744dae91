package import Gossip
package import MapShard
package import SecureChannel
package import Wire
package import WorldData

/// Everything that can happen to a node. Bytes are valid during the call only.
package enum NodeInput {
  /// One UDP datagram; opened in place.
  case datagram(UnsafeMutableRawBufferPointer, from: Endpoint)
  case deadline(Timer)
  /// The loop was late by so many nanoseconds (>= 250 ms).
  case stall(UInt64)

  case accepted(ConnectionID, from: Endpoint)
  case connected(ConnectionID)
  case received(ConnectionID, UnsafeRawBufferPointer)
  case drained(ConnectionID)
  case closed(ConnectionID)

  case persisted(token: UInt64)
  case persistFailed(token: UInt64)

  /// What the disk did of the log's jobs.
  case log(LogInput)
  /// What the disk did of worlds, the rAthena tree, the operator's commands.
  case world(WorldInput)
  /// The objects that a serve asked for, as one batch; `nil`: none could be read.
  case objects([UInt8]?, to: HostID)

  case rathena(RathenaInput)

  case command(NodeCommand)
}

package enum NodeCommand {
  /// Begin a life and join through these peers; with none the host is alone until somebody joins it.
  case start(peers: [KnownPeer])
  /// Further peers, e.g. after names were looked up again.
  case introduce([KnownPeer])
  /// Say goodbye; the event `.membership(.leaveFinished)` follows.
  case leave
  case setLoad(LoadRecord)
  /// The endpoint to advertise, when the configuration names one.
  case setEndpoint(Endpoint)
  /// The kinds of addresses that this machine has now.
  case reach(ReachSet)
  /// This host has signed new facts about itself.
  case metadataChanged(version: UInt64)
  /// Refreshes `Membership.sourceAddress`.
  case askForSourceAddress
  /// An operator's revocation.
  case revoke([UInt8])
  /// Asks a host with whom a session stands for its wall clock, in datagrams of full size;
  /// `.channel(.surveyed)` follows when they pass.
  case survey(HostID)
  /// Sends a host 4 MiB without a meaning; `.transferEnded(.speedTest, …)` follows.
  case testSpeed(HostID)
  /// A renewed certificate (320 bytes) for this host or, when it is another's, to be brought to it.
  case renew([UInt8])
  /// As `renew`, for a host whose certificate has expired and that gossip may have forgotten.
  case readmit([UInt8], KnownPeer)
  /// On a class 0 host, at the start and after each change.
  case shardSecrets(ShardSecrets)
  case shards(ShardCommand)
  case steward(StewardCommand)
}

/// A peer that can be reached without asking anybody: its keys and where it was last.
package struct KnownPeer: Hashable, Sendable {
  package var key: HostKey
  package var host: HostID
  package var endpoint: Endpoint

  package init(key: HostKey, host: HostID, endpoint: Endpoint) {
    self.key = key
    self.host = host
    self.endpoint = endpoint
  }
}
