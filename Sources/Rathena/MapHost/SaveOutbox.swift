import DequeModule
package import RathenaProtocol
import Wire

/// Keeps the saves of a host's map-servers until the char-server has them, so that they outlive the host: each is logged as an
/// entry of its shard, and whoever owns the shard next hands in what is left.
///
/// A pure value. One for all shards of a host, because the limit is the host's.
package struct SaveOutbox {
  /// DESIGN 8.
  package static let bytesLimit = 64 << 20
  /// A shard's state has at most 100,000 keys, which others use as well.
  package static let countLimit = 65_536
  /// How much goes out in one call.
  package static let slice = 2 << 20

  private enum Job: Hashable {
    /// What is kept of earlier reigns of this reign's shard, and of its own map-servers that have ended.
    case left(Reign)
    case kept(Reign)

    var reign: Reign {
      switch self {
      case .left(let reign), .kept(let reign): reign
      }
    }
  }

  package private(set) var counters = SaveOutboxCounters()
  private let bytesLimit: Int
  var slice: Int
  private var kept: [Reign: KeptSaves] = [:]
  private var owned: [ShardID: Reign] = [:]
  private var isBridgeThere = false
  private var jobs: Deque<Job> = []

  package init(bytesLimit: Int = SaveOutbox.bytesLimit, slice: Int = SaveOutbox.slice) {
    self.bytesLimit = bytesLimit
    self.slice = slice
  }

  package var bytes: Int { kept.values.reduce(0) { $0 + $1.bytes } }
  package var count: Int { kept.values.reduce(0) { $0 + $1.count } }

  /// What is kept of each reign, by shard and epoch.
  package var byReign: [(reign: Reign, count: Int, bytes: Int)] {
    sortedReigns.compactMap { reign in
      kept[reign].flatMap { $0.count > 0 ? (reign, $0.count, $0.bytes) : nil }
    }
  }

  /// Its `caughtUp` is still to come.
  package func handsIn(_ reign: Reign) -> Bool { jobs.contains(.left(reign)) }

  package mutating func handle(_ input: SaveOutboxInput, into effects: inout SaveOutboxEffects) {
    switch input {
    // Nothing is said meanwhile: whoever fills the outbox does not listen.
    case .logged(let shard, let key, let value): return adopt(shard, key, value)
    case .owner(let reign): own(reign, into: &effects)
    case .lost(let shard): lose(shard)
    // What is under way goes on with `more`, when there is room.
    case .frame(let bytes, let reign, let sequence, let isSent, let isMerged):
      return keep(bytes, reign, sequence, isSent: isSent, isMerged: isMerged, into: &effects)
    case .taken(let reign, let sequence, let targets):
      return take(reign, through: sequence, except: Set(targets), into: &effects)
    case .answered(let mail, let shard, let layout):
      for reign in sortedReigns where reign.shard == shard {
        if let sequence = kept[reign]?.remove(mail, layout: layout) { erase(SaveKey(reign, sequence), into: &effects) }
      }
      return
    case .bridgeOpened:
      isBridgeThere = true
      jobs = Deque(owned.values.sorted { $0.shard < $1.shard }.map { .left($0) })
    case .bridgeClosed: closeBridge(into: &effects)
    case .resend(let reign): if isBridgeThere, owned[reign.shard] == reign { jobs.append(.kept(reign)) }
    case .stopped(let reign):
      guard let place = jobs.firstIndex(of: .kept(reign)) else { break }
      jobs.remove(at: place)
      unsend(reign, into: &effects)
    case .ended(let reign):
      kept[reign]?.mapServerEnded()
      guard isBridgeThere, owned[reign.shard] == reign, !handsIn(reign), next(of: .left(reign)) != nil
      else { return }
      jobs.append(.left(reign))
    case .more: break
    }
    work(into: &effects)
  }

  private mutating func adopt(_ shard: ShardID, _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
    guard let key = try? SaveKey(key, shard: shard),
      let frame = try? PackedFrame(stored: value, table: .toCharServer),
      let (command, kind, target) = try? frame.unpacked(
        table: .toCharServer, { ($0.command, SaveKind($0), SaveTarget($0)) }),
      SaveKind.isRecoverable(command)
    else {
      counters.malformed &+= 1
      return
    }
    guard key.sequence > kept[key.reign]?.last ?? 0 else {
      counters.outOfPlace &+= 1
      return
    }
    guard bytes + frame.bytes.count <= bytesLimit, count < SaveOutbox.countLimit else {
      // It stays in the log, for when this host owns the shard anew.
      counters.full &+= 1
      return
    }
    // What is replaced by it is erased when this host owns the shard.
    _ = kept[key.reign, default: KeptSaves()].append(frame, kind, target, key.sequence, isSent: true)
  }

  private mutating func own(_ reign: Reign, into effects: inout SaveOutboxEffects) {
    guard owned[reign.shard].map({ $0.epoch < reign.epoch }) ?? true else { return }
    owned[reign.shard] = reign
    jobs.removeAll { $0.reign.shard == reign.shard }
    // What went in the reign before may have come too late for it.
    for earlier in earlierReigns(of: reign) { unsend(earlier, into: &effects) }
    if isBridgeThere { jobs.append(.left(reign)) }
  }

  private mutating func unsend(_ reign: Reign, into effects: inout SaveOutboxEffects) {
    guard let replaced = kept[reign]?.unsend() else { return }
    counters.replaced &+= UInt64(replaced.count)
    for sequence in replaced { erase(SaveKey(reign, sequence), into: &effects) }
  }

  private mutating func lose(_ shard: ShardID) {
    owned[shard] = nil
    kept = kept.filter { $0.key.shard != shard }
    jobs.removeAll { $0.reign.shard == shard }
  }

  private mutating func keep(
    _ bytes: UnsafeRawBufferPointer, _ reign: Reign, _ sequence: UInt64, isSent: Bool, isMerged: Bool,
    into effects: inout SaveOutboxEffects
  ) {
    guard let frame = try? Frame(bytes, table: .toCharServer), SaveKind.isRecoverable(frame.command) else { return }
    guard owned[reign.shard] == reign, sequence > kept[reign]?.last ?? 0 else {
      counters.outOfPlace &+= 1
      return
    }
    let replaced = isSent && !isMerged ? nil : kept[reign]?.replaces(frame)
    let packed = PackedFrame(frame)
    guard self.bytes - (replaced ?? 0) + packed.bytes.count <= bytesLimit,
      replaced != nil || count < SaveOutbox.countLimit
    else {
      counters.full &+= 1
      effects.isFull = true
      return
    }
    counters.kept &+= 1
    let key = SaveKey(reign, sequence)
    // First, so that a replica always has one of the two.
    effects.log.append((reign.shard, written(SaveKey.size) { key.write(into: &$0) }, packed.bytes))
    let old = kept[reign, default: KeptSaves()].append(
      packed, SaveKind(frame), SaveTarget(frame), sequence, isSent: isSent, isMerged: isMerged)
    if let old {
      counters.replaced &+= 1
      erase(SaveKey(reign, old), into: &effects)
    }
  }

  private mutating func take(
    _ reign: Reign, through sequence: UInt64, except targets: Set<SaveTarget>, into effects: inout SaveOutboxEffects
  ) {
    guard owned[reign.shard] != nil, let removed = kept[reign]?.remove(through: sequence, except: targets) else {
      return
    }
    counters.taken &+= UInt64(removed.count)
    for sequence in removed { erase(SaveKey(reign, sequence), into: &effects) }
    if kept[reign]?.count == 0, owned[reign.shard] != reign { kept[reign] = nil }
  }

  private mutating func closeBridge(into effects: inout SaveOutboxEffects) {
    isBridgeThere = false
    jobs = []
    for reign in sortedReigns where owned[reign.shard] != nil { unsend(reign, into: &effects) }
  }

  /// Sends what the jobs ask for, a slice per call.
  private mutating func work(into effects: inout SaveOutboxEffects) {
    var sent = 0
    while let job = jobs.first {
      guard let (reign, entry) = next(of: job) else {
        jobs.removeFirst()
        switch job {
        case .left(let reign): effects.toBridge.append(.caughtUp(reign))
        case .kept(let reign): effects.toBridge.append(.resent(reign))
        }
        continue
      }
      // `next` gives none that was replaced.
      guard let frame = entry.frame, sent < slice else {
        effects.hasMore = true
        return
      }
      let message = effects.buffer.store(maximum: frame.frameSize) { frame.write(into: &$0) }
      sent += message.count
      kept[reign]?.sent(entry)
      switch job {
      case .left:
        counters.handedIn &+= 1
        effects.toBridge.append(.left(reign, by: job.reign.epoch, sequence: entry.sequence, message))
      // The bridge checks a recovered request for repetition, which it cannot do for a live frame.
      case .kept where PaidRequest(frame.bytes.withUnsafeBytes(Command.of)) != nil:
        effects.toBridge.append(.left(reign, by: reign.epoch, sequence: entry.sequence, message))
      case .kept:
        counters.resent &+= 1
        effects.toBridge.append(.kept(reign, sequence: entry.sequence, message))
      }
    }
  }

  private func next(of job: Job) -> (Reign, KeptSaves.Entry)? {
    switch job {
    case .kept(let reign): return kept[reign]?.nextUnsent().map { (reign, $0) }
    case .left(let reign):
      for earlier in earlierReigns(of: reign) {
        if let entry = kept[earlier]?.nextUnsent() { return (earlier, entry) }
      }
      guard let own = kept[reign], let entry = own.nextUnsent(), entry.sequence <= own.leftThrough else { return nil }
      return (reign, entry)
    }
  }

  private var sortedReigns: [Reign] {
    kept.keys.sorted { $0.shard != $1.shard ? $0.shard < $1.shard : $0.epoch < $1.epoch }
  }

  private func earlierReigns(of reign: Reign) -> [Reign] {
    sortedReigns.filter { $0.shard == reign.shard && $0.epoch < reign.epoch }
  }

  private func erase(_ key: SaveKey, into effects: inout SaveOutboxEffects) {
    effects.log.append((key.reign.shard, written(SaveKey.size) { key.write(into: &$0) }, nil))
  }
}
