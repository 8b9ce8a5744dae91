import Wire

/// Chooses the database with which a term begins.
///
/// Every confirmed write is on two of the three disks, so the best log of any two hosts has it.
struct Election {
  enum Outcome: Equatable {
    case undecided
    case promote(SealedLog)
    /// The owner first replicates from this host, up to its position.
    case catchUp(HostID, LogPosition)
    /// That host can be the primary without a clone.
    case handOver(HostID)
  }

  let owner: HostID
  /// Of the hosts that have given this term's promise, with the owner's own.
  let reports: [HostID: ReplicaReport]
  /// An attempt in this term has failed.
  let cannotCatchUp: Bool
  let bugs: FailoverBugs

  var outcome: Outcome {
    var votes: [(host: HostID, log: SealedLog)] = []
    for (host, report) in reports.sorted(by: { $0.key < $1.key }) {
      if case .sealed(let log) = report.state { votes.append((host, log)) }
    }
    let emptyHosts = reports.values.count { $0.state == .empty }
    // With every host heard, no better log exists.
    let isQuorum =
      votes.count >= 2 || votes.count + emptyHosts == HomeReplica.hostCount || bugs.breaks(.electsAlone)
      || bugs.breaks(.emptyHostVotes) && emptyHosts > 0
    let own = votes.first { $0.host == owner }?.log
    let canServe = reports[owner]?.canServe == true
    // The primary of the latest term has every confirmed write, also after a crash.
    if let own, !own.isExact, isQuorum, canServe, reports.values.count(where: \.canServe) == 1,
      votes.allSatisfy({ $0.host == owner || $0.log.isExact && $0.log.position.lastTerm <= own.position.lastTerm })
    {
      return .promote(own)
    }
    // A crashed primary would make both others clone.
    if votes.count(where: \.log.isExact) >= 2 { votes.removeAll { !$0.log.isExact } }
    guard isQuorum, let best = votes.max(by: isWorse) else { return .undecided }
    if let own, canServe {
      if best.host == owner || bugs.breaks(.ignoresLongerLog) { return .promote(own) }
      if own.isExact, best.log.isExact, own.position.isPrefix(of: best.log.position), !cannotCatchUp {
        return .catchUp(best.host, best.log.position)
      }
    }
    let others = votes.filter { $0.host != owner && reports[$0.host]?.canServe == true }
    // Only the best log can help an owner that is able to serve.
    guard let next = others.max(by: isWorse), own == nil || !canServe || next.host == best.host else {
      return .undecided
    }
    return .handOver(next.host)
  }

  private func isWorse(_ left: (host: HostID, log: SealedLog), _ right: (host: HostID, log: SealedLog)) -> Bool {
    if left.log.position.isAhead(of: right.log.position) { return false }
    if right.log.position.isAhead(of: left.log.position) { return true }
    return left.log.isExact == right.log.isExact ? right.host == owner : right.log.isExact
  }
}
