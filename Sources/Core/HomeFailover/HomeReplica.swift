package import Wire

/// One of the three hosts that can be home: decides what its database does (docs/design/home.md).
///
/// The owner of `@bridge` asks for a new term, and becomes the primary with the best log of two hosts. A host that has
/// promised a term confirms nothing of an earlier one, which fences the old primary without its help. Times are milliseconds.
package struct HomeReplica {
  package static let hostCount: Int = 3
  package static let tickPeriod: UInt64 = 250
  /// A host that has been silent for so long counts as away.
  package static let silenceLimit: UInt64 = 3_000
  /// A host that was heard this recently will vote soon.
  private static let presence: UInt64 = 1_000
  /// An election waits so long for the third vote, without which that host may need a clone.
  private static let lastVoteWait: UInt64 = 4_000
  private static let retryPause: UInt64 = 1_000

  private enum Mode {
    case down, missing, broken, unsealed
    case sealing(since: UInt64)
    case sealed(SealedLog)
    /// `goal`: an owner catches up to there. `applied` is nil until replication has started.
    case following(Promise, goal: LogPosition?, applied: LogPosition?)
    case promoting(Promise)
    case primary(Promise, base: LogPosition)
  }

  package private(set) var promise: Promise?
  package private(set) var peers: [HostID: (report: ReplicaReport, heardAt: UInt64)] = [:]
  private let own: HostID
  private let others: [HostID]
  private let bugs: FailoverBugs
  private var mode: Mode = .down
  private var gate: ReplyGate = ReplyGate()
  private var ownedEpoch: UInt64?
  /// The promise that this process has asked for, while its database has not restarted.
  private var claim: (promise: Promise, since: UInt64)?
  private var canServe: Bool = false
  private var isCloning: Bool = false
  /// In this term.
  private var hasReplicationFailed: Bool = false
  private var retryAt: UInt64 = 0
  private var sent: ReplicaReport?

  /// - Parameter promise: the last one that was kept.
  package init(own: HostID, others: [HostID], promise: Promise?, bugs: FailoverBugs = []) {
    precondition(others.count == HomeReplica.hostCount - 1)
    (self.own, self.others, self.promise, self.bugs) = (own, others, promise, bugs)
  }

  package var report: ReplicaReport {
    let state: ReplicaReport.State =
      switch mode {
      case _ where isCloning: .cloning
      case .missing: .empty
      case .sealed(let log): .sealed(log)
      case .following(let followed, nil, let applied?) where followed == promise:
        .following(applied.sequence(in: followed.term))
      case .primary(_, let base): .primary(base: base, sequence: gate.end)
      default: .unavailable
      }
    return ReplicaReport(promise: promise, state: state, canServe: canServe)
  }

  package var isPrimary: Bool { if case .primary = mode { true } else { false } }

  /// A database that stops now would count as a crashed primary.
  package var hasUnsealedWrites: Bool {
    switch mode {
    case .promoting, .primary, .unsealed, .sealing: true
    default: false
    }
  }

  /// This host, or the one that has recently said so.
  package func primary(at now: UInt64) -> HostID? {
    if isPrimary { return own }
    guard let owner = promise?.owner, case .primary? = state(of: owner, heardWithin: HomeReplica.silenceLimit, now)
    else { return nil }
    return owner
  }

  /// The highest sequence of this term that another host confirms. Nil while none does, so the gate stays shut.
  package func replicated(at now: UInt64) -> UInt64? {
    others.compactMap { host -> UInt64? in
      guard case .following(let sequence)? = state(of: host, heardWithin: HomeReplica.silenceLimit, now) else {
        return nil
      }
      return sequence
    }.max()
  }

  package mutating func handle(_ input: ReplicaInput, now: UInt64) -> [ReplicaEffect] {
    var effects: [ReplicaEffect] = []
    var isTick = false
    switch input {
    case .owner(let epoch): ownedEpoch = epoch
    case .report(let report, let host): hear(report, from: host, now, &effects)
    case .tick: isTick = true
    case .canServe(let canServe): self.canServe = canServe
    case .reply(let ticket): gate.add(ticket)
    case .measured(let sequence): gate.measured(sequence)
    case .flushed(let sequence): gate.flushed(sequence)
    default: noteDatabase(input, now, &effects)
    }
    reviewClaim(now, &effects)
    reviewMode(now, &effects)
    if isPrimary { runGate(isTick: isTick, now, &effects) }
    // A primary's sequence changes all the time, and only serves to show the lag.
    if isTick || report != sent && !(isPrimary && sent?.isPrimary == true) {
      sent = report
      effects.append(.send(report))
    }
    return effects
  }

  // MARK: Promises

  /// Nil unless the host has given the same promise as this one.
  private func state(of host: HostID, heardWithin limit: UInt64, _ now: UInt64) -> ReplicaReport.State? {
    guard let peer = peers[host], peer.report.promise == promise, now - peer.heardAt <= limit else { return nil }
    return peer.report.state
  }

  private mutating func hear(
    _ report: ReplicaReport, from host: HostID, _ now: UInt64, _ effects: inout [ReplicaEffect]
  ) {
    guard others.contains(host) else { return }
    peers[host] = (report, now)
    guard let theirs = report.promise else { return }
    if let epoch = ownedEpoch, theirs.epoch > epoch { ownedEpoch = nil }
    guard theirs.term > promise?.term ?? 0, theirs.epoch >= promise?.epoch ?? 0 else { return }
    if case .following = mode, bugs.breaks(.confirmsAfterPromise) { return confirmBoth(theirs, &effects) }
    give(theirs, &effects)
  }

  /// The planted bug: votes in the new term, and goes on confirming the old one.
  private func confirmBoth(_ theirs: Promise, _ effects: inout [ReplicaEffect]) {
    guard case .following(_, _, let applied?) = mode else { return }
    let vote = ReplicaReport(promise: theirs, state: .sealed(SealedLog(applied, isExact: true)), canServe: canServe)
    effects += [.send(vote), .send(report)]
  }

  private mutating func give(_ new: Promise, _ effects: inout [ReplicaEffect]) {
    (promise, hasReplicationFailed, retryAt) = (new, false, 0)
    effects.append(.keep(new))
    if isCloning { effects.append(.cancelClone) }
  }

  private mutating func reviewClaim(_ now: UInt64, _ effects: inout [ReplicaEffect]) {
    guard let epoch = ownedEpoch, epoch >= promise?.epoch ?? 0 else { return claim = nil }
    let heard = peers.values.compactMap(\.report.promise)
    // A host that has promised this term to another owner would never follow.
    if let claim, claim.promise == promise, claim.promise.epoch == epoch,
      heard.allSatisfy({ $0 == claim.promise || $0.term < claim.promise.term })
    {
      return
    }
    let highest = (heard.map(\.term) + [promise?.term ?? 0]).max() ?? 0
    guard highest < .max else { return claim = nil }
    let new = Promise(epoch: epoch, term: highest + 1, owner: own)
    claim = (new, now)
    give(new, &effects)
  }

  // MARK: The database

  private mutating func noteDatabase(_ input: ReplicaInput, _ now: UInt64, _ effects: inout [ReplicaEffect]) {
    switch (input, mode) {
    case (.databaseDown, _):
      if isPrimary { effects.append(.stopServing) }
      // A term has one primary, in one run of its database.
      switch mode {
      case .promoting, .primary: claim = nil
      default: break
      }
      mode = .down
    case (.databaseUp, _): mode = .unsealed
    case (.databaseMissing, _): mode = .missing
    case (.databaseBroken, _): mode = .broken
    case (.sealed(let log), .sealing):
      mode = .sealed(bugs.breaks(.trustsCrashedPrimary) ? SealedLog(log.position, isExact: true) : log)
    case (.applied(let position), .following(let followed, let goal, _)):
      mode = .following(followed, goal: goal, applied: position)
    case (.replicationStopped(let isDiverged), .following(let followed, _, _)):
      if followed == promise {
        (hasReplicationFailed, retryAt) = (isDiverged, isDiverged ? 0 : now + HomeReplica.retryPause)
      }
      mode = .unsealed
    case (.cloneEnded(let hasSucceeded), _):
      (isCloning, retryAt) = (false, hasSucceeded ? 0 : now + 5 * HomeReplica.retryPause)
      if hasSucceeded { (mode, hasReplicationFailed) = (.down, false) }
    case (.promoted(let base), .promoting(let claimed)):
      guard claimed == claim?.promise else { return mode = .unsealed }
      (mode, gate) = (.primary(claimed, base: base), ReplyGate())
      effects.append(.serve)
    default: break
    }
  }

  private mutating func reviewMode(_ now: UInt64, _ effects: inout [ReplicaEffect]) {
    switch mode {
    case .primary(let claimed, _) where claimed != claim?.promise:
      effects.append(.stopServing)
      mode = .unsealed
    case .following(let followed, let goal, let applied?):
      if followed != promise || goal?.isPrefix(of: applied) == true { mode = .unsealed }
    case .following(let followed, _, nil) where followed != promise: mode = .unsealed
    default: break
    }
    if case .unsealed = mode {
      mode = .sealing(since: now)
      effects.append(.seal)
    }
    guard now >= retryAt, !isCloning, let promise else { return }
    if let claim { lead(claim, now, &effects) } else if promise.owner != own { follow(promise, now, &effects) }
  }

  private mutating func lead(
    _ claim: (promise: Promise, since: UInt64), _ now: UInt64, _ effects: inout [ReplicaEffect]
  ) {
    var reports = peers.mapValues(\.report).filter { $0.value.promise == claim.promise }
    reports[own] = report
    switch mode {
    case .primary:
      guard !canServe,
        let next = others.first(where: { reports[$0]?.canServe == true && reports[$0]?.isFollowing == true })
      else { return }
      return handOver(to: next, now, &effects)
    case .promoting: return
    // After a long catch-up, the wait for the first votes is over.
    case .sealing(let since) where now - since < HomeReplica.lastVoteWait: return
    case .following(_, let goal?, _):
      // The source may be gone.
      let hasSource = others.contains {
        state(of: $0, heardWithin: HomeReplica.silenceLimit, now) == .sealed(SealedLog(goal, isExact: true))
      }
      if !hasSource { self.claim = nil }
      return
    default: break
    }
    let present = others.filter { host in peers[host].map { now - $0.heardAt <= HomeReplica.presence } ?? false }
    if now - claim.since < HomeReplica.lastVoteWait,
      (present + [own]).contains(where: { reports[$0]?.hasVoted != true })
    {
      return
    }
    // The vote of a host that has gone since cannot be replicated from, or handed over to.
    reports = reports.filter { $0.key == own || state(of: $0.key, heardWithin: HomeReplica.silenceLimit, now) != nil }
    switch Election(owner: own, reports: reports, cannotCatchUp: hasReplicationFailed, bugs: bugs).outcome {
    case .undecided: break
    case .promote(let log):
      mode = .promoting(claim.promise)
      effects.append(.promote(term: claim.promise.term, log))
    case .catchUp(let host, let goal):
      mode = .following(claim.promise, goal: goal, applied: nil)
      effects.append(.follow(host, term: goal.lastTerm))
    case .handOver(let host): handOver(to: host, now, &effects)
    }
  }

  private mutating func handOver(to host: HostID, _ now: UInt64, _ effects: inout [ReplicaEffect]) {
    retryAt = now + HomeReplica.retryPause
    effects.append(.handOver(host))
  }

  private mutating func follow(_ promise: Promise, _ now: UInt64, _ effects: inout [ReplicaEffect]) {
    guard case .primary(let base, _)? = state(of: promise.owner, heardWithin: HomeReplica.silenceLimit, now) else {
      return
    }
    switch mode {
    case .sealed(let log):
      let isPrefix = log.position.without(promise.term).isPrefix(of: base) || bugs.breaks(.followsWhenDiverged)
      guard log.isExact, isPrefix, !hasReplicationFailed else { break }
      mode = .following(promise, goal: nil, applied: nil)
      return effects.append(.follow(promise.owner, term: promise.term))
    // This host may have forgotten a later promise, which one of the others still knows.
    case .missing: guard peers.count == others.count else { return }
    case .broken: break
    default: return
    }
    isCloning = true
    effects.append(.clone(promise.owner))
  }

  private mutating func runGate(isTick: Bool, _ now: UInt64, _ effects: inout [ReplicaEffect]) {
    if gate.beginMeasurement(evenIfIdle: isTick) { effects.append(.measure) }
    if let sequence = gate.beginFlush() { effects.append(.flush(sequence)) }
    guard let replicated = bugs.breaks(.gateIgnoresReplicas) ? .max : replicated(at: now),
      let ticket = gate.release(replicated: replicated, bugs)
    else { return }
    effects.append(.pass(ticket: ticket))
  }
}

extension ReplicaReport {
  fileprivate var isPrimary: Bool { if case .primary = state { true } else { false } }
  fileprivate var isFollowing: Bool { if case .following = state { true } else { false } }
  fileprivate var hasVoted: Bool { if case .sealed = state { true } else { state == .empty } }
}
