package import Gossip
package import MapShard
package import RathenaProtocol
package import SecureChannel
package import Wire
package import WorldData

/// What one turn of a node wants done: filled by any number of `Node.handle` calls, carried out by the shell, then
/// emptied by `removeAll`.
package struct NodeEffects {
  /// Something to make durable; nothing that depends on it leaves before `.persisted(token)` comes in.
  package struct Persist: Sendable {
    package enum Content: Sendable {
      /// The life of this node, from membership.
      case generation(UInt64)
      /// The peers to join through after a restart.
      case peers([KnownPeer])
      case revocation([UInt8])
      /// Floor of our handshake labels.
      case labelFloor(UInt64)
      /// Our own renewed certificate.
      case certificate([UInt8])
    }

    package var token: UInt64
    package var content: Content
  }

  package let buffer: MessageBuffer
  package var deadlines: [Deadline] = []
  package var persists: [Persist] = []
  package var events: [NodeEvent] = []
  /// Of the log: at most one job of a lane is in flight.
  package var jobs: [DiskJob] = []
  package var fetched: [(request: UInt64, content: Result<ShardContent, SnapshotRefusal>)] = []

  /// Answers to those who asked something of shards.
  package var worldPersists: [WorldEffects.Persist] { worlds.persists }
  package var serves: [WorldEffects.Serve] { worlds.serves }
  package var worldReplies: [(request: UInt64, reply: WorldOutcome)] { worlds.replies }
  package var replies: [(request: UInt64, reply: ShardReply)] { shards.replies }

  /// Towards the rAthena beside this node.
  package var rathena = RathenaEffects()

  package internal(set) var channel: ChannelEffects
  var membership: MembershipEffects
  package internal(set) var shards: ShardEffects
  package internal(set) var worlds: WorldEffects

  package init(buffer: MessageBuffer = MessageBuffer()) {
    self.buffer = buffer
    channel = ChannelEffects(buffer: buffer)
    membership = MembershipEffects(buffer: buffer)
    shards = ShardEffects(buffer: buffer)
    worlds = WorldEffects(buffer: buffer)
  }

  /// Datagrams to put on the wire as they are.
  package var sends: [ChannelEffects.Send] { channel.sends }
  package var connections: [ChannelEffects.ConnectionAction] { channel.connections }

  /// Nothing for the shell to do.
  package var isEmpty: Bool {
    sends.isEmpty && connections.isEmpty && deadlines.isEmpty && persists.isEmpty && events.isEmpty && jobs.isEmpty
      && replies.isEmpty && worldPersists.isEmpty && serves.isEmpty && worldReplies.isEmpty && fetched.isEmpty
      && rathena.actions.isEmpty
  }

  package mutating func removeAll() {
    deadlines.clear()
    persists.clear()
    events.clear()
    jobs.clear()
    fetched.clear()
    channel.removeAll()
    membership.removeAll()
    shards.removeAll()
    worlds.removeAll()
    rathena.removeAll()
    buffer.removeAll()
  }
}

/// What a node tells its shell: for logs, the event stream and exit codes.
package enum NodeEvent: Sendable {
  case membership(MembershipEvent)
  case channel(ChannelEvent)
  case shard(ShardEvent)
  case log(LogEvent)
  /// The steward has told, or decided, something new of shards.
  case directoryChanged
  /// The steward has told what it sees.
  case stewardSeen
  /// This host has got the keys of a shard that it owns.
  case shardUnlocked
  /// An owner has replaced all plain values of the shard. It belongs into `ShardSecrets.sealedShards`.
  case shardSealed(ShardID)
  case world(WorldEvent)
  case rathena(RathenaEvent)
  /// A renewed certificate for this host is in use and spread.
  case certificateRenewed(notAfter: UInt64)
  /// A certificate came that is not for this host, not newer, or not valid.
  case certificateRefused(from: HostID?, String)
  /// A transfer of ours is whole at its host, or failed.
  case transferEnded(TransferPurpose, to: HostID, TransferFailure?)
  /// A persist failed: what depends on it is withheld.
  case persistFailed
}

/// The rooms that `Timer.room` names.
enum TimerRoom {
  static let gossip: UInt8 = 0
  static let channel: UInt8 = 1
  static let node: UInt8 = 2
  static let shards: UInt8 = 3
  static let log: UInt8 = 4
  static let worlds: UInt8 = 5
  // 6 to 8 are those of `RathenaRole`.
}
