import Gossip
package import MapShard
import SecureChannel
import Wire

/// What the steward's node decides, and how that becomes lists, wishes and what all are told.
extension Node {
  mutating func decideIfDue(now: Now, into effects: inout NodeEffects) {
    guard stewardship.isDue, let world = stewardship.world else { return }
    stewardship.isDue = false
    guard stewardship.stewardHost(seenBy: membership.host) == membership.host else {
      // Another one is steward: what this one had begun is forgotten, the register remembers what counts.
      if stewardship.steward != nil {
        stewardship.steward = nil
        stewardship.forgetSight()
      }
      return
    }
    guard let certified = hosts, knowsTheHosts(world, certified, now: now) else { return }
    var view = stewardView(world, certified, now: now)
    stewardship.recalled.apply(to: &view.placement, now: now)
    if stewardship.steward == nil {
      stewardship.steward = Steward(firstPlan: now.wall / 1_000_000)
      stewardship.directory.begin(as: shards.me)
    }
    guard let decision = stewardship.steward?.decide(view, now: now) else { return }
    stewardship.counters.decisions &+= 1
    stewardship.placement = decision.placement
    stewardship.view = view.placement
    stewardship.toldAt = nil
    carryOut(decision, view, now: now, into: &effects)
  }

  private func stewardView(_ world: ActiveWorld, _ certified: any CertifiedHosts, now: Now) -> StewardView {
    var hosts: [PlacementHost] = []
    var holders = 0
    for host in certified.admitted {
      guard let certificate = certified.certified(host) else { continue }
      let status = membership.status(of: host)
      let isGone = status == .left || status == .revoked
      if certificate.roles.contains(.host), !certificate.roles.contains(.observer), !isGone { holders += 1 }
      guard !isGone, let received = stewardship.reports[host],
        received.isRecent(at: now) || host == membership.host
      else { continue }
      hosts.append(placementHost(host, certificate, received, now: now))
    }
    markLackOfBridge(in: &hosts, now: now)
    countOnThoseWhoJustCameBack(&hosts, for: world.rules.replicationFactor)
    var placed = world.shards.map { placementShard($0, now: now) }
    var rules = world.rules
    rules.hasHomeFailover = certified.admitted.count { certified.certified($0)?.roles.contains([.bridge, .home]) == true } >= 3
    // Each move of home restarts the login-server and the char-server.
    for index in placed.indices where rules.hasHomeFailover && placed[index].kind == .bridge {
      placed[index].pin = placed[index].pin ?? shards.newestRecord(of: placed[index].id)?.owner.host
    }
    let cores = Dictionary(hosts.map { ($0.id, $0.resources.cores) }) { first, _ in first }
    FailoverRest.apply(to: &placed, cores: cores) { stewardship.reigns[$0]?.followsFailover == true }
    var view = StewardView(
      placement: PlacementView(salt: world.salt, rules: rules, hosts: hosts, shards: placed),
      admittedHolders: holders)
    view.residence = stewardship.residence
    return view
  }

  /// A host that has died of late is not counted on for a minute or more, so that a bad line moves no shards about. That
  /// must not keep copies from being made where too few others are: then it may hold some, like one that is suspected.
  private func countOnThoseWhoJustCameBack(_ hosts: inout [PlacementHost], for copies: Int) {
    let awaited: [PlacementHost.Presence] = [.gone, .returning]
    let present = hosts.count { !awaited.contains($0.presence) && !$0.isDraining && !$0.isImpaired && $0.weight > 0 }
    guard present < copies else { return }
    for index in hosts.indices
    where awaited.contains(hosts[index].presence) && stewardship.living.contains(hosts[index].id) {
      hosts[index].presence = .suspect
    }
  }

  private func placementHost(
    _ host: HostID, _ certificate: CertifiedHost, _ received: Stewardship.Received, now: Now
  ) -> PlacementHost {
    let report = received.report
    let isOwn = host == membership.host
    let endpoint = isOwn ? membership.endpoint : membership.member(host)?.endpoint
    var placed = PlacementHost(
      id: host, ringSeed: certificate.ringSeed, roles: certificate.roles, trustClass: certificate.trustClass,
      contributor: certificate.contributor, zone: endpoint?.prefix ?? 0,
      weight: certificate.capacity > 0 ? min(certificate.capacity, Int(report.weight)) : Int(report.weight),
      resources: report.resources)
    placed.resources.uptimePerMille = stewardship.uptimes[host] ?? 1_000
    placed.isDraining = report.isDraining || stewardship.orders.drained.contains(host) || stewardship.quarantined.contains(host)
    placed.hasActiveWorld = stewardship.world.map { received.hasWorld($0.version, at: now) } ?? false
    placed.isImpaired = stewardship.impaired.contains(host)
    placed.doorDistance = stewardship.play.current(of: host, now: now)?.doorDistance ?? .none
    placed.grade = stewardship.grades[host] ?? .good
    // A volunteer could claim any distance.
    placed.isNearDatabase = certificate.trustClass == 0 && stewardship.queries.isNear(host)
    let isSuspect = membership.status(of: host) == .suspect
    placed.presence =
      isOwn || stewardship.stable.contains(host)
      ? (isSuspect ? .suspect : .alive) : membership.isReturning(host) ? .returning : .gone
    return placed
  }

  private func placementShard(_ shard: ActiveWorld.Shard, now: Now) -> PlacementShard {
    var placed = PlacementShard(id: shard.id, maps: shard.maps)
    placed.kind = shard.kind
    placed.needsClassZero = shard.needsClassZero
    placed.queriesOften = stewardship.queries.isFrequent(shard.id, now: now)
    placed.pings = stewardship.nearness.audiences.pings(of: shard.id, now: now)
    if let load = stewardship.loads[shard.id] {
      placed.load = load.load.value
      placed.classExponent = load.load.classExponent
      placed.players = load.players
      placed.stateBytes = UInt64(load.size)
    }
    placed.pin = stewardship.orders.pins[shard.id]
    if let record = shards.newestRecord(of: shard.id) {
      placed.standing = ShardStanding(record, since: stewardship.reigns[shard.id]?.since ?? 0) { member in
        member == shards.me || (member.host != membership.host && channel.life(of: member.host) == member.life)
      }
    }
    return placed
  }

  private mutating func carryOut(
    _ decision: StewardDecision, _ view: StewardView, now: Now, into effects: inout NodeEffects
  ) {
    let lists = Dictionary(decision.lists.map { ($0.shard, $0) }) { first, _ in first }
    var changed = false
    for shard in view.placement.shards {
      let record = shards.newestRecord(of: shard.id)
      noteReign(record, now: now)
      var entry = stewardship.directory[shard.id] ?? DirectoryEntry(shard: shard.id)
      if let list = lists[shard.id] {
        entry.replicas = list.replicas
        entry.minimum = UInt8(clamping: list.minimum)
      }
      entry.pin = shard.pin
      if let record { entry.take(record, since: stewardship.reigns[shard.id]?.wall ?? 0) }
      if stewardship.directory.set(entry) {
        changed = true
        place(entry, now: now, into: &effects)
      }
    }
    if changed {
      directoryChanged(now: now, into: &effects)
      for host in stewardship.reports.keys.sorted() { tell(host, now: now, into: &effects) }
    }
    for action in decision.actions { ask(action, now: now, into: &effects) }
  }

  /// The owner of a shard says by which record he owns it. Changes of which this voter was told nothing, because it was
  /// away or a message was lost, are read: otherwise it would tell everybody of an owner who is none.
  mutating func catchUp(with load: HostReport.Load, of host: HostID, now: Now, into effects: inout NodeEffects) {
    guard stewardship.steward != nil else { return }
    let known = shards.newestRecord(of: load.shard)
    guard load.version > known?.version ?? 0 || known?.owner.host != host else { return }
    shards.handle(.command(.refresh(load.shard)), now: now, into: &effects.shards)
  }

  private mutating func noteReign(_ record: Record?, now: Now) {
    guard let record else { return }
    let before = stewardship.reigns[record.shard]
    if before?.owner != record.owner {
      let isFailover =
        before?.owner.host == record.owner.host
        ? before?.followsFailover == true : FailoverRest.isFailover(record.reason, hadOwner: before != nil)
      stewardship.reigns[record.shard] = Stewardship.Reign(
        owner: record.owner, since: now.monotonic, wall: now.wallSeconds, followsFailover: isFailover)
    }
  }

  private mutating func ask(_ action: WantedAction, now: Now, into effects: inout NodeEffects) {
    // Invitations and drops follow from the list that the owner is told.
    guard let owner = shards.newestRecord(of: action.shard)?.owner.host else { return }
    let target: HostID
    switch action.step {
    case .move(let host): target = host
    case .keep: target = owner
    case .invite, .drop: return
    }
    func load(of host: HostID) -> LoadRecord? { host == membership.host ? ownLoad : membership.member(host)?.load }
    // The move expires, and is then decided anew.
    guard !action.reason.waitsForCalm(owner: load(of: owner), target: load(of: target)) else { return }
    stewardship.counters.wishesSent &+= 1
    let reason = action.reason.change ?? .placement
    let wish = MoveWish(shard: action.shard, to: target, reason: reason, plan: action.plan)
    if owner == membership.host {
      moveOrHold(wish, now: now, into: &effects)
    } else {
      send(.move(wish), to: owner, now: now, into: &effects)
    }
  }
}

extension DirectoryEntry {
  package mutating func take(_ record: Record, since: UInt64) {
    epoch = record.epoch
    version = record.version
    owner = record.owner.host
    members = record.members.map(\.host)
    learners = record.learners
    reason = record.reason
    plan = record.plan
    self.since = since
  }
}
