import Gossip
package import MapShard
import SecureChannel
package import Wire

/// A host can read only the shards that it may own.
///
/// The game's values are sealed before they enter a shard's log, so any host can keep a replica, take the shard over and
/// pass it on. Class 0 hosts derive the keys themselves. A volunteer asks them when it has become the owner, and gets the
/// keys of its own epoch and of earlier ones. Every later owner therefore writes with a key that the volunteer lacks.
struct ShardSealing {
  /// Empty on a volunteer's host.
  var secrets: ShardSecrets = ShardSecrets()
  var owned: [ShardID: OwnerKeys] = [:]
  /// For shards that this host may not own: false while its disk may have plain values, and true once they are erased.
  var erased: [ShardID: Bool] = [:]
}

extension Node {
  // MARK: For the shell

  /// This host's copy of a shard. Nil if it has none, or lacks the keys.
  package func gameValues(of shard: ShardID) -> GameValues? {
    guard let state = shards.committedState(of: shard) else { return nil }
    if let keys = sealing.owned[shard], keys.isUnlocked { return keys.values(in: state) }
    let secrets: ShardSecrets = sealing.secrets
    guard !secrets.secrets.isEmpty || state.value(for: GameValues.sealedPrefix) == nil else { return nil }
    return GameValues(state, trustsPlain: !secrets.sealedShards.contains(shard)) { secrets.keys(of: shard, in: $0) }
  }

  /// An earlier state of a shard as its owner may write it now.
  package func sealed(_ content: ShardContent) -> ShardContent {
    sealing.owned[content.shard]?.sealed(content) ?? content
  }

  // MARK: The owner

  func isUnlocked(_ shard: ShardID) -> Bool { sealing.owned[shard]?.isUnlocked == true }

  mutating func adopt(_ secrets: ShardSecrets, now: Now, into effects: inout NodeEffects) {
    sealing.secrets = secrets
    requestKeys(now: now, into: &effects)
  }

  /// Once a second.
  mutating func advanceSealing(now: Now, into effects: inout NodeEffects) {
    requestKeys(now: now, into: &effects)
    for shard in sealing.owned.keys.sorted() { convert(shard, now: now, into: &effects) }
    erasePlainValues(now: now)
  }

  mutating func requestKeys(now: Now, into effects: inout NodeEffects) {
    for shard in sealing.owned.keys.sorted() { requestKeys(of: shard, now: now, into: &effects) }
  }

  /// The shard acts, and the game would run it here.
  mutating func unlock(_ shard: ShardID, now: Now, into effects: inout NodeEffects) {
    if sealing.owned[shard] == nil { sealing.owned[shard] = OwnerKeys() }
    if isUnlocked(shard) { beginServing(shard, now: now, into: &effects) }
    requestKeys(of: shard, now: now, into: &effects)
  }

  private mutating func requestKeys(of shard: ShardID, now: Now, into effects: inout NodeEffects) {
    let own: HostID = membership.host
    guard isClassZero(own) || mayOwn(shard, own), shards.acts(for: shard, at: now),
      let epoch = shards.ownedEpoch(of: shard), let state = shards.committedState(of: shard),
      let request = sealing.owned[shard]?.request(for: shard, in: epoch, state)
    else { return }
    guard !isClassZero(own) else { return take(grant(request, &effects), now: now, into: &effects) }
    for host in hosts?.admitted ?? [] where isClassZero(host) && !refusedHosts.contains(host) {
      guard let level = hosts?.release(of: host)?.level, membership.status(of: host) != .revoked else { continue }
      if level < .sealedShards {
        // A mesh has no secret before all class 0 hosts can keep it.
        take(ShardSecrets().grant(for: request), now: now, into: &effects)
      } else if linkQueues.isLinked(to: host) {
        send(.keyRequest(request), to: host, now: now, into: &effects)
      }
    }
  }

  mutating func receive(_ grant: KeyGrant, from host: HostID, now: Now, into effects: inout NodeEffects) {
    if isClassZero(host) { take(grant, now: now, into: &effects) }
  }

  private mutating func take(_ grant: KeyGrant, now: Now, into effects: inout NodeEffects) {
    let shard: ShardID = grant.shard
    guard shards.acts(for: shard, at: now), shards.ownedEpoch(of: shard) == grant.epoch,
      let state = shards.committedState(of: shard), let lastSequence = shards.lastSequence(of: shard)
    else { return }
    let wasUnlocked: Bool = isUnlocked(shard)
    guard !wasUnlocked || shards.queues(of: shard)?.queued == 0 else { return }
    sealing.owned[shard]?.take(grant, state, lastSequence: lastSequence)
    guard !wasUnlocked, isUnlocked(shard) else { return }
    beginServing(shard, now: now, into: &effects)
    effects.events.append(.shardUnlocked)
  }

  private mutating func convert(_ shard: ShardID, now: Now, into effects: inout NodeEffects) {
    guard var keys = sealing.owned[shard], keys.mayLeavePlainValues, shards.acts(for: shard, at: now),
      let epoch = shards.ownedEpoch(of: shard), let state = shards.committedState(of: shard)
    else { return }
    let (writes, dropped) = keys.conversion(of: state, in: epoch) { shards.latestValue(for: $0, in: shard) }
    sealing.owned[shard] = keys
    guard shards.append(writes, to: shard, now: now, into: &effects.shards) else { return }
    for _ in 0..<dropped { countDroppedValue() }
  }

  // MARK: Class 0

  mutating func receive(_ request: KeyRequest, from host: HostID, now: Now, into effects: inout NodeEffects) {
    guard isClassZero(membership.host), mayOwn(request.shard, host), owner(of: request.shard, in: request.epoch) == host
    else { return }
    send(.keyGrant(grant(request, &effects)), to: host, now: now, into: &effects)
  }

  private func grant(_ request: KeyRequest, _ effects: inout NodeEffects) -> KeyGrant {
    if request.isSealed, !sealing.secrets.sealedShards.contains(request.shard) {
      effects.events.append(.shardSealed(request.shard))
    }
    return sealing.secrets.grant(for: request)
  }

  /// Nil unless that is the newest epoch known here. A host that is neither a voter nor a replica has only the directory.
  private func owner(of shard: ShardID, in epoch: Epoch) -> HostID? {
    let record: Record? = shards.newestRecord(of: shard)
    if let record, record.epoch >= epoch { return record.epoch == epoch ? record.owner.host : nil }
    return stewardship.directory[shard].flatMap { $0.epoch == epoch ? $0.owner : nil }
  }

  /// A node without certificates, as in small simulations, trusts every host.
  private func isClassZero(_ host: HostID) -> Bool { hosts.map { $0.certified(host)?.trustClass == 0 } ?? true }

  /// By the host's class and the shard's scripts. What else placement asks of an owner can change at any moment.
  func mayOwn(_ shard: ShardID, _ host: HostID) -> Bool {
    guard let certificate = hosts?.certified(host), let world = stewardship.world,
      let known = world.shards.first(where: { $0.id == shard })
    else { return false }
    switch known.kind {
    case .bridge: return certificate.roles.contains(.bridge)
    case .maps:
      return certificate.mayOwnMaps(under: world.rules) && (certificate.trustClass == 0 || !known.needsClassZero)
    }
  }

  // MARK: Replicas

  /// The past of a shard that has got its mark has plain values. No host sends them any more, and a host that may not own
  /// the shard removes them from its disk.
  private mutating func erasePlainValues(now: Now) {
    let isVolunteer: Bool = !isClassZero(membership.host)
    for shard in shards.shards {
      let hasMark: Bool = shards.forgetEntries(of: shard, through: GameValues.sealedPrefix)
      guard isVolunteer, !mayOwn(shard, membership.host), !(hasMark && sealing.erased[shard] == true) else { continue }
      if !hasMark, shards.lastSequence(of: shard) != 0 {
        sealing.erased[shard] = false
      } else if hasMark ? isServed(shard, now: now) : sealing.erased[shard] == false {
        sealing.erased[shard] = true
        store.handle(.erasePast(shard), now: now)
      }
    }
  }

  /// Whether this host's copy is in sync with an owner that has read it.
  private func isServed(_ shard: ShardID, now: Now) -> Bool {
    guard let record = shards.newestRecord(of: shard), record.members.contains(shards.me), record.owner != shards.me,
      !shards.hasLeaseLapsed(of: shard, at: now)
    else { return false }
    let server: PlayReport.Server? = stewardship.play.current(of: record.owner.host, now: now)?.shards[shard]?.server
    return shard == RathenaRoles.bridgeShard ? hearsBridge(now: now) : server == .serving
  }
}

extension CertifiedHost {
  package func mayOwnMaps(under rules: PlacementRules) -> Bool {
    roles.contains(.host) && trustClass <= rules.ownersTrustClass
  }
}
