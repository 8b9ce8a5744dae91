package import Wire

/// What simulations ask often: cheaper than a whole view.
extension ShardHost {
  /// `act` (E2) for a shard at a moment, as far as is known now.
  package func acts(for shard: ShardID, at moment: Now) -> Bool {
    guard let index = index(of: shard), couldAct(index) else { return false }
    return replicas[index].others.allSatisfy { !$0.countsForPromises || isPromised($0, at: moment.monotonic) }
  }

  /// Whether the newest record known here names this host, whether it may act or not.
  package func owns(_ shard: ShardID) -> Bool { index(of: shard).map(isOwner) ?? false }

  /// Whether this host is a member whose lease to the shard's owner has run out.
  package func hasLeaseLapsed(of shard: ShardID, at moment: Now) -> Bool {
    guard let record = newestRecord(of: shard), record.owner != me, record.members.contains(me) else { return false }
    return moment.monotonic >= promiseEnd(to: record.owner)
  }

  /// This host's copy of a shard. On a follower it can be behind the owner's.
  package func committedState(of shard: ShardID) -> ShardState? { index(of: shard).map { replicas[$0].state } }

  /// An entry that is held in memory, committed or not.
  package func entry(_ shard: ShardID, at sequence: UInt64) -> Entry? {
    index(of: shard).flatMap { replicas[$0].log[sequence] }
  }

  /// What waits here for others; `nil`: this host has nothing of the shard.
  package func queues(of shard: ShardID) -> ShardQueues? {
    guard let index = index(of: shard) else { return nil }
    let replica = replicas[index]
    var queues = ShardQueues(queued: replica.waiting.queued.count, undurable: replica.undurableBytes)
    guard isOwner(index) else { return queues }
    queues.unanswered = unansweredBytes(index)
    for progress in replica.others {
      queues.underWay = max(
        queues.underWay, replica.log.bytes(after: progress.match ?? progress.sent, through: progress.sent))
      queues.progress = max(queues.progress, progress.match ?? 0, progress.durable)
    }
    queues.movingSince = movingSince(shard)
    return queues
  }

  /// The monotonic time at which this host began a planned move of the shard that it can still give up.
  package func movingSince(_ shard: ShardID) -> UInt64? {
    guard let index = index(of: shard), let since = replicas[index].move?.since else { return nil }
    return isOwner(index) && replicas[index].proposal == nil ? since : nil
  }

  /// Shard and version of the record in what a voter has in its log; `nil`: it is about something else.
  package static func vote(in body: [UInt8]) -> (shard: ShardID, version: UInt64)? {
    body.withUnsafeBytes { raw in
      var reader = Reader(raw)
      guard case .slot(let shard, let slot)? = try? VoterBody(&reader) else { return nil }
      return slot.record.map { (shard, $0.version) }
    }
  }

  /// How this host stands in the present set of voters.
  package var seat: SeatState {
    guard let set = sets.current, set.voters.contains(where: { $0.host == me.host }) else { return .none }
    guard set.voters.contains(VoterSeat(host: me.host, store: store)) else { return .otherStore }
    if voter.isDamaged { return .damaged }
    if let copying = voter.copying {
      return .copying(from: copying.from.map(\.host).filter { copying.sources[$0]?.isWhole != true })
    }
    if let rebuilding = voter.rebuilding {
      var silent: Set<HostID> = []
      var open = 0
      for replica in replicas where !rebuilding.done.contains(replica.shard) {
        open += 1
        let known = rebuilding.shards[replica.shard]
        let asked = known?.record?.record.members.map(\.host) ?? replica.replicas
        silent.formUnion(
          asked.filter { $0 != me.host && known?.answered.contains($0) != true && !rebuilding.gone.contains($0) })
      }
      return .rebuilding(open: open, silent: silent.sorted())
    }
    return votes(in: set.number) ? .voting : .opening
  }

  /// Clean stop: nothing is begun any more.
  package var isLeaving: Bool { isStopping }

  /// A shard was released here that another member can take and has not taken yet, or one counts on this host that goes on
  /// without it.
  package var isGivingAway: Bool {
    replicas.contains { replica in
      guard let record = replica.rec?.record, replica.stopped == nil else { return false }
      guard record.owner == me else { return isStopping && record.members.contains(me) && isReached(record.owner) }
      return replica.released == replica.epoch && replica.others.contains { $0.isMember && isReached($0.member) }
    }
  }

  private func isReached(_ member: Member) -> Bool { peers.isLinked(member.host) && !peers.isDead(member) }

  /// Equal for equal hosts within one run of a program; what is only counted, drawn by chance or for screens is left out.
  package var fingerprint: Int {
    var hasher = Hasher()
    hasher.combine(me)
    hasher.combine(peers)
    hasher.combine(sets)
    hasher.combine(voter)
    hasher.combine(replicas)
    hasher.combine(durability)
    hasher.combine(forwards)
    hasher.combine(beatenAt)
    hasher.combine(isStopping)
    hasher.combine(isAbstaining)
    hasher.combine(storeFailed)
    return hasher.finalize()
  }
}

/// The queues of one shard at one host, in bytes of entries where nothing else is said.
package struct ShardQueues: Hashable, Sendable {
  /// Writes that wait for the end of a move or for promises.
  package var queued: Int
  /// Entries that this host's disk does not hold yet.
  package var undurable: Int
  /// Entries that the owner has not acknowledged.
  package var unanswered = 0
  /// On its way to the follower that has most of it.
  package var underWay = 0
  /// The greatest sequence that a follower is taken to have.
  package var progress: UInt64 = 0
  /// A planned move that can still be given up began then, in monotonic time.
  package var movingSince: UInt64?
}

/// A host's part in the present set of voters, for people.
package enum SeatState: Sendable, Hashable {
  /// It has no seat in the set, or knows no set.
  case none
  /// The set names it with another data directory than it has.
  case otherStore
  /// Parts of its register may be lost: it never votes again with this data directory.
  case damaged
  /// It waits for the register of these hosts of the set before.
  case copying(from: [HostID])
  /// It learns the register from the hosts: so many shards are open, and these hosts have not answered about them.
  case rebuilding(open: Int, silent: [HostID])
  /// It waits for its disk.
  case opening
  case voting
}
