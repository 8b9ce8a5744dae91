import Gossip
package import MapShard
import Wire

/// What the steward decides by, told to a host that asks: from it every node works out for people the ranks, loads and
/// plans that the steward would. Nothing else follows from it.
///
/// Layout: {kind 133, world 8, count 2, per host: id 8, ring seed 16, roles 1, class 1, contributor 4, zone 8, weight 1,
/// cores 2, memory 8, uplink 8, uptime 2, presence 1, flags 1 (1 drains, 2 has the world, 4 impaired, bits 3 to 5 the door
/// distance, 6 and 7 the grade), count 2, per shard:
/// id 8, load 4, class 1, players 2, size 4, pin 8, record 1 (0 none, 2 with a game in progress), owner 8, members (count 1, 8 each), learners (count 1, 8 each)}.
/// Presence also has 32 (near the database) and 64 (lacks the bridge), and record 16 (queries often) and 32 (a table of pings
/// follows the learners).
package struct StewardSight: Sendable {
  /// Version of the world by which it was decided: salt, rules and maps are those of the world.
  package var world: UInt64
  package var hosts: [PlacementHost]
  package var shards: [PlacementShard]

  /// Larger ones are not told: register messages of the same link would wait behind it.
  static let sizeLimit = 512 << 10
  private static let hostSize = 61
  private static let shardSize = 46

  package init(world: UInt64, hosts: [PlacementHost], shards: [PlacementShard]) {
    self.world = world
    self.hosts = hosts
    self.shards = shards
  }

  var size: Int {
    shards.reduce(13 + hosts.count * StewardSight.hostSize) { size, shard in
      size + StewardSight.shardSize + 8 * ((shard.standing?.members.count ?? 0) + (shard.standing?.learners.count ?? 0))
        + (shard.pings.isEmpty ? 0 : shard.pings.wireSize)
    }
  }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.sight.rawValue)
    writer.u64(world)
    writer.u16(UInt16(clamping: hosts.count))
    for host in hosts.prefix(PlacementView.hostsLimit) { StewardSight.write(host, into: &writer) }
    writer.u16(UInt16(clamping: shards.count))
    for shard in shards.prefix(PlacementView.shardsLimit) {
      writer.shardID(shard.id)
      writer.u32(UInt32(clamping: shard.load))
      writer.u8(UInt8(clamping: shard.classExponent))
      writer.u16(UInt16(clamping: shard.players))
      writer.u32(UInt32(clamping: shard.stateBytes))
      writer.hostID(shard.pin ?? HostID(rawValue: 0))
      let record: UInt8 = shard.standing == nil ? 0 : shard.staysForGame ? 2 : 1
      writer.u8(record | (shard.queriesOften ? 16 : 0) | (shard.pings.isEmpty ? 0 : 32))
      writer.hostID(shard.standing?.owner ?? HostID(rawValue: 0))
      writer.hosts(shard.standing?.members.prefix(Record.membersLimit) ?? [])
      writer.hosts(shard.standing?.learners.prefix(Record.learnersLimit) ?? [])
      if !shard.pings.isEmpty { writer.table(shard.pings) }
    }
  }

  private static func write(_ host: PlacementHost, into writer: inout Writer) {
    writer.hostID(host.id)
    writer.u64(host.ringSeed.low)
    writer.u64(host.ringSeed.high)
    writer.u8(host.roles.rawValue)
    writer.u8(host.trustClass)
    writer.u32(host.contributor)
    writer.u64(host.zone)
    writer.u8(UInt8(clamping: host.weight))
    host.resources.write(into: &writer)
    let state: UInt8 = host.presence.rawValue | (host.isRecalled ? 16 : 0)
    writer.u8(state | (host.isNearDatabase ? 32 : 0) | (host.lacksBridge ? 64 : 0))
    let flags: UInt8 = (host.isDraining ? 1 : 0) | (host.hasActiveWorld ? 2 : 0) | (host.isImpaired ? 4 : 0)
    writer.u8(flags | UInt8(host.doorDistance.steps << 3) | host.grade.rawValue << 6)
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    world = try reader.u64()
    hosts = []
    let hostCount = Int(try reader.u16())
    guard hostCount <= PlacementView.hostsLimit else { throw .tooLarge }
    for _ in 0..<hostCount { hosts.append(try StewardSight.host(&reader)) }
    shards = []
    let shardCount = Int(try reader.u16())
    guard shardCount <= PlacementView.shardsLimit else { throw .tooLarge }
    for _ in 0..<shardCount {
      var shard = PlacementShard(
        id: try reader.shardID(), maps: 0, load: UInt64(try reader.u32()), classExponent: Int(try reader.u8()))
      shard.players = Int(try reader.u16())
      shard.stateBytes = UInt64(try reader.u32())
      shard.pin = try reader.optionalHost()
      let record = try reader.u8()
      let hasRecord = record & ~48
      shard.queriesOften = record & 16 != 0
      guard hasRecord <= 2 else { throw .invalid }
      shard.staysForGame = hasRecord == 2
      let owner = try reader.optionalHost()
      let members = try reader.hosts(atMost: Record.membersLimit)
      let learners = try reader.hosts(atMost: Record.learnersLimit)
      if record & 32 != 0 { shard.pings = try reader.table() }
      if hasRecord > 0 { shard.standing = ShardStanding(owner: owner, members: members, learners: learners) }
      shards.append(shard)
    }
  }

  private static func host(_ reader: inout Reader) throws(WireError) -> PlacementHost {
    let id = try reader.hostID()
    let seed = RingSeed(low: try reader.u64(), high: try reader.u64())
    let roles = Roles(rawValue: try reader.u8())
    let (trustClass, contributor, zone) = (try reader.u8(), try reader.u32(), try reader.u64())
    let weight = Int(try reader.u8())
    let resources = try HostResources(&reader)
    let state = try reader.u8()
    guard weight <= Weight.limit, let presence = PlacementHost.Presence(rawValue: state & ~112) else {
      throw .invalid
    }
    let flags = try reader.u8()
    guard let grade = HostGrade(rawValue: flags >> 6) else { throw .invalid }
    var host = PlacementHost(
      id: id, ringSeed: seed, roles: roles, trustClass: trustClass, contributor: contributor, zone: zone,
      weight: weight, resources: resources)
    host.presence = presence
    host.isRecalled = state & 16 != 0
    host.isNearDatabase = state & 32 != 0
    host.lacksBridge = state & 64 != 0
    host.isDraining = flags & 1 != 0
    host.hasActiveWorld = flags & 2 != 0
    host.isImpaired = flags & 4 != 0
    host.doorDistance = DoorDistance(steps: Int(flags >> 3 & 7))
    host.grade = grade
    return host
  }
}

extension Stewardship {
  /// For so long what the steward has told answers further questions.
  static let sightLife = Nanoseconds.seconds(2)
  /// A host is told at most so often.
  static let sightPeriod = Nanoseconds.milliseconds(500)

  /// Whether this host knows what the steward decides by: it is the steward, or was told a moment ago.
  package var isInSight: Bool { view != nil }

  mutating func forgetOldSight(now: UInt64) {
    guard let toldAt, now &- toldAt >= Stewardship.sightLife else { return }
    forgetSight()
  }

  mutating func forgetSight() {
    view = nil
    toldAt = nil
    placement = Placement()
  }

  fileprivate mutating func take(_ sight: StewardSight, of world: ActiveWorld, now: UInt64) {
    let maps = Dictionary(world.shards.map { ($0.id, $0) }) { first, _ in first }
    let shards = sight.shards.compactMap { told -> PlacementShard? in
      guard let known = maps[told.id] else { return nil }
      var shard = told
      shard.maps = known.maps
      shard.kind = known.kind
      shard.needsClassZero = known.needsClassZero
      return shard
    }
    let seen = PlacementView(salt: world.salt, rules: world.rules, hosts: sight.hosts, shards: shards)
    var ranking = Ranking(salt: world.salt)
    placement = Placement(seen, ranking: &ranking)
    view = seen
    toldAt = now
  }
}

extension Node {
  /// Asks the steward what it sees, where that is not known; `.stewardSeen` follows when it has answered.
  mutating func look(now: Now, into effects: inout NodeEffects) {
    guard !stewardship.isInSight, let steward = stewardship.stewardHost(seenBy: membership.host),
      steward != membership.host
    else { return }
    send(.look, to: steward, now: now, into: &effects)
  }

  /// Another host asks.
  mutating func showSight(to host: HostID, now: Now, into effects: inout NodeEffects) {
    guard stewardship.steward != nil, let view = stewardship.view, let world = stewardship.world,
      let known = stewardship.reports[host], now.monotonic &- known.shownAt >= Stewardship.sightPeriod
    else {
      stewardship.counters.looksRefused &+= 1
      return
    }
    let sight = StewardSight(world: world.version, hosts: view.hosts, shards: view.shards)
    guard sight.size <= StewardSight.sizeLimit else {
      stewardship.counters.looksRefused &+= 1
      return
    }
    stewardship.reports[host]?.shownAt = now.monotonic
    send(.sight(sight), to: host, now: now, into: &effects)
  }

  mutating func see(_ sight: StewardSight, of host: HostID, now: Now, into effects: inout NodeEffects) {
    guard host != membership.host, host == stewardship.stewardHost(seenBy: membership.host),
      let world = stewardship.world, world.version == sight.world
    else {
      stewardship.counters.notFromSteward &+= 1
      return
    }
    stewardship.take(sight, of: world, now: now.monotonic)
    effects.events.append(.stewardSeen)
  }
}
