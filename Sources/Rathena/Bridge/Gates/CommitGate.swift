import RathenaProtocol
import Wire

/// Holds the bridge's messages for a host until the replicas of `@bridge` have the state that those messages depend on.
///
/// The next bridge judges saves by that state. So no map-server may have a character that the state does not know of.
struct CommitGate {
  private struct Line {
    var messages: Gate = Gate()
    /// What further messages wait for.
    var latest: UInt64 = 0
  }

  private var lines: [HostID: Line] = [:]
  /// What any owner of the shard must wait for, because the shard's log has a request whose answer is not stored yet.
  private var shardBarriers: [ShardID: UInt64] = [:]
  private var lastBarrier: UInt64 = 0
  /// Of the multiplexer. Each has a write that waits, so the limits of those apply.
  private var tickets: [(barrier: UInt64, ticket: UInt64)] = []

  /// Makes the hosts' next messages wait for the last write in `effects`.
  mutating func hold(_ hosts: [HostID], shards: [ShardID], ticket: UInt64?, _ effects: inout RathenaEffects) {
    assert(effects.writes.last?.shard == .bridge, "the caller has written what the messages depend on")
    lastBarrier += 1
    effects.barriers.append((effects.writes.count - 1, lastBarrier, isDurable: true))
    for host in hosts { lines[host, default: Line()].latest = lastBarrier }
    for shard in shards { shardBarriers[shard] = lastBarrier }
    if let ticket { tickets.append((lastBarrier, ticket)) }
  }

  /// For a host that starts over or has gained a shard. It would otherwise erase a request whose answer can still be lost.
  mutating func renewHold(of host: HostID, _ multiplexer: Multiplexer) {
    for (shard, barrier) in shardBarriers where multiplexer.owner(of: shard)?.host == host {
      let latest: UInt64 = max(barrier, lines[host]?.latest ?? 0)
      lines[host, default: Line()].latest = latest
    }
  }

  /// Takes the messages that must wait out of `effects`, from index `first` on. Returns the hosts whose line has overflowed.
  mutating func intercept(from first: Int, limit: Int, _ effects: inout RathenaEffects) -> [HostID] {
    guard !lines.isEmpty else { return [] }
    var overflowed: Set<HostID> = []
    let sent = Array(effects.toHosts[first...])
    effects.toHosts.removeSubrange(first...)
    for (host, message) in sent {
      guard let barrier = lines[host]?.latest else {
        effects.toHosts.append((host, message))
        continue
      }
      if lines[host]?.messages.hold(effects.bytes(of: message), until: barrier, limit: limit) == false {
        overflowed.insert(host)
      }
    }
    return overflowed.sorted()
  }

  /// Returns the last ticket that has waited for these writes.
  mutating func release(through barrier: UInt64, _ effects: inout RathenaEffects) -> UInt64? {
    for host in lines.keys.sorted() { drain(host, through: barrier, &effects) { _ in true } }
    shardBarriers = shardBarriers.filter { $0.value > barrier }
    defer { tickets.removeAll { $0.barrier <= barrier } }
    return tickets.last { $0.barrier <= barrier }?.ticket
  }

  /// The writes may never count, so entries and acknowledgements are dropped. Other answers can carry items, and are sent.
  ///
  /// - Parameter host: nil for all hosts.
  mutating func abandon(_ host: HostID?, _ effects: inout RathenaEffects) {
    if host == nil { (tickets, shardBarriers) = ([], [:]) }
    for host in host.map({ [$0] }) ?? lines.keys.sorted() {
      drain(host, through: .max, &effects) { message in
        switch try? CharLinkMessage.FromBridge(message) {
        case .frame(_, let frame): Command.of(frame) != Command.authAccepted
        case .comeAlong, .taken: false
        default: true
        }
      }
    }
  }

  mutating func linkDown(_ host: HostID) { lines[host] = nil }

  private mutating func drain(
    _ host: HostID, through barrier: UInt64, _ effects: inout RathenaEffects,
    where isSent: (UnsafeRawBufferPointer) -> Bool
  ) {
    guard var line = lines.removeValue(forKey: host) else { return }
    while let message = line.messages.releaseNext(through: barrier) {
      message.withUnsafeBytes { if isSent($0) { effects.toHosts.append((host, effects.buffer.store($0))) } }
    }
    if line.latest > barrier { lines[host] = line }
  }
}
