import Wire

/// Up to 64 peers that a restart can begin with. Kept by the shell; written 1, 2, 4 … s after the start and then every 30 s,
/// and only when the set has changed or the endpoints have.
struct PeerBook {
  private(set) var peers: [Peer] = []
  fileprivate var writtenAt: UInt64?
  private var begunAt: UInt64 = 0

  private static let longestPause = Span.seconds(30)

  mutating func begin(at monotonic: UInt64) { begunAt = monotonic }

  /// As long as the node had run: who joins knows one host, and others soon, and all may lose their power at any time.
  func pause(at monotonic: UInt64) -> UInt64 {
    min(max(Span.seconds(1), monotonic &- begunAt), PeerBook.longestPause)
  }

  /// Living peers stay and new ones fill up; the dead keep what room is left, because they may be all that is left
  /// after a partition. True when anything changed.
  fileprivate mutating func refresh(from table: borrowing MemberTable, _ chance: inout Chance) -> Bool {
    var living: [Peer] = []
    var others: [Peer] = []
    var known: Set<HostID> = []
    func peer(_ slot: Int) -> Peer { Peer(host: table[slot].host, endpoint: table[slot].record.endpoint) }
    for old in peers {
      known.insert(old.host)
      guard let slot = table.slot(of: old.host) else {
        others.append(old)
        continue
      }
      switch table[slot].status {
      case .alive, .suspect: living.append(peer(slot))
      // A host also leaves in order to restart.
      case .dead, .left: others.append(peer(slot))
      case .revoked: break
      }
    }
    let start = chance.below(max(1, table.live.count))
    for step in 0..<table.live.count where living.count < Limits.peerBook {
      let slot = Int(table.live[(start + step) % table.live.count])
      if known.insert(table[slot].host).inserted { living.append(peer(slot)) }
    }
    let updated = Array((living + others).prefix(Limits.peerBook))
    defer { peers = updated }
    return updated != peers
  }
}

extension Membership {
  mutating func peerBookTick(_ now: Now, into effects: inout MembershipEffects) {
    guard phase == .running else { return }
    timers.arm(.peerBook, at: now.monotonic &+ book.pause(at: now.monotonic), into: &effects)
    writePeerBook(now, into: &effects)
  }

  mutating func writePeerBook(_ now: Now, into effects: inout MembershipEffects) {
    if let written = book.writtenAt, now.monotonic &- written < book.pause(at: written) { return }
    guard book.refresh(from: table, &chance) else { return }
    book.writtenAt = now.monotonic
    _ = persist(.peerBook(book.peers), into: &effects)
  }
}
