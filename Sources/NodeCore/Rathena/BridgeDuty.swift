import Gossip
import MapShard
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// What the register says of shards, for map-servers and the bridge; and who the bridge is: whoever owns `@bridge`.
extension Node {
  mutating func followForRathena(_ event: ShardEvent, now: Now, into effects: inout NodeEffects) {
    if case .lost(let shard, _, _) = event { rathena.waitingWrites[shard] = nil }
    switch event {
    case .acting(BridgeState.shard, _):
      if rathena.bridges.isEmpty { giveBridgeBack(now: now, into: &effects) }
      beginToServe(now: now, into: &effects)
    // Where players go from now on would not be written down, and the next one would refuse what they have won.
    case .held(BridgeState.shard, _, .released): endToServe(now: now, into: &effects)
    // Without another bridge nobody can take over: this one serves on while copies of its state are being replaced.
    case .held(BridgeState.shard, _, _): if !otherBridges.isEmpty { endToServe(now: now, into: &effects) }
    case .lost(BridgeState.shard, _, _): endToServe(now: now, into: &effects)
    case .acting(let shard, let epoch):
      guard rathena.duties.runsMapServers else { return }
      let reign = Reign(shard: shard, host: membership.host, epoch: epoch)
      if rathena.links.knows(reign) {
        rathena.links.resume(shard, into: &effects.rathena)
      } else {
        rathena.links.begin(reign, saves: content(of: shard, SaveKey.prefix), into: &effects.rathena)
      }
    case .held(let shard, _, _): rathena.links.hold(shard)
    case .lost(let shard, _, _): rathena.links.lose(shard, into: &effects.rathena)
    case .recordLearned(let proven):
      tellOwner(of: proven.record.shard, now: now, into: &effects)
    default: break
    }
  }

  func content(of shard: ShardID, _ prefix: [UInt8]) -> [(key: [UInt8], value: [UInt8])] {
    guard case .success(let found) = shards.list(shard, prefix: prefix, after: nil, limit: .max) else { return [] }
    return found.items.map { ($0.key, $0.value) }
  }

  /// Whom the register names, by the newest that is known here.
  mutating func tellOwner(of shard: ShardID, now: Now, into effects: inout NodeEffects) {
    guard !rathena.bridges.isEmpty, shard != BridgeState.shard else { return }
    var owner: (host: HostID, epoch: Epoch)?
    if let told = stewardship.directory[shard], let host = told.owner { owner = (host, told.epoch) }
    if let record = shards.newestRecord(of: shard), record.epoch >= owner?.epoch ?? .none {
      owner = (record.owner.host, record.epoch)
    }
    guard let owner else { return }
    let reign = Reign(shard: shard, host: owner.host, epoch: owner.epoch)
    guard rathena.bridges[0].owner(of: shard) != reign else { return }
    tellBridge(.owner(shard, reign), now: now, into: &effects)
    // Doors of the players of the reign before need not wait until its host is found dead.
    if rathena.isActive { effects.rathena.newReigns.append(reign) }
    if !rathena.early.isEmpty { hearThoseWhoWait(now: now, into: &effects) }
  }

  /// The steward has told, or decided, something new.
  mutating func directoryChanged(now: Now, into effects: inout NodeEffects) {
    effects.events.append(.directoryChanged)
    if !rathena.bridges.isEmpty {
      for entry in stewardship.directory.all { tellOwner(of: entry.shard, now: now, into: &effects) }
    }
    findBridge(now: now, into: &effects)
    wantOwners(now: now, into: &effects)
  }

  // MARK: The bridge

  /// A host that cannot activate any world yet still serves as a door, by the newest world that it has.
  mutating func adoptBuildProfile(now: Now, into effects: inout NodeEffects) {
    let world = (worlds.store.active ?? worlds.store.newestWhole)?.world
    rathena.protocols = GameProtocols(profile: world?.tree?.profile, clientDate: rathena.duties.clientDate)
    rathena.aliasKey = world?.salt ?? []
    rathena.links.use(rathena.protocols.link)
    tellBridge(.dialect(rathena.protocols.link), now: now, into: &effects)
  }

  /// The maps of all shards, when a world becomes active or this host a bridge.
  mutating func tellWorld(now: Now, into effects: inout NodeEffects) {
    adoptBuildProfile(now: now, into: &effects)
    guard !rathena.bridges.isEmpty, let world = worlds.store.active?.world else { return }
    let templates = Set((world.tree?.instanceMaps ?? []).compactMap { LinkMapName($0.text) })
    let served = world.shards.map { shard in
      let maps = shard.maps.compactMap { LinkMapName(world.maps[$0].name.text) }
      return ServedShard(shard: shard.id, maps: maps, templates: maps.filter(templates.contains))
    }
    tellBridge(.world(served), now: now, into: &effects)
    for shard in served { tellOwner(of: shard.shard, now: now, into: &effects) }
  }

  private mutating func findBridge(now: Now, into effects: inout NodeEffects) {
    let known = stewardship.directory[BridgeState.shard]
    var named = known?.owner
    if let told = rathena.toldBridge, told.epoch > known?.epoch ?? .none { named = told.host }
    // This host may be named before it can act: until then nobody serves.
    let found = rathena.isActive ? membership.host : named == membership.host ? nil : named
    guard found != rathena.bridge else { return }
    if let old = rathena.bridge {
      bridgeLost(now: now, into: &effects)
      if old != membership.host { want(old, false, by: .charLink, now: now, &effects) }
    }
    rathena.bridge = found
    guard let found, rathena.duties.runsMapServers || rathena.duties.isDoor else { return }
    if found == membership.host {
      bridgeReached(now: now, into: &effects)
    } else {
      want(found, true, by: .charLink, now: now, &effects)
      if rathena.linked.contains(found) { bridgeReached(now: now, into: &effects) }
    }
  }

  mutating func bridgeReached(now: Now, into effects: inout NodeEffects) {
    rathena.isBridgeReached = true
    if rathena.duties.runsMapServers { rathena.links.bridgeOpened(into: &effects.rathena) }
    for door in rathena.mapDoors.all { tellMapDoor(door, .bridgeOpened, now: now, into: &effects) }
  }

  mutating func bridgeLost(now: Now, into effects: inout NodeEffects) {
    rathena.isBridgeReached = false
    rathena.moves.bridgeIsLost()
    rathena.links.bridgeClosed(into: &effects.rathena)
    for door in rathena.mapDoors.all { tellMapDoor(door, .bridgeClosed, now: now, into: &effects) }
  }

  private mutating func beginToServe(now: Now, into effects: inout NodeEffects) {
    guard !rathena.bridges.isEmpty, !rathena.isActive else { return }
    rathena.isActive = true
    var rows: [PresenceRow] = []
    var logins: [KnownLogin] = []
    for (key, value) in content(of: BridgeState.shard, []) {
      switch try? BridgeState.read(key: key, value: value) {
      case .player(let row): rows.append(row)
      case .taken(let taken):
        tellBridge(.handled(taken.reign, sequence: taken.sequence), now: now, into: &effects)
      case .holder(let character, let reign):
        tellBridge(.restoreHolder(character: character, reign), now: now, into: &effects)
      case .castle(let castle, let shard): tellBridge(.restoreCastle(castle, shard), now: now, into: &effects)
      case .guildStorage(let guild, let shard): tellBridge(.restoreGuildStorage(guild, shard), now: now, into: &effects)
      case .login(let host, let sealed):
        guard host == membership.host else { continue }
        if let login = login(sealed: sealed) {
          logins.append(login)
        } else {
          rathena.countNotKept(into: &effects.rathena)
        }
      case nil: rathena.countNotKept(into: &effects.rathena)
      }
    }
    tellBridge(.restoreLogins(logins), now: now, into: &effects)
    tellBridge(.restore(rows), now: now, into: &effects)
    tellBridge(.active(true), now: now, into: &effects)
    effects.rathena.events.append(.bridgeActive(true))
    findBridge(now: now, into: &effects)
    let message = CharLinkMessage.encoded(.serving)
    for host in rathena.linked.sorted() {
      nameBridge(to: host, into: &effects)
      effects.rathena.toHosts.append((host, message))
    }
  }

  /// The steward tells it too, but there may be none just now: it often was the same host.
  mutating func nameBridge(to host: HostID, into effects: inout NodeEffects) {
    guard rathena.isActive, let record = shards.newestRecord(of: BridgeState.shard),
      record.owner.host == membership.host
    else { return }
    let reign = Reign(shard: BridgeState.shard, host: membership.host, epoch: record.epoch)
    effects.rathena.toHosts.append((host, CharLinkMessage.encoded(.reign(reign))))
  }

  mutating func bridgeNamed(_ reign: Reign, by host: HostID, now: Now, into effects: inout NodeEffects) {
    guard reign.host == host, hosts?.certified(host)?.roles.contains(.bridge) ?? false,
      reign.epoch > rathena.toldBridge?.epoch ?? .none
    else { return }
    rathena.toldBridge = reign
    findBridge(now: now, into: &effects)
  }

  /// This host has taken over the bridge's state and is no bridge: the first that has a whole copy gets it back, without a
  /// steward, which may be the same host and have begun just now.
  mutating func giveBridgeBack(now: Now, into effects: inout NodeEffects) {
    guard let record = shards.newestRecord(of: BridgeState.shard), record.owner.host == membership.host,
      let hosts
    else { return }
    schedule(
      RathenaJoint.TimerKind.bridgeBack, at: now.monotonic &+ RathenaJoint.bridgeBackPeriod, into: &effects)
    let next = record.members.first {
      $0.host != membership.host && hosts.certified($0.host)?.roles.contains(.bridge) ?? false
        && membership.status(of: $0.host) == .alive
    }
    guard let next else { return }
    moveNow(
      MoveWish(shard: BridgeState.shard, to: next.host, reason: .comeback, plan: 0), now: now, into: &effects)
  }

  private mutating func endToServe(now: Now, into effects: inout NodeEffects) {
    guard rathena.isActive else { return }
    rathena.isActive = false
    rathena.waitsForPromise = false
    rathena.early = [:]
    rathena.bridges[0].endDrill(into: &effects.rathena)
    tellBridge(.active(false), now: now, into: &effects)
    rathena.bridges[0].closeStreams(now: now, into: &effects.rathena)
    effects.rathena.events.append(.bridgeActive(false))
    findBridge(now: now, into: &effects)
  }
}
