import RathenaProtocol
import Wire

/// The way from this host's map-servers to the bridge.
///
/// A save must not reach the char-server before the replicas have the map state that goes with it: a successor would
/// restore an item that a player already owns. So a shard's messages wait, in order, for the log to acknowledge each batch.
/// During a cut for a backup, those behind the shard's marker also wait for the cut's end.
struct BridgeOutlet {
  private struct Line {
    var messages: Gate = Gate()
    /// `passing`: how many of the messages are not behind the marker.
    var hold: (cut: UInt64, passing: Int)?
  }

  private var isRemote: Bool = false
  private var gates: [ShardID: Line] = [:]
  private var history: SaveHistory = SaveHistory()

  var isWaiting: Bool { !gates.isEmpty }

  func isFull(_ shard: ShardID, limit: Int) -> Bool { !gates.isEmpty && gates[shard]?.messages.bytes ?? 0 >= limit }

  /// A link to a bridge begins or ends. Waiting messages are dropped, as if they had been lost with the link.
  mutating func reset(isRemote: Bool = false) {
    self = BridgeOutlet()
    self.isRemote = isRemote
  }

  /// - Parameter barrier: the shard's latest barrier, if the log has not acknowledged it.
  mutating func send(
    _ message: CharLinkMessage.FromHost, of shard: ShardID, after barrier: UInt64?, into effects: inout RathenaEffects
  ) {
    guard let barrier = barrier ?? (isHeld(shard) ? 0 : nil) else { return pass(message, &effects) }
    // `isFull` and the outbox's limits bound the queue.
    _ = message.encoded().withUnsafeBytes { gates[shard, default: Line()].messages.hold($0, until: barrier) }
  }

  mutating func release(_ shard: ShardID, through barrier: UInt64, into effects: inout RathenaEffects) {
    drain(shard, through: barrier, &effects) { _ in true }
  }

  func isHeld(_ shard: ShardID) -> Bool { !gates.isEmpty && gates[shard]?.hold != nil }

  /// Holds back what the shard sends from now on.
  mutating func hold(_ shard: ShardID, for cut: UInt64) {
    let passing = gates[shard]?.messages.count ?? 0
    gates[shard, default: Line()].hold = (cut, passing)
  }

  /// Returns the shards that were held. The caller releases their messages.
  mutating func endHolds(for cut: UInt64) -> [ShardID] {
    let shards = gates.filter { $0.value.hold?.cut == cut }.keys.sorted()
    for shard in shards { gates[shard]?.hold = nil }
    return shards
  }

  /// The shard is lost, and the waiting batches may never count. Only the handshakes and ends of links are still sent.
  mutating func abandon(_ shard: ShardID, into effects: inout RathenaEffects) {
    gates[shard]?.hold = nil
    drain(shard, through: .max, &effects) { message in
      switch message {
      case .close, .frame(_, _, sequence: 0, _): true
      default: false
      }
    }
  }

  private mutating func drain(
    _ shard: ShardID, through barrier: UInt64, _ effects: inout RathenaEffects,
    where isSent: (CharLinkMessage.FromHost) -> Bool
  ) {
    guard var gate = gates.removeValue(forKey: shard) else { return }
    while gate.hold?.passing != 0, let bytes = gate.messages.releaseNext(through: barrier) {
      gate.hold?.passing -= 1
      bytes.withUnsafeBytes {
        guard let message = try? CharLinkMessage.FromHost($0) else { preconditionFailure("own messages decode") }
        if isSent(message) { pass(message, &effects) }
      }
    }
    if !gate.messages.isEmpty || gate.hold != nil { gates[shard] = gate }
  }

  private mutating func pass(_ message: CharLinkMessage.FromHost, _ effects: inout RathenaEffects) {
    if isRemote, case .frame(let stream, let epoch, let sequence, let frame) = message,
      history.encode(frame, send: { effects.sendToBridge(.update(stream: stream, epoch, sequence: sequence, $0)) })
    {
      return
    }
    if isRemote, case .left(let reign, let epoch, let sequence, let frame) = message {
      let packed = frame.withoutZerosAtEnd(keeping: Frame.variableHeader)
      return effects.sendToBridge(.left(reign, by: epoch, sequence: sequence, packed))
    }
    effects.sendToBridge(message)
  }
}
