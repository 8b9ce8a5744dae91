import RathenaProtocol
package import Wire

/// How many of a shard's frames the bridge had handled when a character last left that shard.
package struct HandledMark: Hashable, Comparable, Sendable {
  package let epoch: Epoch
  package let sequence: UInt64

  package init(_ epoch: Epoch, sequence: UInt64) { (self.epoch, self.sequence) = (epoch, sequence) }

  package static func < (left: Self, right: Self) -> Bool {
    (left.epoch, left.sequence) < (right.epoch, right.sequence)
  }
}

/// Saves that contradict the inherited state, although they are newer than that state. See "Whose saves count" in
/// `docs/internals/rathena-link.md`.
///
/// A character goes on only after the bridge has its saves. So a superseded save is at or below its shard's mark, and a later
/// one belongs to a stay that the state has lost.
struct UnjudgedSaves {
  struct Save {
    let frame: PackedFrame
    let player: PlayerKey
    let target: SaveTarget
    let reign: Reign
    /// Of a class 0 host.
    let isTrusted: Bool
    fileprivate let kind: SaveKind?
  }

  struct Case {
    /// Wall time.
    let since: UInt64
    var saves: [Save] = []

    /// The save whose shard counts if the operator wants the saves written.
    var leading: Save? { saves.last(where: \.isTrusted) ?? saves.last }
  }

  /// Bytes per shard, as much as its host's outbox can hand in. Each save counts at least `leastCost`.
  private static let (limit, leastCost): (Int, Int) = (64 << 20, 1 << 10)

  /// By account.
  private(set) var cases: [UInt32: Case] = [:]
  private var marks: [ShardID: HandledMark] = [:]
  private var costs: [ShardID: Int] = [:]

  mutating func restore(_ mark: HandledMark, of shard: ShardID) { marks[shard] = mark }

  /// A character has left the shard. The mark stays behind kept saves, so that the next bridge keeps them too.
  mutating func advanceMark(of shard: ShardID, in shards: ShardTable, _ step: inout Step) {
    guard let owner = shards[shard].owner, shards[shard].isCaughtUp, costs[shard] ?? 0 == 0 else { return }
    let mark = HandledMark(owner.epoch, sequence: shards[shard].handled)
    guard marks[shard].map({ $0 < mark }) ?? true else { return }
    marks[shard] = mark
    step.effects.marks.append((shard, mark))
  }

  /// Whether nothing shows that this refused save is superseded.
  func isInDoubt(_ sequence: UInt64, of reign: Reign, account: UInt32, _ shards: ShardTable) -> Bool {
    if cases[account]?.saves.contains(where: { $0.reign.shard == reign.shard }) == true { return true }
    let isMarked = marks[reign.shard].map { HandledMark(reign.epoch, sequence: sequence) <= $0 } ?? false
    return !isMarked && !shards.isWitnessed(sequence, of: reign)
  }

  /// A volunteer's word alone must not lock a player out.
  ///
  /// - Parameter shard: where the player's door says that the player has been.
  func holdsEntry(of account: UInt32, comingFrom shard: ShardID? = nil) -> Bool {
    cases[account]?.saves.contains { $0.isTrusted || $0.reign.shard == shard } ?? false
  }

  mutating func keep(_ frame: Frame, of player: PlayerKey, in reign: Reign, isTrusted: Bool, _ step: inout Step) {
    guard let target = SaveTarget(frame) else { return }
    guard costs[reign.shard] ?? 0 < UnjudgedSaves.limit else { return step.hitLimit(.waitingFrames) }
    let save = Save(
      frame: PackedFrame(frame), player: player, target: target, reign: reign, isTrusted: isTrusted,
      kind: SaveKind(frame)?.replaced)
    var entry = cases.removeValue(forKey: player.account) ?? Case(since: step.now.wall)
    if save.kind != nil, let older = entry.saves.firstIndex(where: { $0.kind == save.kind && $0.reign == reign }) {
      count(entry.saves.remove(at: older), -1)
    }
    entry.saves.append(save)
    count(save, 1)
    cases[player.account] = entry
  }

  mutating func take(_ account: UInt32) -> Case? {
    let entry = cases.removeValue(forKey: account)
    for save in entry?.saves ?? [] { count(save, -1) }
    return entry
  }

  /// The accounts that a map-server has confirmed as playing. That stay is the later one.
  func superseded(by presence: Presence, _ shards: ShardTable) -> [UInt32] {
    cases.keys.filter { account in
      guard let row = presence.row(account: account), row.state == .playing else { return false }
      return shards.isCurrent(row.reign) && shards.servingStream(of: row.reign) != nil
        && !shards.mayHoldSaves(of: row.reign)
    }.sorted()
  }

  private mutating func count(_ save: Save, _ sign: Int) {
    costs[save.reign.shard, default: 0] += sign * max(save.frame.bytes.count, UnjudgedSaves.leastCost)
  }
}
