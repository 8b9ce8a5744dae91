import Gossip
package import MapShard
import SecureChannel
package import Wire

/// The part of a node that places shards (DESIGN 2: steward). Every host reports to the voters; the first voter that is
/// stably alive decides where shards should be and tells everybody. All of it is advice to the ownership protocol, so a
/// steward that is wrong, slow or double moves shards about and endangers nothing.
package struct Stewardship {
  package static let reportPeriod = Nanoseconds.seconds(5)
  /// The steward decides at once after a change, and at least this often: reports, relief and retries wait for it.
  package static let decisionPeriod = Nanoseconds.seconds(1)
  /// A report that is older says nothing: its host is not considered until it reports again.
  package static let reportLife = Nanoseconds.seconds(30)
  /// How long a host may be ahead of the steward's world and keep its shards. Longer than a slow host needs for a deploy.
  package static let worldLead: UInt64 = Nanoseconds.seconds(300)

  package internal(set) var world: ActiveWorld?
  package internal(set) var directory = Directory()
  /// What the operator wants, kept by the shell of the steward's node.
  package internal(set) var orders = StewardOrders()
  /// By the serving bridge's firewall. They are drained.
  package private(set) var quarantined: Set<HostID> = []
  var recalled: RecalledShards = RecalledShards()
  var residence = ReliefRules.residence
  /// Of hosts that were not always there, in thousandths, as this host has seen it.
  var uptimes: [HostID: Int] = [:]
  /// By this host's ratings. A host without one is good.
  var grades: [HostID: HostGrade] = [:]
  package internal(set) var placement = Placement()
  package internal(set) var counters = Counters()
  package internal(set) var games: GameReports = GameReports()
  package internal(set) var play: PlayReports = PlayReports()
  var queries: QueryReports = QueryReports()
  var nearness: Nearness = Nearness()
  var doors: DoorDrains = DoorDrains()
  var hasOtherTree: Bool = false
  var holdsHomeMoves: Bool = false
  /// The steward's latest wish for `@bridge`, until `StewardCommand.releaseHomeMove`.
  package internal(set) var heldHomeMove: MoveWish?
  /// `nil`: all of this host's standbys.
  var currentStandbys: Set<ShardID>?

  /// What the last decision was made of. At other hosts than the steward's: what it has told of that, and when
  /// (`Sight.swift`).
  var view: PlacementView?
  var toldAt: UInt64?
  var own: HostReport?
  var reports: [HostID: Received] = [:]
  var loads: [ShardID: Load] = [:]
  var stable: Set<HostID> = []
  /// Those that gossip calls alive, stable or not.
  var living: Set<HostID> = []
  var impaired: Set<HostID> = []
  var reigns: [ShardID: Reign] = [:]
  var steward: Steward?
  /// An earlier voter than this host expects, which speaks as the steward, and who has spoken last (`Following.swift`).
  var followed: HostID?
  var heard: (host: HostID, at: UInt64)?
  var isDue = false
  /// When the world was activated here, and the version for which enough hosts have reported (`Readiness.swift`).
  var activated: UInt64?
  var readyFor: UInt64?
  var hasTimers = false
  var linked: Set<HostID> = []

  package struct Counters: Hashable, Sendable {
    package var decisions: UInt64 = 0
    package var wishesSent: UInt64 = 0
    package var malformed: UInt64 = 0
    /// From a host that is no voter, or not the one that counts.
    package var notFromSteward: UInt64 = 0
    /// Hosts that asked what the steward sees too often, or another one, and worlds too large for an answer.
    package var looksRefused: UInt64 = 0
  }

  struct Received {
    var report: HostReport
    var at: UInt64
    var first: UInt64
    /// Whose directory it has. In the report itself that changes when something is sent.
    var follows: HostID
    /// When it was last told what the steward sees.
    var shownAt: UInt64 = 0
    /// When it first reported its present world.
    var activatedAt: UInt64

    func isRecent(at now: Now) -> Bool { now.monotonic &- at < Stewardship.reportLife }

    /// Hosts activate a deploy at different times, and the steward may be the last.
    func hasWorld(_ version: UInt64, at now: Now) -> Bool {
      report.world == version || report.world > version && now.monotonic &- activatedAt < Stewardship.worldLead
    }
  }

  struct Load {
    var load = ShardLoad()
    var players = 0
    var size: UInt32 = 0
  }

  /// An owner as the steward first saw it.
  struct Reign {
    var owner: MapShard.Member
    var since: UInt64
    var wall: UInt64
    var followsFailover: Bool
  }

  package init() {}

  /// Voters in the order of stewardship: of the set that the register has now, which is the world's until the operator
  /// has signed another.
  package internal(set) var voters: [HostID] = []
  var voterSet: UInt64 = 0
  /// Admitted hosts that may hold copies, as this host sees them.
  var holders = 0

  /// The smallest in-sync set at which critical writes go on (DESIGN 2): min(`min_replication`, hosts that may hold
  /// copies). The first is the operator's signed word. Of the second this host believes what it sees itself, and a
  /// steward that knows of more; none can talk it into fewer.
  package static func minimum(replication: Int, holders: Int, told: Int) -> Int {
    max(1, min(replication, max(holders, told)))
  }

  mutating func noteQuarantined(_ hosts: [HostID]) {
    if Set(hosts) != quarantined { isDue = true }
    quarantined = Set(hosts)
  }

  mutating func note(_ report: QueryReport, from host: HostID, now: Now) {
    queries.note(report, from: host, now: now) { [directory] in directory[$0]?.owner == host }
  }

  func minimum(told: Int) -> Int {
    guard let world else { return told }
    return Stewardship.minimum(replication: world.rules.minimumReplication, holders: holders, told: told)
  }
}

/// What an operator has ordered.
package struct StewardOrders: Hashable, Sendable {
  /// Hosts that give everything away. A host's own wish stands in its report.
  package var drained: Set<HostID> = []
  package var pins: [ShardID: HostID] = [:]

  package init() {}
}

/// Orders and measurements for the joint below.
package enum StewardCommand: Sendable {
  case activate(ActiveWorld)
  /// This host's own measurements, every few seconds.
  case measure(HostReport)
  /// As often, from a host that runs map-servers.
  case games(GameReport)
  /// As often: statements per second that each shard of this host runs in the operator's database.
  case queryRates([ShardID: Double])
  /// The kernel's round trip in nanoseconds, for each client that a door accepts.
  case playerRoundTrip(UInt64, from: Endpoint)
  /// Every second: the codes of this host's own warnings, the worst first. See `HostTrouble`.
  case troubles([UInt16])
  /// Whether this host's rAthena tree differs from the world's.
  case otherTree(Bool)
  /// The standbys that have the newest files. Only these are reported, because a deploy hands players to them.
  case currentStandbys(Set<ShardID>)
  /// Only the steward's node follows orders about others.
  case order(StewardOrders)
  /// How long a shard stays before the load may move it again, in nanoseconds.
  case residence(UInt64)
  /// How much of the time hosts were there, in thousandths; the others always.
  case uptimes([HostID: Int])
  case grades([HostID: HostGrade])
  /// The operator's signed order that a host takes a shard: the bytes of `UncleanOrder`.
  case carry([UInt8])
  /// A person wants to know what the steward sees.
  case look
  /// From now on, the steward's moves of `@bridge` wait until the shell has drained scripts' SQL.
  case holdHomeMoves
  case releaseHomeMove
}

extension Node {
  mutating func obey(_ command: StewardCommand, now: Now, into effects: inout NodeEffects) {
    switch command {
    case .activate(let world):
      guard world.version > stewardship.world?.version ?? 0 else { return }
      stewardship.world = world
      stewardship.activated = now.monotonic
      stewardship.directory.keep(only: Set(world.shards.map(\.id)))
      shards.handle(.command(.adopt(world.voters)), now: now, into: &effects.shards)
      noteVoters(now: now, into: &effects)
      wantVoters(now: now, into: &effects)
      noteHolders(now: now, into: &effects)
      stewardship.isDue = true
    case .measure(let report):
      let isFirst = stewardship.own == nil
      let wasDraining = stewardship.own?.isDraining
      let hasOtherCores = stewardship.own?.resources.cores != report.resources.cores
      stewardship.own = report
      if isFirst || hasOtherCores || wasDraining != report.isDraining || stewardship.world == nil {
        sendReports(now: now, into: &effects)
      }
    case .otherTree(let differs): stewardship.hasOtherTree = differs
    case .currentStandbys(let shards):
      stewardship.currentStandbys = shards
      if stewardship.world != nil { announcePlay(now: now, into: &effects) }
    case .games(let report): announce(report, now: now, into: &effects)
    case .troubles(let codes): announce(troubles: codes, now: now, into: &effects)
    case .queryRates(let rates): announce(queryRates: rates, now: now, into: &effects)
    case .playerRoundTrip(let time, let peer): stewardship.nearness.note(roundTrip: time, of: alias(of: peer))
    case .order(let orders):
      stewardship.orders = orders
      orderDoorsClosed(now: now, into: &effects)
      stewardship.isDue = true
    case .residence(let time): stewardship.residence = time
    case .uptimes(let uptimes): stewardship.uptimes = uptimes
    case .grades(let grades): stewardship.grades = grades
    case .carry(let order): carry(order, now: now, into: &effects)
    case .look: look(now: now, into: &effects)
    case .holdHomeMoves: stewardship.holdsHomeMoves = true
    case .releaseHomeMove: if let wish = stewardship.heldHomeMove.take() { move(wish, now: now, into: &effects) }
    }
    if stewardship.world != nil, !stewardship.hasTimers {
      stewardship.hasTimers = true
      schedule(.report, at: now.monotonic &+ Stewardship.reportPeriod, into: &effects)
      schedule(.decide, at: now.monotonic &+ Stewardship.decisionPeriod, into: &effects)
    }
    decideIfDue(now: now, into: &effects)
  }

  /// After each turn: the set of voters may have changed.
  mutating func noteVoters(now: Now, into effects: inout NodeEffects) {
    stewardship.voterSet = shards.voterSetNumber
    stewardship.voters = shards.voterSet?.voters.map(\.host) ?? []
    stewardship.followed = nil
    stewardship.isDue = true
    if stewardship.world != nil { wantVoters(now: now, into: &effects) }
  }

  /// Counts the admitted hosts that may hold copies, and places anew when they are others than before.
  private mutating func noteHolders(now: Now, into effects: inout NodeEffects) {
    guard stewardship.world != nil, let hosts else { return }
    let holders = hosts.admitted.count { host in
      guard let certificate = hosts.certified(host) else { return false }
      let status = membership.status(of: host)
      return certificate.roles.contains(.host) && !certificate.roles.contains(.observer) && status != .left
        && status != .revoked
    }
    guard holders != stewardship.holders else { return }
    stewardship.holders = holders
    for entry in stewardship.directory.all { place(entry, now: now, into: &effects) }
  }

  /// Links to the voters stay: reports, records and the register's answers go over them.
  private mutating func wantVoters(now: Now, into effects: inout NodeEffects) {
    // A world names only the first voters, who may all have been replaced. Any link brings the present set.
    let hasVoter = stewardship.voters.contains { $0 == membership.host || stewardship.living.contains($0) }
    wantLinks(to: stewardship.voters + (hasVoter ? [] : livingHomes), now: now, into: &effects)
  }

  mutating func wantLinks(to hosts: [HostID], now: Now, into effects: inout NodeEffects) {
    let wanted = Set(hosts.filter { $0 != membership.host })
    for host in stewardship.linked.subtracting(wanted).sorted() {
      want(host, false, by: .stewardship, now: now, &effects)
    }
    for host in wanted.subtracting(stewardship.linked).sorted() {
      want(host, true, by: .stewardship, now: now, &effects)
    }
    stewardship.linked = wanted
  }

  // MARK: Time

  enum StewardTimer: UInt8 {
    case report = 1
    case decide = 2
  }

  private func schedule(_ kind: StewardTimer, at: UInt64, into effects: inout NodeEffects) {
    effects.deadlines.append(
      Deadline(at: at, timer: Timer(room: TimerRoom.node, kind: kind.rawValue)))
  }

  mutating func fireStewardship(_ timer: Timer, now: Now, into effects: inout NodeEffects) {
    switch StewardTimer(rawValue: timer.kind) {
    case .report:
      schedule(.report, at: now.monotonic &+ Stewardship.reportPeriod, into: &effects)
      sendReports(now: now, into: &effects)
      announceNearness(now: now, into: &effects)
      delayTakeoversWithoutMapHost(now: now, into: &effects)
    case .decide:
      schedule(.decide, at: now.monotonic &+ Stewardship.decisionPeriod, into: &effects)
      noteHolders(now: now, into: &effects)
      wantVoters(now: now, into: &effects)
      stewardship.stopFollowingTheSilent(now: now.monotonic)
      stewardship.forgetOldSight(now: now.monotonic)
      orderDoorsClosed(now: now, into: &effects)
      reviewReleases(now: now, into: &effects)
      advanceSealing(now: now, into: &effects)
      stewardship.isDue = true
      decideIfDue(now: now, into: &effects)
    case nil: break
    }
  }

  // MARK: What gossip says

  mutating func noteStability(_ event: MembershipEvent, now: Now, into effects: inout NodeEffects) {
    switch event {
    case .alive(let host, _), .refuted(let host):
      // A bridge that is back serves only once it has been given a copy of its shard.
      guard stewardship.living.insert(host).inserted, stewardship.reports[host] != nil,
        hosts?.certified(host)?.roles.contains(.bridge) == true
      else { return }
    case .dead(let host, _, _), .left(let host):
      stewardship.living.remove(host)
      return
    case .stableUp(let host): stewardship.stable.insert(host)
    case .stableDown(let hosts): stewardship.stable.subtract(hosts)
    case .impaired(let host, let isImpaired):
      if isImpaired { stewardship.impaired.insert(host) } else { stewardship.impaired.remove(host) }
    case .revoked(let host), .forgotten(let host):
      stewardship.reports[host] = nil
      stewardship.games.forget(host)
      stewardship.play.forget(host)
      stewardship.queries.forget(host)
      stewardship.stable.remove(host)
      stewardship.living.remove(host)
      stewardship.impaired.remove(host)
    default: return
    }
    stewardship.isDue = true
    decideIfDue(now: now, into: &effects)
  }

  // MARK: Reports

  mutating func sendReports(now: Now, into effects: inout NodeEffects) {
    guard var report = stewardship.own else { return }
    guard let world = stewardship.world else { return offerSeat(report, now: now, into: &effects) }
    announceQuarantines(now: now, into: &effects)
    announcePlay(now: now, into: &effects)
    report.world = world.version
    report.directory = stewardship.directory.mark
    report.store = shards.store
    report.votes = shards.votingSet ?? (shards.seat == .damaged ? HostReport.neverVotes : 0)
    report.loads = report.loads.compactMap { load in
      guard let version = shards.ownedVersion(of: load.shard) else { return nil }
      var load = load
      load.version = version
      return load
    }
    for voter in stewardship.voters {
      if voter == membership.host {
        note(report, from: voter, now: now, into: &effects)
      } else {
        send(.report(report), to: voter, now: now, into: &effects)
      }
    }
  }

  private mutating func note(_ report: HostReport, from host: HostID, now: Now, into effects: inout NodeEffects) {
    let known = stewardship.reports[host]
    let before = known?.report
    stewardship.reports[host] = Stewardship.Received(
      report: report, at: now.monotonic, first: known?.first ?? now.monotonic, follows: report.directory.steward,
      shownAt: known?.shownAt ?? 0,
      activatedAt: known.flatMap { $0.report.world == report.world ? $0.activatedAt : nil } ?? now.monotonic)
    for load in report.loads {
      catchUp(with: load, of: host, now: now, into: &effects)
      // Only the owner knows; whoever else reports a shard is not heard.
      guard stewardship.reigns[load.shard]?.owner.host == host else { continue }
      stewardship.loads[load.shard, default: Stewardship.Load()].load.report(
        UInt64(load.load), monotonic: now.monotonic)
      stewardship.loads[load.shard]?.players = Int(load.players)
      stewardship.loads[load.shard]?.size = load.size
    }
    let isNews =
      known?.isRecent(at: now) != true || before?.weight != report.weight || before?.isDraining != report.isDraining
      || before?.world != report.world || before?.resources != report.resources
    if isNews { stewardship.isDue = true }
  }

  // MARK: Messages

  mutating func send(
    _ message: StewardMessage, to host: HostID, now: Now, into effects: inout NodeEffects
  ) {
    guard !refusedHosts.contains(host), let body = message.encoded() else { return }
    channel.handle(.command(.linkFrame(.register, body, to: host)), now: now, into: &effects.channel)
  }

  mutating func receive(
    _ bytes: UnsafeRawBufferPointer, from sender: MapShard.Member, now: Now, into effects: inout NodeEffects
  ) {
    let message: StewardMessage
    do throws(WireError) {
      message = try StewardMessage(bytes)
    } catch {
      stewardship.counters.malformed &+= 1
      channel.handle(.command(.report(sender.host, .badMessage)), now: now, into: &effects.channel)
      return
    }
    switch message {
    case .report(let report):
      guard stewardship.voters.contains(membership.host) || stewardship.world == nil else { return }
      note(report, from: sender.host, now: now, into: &effects)
      decideIfDue(now: now, into: &effects)
      tell(sender.host, evenNothing: true, now: now, into: &effects)
    case .directory(let part):
      // A voter speaks for itself only.
      guard part.mark.steward == sender.host, part.mark.life == sender.life,
        stewardship.hears(sender.host, me: membership.host, now: now.monotonic)
      else {
        stewardship.counters.notFromSteward &+= 1
        return
      }
      let news = stewardship.directory.take(part)
      for entry in news { place(entry, now: now, into: &effects) }
      if !news.isEmpty { directoryChanged(now: now, into: &effects) }
      decideIfDue(now: now, into: &effects)
    case .move(let wish):
      guard sender.host == stewardship.stewardHost(seenBy: membership.host) else {
        stewardship.counters.notFromSteward &+= 1
        return
      }
      moveOrHold(wish, now: now, into: &effects)
    case .order(let order):
      // Nobody makes this host send on what is not meant for it.
      guard StewardMessage.target(of: order)?.1 == membership.host else { return }
      carry(order, now: now, into: &effects)
    case .quarantined(let quarantined):
      // No penalty: a bridge that has lost its role serves until it has handed over.
      guard hosts?.certified(sender.host)?.roles.contains(.bridge) ?? false else { return }
      stewardship.noteQuarantined(quarantined)
    case .recalled(let recalled):
      if hosts?.certified(sender.host)?.roles.contains(.bridge) == true { stewardship.recalled.note(recalled, now: now) }
    case .games(let report): stewardship.games.note(report, from: sender.host, now: now)
    case .play(let report): stewardship.play.note(report, from: sender.host, now: now)
    case .queries(let report): stewardship.note(report, from: sender.host, now: now)
    case .site(let report): note(report, from: sender.host)
    case .whereabouts(let count): note(count, from: sender.host, now: now)
    case .pulse(let pulse): note(pulse, from: sender.host, now: now)
    case .health(let report): note(report, from: sender.host, now: now)
    case .troubles(let report):
      health.troubles.note(report, from: sender.host, isVoter: stewardship.voters.contains(sender.host), now: now)
    case .echo(isAnswer: false): send(.echo(isAnswer: true), to: sender.host, now: now, into: &effects)
    case .echo(isAnswer: true): health.meter.noteEcho(from: sender.host)
    case .keyRequest(let request): receive(request, from: sender.host, now: now, into: &effects)
    case .keyGrant(let grant): receive(grant, from: sender.host, now: now, into: &effects)
    case .closeDoor: closeDoor(orderedBy: sender.host, now: now, into: &effects)
    case .clearance(let clearance): note(clearance, ofDoor: sender.host)
    case .look: showSight(to: sender.host, now: now, into: &effects)
    case .sight(let sight): see(sight, of: sender.host, now: now, into: &effects)
    }
  }

  /// Brings the operator's order to the host that it names. Here it is obeyed, if the operator has signed it.
  mutating func carry(_ order: [UInt8], now: Now, into effects: inout NodeEffects) {
    guard let (shard, host) = StewardMessage.target(of: order) else { return }
    if host == membership.host {
      shards.handle(.command(.unclean(shard, signed: order)), now: now, into: &effects.shards)
    } else {
      send(.order(order), to: host, now: now, into: &effects)
    }
  }

  mutating func place(_ entry: DirectoryEntry, now: Now, into effects: inout NodeEffects) {
    let concerns =
      entry.replicas.contains(membership.host) || entry.members.contains(membership.host)
      || stewardship.voters.contains(membership.host) || shards.holds(entry.shard)
    guard concerns, !entry.replicas.isEmpty, !breaks(.directoryNotPlaced) else { return }
    shards.handle(
      .command(.place(entry.shard, replicas: entry.replicas, minimum: stewardship.minimum(told: Int(entry.minimum)))),
      now: now,
      into: &effects.shards)
  }

  /// What a host lacks; `evenNothing`: also when that is nothing, so that it hears that this is the steward.
  mutating func tell(_ host: HostID, evenNothing: Bool = false, now: Now, into effects: inout NodeEffects) {
    guard host != membership.host, stewardship.steward != nil, let held = stewardship.reports[host]?.report.directory
    else { return }
    let part = stewardship.directory.part(after: held)
    guard evenNothing || part.mark != held else { return }
    send(.directory(part), to: host, now: now, into: &effects)
    // Sent counts as held until the host's next report says otherwise, so that changes are not told twice.
    stewardship.reports[host]?.report.directory = part.mark
  }
}
