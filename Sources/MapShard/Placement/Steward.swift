package import Wire

/// What the steward sees when it decides.
package struct StewardView: Sendable {
  package var placement: PlacementView
  /// Admitted hosts that may hold copies, there or not: the minimum is never more than these.
  package var admittedHolders: Int
  /// So long a shard stays before the load may move it again, in nanoseconds.
  package var residence = ReliefRules.residence

  package init(placement: PlacementView, admittedHolders: Int) {
    self.placement = placement
    self.admittedHolders = admittedHolders
  }
}

/// Something that the steward asks of a shard's owner. Advice: the protocol's guards decide.
package struct WantedAction: Hashable, Sendable {
  package enum Step: Hashable, Sendable {
    /// Catch this host up, then take it into the in-sync set.
    case invite(HostID)
    /// Leave this host out of the in-sync set, or stop catching it up.
    case drop(HostID)
    /// Give the shard to this member, losing nothing.
    case move(HostID)
    /// Keep it after all: it was to be given away, and its players may be on their way.
    case keep
  }

  package var shard: ShardID
  package var step: Step
  package var reason: OwnerReason
  /// 0: no plan.
  package var plan: UInt64
}

/// The replica list as the shard's hosts are told it.
package struct ToldList: Hashable, Sendable {
  package var shard: ShardID
  /// Who holds it or should: the owner (or who may create it), its heir, the others by rank; then members that stay until
  /// others have caught up.
  package var replicas: [HostID]
  package var minimum: Int
}

package struct StewardDecision: Sendable {
  package var placement = Placement()
  /// Lists that differ from what was told last.
  package var lists: [ToldList] = []
  /// In the order in which they should begin.
  package var actions: [WantedAction] = []

  package init() {}

  /// What the shards' hosts are commanded; `request` numbers the moves.
  package func commands(firstRequest: UInt64 = 0) -> [ShardCommand] {
    var commands = lists.map { ShardCommand.place($0.shard, replicas: $0.replicas, minimum: $0.minimum) }
    var request = firstRequest
    for action in actions {
      guard case .move(let host) = action.step, let change = action.reason.change else { continue }
      commands.append(.move(action.shard, to: host, reason: change, plan: action.plan, request: request))
      request &+= 1
    }
    return commands
  }
}

/// Computes, every second and after every change, what should be different from what is. It may forget everything: what
/// it keeps only spares haste and repetition. Never needed for safety or for takeovers.
package struct Steward: Sendable {
  /// At most once in this span the loads change what is asked of a shard's hosts, and so its list. Invitations keep to
  /// it too, except where copies are missing.
  package static let listSpan: UInt64 = 60_000_000_000
  /// A move that has not happened by then has failed (its own deadline is 2 s).
  package static let moveSpan: UInt64 = 10_000_000_000
  /// Moves under way from one host, and to one: each pauses its players for some 20 ms and costs a few syncs.
  package static let movesPerHost = 4
  /// Invitations of one host at a time: more would only share its link. Owners in a node follow their lists and wait
  /// for no invitation.
  package static let learnersPerHost = 4

  package struct Counters: Hashable, Sendable {
    package var moves: UInt64 = 0
    package var reliefs: UInt64 = 0
    package var invitations: UInt64 = 0
    package var drops: UInt64 = 0
    package var movesExpired: UInt64 = 0
  }

  private struct OpenMove {
    var from: HostID
    var to: HostID
    var since: UInt64
  }

  private struct LeastWeight {
    var value: UInt64
    var since: UInt64
  }

  package private(set) var counters = Counters()
  private var ranking: Ranking?
  private var nextPlan: UInt64
  private var membershipVersion: UInt64 = 0
  private var membershipChanged: UInt64 = 0
  private var tenure: HostTenure = HostTenure()
  private var lastRelief: UInt64 = 0
  private var openMoves: [ShardID: OpenMove] = [:]
  /// Owners that were asked to give a shard away because they drain, are unfit or a pin points elsewhere.
  private var forcedOff: [ShardID: HostID] = [:]
  private var leastWeights: [ShardID: LeastWeight] = [:]
  private var listChanged: [ShardID: UInt64] = [:]
  private var told: [ShardID: ToldList] = [:]

  /// - Parameter firstPlan: greater than any number that a steward has used before, such as Unix milliseconds.
  package init(firstPlan: UInt64) { nextPlan = max(1, firstPlan) }

  // MARK: Decisions

  package mutating func decide(_ view: StewardView, now: Now) -> StewardDecision {
    noteMembership(view.placement, now)
    tenure.note(view.placement.hosts, now: now)
    closeMoves(view.placement, now)
    var ranking = self.ranking ?? Ranking(salt: view.placement.salt)
    // One owner only, so that a change of it copies nothing.
    self.ranking = nil
    var draft = Drafting(view.placement, ranking: &ranking) { shard, asked in steady(asked, of: shard, now) }
    self.ranking = ranking
    draft.chooseOwners()

    var decision = StewardDecision()
    changeLists(draft, view, now, &decision)
    let plan = nextPlan
    var moves = MoveList(openMoves.values.map { ($0.from, $0.to) })
    makeForcedMoves(&draft, plan, &moves, now, &decision)
    makeVoluntaryMoves(&draft, view, plan, &moves, now, &decision)
    if decision.actions.contains(where: { $0.plan == plan }) { nextPlan &+= 1 }
    decision.placement = draft.placement
    // Successors follow from the owners as they are, or they would change whenever a move is asked for or put off.
    for move in draft.moves where [.placement, .cap, .relief].contains(move.reason) {
      if let row = draft.row(of: move.shard) { draft.stay(row) }
    }
    tell(draft, view, &decision)
    return decision
  }

  private mutating func noteMembership(_ view: PlacementView, _ now: Now) {
    let version = view.membershipVersion
    if version != membershipVersion {
      membershipVersion = version
      membershipChanged = now.monotonic
    }
  }

  /// How strong the hosts of a shard must be follows from the load of all. If its list went to and fro with that, the
  /// state would be copied each time: owners do at once what they are told. A change of the membership counts at once.
  private mutating func steady(_ asked: UInt64, of shard: ShardID, _ now: Now) -> UInt64 {
    let last = leastWeights[shard]
    if let last, last.value != asked, last.since >= membershipChanged, now.monotonic < last.since &+ Steward.listSpan {
      return last.value
    }
    if last?.value != asked {
      // The first one is no change: a new steward has not heard of the loads yet.
      leastWeights[shard] = LeastWeight(value: asked, since: last == nil ? 0 : now.monotonic)
    }
    return asked
  }

  private mutating func closeMoves(_ view: PlacementView, _ now: Now) {
    if !openMoves.isEmpty || !forcedOff.isEmpty {
      var owners: [ShardID: HostID] = [:]
      for shard in view.shards { if let owner = shard.standing?.owner { owners[shard.id] = owner } }
      forcedOff = forcedOff.filter { owners[$0.key] == $0.value }
      for (shard, move) in openMoves {
        if owners[shard] != move.from {
          openMoves[shard] = nil
        } else if now.monotonic >= move.since &+ Steward.moveSpan {
          openMoves[shard] = nil
          counters.movesExpired &+= 1
        }
      }
    }
    let known = Set(view.shards.map(\.id))
    leastWeights = leastWeights.filter { known.contains($0.key) }
    listChanged = listChanged.filter { known.contains($0.key) }
    told = told.filter { known.contains($0.key) }
  }

  // MARK: Moves

  /// Moves under way, per host.
  private struct MoveList {
    var from: [HostID: Int] = [:]
    var to: [HostID: Int] = [:]

    init(_ open: [(from: HostID, to: HostID)]) { for move in open { add(move.from, move.to) } }

    mutating func add(_ giver: HostID, _ taker: HostID) {
      from[giver, default: 0] += 1
      to[taker, default: 0] += 1
    }

    func hasRoom(_ giver: HostID, _ taker: HostID) -> Bool {
      from[giver, default: 0] < Steward.movesPerHost && to[taker, default: 0] < Steward.movesPerHost
    }
  }

  private mutating func begin(
    _ move: Plan.Move, _ plan: UInt64, _ moves: inout MoveList, _ now: Now, _ decision: inout StewardDecision
  ) -> Bool {
    guard openMoves[move.shard] == nil, move.reason.change != nil, moves.hasRoom(move.from, move.to) else {
      return false
    }
    moves.add(move.from, move.to)
    openMoves[move.shard] = OpenMove(from: move.from, to: move.to, since: now.monotonic)
    decision.actions.append(WantedAction(shard: move.shard, step: .move(move.to), reason: move.reason, plan: plan))
    counters.moves &+= 1
    if move.reason == .relief { counters.reliefs &+= 1 }
    return true
  }

  /// Away from hosts that drain or may not own any more, and to where pins point: fewest players first.
  private mutating func makeForcedMoves(
    _ draft: inout Drafting, _ plan: UInt64, _ moves: inout MoveList, _ now: Now, _ decision: inout StewardDecision
  ) {
    let reasons: Set<OwnerReason> = [.drain, .unfit, .pin]
    let forced = draft.moves.filter { reasons.contains($0.reason) }.sorted(by: Steward.fewestPlayersFirst)
    for shard in Set(forcedOff.keys).subtracting(forced.map(\.shard)).sorted() {
      forcedOff[shard] = nil
      openMoves[shard] = nil
      decision.actions.append(WantedAction(shard: shard, step: .keep, reason: .incumbent, plan: 0))
    }
    for move in forced where begin(move, plan, &moves, now, &decision) { forcedOff[move.shard] = move.from }
  }

  /// What nobody waits for: owners that left their lists, relief, and nearness to players. Only in calm.
  private mutating func makeVoluntaryMoves(
    _ draft: inout Drafting, _ view: StewardView, _ plan: UInt64, _ moves: inout MoveList, _ now: Now,
    _ decision: inout StewardDecision
  ) {
    guard view.placement.rules.movesByItself, isCalm(view, now),
      now.monotonic >= lastRelief &+ ReliefRules.period || lastRelief == 0
    else { return }
    lastRelief = max(1, now.monotonic)
    var budget = ReliefRules.budget(shards: draft.shards.count)
    let voluntary = draft.moves.filter { $0.reason == .placement || $0.reason == .cap }
    for move in voluntary.sorted(by: Steward.fewestPlayersFirst) {
      // One that is not made now is not counted on either.
      guard let row = draft.row(of: move.shard) else { continue }
      if budget > 0, mayMove(draft.shards[row], view, now), !draft.overfillsItsTaker(row),
        begin(move, plan, &moves, now, &decision)
      {
        budget -= 1
      } else {
        draft.stay(row)
      }
    }
    let open = Set(openMoves.keys)
    let relieved = draft.relieve(budget: budget) { !open.contains($0.id) && mayMove($0, view, now) }
    let neared = draft.approachPlayers(budget: budget - relieved.count) { shard in
      !open.contains(shard.id) && hasRested(shard, atLeast: shard.players > 0 ? NearnessRules.residence : 0, view, now)
    }
    let changes = draft.moves
    for row in relieved + neared {
      guard let move = changes.first(where: { $0.shard == draft.shards[row].id }) else { continue }
      if !begin(move, plan, &moves, now, &decision) { draft.stay(row) }
    }
  }

  private func isCalm(_ view: StewardView, _ now: Now) -> Bool {
    now.monotonic >= membershipChanged &+ ReliefRules.calmSpan
      && !view.placement.hosts.contains { $0.presence == .suspect }
  }

  private func mayMove(_ shard: PlacementShard, _ view: StewardView, _ now: Now) -> Bool {
    !shard.staysForGame && hasRested(shard, atLeast: 0, view, now)
  }

  private func hasRested(_ shard: PlacementShard, atLeast span: UInt64, _ view: StewardView, _ now: Now) -> Bool {
    guard let standing = shard.standing else { return false }
    // Any member may be the taker, and a host that has just returned may well fail again.
    let takers = shard.players > 0 ? standing.members.filter { $0 != standing.owner } : []
    return now.monotonic >= standing.since &+ max(span, view.residence)
      && takers.allSatisfy { tenure.isSettled($0, for: view.residence, now: now) }
  }

  private static func fewestPlayersFirst(_ left: Plan.Move, _ right: Plan.Move) -> Bool {
    (left.players, left.maps, left.shard) < (right.players, right.maps, right.shard)
  }

  // MARK: Copies

  /// Copy first: a new host is caught up and in sync before an old one leaves.
  private mutating func changeLists(
    _ draft: Drafting, _ view: StewardView, _ now: Now, _ decision: inout StewardDecision
  ) {
    var learning: [HostID: Int] = [:]
    for shard in draft.shards { for host in shard.standing?.learners ?? [] { learning[host, default: 0] += 1 } }
    // Shards with the fewest copies first.
    let order = draft.shards.indices.sorted { left, right in
      let (mine, others) = (draft.shards[left], draft.shards[right])
      return (mine.standing?.members.count ?? 0, mine.id) < (others.standing?.members.count ?? 0, others.id)
    }
    for row in order {
      let shard = draft.shards[row]
      guard let standing = shard.standing else { continue }
      let wanted = draft.lists[row].map { draft.table.hosts[$0].id }
      let missing = wanted.filter { !standing.members.contains($0) }
      let isShort = standing.members.count < wanted.count
      guard isShort || now.monotonic >= (listChanged[shard.id] ?? 0) &+ Steward.listSpan || listChanged[shard.id] == nil
      else { continue }
      var changed = false
      func act(_ step: WantedAction.Step, _ reason: OwnerReason) {
        decision.actions.append(WantedAction(shard: shard.id, step: step, reason: reason, plan: 0))
        changed = true
      }
      let reason: OwnerReason = isShort ? .death : .placement
      for host in missing where !standing.learners.contains(host) {
        guard learning[host, default: 0] < Steward.learnersPerHost,
          standing.members.count + standing.learners.count < Record.membersLimit + Record.learnersLimit
        else { continue }
        learning[host, default: 0] += 1
        counters.invitations &+= 1
        act(.invite(host), reason)
      }
      for host in standing.learners where !wanted.contains(host) {
        counters.drops &+= 1
        act(.drop(host), .placement)
      }
      if missing.isEmpty {
        for host in standing.members where !wanted.contains(host) && host != standing.owner {
          counters.drops &+= 1
          act(.drop(host), .placement)
        }
      }
      if changed { listChanged[shard.id] = now.monotonic }
    }
  }

  /// Lists that hosts have not been told: the wanted ones in the order of succession, and members that have to stay until
  /// all the wanted are in sync.
  private mutating func tell(_ draft: Drafting, _ view: StewardView, _ decision: inout StewardDecision) {
    let orders = draft.orderOfSuccession()
    let minimum = max(1, min(view.placement.rules.minimumReplication, view.admittedHolders))
    for (row, shard) in draft.shards.enumerated() {
      var replicas = orders[row].map { draft.table.hosts[$0].id }
      if let standing = shard.standing {
        let isComplete = replicas.allSatisfy(standing.members.contains)
        for host in standing.members where !replicas.contains(host) && (!isComplete || host == standing.owner) {
          replicas.append(host)
        }
      }
      let list = ToldList(shard: shard.id, replicas: replicas, minimum: minimum)
      guard told[shard.id] != list else { continue }
      told[shard.id] = list
      decision.lists.append(list)
    }
  }
}

extension Drafting {
  func row(of shard: ShardID) -> Int? {
    var low = 0
    var high = shards.count
    while low < high {
      let middle = (low + high) / 2
      if shards[middle].id < shard { low = middle + 1 } else { high = middle }
    }
    return low < shards.count && shards[low].id == shard ? low : nil
  }
}
