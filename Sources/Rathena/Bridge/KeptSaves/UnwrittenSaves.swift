import DequeModule
import RathenaProtocol
import Wire

/// Sent saves, until the servers have reported that the database has accepted them.
///
/// A rejected save stays. So do the later saves of its target, until they have replaced their parts of the rejected one.
struct UnwrittenSaves {
  struct Rejection {
    var failure: SQLFailure
    /// Nil for a guild's storage.
    let player: PlayerKey?
    /// Wall time.
    let since: UInt64
    fileprivate var retryAt: UInt64
  }

  private struct Save {
    var frame: PackedFrame
    let kind: SaveKind?
    var ticket: UInt32 = 0
    var missingReports: Int = 0
    var isAccepted: Bool = false
  }

  private struct Queue {
    let ids: PlayerIDs
    var saves: Deque<Save> = []
    /// Whose outboxes have these saves, the latest last.
    var reigns: [Reign] = []
  }

  private static let retryPause: UInt64 = Nanoseconds.seconds(3)
  /// An attempt on a locked row blocks the char-server for 50 s.
  private static let (lockTimeout, lockPause): (UInt32, UInt64) = (1_205, Nanoseconds.seconds(300))
  /// Of one target in one attempt.
  private static let retryBytes: Int = 256 << 10

  private var queues: [SaveTarget: Queue] = [:]
  private(set) var rejections: [SaveTarget: Rejection] = [:]
  /// How many rejections each account has.
  private var accounts: [UInt32: Int] = [:]
  private var rejectedByReign: [Reign: Set<SaveTarget>] = [:]
  private(set) var bytes: Int = 0

  func isRejected(account: UInt32) -> Bool { accounts[account] != nil }
  func rejectedTargets(of reign: Reign) -> Set<SaveTarget> { rejectedByReign[reign] ?? [] }
  func reigns(of target: SaveTarget) -> [Reign] { queues[target]?.reigns ?? [] }
  func count(of target: SaveTarget) -> Int { queues[target]?.saves.count ?? 0 }

  mutating func noteSent(_ frame: Frame, to target: SaveTarget, of reigns: [Reign], ticket: UInt32, reports: Int)
    -> PackedFrame
  {
    let save = Save(
      frame: PackedFrame(frame), kind: SaveKind(frame)?.replaced, ticket: ticket, missingReports: reports,
      isAccepted: rejections[target] == nil || !SavePreludes.isNeededToCure(target))
    var queue = queues.removeValue(forKey: target) ?? Queue(ids: (try? frame.subject()) ?? PlayerIDs())
    if save.kind != nil, let older = queue.saves.firstIndex(where: { $0.kind == save.kind }) {
      bytes -= queue.saves.remove(at: older).frame.bytes.count
    }
    queue.saves.append(save)
    queue.reigns = queue.reigns.filter { !reigns.contains($0) } + reigns.reversed()
    bytes += save.frame.bytes.count
    queues[target] = queue
    if rejections[target] != nil { list(target, in: reigns) }
    return save.frame
  }

  mutating func noteCopy(of target: SaveTarget, in reign: Reign) {
    guard queues[target]?.reigns.contains(reign) == false else { return }
    queues[target]?.reigns.insert(reign, at: 0)
    if rejections[target] != nil { list(target, in: [reign]) }
  }

  private mutating func list(_ target: SaveTarget, in reigns: [Reign]) {
    for reign in reigns { rejectedByReign[reign, default: []].insert(target) }
  }

  enum Change {
    /// All of the target's saves, at the first attempt.
    case written(SaveTarget)
    case rejected(PlayerKey?, in: Reign)
    /// These reigns' outboxes may forget the target's saves.
    case cured([Reign])
  }

  mutating func note(_ report: SQLWatch.Report, now: Now, identify: (PlayerIDs) -> PlayerKey?) -> Change? {
    let target = report.target
    guard let index = queues[target]?.saves.firstIndex(where: { $0.ticket == report.ticket && $0.missingReports > 0 })
    else { return note(replaced: report, now: now, identify: identify) }
    queues[target]?.saves[index].missingReports -= 1
    if let failure = failure(in: report) {
      queues[target]?.saves[index].isAccepted = false
      return reject(target, for: failure, now: now, identify: identify)
    }
    // The obstacle seems gone, so the repetition need not wait.
    if SavePreludes.isNeededToCure(target) { rejections[target]?.retryAt = now.monotonic }
    while let first = queues[target]?.saves.first, first.isAccepted, first.missingReports == 0 {
      queues[target]?.saves.removeFirst()
      bytes -= first.frame.bytes.count
    }
    guard queues[target]?.saves.isEmpty == true else { return nil }
    let change = rejections[target] == nil ? Change.written(target) : .cured(reigns(of: target))
    remove(target)
    return change
  }

  private mutating func note(replaced report: SQLWatch.Report, now: Now, identify: (PlayerIDs) -> PlayerKey?) -> Change?
  {
    guard SavePreludes.isNeededToCure(report.target), case .failed(let failure) = report.outcome,
      let newest = queues[report.target]?.saves.indices.last
    else { return nil }
    queues[report.target]?.saves[newest].isAccepted = false
    return reject(report.target, for: failure, now: now, identify: identify)
  }

  private func failure(in report: SQLWatch.Report) -> SQLFailure? {
    switch report.outcome {
    case .clean: nil
    case .failed(let failure): failure
    // A server without the library cannot show that an error is cured.
    case .unknown: rejections[report.target].flatMap { $0.failure == SQLWatch.silence ? nil : $0.failure }
    }
  }

  private mutating func reject(
    _ target: SaveTarget, for failure: SQLFailure, now: Now, identify: (PlayerIDs) -> PlayerKey?
  ) -> Change? {
    guard let queue = queues[target], let reign = queue.reigns.last else { return nil }
    let (earlier, isLocked) = (rejections[target], failure.number == UnwrittenSaves.lockTimeout)
    let player = earlier == nil ? identify(queue.ids) : earlier?.player
    let pause = isLocked ? UnwrittenSaves.lockPause : UnwrittenSaves.retryPause
    rejections[target] = Rejection(
      failure: failure, player: player, since: earlier?.since ?? now.wall, retryAt: now.monotonic &+ pause)
    guard earlier == nil else { return nil }
    list(target, in: queue.reigns)
    if let player { accounts[player.account, default: 0] += 1 }
    return .rejected(player, in: reign)
  }

  mutating func remove(_ target: SaveTarget) {
    for reign in reigns(of: target) {
      rejectedByReign[reign]?.remove(target)
      if rejectedByReign[reign]?.isEmpty == true { rejectedByReign[reign] = nil }
    }
    for save in queues.removeValue(forKey: target)?.saves ?? [] { bytes -= save.frame.bytes.count }
    if let player = rejections.removeValue(forKey: target)?.player { accounts.countDown(player.account) }
  }

  /// The targets whose saves can be sent again, the longest overdue first.
  func due(at time: UInt64) -> [SaveTarget] {
    rejections.filter { target, rejection in
      rejection.retryAt <= time && queues[target]?.saves.allSatisfy { $0.missingReports == 0 } == true
    }.sorted { ($0.value.retryAt, $0.key) < ($1.value.retryAt, $1.key) }.map(\.key)
  }

  /// Sends the target's first saves again, and returns their size. The others follow once those are written.
  mutating func retry(_ target: SaveTarget, send: (PackedFrame) -> (ticket: UInt32, reports: Int)) -> Int {
    guard var queue = queues.removeValue(forKey: target) else { return 0 }
    if target.command == Command.saveRegistry { dropOverwrittenVariables(in: &queue) }
    var size = 0
    for index in queue.saves.indices where size < UnwrittenSaves.retryBytes {
      var save = queue.saves[index]
      save.isAccepted = true
      (save.ticket, save.missingReports) = send(save.frame)
      size += save.frame.frameSize
      queue.saves[index] = save
    }
    queues[target] = queue
    return size
  }

  /// Leaves each variable only in the last save that changes it.
  private mutating func dropOverwrittenVariables(in queue: inout Queue) {
    var (later, kept): (Set<[UInt8]>, Deque<Save>) = ([], [])
    for var save in queue.saves.reversed() {
      bytes -= save.frame.bytes.count
      let whole = written(save.frame.frameSize, save.frame.write)
      if let rest = whole.withUnsafeBytes({ try? UnwrittenSaves.changes(in: $0, notIn: &later) }), !kept.isEmpty {
        let player = PlayerKey(account: queue.ids.account ?? 0, character: queue.ids.character ?? 0)
        guard !rest.isEmpty,
          let frame = VariableChange.frame(rest, for: player).asFrame(.toCharServer, PackedFrame.init)
        else { continue }
        save.frame = frame
      }
      bytes += save.frame.bytes.count
      kept.prepend(save)
    }
    queue.saves = kept
  }

  /// Adds the save's own variables to `later`.
  private static func changes(in save: UnsafeRawBufferPointer, notIn later: inout Set<[UInt8]>) throws(WireError)
    -> [[UInt8]]
  {
    var changes: [(variable: [UInt8], entry: [UInt8])] = []
    // The name's length, the name and the index.
    try VariableChange.forEach(in: save) {
      changes.append((Array($0.entry.prefix($0.name.count + 5)), Array($0.entry)))
    }
    defer { later.formUnion(changes.map(\.variable)) }
    return changes.filter { !later.contains($0.variable) }.map(\.entry)
  }

  /// No more reports will come. Saves without a rejection go through the backlog again.
  mutating func connectionLost() {
    for target in queues.keys where rejections[target] == nil { remove(target) }
    for (target, queue) in queues {
      queues[target]?.saves = Deque(queue.saves.map { Save(frame: $0.frame, kind: $0.kind) })
    }
  }
}
