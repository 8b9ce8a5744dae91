import DequeModule
import MapShard
import RathenaProtocol
import Wire

/// State writes of the rAthena roles for which a shard's log has no room yet. A log takes 1 MiB at a time, which is about a
/// hundred saves.
struct WaitingWrites {
  enum Outcome: Equatable {
    case logged(ShardID, barrier: UInt64)
    /// The log has no room for a write, or its store has failed.
    case failed(ShardID)
    /// The shard was held, and has dropped writes that were not acknowledged yet.
    case dropped(ShardID)
  }

  /// Request numbers from here on mark these writes among the replies of the shards.
  private static let firstRequest: UInt64 = 0xff << 56

  private struct Queue {
    var requests: Deque<(request: WriteRequest, barrier: UInt64?)> = []
    var bytes: Int = 0
    /// Follows the last write, because the next owner would not have the waiting ones.
    var move: ShardMove?
  }

  private var queues: [ShardID: Queue] = [:]
  private var unanswered: [UInt64: (shard: ShardID, barrier: UInt64?)] = [:]
  private var lastRequest: UInt64 = WaitingWrites.firstRequest
  private var outcomes: [Outcome] = []

  /// Writes that wait for room or for the replicas. A serving bridge writes all the time, so only its barriers count.
  var count: Int {
    queues.values.reduce(0) { $0 + $1.requests.count }
      + unanswered.values.count { $0.shard != .bridge || $0.barrier != nil }
  }

  mutating func forget(_ shard: ShardID) {
    queues[shard] = nil
    unanswered = unanswered.filter { $0.value.shard != shard }
  }

  mutating func cancelMove(of shard: ShardID) { queues[shard]?.move = nil }

  /// False when no write waits, so the shard can move at once.
  mutating func postpone(_ move: ShardMove) -> Bool {
    queues[move.shard]?.move = move
    return queues[move.shard] != nil
  }

  /// The acknowledgement of a write with a barrier becomes an outcome. `flush` must follow.
  mutating func write(
    _ write: StateWrite, barrier: UInt64?, isDurable: Bool, keys: OwnerKeys?, in shards: inout ShardHost, now: Now,
    into effects: inout ShardEffects
  ) {
    let (shard, key, value) = write
    var request = WriteRequest(entryClass: .normal, change: value == nil ? .delete : .put, key: key, value: value ?? [])
    if isDurable { (request.entryClass, request.needsMinimum) = (.critical, false) }
    if queues[shard] == nil, offer(request, barrier, shard, keys, &shards, now, &effects) { return }
    // A bridge that starts from a backup writes its whole state at once.
    let limit: Int = shard == .bridge ? ShardSettings.stateBytesLimit : LinkQueues.bridgeLimit
    guard queues[shard]?.bytes ?? 0 < limit else { return outcomes.append(.failed(shard)) }
    queues[shard, default: Queue()].requests.append((request, barrier))
    queues[shard]?.bytes += request.key.count + request.value.count
  }

  /// Writes as much as the logs take. Returns the moves that no longer wait, or nil when nothing was written.
  mutating func flush(
    keys: [ShardID: OwnerKeys], in shards: inout ShardHost, now: Now, into effects: inout ShardEffects
  )
    -> [ShardMove]?
  {
    defer { shards.sendStaged(now: now, into: &effects) }
    guard !queues.isEmpty else { return nil }
    var released: [ShardMove]?
    for shard in queues.keys.sorted() {
      while let (request, barrier) = queues[shard]?.requests.first,
        offer(request, barrier, shard, keys[shard], &shards, now, &effects)
      {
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

  /// Removes the replies to these writes.
  mutating func takeOutcomes(from effects: inout ShardEffects) -> [Outcome] {
    for (request, reply) in effects.replies where request > WaitingWrites.firstRequest {
      guard let (shard, barrier) = unanswered.removeValue(forKey: request) else { continue }
      switch reply {
      // The shard is lost, and what waits for the barrier must never be sent.
      case .refused(.notOwner): break
      case .refused(.held): if !outcomes.contains(.dropped(shard)) { outcomes.append(.dropped(shard)) }
      case .refused: outcomes.append(.failed(shard))
      default: if let barrier { outcomes.append(.logged(shard, barrier: barrier)) }
      }
    }
    if !effects.replies.isEmpty { effects.replies.removeAll { $0.request > WaitingWrites.firstRequest } }
    defer { outcomes = [] }
    return outcomes
  }

  private mutating func offer(
    _ request: WriteRequest, _ barrier: UInt64?, _ shard: ShardID, _ keys: OwnerKeys?, _ shards: inout ShardHost,
    _ now: Now, _ effects: inout ShardEffects
  ) -> Bool {
    // The next owner has read the state already, so a forwarded write would come too late.
    guard shards.owns(shard) else { return true }
    guard let keys, keys.isUnlocked else { return false }
    if request.change == .delete, keys.mayLeavePlainValues, shards.latestValue(for: request.key, in: shard) != nil {
      guard stage(request, nil, shard, &shards, now, &effects) else { return false }
    }
    return stage(keys.sealed(request), barrier, shard, &shards, now, &effects)
  }

  private mutating func stage(
    _ request: WriteRequest, _ barrier: UInt64?, _ shard: ShardID, _ shards: inout ShardHost, _ now: Now,
    _ effects: inout ShardEffects
  ) -> Bool {
    switch shards.refusal(of: request, to: shard) {
    case .busy, .held: return false
    // The shard would queue the write, and drop it if its replicas stay silent.
    case nil where !shards.acts(for: shard, at: now): return false
    default: break
    }
    lastRequest += 1
    unanswered[lastRequest] = (shard, barrier)
    shards.stage(request, to: shard, request: lastRequest, now: now, into: &effects)
    return true
  }
}
