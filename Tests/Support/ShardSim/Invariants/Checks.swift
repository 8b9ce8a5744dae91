import MapShard
import SimKernel
import Wire

/// Where the checks hang into the run.
extension ShardWorld {
  mutating func checkTurn(of machine: Int) {
    ledger.turns &+= 1
    checkActs(machine)
    if violation == nil { checkMembers() }
    if violation == nil { checkQueues(machine) }
  }

  /// What a core says of itself.
  mutating func said(_ event: ShardEvent, by machine: Int) {
    switch event {
    case .recordLearned(let proven): learned(proven.record, by: machine)
    case .won: occasion(.wins, machine, peer: (machine + 1) % machines.count)
    case .lost: occasion(.loses, machine, peer: (machine + 1) % machines.count)
    case .corrupt(let shard, let text):
      // A disk that lost what it had promised may have to stop a shard; nothing else may.
      if !ledger.untrusted.contains(machine) { fail(.corrupt, "shard \(shard.index): \(text)", host: machine) }
    case .acting, .held, .committed, .asked, .refusedProposal, .cut, .differs: break
    }
  }

  /// An owner may answer the client of another host: what it says to that host is its answer.
  mutating func noteForwarded(_ carrier: ShardCarrier?, _ bytes: [UInt8], by machine: Int) {
    guard carrier == .register, MessageKind(carrier, bytes) == .forwarded else { return }
    let outcome = bytes.withUnsafeBytes { raw -> (Int, Epoch, UInt64)? in
      var reader = Reader(raw)
      guard case .forwarded(let shard, _, .acknowledged(let epoch, let sequence)) = try? RegisterMessage(&reader) else {
        return nil
      }
      return (shard.index, epoch, sequence)
    }
    guard let (shard, epoch, sequence) = outcome else { return }
    acknowledges(shard, epoch: epoch, sequence: sequence, by: machine)
  }
}

/// What must not grow or last for ever: queues beyond their credit, planned moves beyond their deadline.
extension ShardWorld {
  /// The largest entry that clients of worlds write: a limit may be passed by the one that reaches it.
  private static let entrySize = 128
  /// Within which a deadline is served; a process that stood reads what came meanwhile first.
  private static let patience = Nanoseconds.milliseconds(100)

  /// Every eighth turn: what grows without end is still too large then.
  mutating func checkQueues(_ machine: Int) {
    guard ledger.turns & 7 == 0 else { return }
    let limits = settings.core
    let now = machines[machine].clock.now(at: time).monotonic
    for (index, shard) in shards.enumerated() {
      guard let queues = machines[machine].core?.queues(of: shard) else { continue }
      let sizes = [
        ("writes that wait", queues.queued, limits.queueLimit),
        ("bytes unanswered", queues.unanswered, limits.credit + ShardWorld.entrySize),
        ("bytes on their way to a follower", queues.underWay, limits.credit + limits.batchBytes),
        ("bytes that wait for the disk", queues.undurable, limits.undurable + limits.batchBytes),
      ]
      for (name, size, limit) in sizes where size > limit {
        return fail(.bounded, "shard \(index): \(size) \(name), the limit is \(limit)", host: machine)
      }
      let last = machines[machine].disk.written[index].last.sequence
      if queues.progress > last {
        return fail(
          .progressBounded, "shard \(index): a follower is taken to have \(queues.progress) of \(last)", host: machine)
      }
      if let since = queues.movingSince, now > since + limits.moveLimit + ShardWorld.patience,
        machines[machine].resumedAt < time
      {
        return fail(.movesEnd, "shard \(index): a move is open for \(seconds(now - since)) s", host: machine)
      }
    }
  }
}
