import RathenaProtocol
package import Wire

/// How many of a shard's frames the bridge had handled when a character last left that shard.
package struct HandledMark: Hashable, Comparable, Sendable {
  package let epoch: Epoch
  package let sequence: UInt64

  package init(_ epoch: Epoch, sequence: UInt64) { (self.epoch, self.sequence) = (epoch, sequence) }

  init(from reader: inout Reader) throws(WireError) { try self.init(Epoch(reader.u64()), sequence: reader.u64()) }

  func write(into writer: inout Writer) { for field in [epoch.rawValue, sequence] { writer.u64(field) } }

  package static func < (left: Self, right: Self) -> Bool {
    (left.epoch, left.sequence) < (right.epoch, right.sequence)
  }
}

/// Saves that contradict the inherited state, although they are newer than that state. See "Whose saves count" in
/// `docs/design/bridge.md`.
///
/// A character goes on only after the bridge has its saves. So a superseded save is at or below its shard's mark, and a later
/// one belongs to a stay that the state has lost. Saves of a known stay that cannot be passed on wait here too.
struct UnjudgedSaves {
  struct Save {
    let frame: PackedFrame
    /// Nil for a guild's storage, and if the save names only one id of an unknown player.
    let player: PlayerKey?
    let target: SaveTarget
    let reign: Reign
    /// Of a class 0 host.
    let isTrusted: Bool
    /// The state confirms its stay, so the player's presence does not supersede it.
    let isOfKnownStay: Bool
    let kind: SaveKind?

    var isOfGuild: Bool { target.command == Command.saveGuildStorage }
  }

  struct Case {
    /// Wall time.
    let since: UInt64
    var saves: [Save] = []
    /// Why the operator's last order has not written them.
    var refusal: FrameRefusal?

    /// The save whose shard counts if the operator wants the saves written.
    var leading: Save? { saves.last(where: \.isTrusted) ?? saves.last }
  }

  /// Added to the bytes of each save.
  private static let overhead: Int = 1 << 10

  /// Per shard.
  private let limit: Int
  /// By account, or else by the owner of the saves' target.
  private(set) var cases: [UInt32: Case] = [:]
  private var marks: [ShardID: HandledMark] = [:]
  private var costs: [ShardID: Int] = [:]
  private var targetCounts: [Reign: [SaveTarget: Int]] = [:]

  /// Twice the backlog's 64 MiB hold a full outbox: 64 MiB, and the overhead of 65,536 saves.
  init(settings: MultiplexerSettings) { limit = 2 * settings.waitingLimit }

  func targets(of reign: Reign) -> some Collection<SaveTarget> { (targetCounts[reign] ?? [:]).keys }

  mutating func restore(_ mark: HandledMark, of shard: ShardID) { marks[shard] = mark }

  /// A character or a guild's storage has left the shard. The mark stays behind kept saves, so that the next bridge keeps
  /// them too.
  mutating func advanceMark(of shard: ShardID, in shards: ShardTable, _ step: inout Step) {
    guard let owner = shards[shard].owner, shards[shard].isCaughtUp, costs[shard] ?? 0 == 0 else { return }
    let mark = HandledMark(owner.epoch, sequence: shards[shard].handled)
    guard marks[shard].map({ $0 < mark }) ?? true else { return }
    marks[shard] = mark
    step.effects.entries.append(.mark(shard, mark))
  }

  /// Whether nothing shows that this refused save is superseded.
  func isInDoubt(_ sequence: UInt64, of reign: Reign, owner: UInt32, isWitnessed: Bool) -> Bool {
    if cases[owner]?.saves.contains(where: { $0.reign.shard == reign.shard }) == true { return true }
    let isMarked = marks[reign.shard].map { HandledMark(reign.epoch, sequence: sequence) <= $0 } ?? false
    return !isMarked && !isWitnessed
  }

  /// A volunteer's word alone must not lock a player out.
  ///
  /// - Parameter shard: where the player's door says that the player has been.
  func holdsEntry(of account: UInt32, comingFrom shard: ShardID? = nil) -> Bool {
    cases[account]?.saves.contains { $0.isTrusted || $0.reign.shard == shard } ?? false
  }

  func holdsStorage(ofGuild guild: UInt32) -> Bool {
    cases[guild]?.saves.contains { $0.isOfGuild && $0.isTrusted } ?? false
  }

  /// False without room.
  mutating func keep(
    _ frame: Frame, to target: SaveTarget, of player: PlayerKey?, in reign: Reign, isTrusted: Bool,
    isOfKnownStay: Bool, at wall: UInt64
  ) -> Bool {
    guard costs[reign.shard] ?? 0 < limit else { return false }
    let save = Save(
      frame: PackedFrame(frame), player: player, target: target, reign: reign, isTrusted: isTrusted,
      isOfKnownStay: isOfKnownStay, kind: SaveKind(frame)?.replaced)
    let owner = player?.account ?? target.owner
    var entry = cases.removeValue(forKey: owner) ?? Case(since: wall)
    if save.kind != nil, let older = entry.saves.firstIndex(where: { $0.kind == save.kind && $0.reign == reign }) {
      count(entry.saves.remove(at: older), -1)
    }
    entry.saves.append(save)
    count(save, 1)
    cases[owner] = entry
    return true
  }

  /// Leaves only `rest` of the owner's saves. Returns the reigns that the case had.
  mutating func reduce(_ owner: UInt32, to rest: [Save], refusal: FrameRefusal?) -> [Reign] {
    guard let entry = cases.removeValue(forKey: owner) else { return [] }
    for save in entry.saves { count(save, -1) }
    for save in rest { count(save, 1) }
    if !rest.isEmpty { cases[owner] = Case(since: entry.since, saves: rest, refusal: refusal) }
    var reigns: Set<Reign> = []
    return entry.saves.map(\.reign).filter { reigns.insert($0).inserted }
  }

  /// The accounts that a map-server has confirmed as playing. That stay is later than any that the state has lost.
  func superseded(by presence: Presence, _ shards: ShardTable) -> [UInt32] {
    cases.keys.filter { account in
      guard let row = presence.row(account: account), row.state == .playing else { return false }
      return shards.isCurrent(row.reign) && shards.servingStream(of: row.reign) != nil
        && !shards.mayHoldSaves(of: row.reign)
    }.sorted()
  }

  private mutating func count(_ save: Save, _ sign: Int) {
    costs[save.reign.shard, default: 0] += sign * (save.frame.bytes.count + UnjudgedSaves.overhead)
    guard sign < 0 else { return targetCounts[save.reign, default: [:]][save.target, default: 0] += 1 }
    targetCounts[save.reign]?.countDown(save.target)
    if targetCounts[save.reign]?.isEmpty == true { targetCounts[save.reign] = nil }
  }
}
