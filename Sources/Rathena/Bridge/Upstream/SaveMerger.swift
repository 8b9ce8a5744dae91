import RathenaProtocol
import Wire

/// Delays the saves that only the extension makes, and keeps the newest of each kind. The hosts' outboxes protect them
/// meanwhile. See "Merged saves" in `docs/design/bridge.md`.
///
/// A shard's saves wait in one *round*. A sequence acknowledges all earlier ones, so nothing from a round's beginning on may
/// be acknowledged until the whole round is written.
struct SaveMerger {
  struct Save {
    let frame: PackedFrame
    let reign: Reign
    let stream: StreamID
    fileprivate let kind: SaveKind
    fileprivate let order: UInt64
  }

  /// A map-server whose saves may wait.
  struct Source {
    let reign: Reign
    let stream: StreamID
    /// The sequence before the frame at hand.
    let handled: UInt64
  }

  private struct Round {
    let source: Source
    let end: UInt64
    /// By account.
    var saves: [UInt32: [Save]] = [:]
    /// What the host's outbox must keep until the round ends.
    var load: Int = 0
  }

  /// How far the last save of a character has come. Its frames follow each other.
  private enum Progress: Equatable {
    case urgent(account: UInt32)
    case delayed(account: UInt32, nextPosition: Int)
  }

  /// For all rounds together: half of an outbox's bytes.
  private static let loadLimit: Int = 32 << 20
  /// Added for each frame, so that rounds also fill at most half of an outbox's entries.
  private static let frameLoad: Int = 1 << 10

  private var rounds: [Reign: Round] = [:]
  private var progress: [ShardID: Progress] = [:]
  private var load: Int = 0
  private var lastOrder: UInt64 = 0
  private var released: [Save] = []

  /// Rounds grow with the game, which keeps the database's load level over a wide range.
  static func roundLength(players: Int) -> UInt64 {
    min(max(Nanoseconds.seconds(5), UInt64(players) * Nanoseconds.milliseconds(120)), Nanoseconds.seconds(60))
  }

  /// The highest sequence that may be acknowledged. Nil without a round.
  func ceiling(of reign: Reign) -> UInt64? { rounds[reign]?.source.handled }

  /// The saves that must go to the char-server now, in order.
  mutating func takeReleased() -> [Save] {
    defer { released = [] }
    return released
  }

  /// False if the frame is to be sent now, after the saves that it has released.
  ///
  /// - Parameters:
  ///   - frame: any frame for the char-server.
  ///   - account: of the frame's subject, if that player is playing on the source's shard.
  ///   - source: the sender.
  ///   - end: for a round that begins with this frame.
  mutating func delays(_ frame: Frame, of account: UInt32?, from source: Source, until end: UInt64) -> Bool {
    let (reign, shard, isSave) = (source.reign, source.reign.shard, SaveKind.isKept(frame.command))
    let urgency = SaveUrgency(frame)
    if load >= SaveMerger.loadLimit { endRounds { _, _ in true } }
    guard let account, urgency != .afterShard else {
      if isSave || urgency == .afterShard { endRound(of: reign) }
      if frame.command == Command.saveCharacter { progress[shard] = nil }
      return false
    }
    if mayWait(urgency, of: account, on: shard), let kind = SaveKind(frame) {
      if rounds[reign] == nil { rounds[reign] = Round(source: source, end: end) }
      lastOrder += 1
      keep(Save(frame: PackedFrame(frame), reign: reign, stream: source.stream, kind: kind, order: lastOrder), account)
      return true
    }
    if isSave { add(load: frame.bytes.withoutZerosAtEnd().count + SaveMerger.frameLoad, to: reign) }
    if urgency != .unrelated { released += rounds[reign]?.saves.removeValue(forKey: account) ?? [] }
    if rounds[reign]?.saves.isEmpty == true { endRound(of: reign) }
    return false
  }

  private mutating func mayWait(_ urgency: SaveUrgency, of account: UInt32, on shard: ShardID) -> Bool {
    let isUrgent = progress[shard] == .urgent(account: account)
    switch urgency {
    case .unrelated, .afterPlayer, .afterShard: return false
    case .urgentSave:
      progress[shard] = .urgent(account: account)
      return false
    case .inventory: return !isUrgent
    case .status:
      progress[shard] = isUrgent ? nil : .delayed(account: account, nextPosition: 0)
      return !isUrgent
    case .afterStatus(let position):
      // Otherwise rAthena saves it alone, like a pet that returns to its egg.
      guard case .delayed(account, let next) = progress.removeValue(forKey: shard), position >= next else {
        return false
      }
      progress[shard] = .delayed(account: account, nextPosition: position + 1)
      return true
    }
  }

  private mutating func keep(_ save: Save, _ account: UInt32) {
    var saves = rounds[save.reign]?.saves.removeValue(forKey: account) ?? []
    let replaced = saves.firstIndex { $0.kind == save.kind }.map { saves.remove(at: $0) }
    saves.append(save)
    rounds[save.reign]?.saves[account] = saves
    add(load: save.frame.bytes.count + (replaced.map { -$0.frame.bytes.count } ?? SaveMerger.frameLoad), to: save.reign)
  }

  private mutating func add(load amount: Int, to reign: Reign) {
    guard rounds[reign] != nil else { return }
    rounds[reign]?.load += amount
    load += amount
  }

  mutating func endRound(of reign: Reign) {
    guard let round = rounds.removeValue(forKey: reign) else { return }
    load -= round.load
    released += round.saves.values.joined().sorted { $0.order < $1.order }
  }

  mutating func endRounds(holding account: UInt32) { end(rounds.filter { $0.value.saves[account] != nil }.keys) }

  mutating func endRounds(where isOver: (Source, _ end: UInt64) -> Bool) {
    end(rounds.filter { isOver($0.value.source, $0.value.end) }.keys)
  }

  private mutating func end(_ reigns: some Sequence<Reign>) {
    for reign in reigns.sorted(by: { ($0.shard, $0.epoch) < ($1.shard, $1.epoch) }) { endRound(of: reign) }
  }
}
