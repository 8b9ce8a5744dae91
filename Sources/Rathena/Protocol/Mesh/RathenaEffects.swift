package import Wire

/// An unencrypted TCP connection to a map-server, the char-server or a client. Unique within a run of the node.
package struct PlainConnectionID: Hashable, Comparable, Sendable {
  /// Set on connections that the shell has accepted. Roles number the connections that they open.
  package static let acceptedBit: UInt64 = 1 << 63

  package let rawValue: UInt64

  package init(_ rawValue: UInt64) { self.rawValue = rawValue }

  package static func < (left: PlainConnectionID, right: PlainConnectionID) -> Bool { left.rawValue < right.rawValue }
}

package enum SocketInput {
  case opened
  /// Valid during the call only.
  case received(UnsafeRawBufferPointer)
  /// Also for a connection that could not be opened.
  case closed
}

/// The raw value is the role's `Timer.room`.
package enum RathenaRole: UInt8 {
  case bridge = 6
  case door = 7
  case mapHost = 8

  /// The role numbers its connections upwards from here.
  package var connectionBase: UInt64 { UInt64(rawValue) << 56 }
}

/// A request to give a shard to another host.
package struct ShardMove: Hashable, Sendable {
  package enum Cause: Hashable, Sendable {
    /// The steward's reason and plan, which roles pass on unread.
    case planned(reason: UInt8, plan: UInt64)
    case mapServerEnded
    case bridgeReturned
  }

  package let shard: ShardID
  package let to: HostID
  package let cause: Cause

  package init(_ shard: ShardID, to: HostID, cause: Cause) {
    self.shard = shard
    self.to = to
    self.cause = cause
  }
}

/// A change of a shard's state. No value: the entry is erased.
package typealias StateWrite = (shard: ShardID, key: [UInt8], value: [UInt8]?)

/// What a role asks of the rest of the node.
package enum MeshCommand {
  case move(ShardMove)
  /// Read the shard's record from the register.
  case refresh(ShardID)
  /// While true, this host takes no shard over.
  case abstain(Bool)
  /// The shards that this host could serve at once.
  case ready(Set<ShardID>)
  case wantLink(HostID, Bool, forPlayers: Bool)
  /// The host has sent a malformed message.
  case report(HostID)
  /// The host has overrun a queue. Its link is broken off.
  case breakLink(HostID)
  /// A state entry could not be written or read.
  case countLostEntry
  /// The firewall's set of quarantined or recalled hosts has changed.
  case announceQuarantines
}

/// The output of the three roles in one turn, in order.
package struct RathenaEffects {
  package enum Action: Sendable {
    /// `opened` or `closed` follows.
    case open(PlainConnectionID, Target)
    case write(PlainConnectionID, MessageRange)
    /// The client's first packet is complete, so the greeting timeout no longer applies.
    case greeted(PlainConnectionID)
    /// Resume or pause reading. New connections are read.
    case read(PlainConnectionID, Bool)
    /// Close after pending writes; `closed` follows.
    case close(PlainConnectionID)
    /// Close at once and discard pending writes; `closed` follows.
    case reset(PlainConnectionID)
    /// Stop this map-server: a newer process has replaced it.
    case outdated(PlainConnectionID)
    /// Kill the shard's map-server, for a drill.
    case kill(ShardID)
    /// Stop the shard's map-server gracefully.
    case stop(ShardID)
    /// Read an object for a client; `fetched` follows.
    case fetch(PlainConnectionID, ClientObject)
  }

  package enum Target: Hashable, Sendable {
    case charServer(from: AddressAlias?)
    /// A map-server of this host, for a player.
    case mapServer(ShardID, from: AddressAlias?)
  }

  /// Holds every `MessageRange` below. It has no limit of its own: dropping bytes would corrupt a stream, and the shell
  /// bounds the input of a turn.
  package let buffer: MessageBuffer = MessageBuffer(capacity: 16 << 10, limit: .max)

  /// For the shell.
  package var actions: [Action] = []

  // For the node, which empties these before the shell sees the effects.
  /// Char-link messages for the serving bridge.
  package var toBridge: [MessageRange] = []
  /// Char-link messages for other hosts or this one.
  package var toHosts: [(host: HostID, message: MessageRange)] = []
  package var toPlayerLinks: [(host: HostID, message: MessageRange)] = []
  package var writes: [StateWrite] = []
  /// Writes, by their index, whose acknowledgement a role awaits. A durable one is acknowledged from the replicas' disks.
  package var barriers: [(write: Int, number: UInt64, isDurable: Bool)] = []
  package var commands: [MeshCommand] = []
  package var deadlines: [Deadline] = []

  package init() {}

  package var hasMessages: Bool { !toBridge.isEmpty || !toPlayerLinks.isEmpty || !toHosts.isEmpty }

  package func bytes(of message: MessageRange) -> UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(buffer.bytes(of: message))
  }

  package mutating func write(_ bytes: UnsafeRawBufferPointer, to connection: PlainConnectionID) {
    if let message = buffer.append(bytes) { actions.append(.write(connection, message)) }
  }

  package mutating func write(_ message: some MeshMessage, to connection: PlainConnectionID) {
    actions.append(.write(connection, encode(message)))
  }

  package mutating func sendToBridge(_ message: CharLinkMessage.FromHost) { toBridge.append(encode(message)) }

  package mutating func send(_ message: CharLinkMessage.FromHost, toPeer host: HostID) {
    toHosts.append((host, encode(message)))
  }

  package mutating func send(_ message: CharLinkMessage.FromBridge, to host: HostID) {
    toHosts.append((host, encode(message)))
  }

  package mutating func send(_ message: PlayerMessage, to host: HostID) {
    toPlayerLinks.append((host, encode(message)))
  }

  /// Sends packets that are already in `buffer` to a map-server, without copying them.
  package mutating func send(_ packets: MessageRange, on stream: UInt64, to host: HostID) {
    let header = PlayerMessage.toServer(stream, UnsafeRawBufferPointer(start: nil, count: 0))
    toPlayerLinks.append((host, buffer.prepend(PlayerMessage.headerSize, to: packets) { header.write(into: &$0) }))
  }

  package mutating func schedule(
    _ kind: UInt8, for role: RathenaRole, subject: UInt64 = 0, token: UInt32 = 0, at: UInt64
  ) {
    deadlines.append(Deadline(at: at, timer: Timer(room: role.rawValue, kind: kind, subject: subject, token: token)))
  }

  package mutating func schedule(_ added: [Deadline], for role: RathenaRole) {
    for due in added {
      schedule(due.timer.kind, for: role, subject: due.timer.subject, token: due.timer.token, at: due.at)
    }
  }

  package mutating func removeAll() {
    actions.clear()
    buffer.removeAll()
  }

  private func encode(_ message: some MeshMessage) -> MessageRange {
    buffer.store(maximum: message.sizeLimit) { message.write(into: &$0) }
  }
}

extension MessageBuffer {
  /// `append` for a buffer without a limit, such as that of `RathenaEffects`. The message must not be empty.
  package func store(maximum: Int, _ body: (inout Writer) -> Void) -> MessageRange {
    guard let message = append(maximum: maximum, body) else { preconditionFailure("a message is empty or too large") }
    return message
  }

  package func store(_ bytes: UnsafeRawBufferPointer) -> MessageRange {
    store(maximum: bytes.count) { $0.append(bytes) }
  }
}

/// A message between hosts.
package protocol MeshMessage {
  var sizeLimit: Int { get }
  func write(into writer: inout Writer)
}

extension MeshMessage {
  package func encoded() -> [UInt8] { written(sizeLimit) { write(into: &$0) } }
}
