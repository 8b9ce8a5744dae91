package import Control
import EventLoop
import HostReports
import MapShard
import NodeCore
import NodeRuntime
import RathenaProtocol
import SecureChannel
package import Wire
import WorldData

/// What a host that does not own a shard can tell of its owner.
package struct OwnerSight {
  var host: String
  var state: MemberState
  /// The life that owns the shard, and the one that the host lives now; `nil`: not known here.
  var recorded: Life?
  var present: Life?

  package init(host: String, state: MemberState, recorded: Life?, present: Life?) {
    self.host = host
    self.state = state
    self.recorded = recorded
    self.present = present
  }

  /// Why nobody acts for the shard, as far as can be seen from here.
  package var whyNot: String? {
    // Who is only suspected may well act on.
    guard state == .alive || state == .suspect else { return "\(host) is \(state.rawValue)" }
    guard let recorded, let present, recorded != present else { return nil }
    return "\(host) has restarted"
  }
}

/// How shards stand, as people and machines are told. What a host cannot know itself comes from the steward: owners and
/// copies from its directory, ranks and loads when it is asked.
final class PlacementService: Service {
  unowned let shell: Shell
  /// Of this host.
  var lacksSandbox: () -> Bool = { false }
  private let orders: OrderFile
  private let controlWaits: ControlWaits
  private let census: CensusService
  private var placementHistory = PlacementHistory()

  init(_ shell: Shell, orders: OrderFile, controlWaits: ControlWaits, census: CensusService) {
    self.shell = shell
    self.orders = orders
    self.controlWaits = controlWaits
    self.census = census
  }

  func follow(_ event: NodeEvent) {
    guard case .directoryChanged = event else { return }
    for entry in shell.directory.all { placementHistory.note(entry, at: SystemClock.wall) }
  }

  private var at: Timestamp { Timestamp(nanoseconds: loop.now.wall) }

  /// Answers when the steward has told what it sees; if it does not in time, with what is known here.
  func inSight(_ connection: ControlConnection, _ answer: @escaping () -> [UInt8]) -> ControlAnswer {
    command(.steward(.look))
    let steward = shell.stewardship.stewardHost(seenBy: identity.host)
    guard !shell.stewardship.isInSight, let steward, steward != identity.host else { return .line(answer()) }
    return controlWaits.wait(connection, TakeoverService.inquiryTime) { [weak self] isLast in
      guard let self, isLast || shell.stewardship.isInSight else { return nil }
      return answer()
    }
  }

  func mapsReply(_ world: World, _ names: ShardNames) -> MapsReply {
    let wanted = wantedCopies
    return MapsReply(
      at: at, network: shell.networkName, world: world.version,
      shards: world.shards.map { shardReport($0, names, wanted: wanted) })
  }

  func shardReport(_ shard: WorldShard, _ names: ShardNames, wanted: Int) -> MapsReply.Shard {
    shardReport(shard.id, name: shard.name.text, maps: names.maps(of: shard), wanted: wanted)
  }

  var bridgeReport: MapsReply.Shard {
    shardReport(.bridge, name: name(of: ShardID.bridge), maps: [], wanted: wantedCopies)
  }

  private func shardReport(_ shard: ShardID, name: String, maps: [String], wanted: Int) -> MapsReply.Shard {
    let (entry, state, why) = sight(of: shard)
    var report = MapsReply.Shard(
      name: name, maps: maps, state: state, epoch: entry.epoch.rawValue,
      owner: entry.owner.map(hostName), copies: entry.members.map(hostName),
      learners: entry.learners.filter { memberState(of: $0) == .alive }.map(hostName),
      wanted: wanted,
      pinned: entry.pin.map(hostName), why: why)
    let move = placementHistory.moves(of: shard).first { $0.epoch == entry.epoch }
    let reason = entry.epoch > .none && entry.reason.beginsReign ? entry.reason : move?.reason
    report.epochReason = reason?.words
    report.failedOver = reason?.isFailure
    let counted = census.entry(of: shard)
    (report.players, report.standbys) = (counted?.players, counted?.standbys.map(hostName))
    return report
  }

  func sight(of shard: ShardID) -> (entry: DirectoryEntry, state: Control.ShardState, why: String?) {
    let known = shell.directory[shard]
    var entry = known ?? DirectoryEntry(shard: shard)
    var life: Life?
    // A record that is held here may be newer than what the steward has told, and names the owner's life.
    if let record = shell.shards.newestRecord(of: shard), record.version >= entry.version {
      entry.take(record, since: entry.since)
      life = record.owner.life
    }
    let view = shell.shards.holds(shard) ? shell.shards.view(of: shard) : nil
    let (state, why) = state(of: view, owner: entry.owner, life: life, epoch: entry.epoch, isKnown: known != nil)
    return (entry, state, why)
  }

  /// As many as the world says, unless fewer hosts may hold any.
  private var wantedCopies: Int {
    let holders = identity.roster.hosts.count { host in
      guard let roles = identity.roster.certificate(of: host)?.roles else { return false }
      let state = host == identity.host ? .alive : memberState(of: host)
      return roles.contains(.host) && !roles.contains(.observer) && state != .left && state != .revoked
    }
    return max(1, min(shell.stewardship.world?.rules.replicationFactor ?? 1, holders))
  }

  /// For `status`; `nil` without an active world, and as long as this host has heard nothing of its shards.
  func shardCounts() -> ShardCounts? {
    // Before the steward has told anything, nothing is known, which is not the same as nobody.
    guard shell.directory.count > 0, let (world, names) = activeWorld() else { return nil }
    var counts = ShardCounts()
    let here = identity.host.description
    let wanted = wantedCopies
    for shard in world.shards {
      let report = shardReport(shard, names, wanted: wanted)
      counts.add(
        maps: shard.maps.count, report.state, copies: report.copies.count, wanted: report.wanted,
        isHere: report.owner?.id == here)
    }
    return counts
  }

  /// Maps that each host owns, as far as is known here; `nil` likewise.
  func mapsOwned() -> [HostID: Int]? {
    guard let world = shell.worlds.store.active?.world, shell.directory.count > 0 else {
      return nil
    }
    var owned: [HostID: Int] = [:]
    for shard in world.shards {
      guard let owner = shell.directory[shard.id]?.owner else { continue }
      owned[owner, default: 0] += shard.maps.count
    }
    return owned
  }

  /// Shards that nobody acts for, and why; none before this host has heard of them.
  var unserved: [ShardID: String] {
    guard shell.directory.count > 0, let world = shell.worlds.store.active?.world else {
      return [:]
    }
    var found: [ShardID: String] = [:]
    for shard in world.shards {
      let (_, state, why) = sight(of: shard.id)
      if state == .unowned || state == .held { found[shard.id] = why ?? state.rawValue }
    }
    return found
  }

  private func state(
    of view: ShardView?, owner: HostID?, life: Life?, epoch: Epoch, isKnown: Bool
  ) -> (Control.ShardState, String?) {
    if let stopped = view?.stopped { return (.held, "stopped on \(identity.name): \(stopped)") }
    if let view, view.isOwner {
      if view.planned != nil { return (.moving, nil) }
      return view.acts(at: loop.now) ? (.acting, nil) : (.held, view.holdReason.words(name(of:)))
    }
    guard let owner, epoch > .none else {
      return (.unowned, isKnown ? "no host has taken it yet" : "this host has not heard of it yet")
    }
    if owner == identity.host { return (.unowned, "\(identity.name) has restarted") }
    let sight = OwnerSight(
      host: name(of: owner), state: memberState(of: owner), recorded: life, present: shell.channel.life(of: owner))
    if let whyNot = sight.whyNot { return (.unowned, whyNot) }
    return (.acting, memberState(of: owner) == .suspect ? "\(name(of: owner)) is suspect" : nil)
  }

  // MARK: Ring

  func ringReply(_ world: World, _ names: ShardNames) -> RingReply {
    let placement = shell.stewardship.placement
    let steward = shell.stewardship.stewardHost(seenBy: identity.host)
    let isSeen = shell.stewardship.isInSight
    let heaviest = shell.stewardship.heaviestShards
    let obstacles = shell.stewardship.obstacles
    let weights = Dictionary(placement.loads.map { ($0.host, $0) }) { first, _ in first }
    let total = Double(max(1, placement.totalShare))
    var owned: [HostID: (shards: Int, maps: Int)] = [:]
    var copies: [HostID: Int] = [:]
    for shard in world.shards {
      guard let entry = shell.directory[shard.id] else { continue }
      if let owner = entry.owner {
        owned[owner, default: (0, 0)].shards += 1
        owned[owner, default: (0, 0)].maps += shard.maps.count
      }
      for member in entry.members { copies[member, default: 0] += 1 }
    }
    let hosts = identity.roster.hosts.compactMap { host -> RingReply.Host? in
      let isHere = host == identity.host || memberState(of: host) == .alive || memberState(of: host) == .suspect
      guard isHere || owned[host] != nil || copies[host] != nil else { return nil }
      let load = weights[host]
      let fair = Double(placement.totalLoad) * Double(load?.share ?? 0) / total
      return RingReply.Host(
        host: hostName(host), weight: isSeen ? Int(load?.weight ?? 0) : nil,
        share: isSeen ? Double(load?.share ?? 0) / total : nil,
        load: isSeen ? (fair > 0 ? Double(load?.load ?? 0) / fair : 0) : nil, shards: owned[host]?.shards ?? 0,
        maps: owned[host]?.maps ?? 0, copies: copies[host] ?? 0,
        draining: shell.stewardship.isDraining(host) || (host == identity.host && orders.drainsHere),
        unfit: isSeen && load == nil ? "it has not reported yet" : unfit(host, obstacles[host] ?? []),
        heaviest: heaviest[host].map(name(of:)))
    }
    let moved = shell.directory.all.filter { $0.epoch > Epoch(1) }.map(\.since).max()
    return RingReply(
      at: at, network: shell.networkName, world: world.version, hosts: hosts,
      maxOverMean: isSeen ? Double(placement.balancePerMille) / 1_000 : nil,
      lastMoveAt: moved.map { Timestamp(seconds: $0) },
      pins: shell.directory.all.count { $0.pin != nil },
      voters: shell.stewardship.voters.map(hostName),
      steward: steward.map(hostName))
  }

  /// The steward knows only that a host without a sandbox offers no cores.
  private func unfit(_ host: HostID, _ obstacles: [String]) -> String? {
    guard !obstacles.isEmpty else { return nil }
    let isBarred: Bool =
      host == identity.host
      ? lacksSandbox() : shell.troublesElsewhere.contains { $0.host == host && $0.error == .noSandbox }
    return (obstacles + (isBarred ? ["has no sandbox (\(ErrorCode.noSandbox.rawValue))"] : [])).joined(separator: ", ")
  }

  // MARK: One map

  func placementReply(_ map: String, _ id: ShardID, _ names: ShardNames) -> PlacementReply {
    let shard = names.shard(id)
    let report = shard.map { shardReport($0, names, wanted: wantedCopies) }
    let entry = shell.directory[id]
    let explanation = shell.stewardship.explanation(of: id)
    let candidates = (explanation?.rows ?? []).map { row in
      let obstacles = shell.stewardship.obstacles(in: row)
      return PlacementReply.Candidate(
        rank: row.rank, host: hostName(row.host), score: Double(row.score) / 1_000, eligible: row.unfit.isEmpty,
        incumbent: row.host == explanation?.standing?.owner,
        load: row.rank == nil ? nil : Double(row.loadPerMille) / 1_000, verdict: row.text(name: name(of:)),
        evidence: unfit(row.host, obstacles))
    }
    var waits: [String] = []
    if let view = shell.shards.holds(id) ? shell.shards.view(of: id) : nil, view.isOwner,
      !view.acts(at: loop.now)
    {
      waits = view.followers.filter { $0.countsForPromises && $0.promisedUntil <= loop.now.monotonic }
        .map { "the lease of \(name(of: $0.member.host))" }
    } else if report?.state == .unowned {
      // One of them that has kept its seat takes over at once. After a restart all are needed, to know who has the most.
      waits = (entry?.members ?? []).filter {
        $0 != identity.host && ![.alive, .suspect].contains(memberState(of: $0))
      }
      .map { "\(name(of: $0)), which has a replica in sync and is \(memberState(of: $0).rawValue)" }
    }
    var reply = PlacementReply(
      at: at, map: map,
      shard: report
        ?? MapsReply.Shard(
          name: map, maps: [], state: .unowned, epoch: 0, owner: nil, copies: [], learners: [], wanted: 0, pinned: nil,
          why: nil),
      ownerSince: entry.flatMap {
        $0.since > 0 && $0.epoch.rawValue == report?.epoch ? Timestamp(seconds: $0.since) : nil
      }, load: explanation.map { Double($0.load) / 1_000 }, leastWeight: explanation.map { Int($0.leastWeight) },
      bound: explanation.map { Double($0.boundPerMille) / 1_000 }, candidates: candidates,
      moves: placementHistory.moves(of: id).map { move in
        PlacementReply.Move(
          at: Timestamp(nanoseconds: move.wall), from: move.from.map(hostName), to: hostName(move.to),
          epoch: move.epoch.rawValue, reason: move.reason?.words ?? "as this host found it",
          plan: move.plan == 0 ? nil : move.plan)
      }, waitsFor: waits, steward: shell.stewardship.stewardHost(seenBy: identity.host).map(hostName))
    reply.needsClassZeroFor = shell.activeWorld()?.world.restriction(of: id)
    reply.staysForGame = shell.stewardship.staysForGame(id)
    return reply
  }
}

/// The last moves of each shard, as this host has heard of them.
struct PlacementHistory {
  /// Of one shard.
  static let limit = 5

  struct Move {
    var wall: UInt64
    var from: HostID?
    var to: HostID
    var epoch: Epoch
    /// `nil`: the record had changed within this reign before this host heard of it.
    var reason: ChangeReason?
    var plan: UInt64
  }

  private var moves: [ShardID: [Move]] = [:]

  /// Newest first.
  func moves(of shard: ShardID) -> [Move] { moves[shard] ?? [] }

  mutating func note(_ entry: DirectoryEntry, at wall: UInt64) {
    guard let owner = entry.owner, entry.epoch > .none else { return }
    let last = moves[entry.shard]?.first
    guard last.map({ entry.epoch > $0.epoch }) ?? true else { return }
    guard moves[entry.shard] != nil || moves.count < PlacementView.shardsLimit else { return }
    moves[entry.shard, default: []].insert(
      Move(
        wall: entry.since > 0 ? entry.since * 1_000_000_000 : wall, from: last?.to, to: owner, epoch: entry.epoch,
        reason: entry.reason.beginsReign ? entry.reason : entry.epoch == Epoch(1) ? .initial : nil, plan: entry.plan),
      at: 0)
    if let count = moves[entry.shard]?.count, count > PlacementHistory.limit { moves[entry.shard]?.removeLast() }
  }
}

extension ChangeReason {
  fileprivate var beginsReign: Bool {
    switch self {
    case .shrink, .expand, .touch: false
    default: true
    }
  }

  fileprivate var isFailure: Bool {
    switch self {
    case .death, .mapServer, .renew, .recover, .unclean: true
    case .initial, .drain, .relief, .pin, .order, .comeback, .placement, .shrink, .expand, .touch: false
    }
  }

  /// For people.
  var words: String {
    switch self {
    case .initial: "first owner"
    case .death: "its owner was silent"
    case .drain: "its owner is drained"
    case .relief: "its owner carried more than its share"
    case .pin: "pinned by the operator"
    case .order: "moved by the operator"
    case .comeback: "back to where it belongs"
    case .shrink: "a replica does not answer"
    case .expand: "a replica has caught up"
    case .touch: "confirmed"
    case .renew: "its owner started again"
    case .recover: "all its hosts had restarted"
    case .unclean: "taken over by the operator's word"
    case .placement: "another host suits the shard better, or its owner may no longer run it"
    case .mapServer: "its map-server had ended or was replaced, and this host had one ready"
    }
  }
}
