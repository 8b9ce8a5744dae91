import Gossip
import MapShard
import RathenaBridge
package import RathenaMapHost
package import RathenaProtocol
import SecureChannel
package import Wire
import WorldData

/// The only connection between the node and the rAthena roles: it gives them the node's events and a view of the mesh, and
/// carries out their messages, state writes and commands.
extension Node {
  // MARK: For the shell

  /// Whether a node that is stopping has waited long enough for its last writes. A pause ends only with most voters alive.
  package func mayReleaseShards(after wait: inout FinalSaves, now: Now) -> Bool {
    let living = stewardship.voters.count { $0 == membership.host || membership.status(of: $0) == .alive }
    return wait.haveCome(missing: waitingWrites.count, areExpected: 2 * living > stewardship.voters.count, now: now)
  }

  /// The shards that need a map-server here: all that this host owns or is about to get, and up to `standbys` others.
  package mutating func mapServerSeats(standbys: Int, now: Now) -> [ShardID: MapServerSeat] {
    let reports = stewardship.play
    return withRoles(now) { $0.seats(standbys: standbys, reports, $1) }
  }

  /// Nil on a host that is no door and runs no map-servers.
  package func playReport(now: Now) -> PlayReport? {
    guard rathena.duties.isDoor || rathena.duties.runsMapServers else { return nil }
    var report = PlayReport(guests: rathena.unsortedGuests, links: rathena.links) { shards.acts(for: $0, at: now) }
    report.isDoor = rathena.duties.isDoor
    report.lacksBridge = !hearsBridge(now: now)
    report.hasOtherTree = stewardship.hasOtherTree
    report.doorDistance = doorDistance
    for (shard, entry) in report.shards where entry.server == .standby {
      if stewardship.currentStandbys?.contains(shard) == false { report.shards[shard]?.server = .absent }
    }
    return report
  }

  /// A door behind a NAT that forwards nothing is no door.
  private var doorDistance: DoorDistance {
    if rathena.duties.isDoor, channel.isReachable(membership.host) { return .none }
    let roundTrips = (hosts?.admitted ?? []).lazy.filter { host in
      hosts?.certified(host)?.roles.contains(.door) == true && membership.status(of: host) == .alive
        && channel.isReachable(host)
    }.compactMap(membership.shortRoundTrip)
    return roundTrips.min().map { DoorDistance(milliseconds: Int($0 / Nanoseconds.milliseconds(1))) } ?? .none
  }

  /// Whether `RathenaInput.request` would be sent now.
  package mutating func canSendRequest(now: Now) -> Bool { withRoles(now) { $0.canSendRequest($1) } }

  package mutating func linkedHosts(now: Now) -> [HostID] { withRoles(now) { $1.linkedHosts } }

  mutating func playerOrigins(now: Now) -> [PlayerOrigin] { withRoles(now) { $0.playerOrigins($1) } }

  /// The addresses of map doors that the shell should probe.
  package mutating func doorsToProbe(now: Now) -> [LinkAddress] { withRoles(now) { $0.doorsToProbe($1) } }

  /// The players who are left at a drained door. Of other doors, only the serving bridge and the steward know.
  package mutating func clearance(ofDoor host: HostID, now: Now) -> DoorClearance? {
    withRoles(now) { $0.clearance(ofDoor: host, $1) } ?? stewardship.doors.clearance(of: host)
  }

  /// After `RathenaInput.closeDoor`: the players who would be disconnected by a stop now, but not by a later one.
  package mutating func playersToMove(now: Now) -> Int { withRoles(now) { $0.playersToMove($1) } }
  package mutating func playersToLogOut(now: Now) -> Int { withRoles(now) { $0.playersToLogOut($1) } }

  var bridgeHost: HostID? { rathena.bridge }
  var servesBridge: Bool { rathena.isActive }
  func alias(of peer: Endpoint) -> AddressAlias { rathena.alias(of: peer) }

  // MARK: Into the roles

  mutating func handle(_ input: RathenaInput, now: Now, into effects: inout NodeEffects) {
    var input = input
    if case .site(var site) = input, stewardship.doors.isOrdered(now: now) {
      site.drained.insert(membership.host)
      input = .site(site)
    }
    run(now, &effects) { $0.handle(input, $1, &$2) }
    if case .checkHealth = input { exchangeHealth(now: now, into: &effects) }
    if case .begin = input { worldChanged(isActivated: true, now: now, into: &effects) }
  }

  mutating func fireRathena(_ timer: Timer, now: Now, into effects: inout NodeEffects) {
    run(now, &effects) { $0.fire(timer, $1, &$2) }
  }

  mutating func excuseForRathena(_ stall: UInt64, now: Now, into effects: inout NodeEffects) {
    run(now, &effects) { $0.tellBridge(.stall(stall), $1, &$2) }
  }

  mutating func worldChanged(isActivated: Bool, now: Now, into effects: inout NodeEffects) {
    let world = worlds.store.active ?? worlds.store.newestWhole
    let isActive = isActivated && worlds.store.active != nil
    run(now, &effects) { $0.adopt(world?.world, isActive: isActive, $1, &$2) }
    if let world { run(now, &effects) { $0.offerCatalogue(of: world, $1, &$2) } }
  }

  mutating func directoryChanged(now: Now, into effects: inout NodeEffects) {
    effects.events.append(.directoryChanged)
    requestKeys(now: now, into: &effects)
    run(now, &effects) { $0.placementChanged($1, &$2) }
  }

  mutating func followForRathena(_ event: MembershipEvent, now: Now, into effects: inout NodeEffects) {
    switch event {
    case .suspected(let host, _): run(now, &effects) { $0.tell(.suspected(host), $1, &$2) }
    case .metadataAdopted(let host, _), .revoked(let host): run(now, &effects) { $0.hostChanged(host, $1, &$2) }
    default: break
    }
  }

  mutating func moveOrHold(_ wish: MoveWish, now: Now, into effects: inout NodeEffects) {
    // No shard moves during a fresh start, so scripts would be held up for nothing.
    if wish.shard == RathenaRoles.bridgeShard, stewardship.holdsHomeMoves, rathena.duties.freshStart == nil {
      stewardship.heldHomeMove = wish.to == membership.host ? nil : wish
      if stewardship.heldHomeMove != nil { return }
    }
    move(wish, now: now, into: &effects)
  }

  /// The steward wants a shard of this host elsewhere, or here after all.
  mutating func move(_ wish: MoveWish, now: Now, into effects: inout NodeEffects) {
    if wish.to == membership.host { waitingWrites.cancelMove(of: wish.shard) }
    let move = ShardMove(wish.shard, to: wish.to, cause: .planned(reason: wish.reason.rawValue, plan: wish.plan))
    run(now, &effects) { $0.move(move, $1, &$2) }
  }

  mutating func followForRathena(_ event: ShardEvent, now: Now, into effects: inout NodeEffects) {
    if case .lost(let shard, _, _) = event {
      waitingWrites.forget(shard)
      sealing.owned[shard] = nil
    }
    if case .lost(.bridge, _, _) = event { isBridgeWaiting = false }
    if case .acting(.bridge, _) = event { isBridgeWaiting = true }
    if case .acting(let shard, _) = event, hasRole(for: shard) { unlock(shard, now: now, into: &effects) }
    let wasServing = rathena.isActive
    // A bridge that serves again starts from its shard's state, so no older write may follow.
    defer { if wasServing, !rathena.isActive { waitingWrites.forget(.bridge) } }
    run(now, &effects) { roles, mesh, effects in
      switch event {
      // After a release, player moves would go unrecorded, and the next bridge would refuse their saves.
      case .held(.bridge, _, .released), .lost(.bridge, _, _): roles.serve(false, mesh, &effects)
      // The bridge waits for its lease by itself.
      case .held(.bridge, _, .silent): break
      // No other host can take the place of the only bridge.
      case .held(.bridge, _, _): if !mesh.otherBridges.isEmpty { roles.serve(false, mesh, &effects) }
      case .held(let shard, _, _): roles.tell(.held(shard), mesh, &effects)
      case .lost(let shard, _, _): roles.tell(.lost(shard), mesh, &effects)
      case .recordLearned(let proven): roles.tellBridge(.ownerChanged(proven.record.shard), mesh, &effects)
      default: break
      }
    }
  }

  private func hasRole(for shard: ShardID) -> Bool {
    shard == .bridge ? rathena.duties.bridge != nil : rathena.duties.runsMapServers
  }

  /// The shard acts, and this host can read it. The bridge has further conditions: see `resumeBridge`.
  mutating func beginServing(_ shard: ShardID, now: Now, into effects: inout NodeEffects) {
    guard shard != .bridge, let epoch = shards.ownedEpoch(of: shard) else { return }
    run(now, &effects) { $0.tell(.acting(shard, epoch), $1, &$2) }
  }

  mutating func countDroppedValue() { rathena.countLostEntry() }

  /// True when the event concerns only the roles.
  mutating func followForRathena(_ event: ChannelEvent, now: Now, into effects: inout NodeEffects) -> Bool {
    switch event {
    case .linkUp(let host):
      linkQueues.linkUp(host)
      run(now, &effects) { $0.linkUp(host, $1, &$2) }
    case .linkDown(let host):
      linkQueues.linkDown(host)
      run(now, &effects) { $0.linkDown(host, $1, &$2) }
    case .linkFrame(let host, let carrier, let body) where carrier == .charLink || carrier == .players:
      body.withUnsafeBytes { receive($0, on: carrier, from: host, now, &effects) }
      channel.handle(.command(.linkCredit(carrier, body.count, host)), now: now, into: &effects.channel)
      return true
    case .linkReady(let host, let carrier) where carrier == .charLink || carrier == .players:
      linkQueues.flush(carrier, to: host, through: &channel, now: now, into: &effects.channel)
      return true
    default: break
    }
    return false
  }

  private mutating func receive(
    _ bytes: UnsafeRawBufferPointer, on carrier: LinkChannel, from host: HostID, _ now: Now,
    _ effects: inout NodeEffects
  ) {
    if carrier == .charLink {
      run(now, &effects) { $0.receiveCharLinkMessage(bytes, from: host, $1, &$2) }
    } else {
      run(now, &effects) { $0.receivePlayerMessage(bytes, from: host, $1, &$2) }
    }
  }

  private mutating func withRoles<Result>(_ now: Now, _ body: (inout RathenaRoles, any MeshView) -> Result) -> Result {
    NodeView.lend(
      channel: &channel, membership: &membership, shards: &shards, stewardship: &stewardship, linkQueues: &linkQueues,
      sealing: &sealing, refusedHosts: &refusedHosts, hosts: hosts, now: now, to: &rathena, body)
  }

  // MARK: Out of the roles

  private mutating func run(
    _ now: Now, _ effects: inout NodeEffects, _ body: (inout RathenaRoles, any MeshView, inout RathenaEffects) -> Void
  ) {
    withRoles(now) { body(&$0, $1, &effects.rathena) }
    for command in effects.rathena.commands { obey(command, now, &effects) }
    effects.rathena.commands.clear()
  }

  private mutating func obey(_ command: MeshCommand, _ now: Now, _ effects: inout NodeEffects) {
    switch command {
    case .move(let move):
      guard !waitingWrites.postpone(move) else { return }
      let (reason, plan): (ChangeReason?, UInt64) =
        switch move.cause {
        case .planned(let reason, let plan): (ChangeReason(rawValue: reason), plan)
        case .mapServerEnded: (.mapServer, 0)
        case .bridgeReturned: (.comeback, 0)
        }
      guard let reason else { preconditionFailure("a role has changed the reason of a move") }
      shards.handle(
        .command(.move(move.shard, to: move.to, reason: reason, plan: plan, request: 0)), now: now,
        into: &effects.shards)
    case .refresh(let shard): shards.handle(.command(.refresh(shard)), now: now, into: &effects.shards)
    case .abstain(let abstains): shards.handle(.command(.abstain(abstains)), now: now, into: &effects.shards)
    case .ready(let loaded): delayTakeovers(loaded: loaded, now: now, into: &effects)
    case .wantLink(let host, let isWanted, let forPlayers):
      want(host, isWanted, by: forPlayers ? .players : .charLink, now: now, &effects)
    case .report(let host): channel.handle(.command(.report(host, .badMessage)), now: now, into: &effects.channel)
    case .breakLink(let host):
      effects.events.append(.rathena(.hostTooSlow(host)))
      channel.handle(.command(.breakLink(host)), now: now, into: &effects.channel)
    case .countLostEntry: rathena.countLostEntry()
    case .announceQuarantines: announceQuarantines(now: now, into: &effects)
    }
  }

  /// A map host does this with each of its pings.
  mutating func delayTakeoversWithoutMapHost(now: Now, into effects: inout NodeEffects) {
    if !rathena.duties.runsMapServers { delayTakeovers(loaded: [], now: now, into: &effects) }
  }

  private mutating func delayTakeovers(loaded: Set<ShardID>, now: Now, into effects: inout NodeEffects) {
    let costs = TakeoverCosts(
      players: stewardship.play.playersByServedShard(now: now), loaded: loaded,
      canServeMaps: rathena.duties.runsMapServers && stewardship.own?.resources.cores != 0,
      lacksBridge: health.secondsWithoutBridge > 0, isBridge: rathena.duties.bridge != nil,
      bridges: withRoles(now) { $1.hosts(withRole: .bridge).count })
    shards.handle(.command(.delays(costs.delays)), now: now, into: &effects.shards)
  }

  /// The serving bridge tells the voters which hosts must own nothing. It repeats this with each report.
  mutating func announceQuarantines(now: Now, into effects: inout NodeEffects) {
    guard let hosts = rathena.quarantined else { return }
    stewardship.noteQuarantined(hosts)
    stewardship.recalled.note(rathena.recalled, now: now)
    for voter in stewardship.voters where linkQueues.isLinked(to: voter) {
      send(.quarantined(hosts), to: voter, now: now, into: &effects)
      send(.recalled(rathena.recalled), to: voter, now: now, into: &effects)
    }
  }

  mutating func announce(queryRates: [ShardID: Double], now: Now, into effects: inout NodeEffects) {
    guard let bridge = rathena.bridge,
      let roundTrip = bridge == membership.host ? 0 : membership.shortRoundTrip(to: bridge)
    else { return }
    let report = QueryReport(roundTrip: roundTrip, rates: queryRates)
    stewardship.note(report, from: membership.host, now: now)
    for voter in stewardship.voters where linkQueues.isLinked(to: voter) {
      send(.queries(report), to: voter, now: now, into: &effects)
    }
  }

  mutating func announce(_ report: GameReport, now: Now, into effects: inout NodeEffects) {
    stewardship.games.note(report, from: membership.host, now: now)
    for host in votersAndPartners where linkQueues.isLinked(to: host) {
      send(.games(report), to: host, now: now, into: &effects)
    }
  }

  mutating func announcePlay(now: Now, into effects: inout NodeEffects) {
    guard let report = playReport(now: now) else { return }
    stewardship.play.note(report, from: membership.host, now: now)
    for host in votersAndPartners where linkQueues.isLinked(to: host) {
      send(.play(report), to: host, now: now, into: &effects)
    }
  }

  /// Partners hold a replica of the same shard as this host.
  private var votersAndPartners: [HostID] {
    let partners = stewardship.directory.all.filter { $0.members.contains(membership.host) }.flatMap(\.members)
    return Set(stewardship.voters + partners).sorted()
  }

  /// Carries out what the roles have asked for. Returns whether there was anything.
  mutating func followRathena(now: Now, into effects: inout NodeEffects) -> Bool {
    var happened = false
    resumeBridge(now, &effects)
    endBridgeEarly(now, &effects)
    while effects.rathena.hasMessages {
      happened = true
      // A door's report of an intent goes ahead of the packet that it describes.
      // Local roles append their answers meanwhile. The lists keep their memory.
      let (up, players, down) = (
        effects.rathena.toBridge.count, effects.rathena.toPlayerLinks.count, effects.rathena.toHosts.count
      )
      for index in 0..<up {
        guard let bridge = rathena.bridge else { continue }
        carry(effects.rathena.toBridge[index], on: .charLink, to: bridge, now, &effects)
      }
      for index in 0..<players {
        let (host, message) = effects.rathena.toPlayerLinks[index]
        carry(message, on: .players, to: host, now, &effects)
      }
      for index in 0..<down {
        let (host, message) = effects.rathena.toHosts[index]
        carry(message, on: .charLink, to: host, now, &effects)
      }
      effects.rathena.toBridge.removeFirst(up)
      effects.rathena.toPlayerLinks.removeFirst(players)
      effects.rathena.toHosts.removeFirst(down)
    }
    run(now, &effects) { $0.settle($1, &$2) }
    if writeToShards(now, &effects) { happened = true }
    effects.deadlines += effects.rathena.deadlines
    effects.rathena.deadlines.clear()
    if effects.rathena.actions.isEmpty, !effects.rathena.hasMessages { effects.rathena.buffer.removeAll() }
    rathena.takeEvents(into: &effects.events)
    return happened || effects.rathena.hasMessages
  }

  /// A moving shard forwards new writes to its next owner, who has read the state by then. The bridge would then act on
  /// entries that its successor neither knows nor erases, so it stops serving at the start of the move.
  private mutating func endBridgeEarly(_ now: Now, _ effects: inout NodeEffects) {
    guard rathena.isActive else { return }
    let isMoving = shards.movingSince(.bridge) != nil
    guard withRoles(now, { isMoving && !$1.otherBridges.isEmpty || $0.mustEndPause($1) }) else { return }
    run(now, &effects) { $0.serve(false, $1, &$2) }
    waitingWrites.forget(.bridge)
    isBridgeWaiting = true
  }

  /// A bridge reads its state only once, so all earlier writes must be in it. It would otherwise leave an attachment in
  /// its mail although a later bridge finds the kept answer.
  ///
  /// The wait ends: a standby adds no writes, a move has a time limit, the owner drops replicas that lag, and it
  /// releases the shard if its own store fails.
  private mutating func resumeBridge(_ now: Now, _ effects: inout NodeEffects) {
    guard isBridgeWaiting, shards.acts(for: .bridge, at: now), let queues = shards.queues(of: .bridge) else { return }
    guard isUnlocked(.bridge) || !hasRole(for: .bridge) else { return }
    guard rathena.isActive || queues.unanswered == 0 && queues.queued == 0 && shards.view(of: .bridge)?.planned == nil
    else { return }
    isBridgeWaiting = false
    run(now, &effects) { $0.serve(true, $1, &$2) }
  }

  private mutating func carry(
    _ message: MessageRange, on carrier: LinkChannel, to host: HostID, _ now: Now, _ effects: inout NodeEffects
  ) {
    let bytes = effects.rathena.bytes(of: message)
    guard host == membership.host else { return send(bytes, on: carrier, to: host, now, &effects) }
    receive(bytes, on: carrier, from: host, now, &effects)
  }

  private mutating func send(
    _ bytes: UnsafeRawBufferPointer, on carrier: LinkChannel, to host: HostID, _ now: Now, _ effects: inout NodeEffects
  ) {
    let isSent = linkQueues.send(
      bytes, on: carrier, to: host, isBridge: host == rathena.bridge || rathena.isActive, through: &channel, now: now,
      into: &effects.channel)
    if !isSent { obey(.breakLink(host), now, &effects) }
  }

  private mutating func writeToShards(_ now: Now, _ effects: inout NodeEffects) -> Bool {
    let hasWrites = !effects.rathena.writes.isEmpty
    var barriers = effects.rathena.barriers[...]
    for (index, write) in effects.rathena.writes.enumerated() {
      let barrier = barriers.first?.write == index ? barriers.removeFirst() : nil
      guard write.shard != .bridge || rathena.isActive else { continue }
      let isDurable = barrier?.isDurable == true && !(breaks(.savesAheadOfDisks) && write.shard != .bridge)
      waitingWrites.write(
        write, barrier: barrier?.number, isDurable: isDurable, keys: sealing.owned[write.shard], in: &shards, now: now,
        into: &effects.shards)
    }
    effects.rathena.writes.clear()
    effects.rathena.barriers.clear()
    let released = waitingWrites.flush(keys: sealing.owned, in: &shards, now: now, into: &effects.shards)
    // Players may have come back in the meantime, so the map host decides again.
    for move in released ?? [] { run(now, &effects) { $0.move(move, $1, &$2) } }
    let outcomes = waitingWrites.takeOutcomes(from: &effects.shards)
    for outcome in outcomes {
      switch outcome {
      case .logged(.bridge, let barrier): run(now, &effects) { $0.commitBridgeState(through: barrier, $1, &$2) }
      // The bridge repeats its recent writes when the shard acts again.
      case .dropped(.bridge):
        isBridgeWaiting = true
        waitingWrites.forget(.bridge)
        run(now, &effects) { $0.serve(false, $1, &$2) }
      // As with a shard's saves, play goes on without the log, and the node warns.
      case .failed(.bridge):
        rathena.countLostEntry()
        run(now, &effects) { $0.commitBridgeState(through: .max, $1, &$2) }
      case .logged(let shard, let barrier): run(now, &effects) { $0.tell(.logged(shard, barrier: barrier), $1, &$2) }
      case .dropped(let shard): run(now, &effects) { $0.tell(.writesDropped(shard), $1, &$2) }
      case .failed(let shard):
        rathena.countLostEntry()
        run(now, &effects) { $0.tell(.writeFailed(shard), $1, &$2) }
      }
    }
    return hasWrites || released != nil || !outcomes.isEmpty
  }
}
