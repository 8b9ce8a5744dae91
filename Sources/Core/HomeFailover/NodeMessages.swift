package import Wire

/// From the node to its `mesh-home`.
package enum HomeOrder: Hashable, Sendable {
  /// Of an order or a note.
  package static let sizeLimit: Int = 1 << 20

  /// See `ReplicaInput.owner`. `address`: at which players reach this host.
  case owner(epoch: UInt64?, address: String)
  case packet(from: HostID, [UInt8])
  case linkDown(HostID)
  case restartServers

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decodedWhole { reader throws(WireError) in
      switch try reader.u8() {
      case 1: return try .owner(epoch: reader.flag() ? reader.u64() : nil, address: reader.restAsText())
      case 2: return try .packet(from: reader.hostID(), reader.restAsBytes())
      case 3: return .linkDown(try reader.hostID())
      case 4: return .restartServers
      default: throw .invalid
      }
    }
  }

  package var bytes: [UInt8] {
    switch self {
    case .owner(let epoch, let address): [1] + (epoch.map { [1] + little($0) } ?? [0]) + Array(address.utf8)
    case .packet(let host, let packet): [2] + little(host.rawValue) + packet
    case .linkDown(let host): [3] + little(host.rawValue)
    case .restartServers: [4]
    }
  }
}

/// From `mesh-home` to its node.
package enum HomeNote: Hashable, Sendable {
  package struct Mail: Hashable, Sendable {
    package let sender: UInt32
    package let receiver: UInt32
    package let time: UInt32

    package init(sender: UInt32, receiver: UInt32, time: UInt32) {
      (self.sender, self.receiver, self.time) = (sender, receiver, time)
    }
  }

  case packet(to: HostID, [UInt8])
  /// Whether the database is the primary and the char-server accepts the bridge.
  case serving(Bool)
  /// Before the char-server's first answer on each of the bridge's links.
  case storedMail([Mail])
  case handOver(HostID)
  /// A `HomeStatus` as JSON, every second.
  case status([UInt8])
  /// For the node's log.
  case event(isProblem: Bool, String)

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decodedWhole { reader throws(WireError) in
      switch try reader.u8() {
      case 1: return try .packet(to: reader.hostID(), reader.restAsBytes())
      case 2: return .serving(try reader.flag())
      case 3:
        var list: [Mail] = []
        while !reader.isAtEnd {
          list.append(try Mail(sender: reader.u32(), receiver: reader.u32(), time: reader.u32()))
        }
        return .storedMail(list)
      case 4: return .handOver(try reader.hostID())
      case 5: return .status(try reader.restAsBytes())
      case 6: return try .event(isProblem: reader.flag(), reader.restAsText())
      default: throw .invalid
      }
    }
  }

  package var bytes: [UInt8] {
    switch self {
    case .packet(let host, let packet): [1] + little(host.rawValue) + packet
    case .serving(let isServing): [2, isServing ? 1 : 0]
    case .storedMail(let list): [3] + list.flatMap { little($0.sender, $0.receiver, $0.time) }
    case .handOver(let host): [4] + little(host.rawValue)
    case .status(let json): [5] + json
    case .event(let isProblem, let text): [6, isProblem ? 1 : 0] + Array(text.utf8)
    }
  }
}
