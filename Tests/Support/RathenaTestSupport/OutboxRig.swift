import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

/// An outbox with the log that its host keeps, and what it has sent.
struct OutboxRig {
  var outbox: SaveOutbox
  /// The shard's entries, as every member of its in-sync set has them.
  var log: [[UInt8]: [UInt8]] = [:]
  var toBridge: [Sent] = []
  var fullCount = 0
  private var effects = SaveOutboxEffects(buffer: MessageBuffer())

  enum Sent: Equatable {
    case left(Reign, UInt64, [UInt8])
    case caughtUp(Reign)
    case kept(Reign, UInt64, [UInt8])
    case resent(Reign)
  }

  init(_ outbox: SaveOutbox = SaveOutbox()) { self.outbox = outbox }

  mutating func handle(_ input: SaveOutboxInput) {
    outbox.handle(input, into: &effects)
    collect()
    while effects.hasMore {
      effects.removeAll()
      outbox.handle(.more, into: &effects)
      collect()
    }
    effects.removeAll()
  }

  /// One call, whatever is left.
  mutating func step(_ input: SaveOutboxInput) {
    outbox.handle(input, into: &effects)
    collect()
    effects.removeAll()
  }

  private mutating func collect() {
    func bytes(_ message: MessageRange) -> [UInt8] { [UInt8](effects.buffer.bytes(of: message)) }
    for (_, key, value) in effects.log {
      #expect(value != nil || log[key] != nil)
      log[key] = value
    }
    for sent in effects.toBridge {
      switch sent {
      case .left(let reign, _, let sequence, let message): toBridge.append(.left(reign, sequence, bytes(message)))
      case .caughtUp(let reign): toBridge.append(.caughtUp(reign))
      case .kept(let reign, let sequence, let message): toBridge.append(.kept(reign, sequence, bytes(message)))
      case .resent(let reign): toBridge.append(.resent(reign))
      }
    }
    if effects.isFull { fullCount += 1 }
  }

  mutating func frame(_ bytes: [UInt8], _ reign: Reign, _ sequence: UInt64, isSent: Bool = false) {
    bytes.withUnsafeBytes { handle(.frame($0, reign, sequence: sequence, isSent: isSent)) }
  }

  /// A successor reads the shard's log in the order of its keys.
  mutating func adopt(_ shard: ShardID, from other: OutboxRig) {
    log = other.log
    for key in log.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      key.withUnsafeBytes { key in
        (log[[UInt8](key)] ?? []).withUnsafeBytes { handle(.logged(shard, key: key, value: $0)) }
      }
    }
  }

  mutating func takeToBridge() -> [Sent] {
    defer { toBridge = [] }
    return toBridge
  }
}
