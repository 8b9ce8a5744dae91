import DequeModule
import MapShard
import RathenaProtocol
import Wire

/// State writes of the rAthena roles for which a shard's log has no room yet. A log takes 1 MiB at a time, which is about a
/// hundred saves.
struct WaitingWrites {
  /// Marks these writes among the replies of the shards.
  private static let request: UInt64 = .max

  private struct Queue {
    var requests: Deque<WriteRequest> = []
    var bytes: Int = 0
    /// Follows the last write, because the next owner would not have the waiting ones.
    var move: ShardMove?
  }

  private var queues: [ShardID: Queue] = [:]

  var count: Int { queues.values.reduce(0) { $0 + $1.requests.count } }

  mutating func forget(_ shard: ShardID) { queues[shard] = nil }
  mutating func cancelMove(of shard: ShardID) { queues[shard]?.move = nil }

  /// False when no write waits, so the shard can move at once.
  mutating func postpone(_ move: ShardMove) -> Bool {
    queues[move.shard]?.move = move
    return queues[move.shard] != nil
  }

  /// False when the write is lost for lack of room.
  mutating func write(
    _ key: [UInt8], _ value: [UInt8]?, to shard: ShardID, in shards: inout ShardHost, now: Now,
    into effects: inout ShardEffects
  ) -> Bool {
    let request = WriteRequest(entryClass: .normal, change: value == nil ? .delete : .put, key: key, value: value ?? [])
    if queues[shard] == nil, offer(request, shard, &shards, now, &effects) { return true }
    guard queues[shard]?.bytes ?? 0 < LinkQueues.bridgeLimit else { return false }
    queues[shard, default: Queue()].requests.append(request)
    queues[shard]?.bytes += request.key.count + request.value.count
    return true
  }

  /// Writes as much as the logs take. Returns the moves that no longer wait, or nil when nothing was written.
  mutating func flush(in shards: inout ShardHost, now: Now, into effects: inout ShardEffects) -> [ShardMove]? {
    guard !queues.isEmpty else { return nil }
    var released: [ShardMove]?
    for shard in queues.keys.sorted() {
      while let request = queues[shard]?.requests.first, offer(request, shard, &shards, now, &effects) {
        queues[shard]?.requests.removeFirst()
        queues[shard]?.bytes -= request.key.count + request.value.count
        released = released ?? []
      }
      if queues[shard]?.requests.isEmpty == true, let move = queues.removeValue(forKey: shard)?.move {
        released?.append(move)
      }
    }
    return released
  }

  /// Removes the replies to these writes and counts the lost ones. Held and lost shards have events of their own.
  static func takeFailures(from effects: inout ShardEffects) -> Int {
    guard effects.replies.contains(where: { $0.request == request }) else { return 0 }
    defer { effects.replies.removeAll { $0.request == request } }
    return effects.replies.count {
      switch $0.reply {
      case .refused(.held), .refused(.notOwner): false
      case .refused: $0.request == request
      default: false
      }
    }
  }

  private func offer(
    _ request: WriteRequest, _ shard: ShardID, _ shards: inout ShardHost, _ now: Now, _ effects: inout ShardEffects
  ) -> Bool {
    switch shards.refusal(of: request, to: shard) {
    case .busy: return false
    // A bridge that serves again starts from its shard's state, so no older write may follow.
    case .held where shard != .bridge: return false
    default: shards.handle(.command(.write(shard, request, request: WaitingWrites.request)), now: now, into: &effects)
    }
    return true
  }
}
