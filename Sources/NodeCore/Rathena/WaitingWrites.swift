import MapShard
import Wire

/// Saves and notes of the bridge for which the log of a shard has no room yet, in order. A log takes a megabyte at a time, which
/// are the saves of a hundred players.
struct WaitingWrites {
  /// Bytes of keys and values: the final saves of a whole town.
  static let limit = LinkQueue.bridgeLimit

  /// It follows the last write: the next owner would not have them.
  var move: MoveWish?
  private(set) var requests = Fifo<WriteRequest>()
  private var bytes = 0

  /// False when there is no room.
  mutating func append(_ request: WriteRequest) -> Bool {
    guard bytes < WaitingWrites.limit else { return false }
    bytes += request.key.count + request.value.count
    requests.append(request)
    return true
  }

  mutating func removeFirst() {
    if let request = requests.popFirst() { bytes -= request.key.count + request.value.count }
  }
}

extension RathenaJoint {
  /// Writes of this joint among all others: nobody waits for the answer.
  fileprivate static let request = UInt64.max

  /// Of all shards. A node that ends gives them away when there are none.
  package var waitingWriteCount: Int { waitingWrites.values.reduce(0) { $0 + $1.requests.count } }

  mutating func countNotKept(into effects: inout RathenaEffects) {
    notKept &+= 1
    if notKept.nonzeroBitCount == 1 { effects.events.append(.notKept(notKept)) }
  }
}

extension Node {
  /// Gives shards what is to be written, as far as they have room; returns whether there was anything.
  mutating func writeToShards(now: Now, into effects: inout NodeEffects) -> Bool {
    var happened = !effects.rathena.writes.isEmpty
    for (shard, key, value) in effects.rathena.writes {
      let request = WriteRequest(
        entryClass: .normal, change: value == nil ? .delete : .put, key: key, value: value ?? [])
      if rathena.waitingWrites[shard] == nil, write(request, to: shard, now: now, into: &effects) { continue }
      if !rathena.waitingWrites[shard, default: WaitingWrites()].append(request) {
        rathena.countNotKept(into: &effects.rathena)
      }
    }
    effects.rathena.writes.removeAll(keepingCapacity: true)
    if !rathena.waitingWrites.isEmpty, writeWhatWaits(now: now, into: &effects) { happened = true }
    noteRefusedWrites(&effects)
    return happened
  }

  private mutating func writeWhatWaits(now: Now, into effects: inout NodeEffects) -> Bool {
    var happened = false
    for shard in rathena.waitingWrites.keys.sorted() {
      while let request = rathena.waitingWrites[shard]?.requests.first,
        write(request, to: shard, now: now, into: &effects)
      {
        rathena.waitingWrites[shard]?.removeFirst()
        happened = true
      }
      guard rathena.waitingWrites[shard]?.requests.isEmpty == true else { continue }
      guard let wish = rathena.waitingWrites.removeValue(forKey: shard)?.move else { continue }
      // Players may have come back meanwhile.
      move(wish, now: now, into: &effects)
    }
    return happened
  }

  /// False: not now.
  private mutating func write(_ request: WriteRequest, to shard: ShardID, now: Now, into effects: inout NodeEffects)
    -> Bool
  {
    switch shards.refusal(of: request, to: shard) {
    case .busy: return false
    // A bridge that serves again begins with what its shard has: nothing older may come after that.
    case .held where shard != BridgeState.shard: return false
    default: break
    }
    shards.handle(.command(.write(shard, request, request: RathenaJoint.request)), now: now, into: &effects.shards)
    return true
  }

  /// Answers to this joint's own writes. That a shard is held or has another owner is told by events of its own.
  private mutating func noteRefusedWrites(_ effects: inout NodeEffects) {
    guard effects.shards.replies.contains(where: { $0.request == RathenaJoint.request }) else { return }
    for (request, reply) in effects.shards.replies where request == RathenaJoint.request {
      switch reply {
      case .refused(.held), .refused(.notOwner): break
      case .refused: rathena.countNotKept(into: &effects.rathena)
      default: break
      }
    }
    effects.shards.replies.removeAll { $0.request == RathenaJoint.request }
  }
}
