import MapShard
import Testing
import Wire

/// Hosts in Europe, America and Asia. The first shard begins in Europe, and its players are in Asia.
private struct Regions {
  static let hour: UInt64 = 3_600

  var view: PlacementView
  var now: Now = Now(monotonic: Nanoseconds.seconds(100_000), wall: 0)
  private var steward: Steward = Steward(firstPlan: 1)

  /// - Parameter hosts: those after the third are in Europe.
  init(hosts: Int = 3, seed: UInt64 = 1) {
    var sample = PlacementSample(seed: seed)
    view = sample.view(hosts: 0, shards: 1)
    view.hosts = (0..<hosts).map { _ in sample.host(weight: 4) }
    view.shards[0] = PlacementShard(id: view.shards[0].id, maps: 1, load: 100)
    view = view.fulfilled(view.placed(), since: now.monotonic)
    // Asia ranks last, and Europe first.
    let listed = view.shards[0].standing?.members ?? []
    view.hosts.sort { listed.firstIndex(of: $0.id) ?? hosts < listed.firstIndex(of: $1.id) ?? hosts }
    view.hosts.swapAt(2, hosts - 1)
    view.shards[0].standing?.owner = view.hosts[0].id
    view.shards[0].players = 50
    setPings(160, 220, 0)
  }

  var owner: Int? { view.hosts.firstIndex { $0.id == view.shards[0].standing?.owner } }

  mutating func setPings(_ pings: UInt16...) {
    for (index, host) in view.hosts.enumerated() { view.shards[0].pings[host.id] = pings[index < 3 ? index : 0] }
  }

  /// Does what the steward asks each minute. Returns the number of moves.
  @discardableResult mutating func pass(seconds: UInt64) -> Int {
    var moves = 0
    for _ in 0..<seconds / 60 {
      now.monotonic += Nanoseconds.seconds(60)
      for action in steward.decide(StewardView(placement: view, admittedHolders: view.hosts.count), now: now).actions {
        switch action.step {
        case .invite(let host): view[shard: action.shard].standing?.members.append(host)
        case .drop(let host): view[shard: action.shard].standing?.members.removeAll { $0 == host }
        case .move(let host):
          #expect(view[shard: action.shard].standing?.members.contains(host) == true)
          view[shard: action.shard].standing?.owner = host
          view[shard: action.shard].standing?.since = now.monotonic
          moves += 1
        case .keep: break
        }
      }
    }
    #expect(PlacementCheck.violations(of: view.placed(), on: view) == [])
    return moves
  }

  /// A pinned shard of that load.
  mutating func burden(_ host: Int, load: UInt64) {
    var shard = PlacementShard(id: ShardID(rawValue: UInt64(view.shards.count)), maps: 1, load: load, classExponent: 0)
    shard.standing = ShardStanding(owner: view.hosts[host].id, members: view.hosts.map(\.id))
    shard.pin = view.hosts[host].id
    view.shards.append(shard)
  }
}

@Suite struct NearnessTests {
  @Test(arguments: [(29, 0), (30, 2)] as [(UInt16, Int)])
  func aShardMovesForThirtyMilliseconds(gain: UInt16, owner: Int) {
    var mesh = Regions()
    mesh.setPings(100, 220, 100 - gain)
    mesh.pass(seconds: 2 * Regions.hour)
    #expect(mesh.owner == owner)
  }

  @Test(arguments: [0, 50]) func anEmptyShardMovesSooner(players: Int) {
    var mesh = Regions()
    (mesh.view.shards[0].players, mesh.view.shards[0].staysForGame) = (players, players > 0)
    #expect(mesh.pass(seconds: Regions.hour - 60) == (players == 0 ? 1 : 0))
    mesh.pass(seconds: 120)
    #expect(mesh.owner == 2)
  }

  @Test(arguments: UInt64(1)...4) func aHostWithoutAReplicaGetsOneAndThenKeepsTheShard(seed: UInt64) {
    var mesh = Regions(hosts: 8, seed: seed)
    #expect(mesh.view.shards[0].standing?.members.contains(mesh.view.hosts[2].id) == false)
    #expect(mesh.pass(seconds: 2 * Regions.hour) == 1 && mesh.owner == 2)
    mesh.setPings(71, 220, 100)
    #expect(mesh.pass(seconds: 3 * Regions.hour) == 0)
    #expect(mesh.view.shards[0].standing?.members.count == 3)
  }

  enum Obstacle: CaseIterable { case load, queries, pin, drain, cap, noDoor, switchedOff, volunteer }

  @Test(arguments: Obstacle.allCases) func everythingElseComesFirst(obstacle: Obstacle) {
    var mesh = Regions()
    switch obstacle {
    case .load: mesh.burden(2, load: 901)
    case .queries: mesh.view.shards[0].queriesOften = true
    case .pin: mesh.view.shards[0].pin = mesh.view.hosts[0].id
    case .drain: mesh.view.hosts[2].isDraining = true
    case .cap:
      mesh.burden(2, load: 1)
      mesh.view.rules.maximumMapsPerHost = 1
    case .noDoor: mesh.view.hosts[2].doorDistance = DoorDistance(milliseconds: 15)
    case .switchedOff: mesh.view.rules.movesByItself = false
    case .volunteer: mesh.view.hosts[2].trustClass = 1
    }
    #expect(mesh.pass(seconds: 2 * Regions.hour) == 0)
  }

  @Test func reliefTakesAShardAwayOnlyFromABusyHost() {
    var mesh = Regions()
    mesh.burden(2, load: 900)
    #expect(mesh.pass(seconds: 2 * Regions.hour) == 1 && mesh.owner == 2)
    mesh.view.shards[1].load = 1_500
    #expect(mesh.pass(seconds: 2 * Regions.hour) == 0)
    mesh.view.shards[1].load = 1_501
    mesh.pass(seconds: 2 * Regions.hour)
    #expect(mesh.owner == 0)
    mesh.view.shards[1].load = 901
    #expect(mesh.pass(seconds: 2 * Regions.hour) == 0)
  }

  @Test func aShardThatMovesAnywayGoesTowardsItsPlayers() {
    var mesh = Regions()
    mesh.burden(2, load: 500)
    mesh.view.hosts[0].isDraining = true
    #expect(mesh.pass(seconds: 60) == 1 && mesh.owner == 2)
  }

  @Test(arguments: [0, 65_535]) func aVolunteerKeepsNoShardByItsClaims(players: Int) {
    var mesh = Regions()
    (mesh.view.hosts[0].trustClass, mesh.view.shards[0].players) = (1, players)
    mesh.setPings(0, 220, 0)
    mesh.pass(seconds: Regions.hour + 60)
    #expect(mesh.owner == 2)
  }

  @Test func theExplanationHasTheGain() throws {
    let view = Regions().view
    var ranking = Ranking(salt: view.salt)
    let rows = try #require(Explanation(of: view.shards[0].id, on: view, ranking: &ranking)).rows
    let texts = view.hosts.map { host in rows.first { $0.host == host.id }?.text { "\($0)" } }
    #expect(
      texts == [
        "owner: owns it already and nothing speaks against it", "copy; its players' ping would be 60 ms higher",
        "copy; its players' ping would be 160 ms lower",
      ])
  }
}

@Suite struct AudiencesTests {
  private static let hosts: [HostID] = [1, 2, 3].map { HostID(rawValue: $0) }
  private static let sites: Sites = Sites(
    Dictionary(uniqueKeysWithValues: zip(hosts, [[0, 200, 160], [200, 0, 330], [160, 330, 0]].map(table))))

  private let shard: ShardID = ShardID(rawValue: 1)
  private var audiences: Audiences = Audiences()
  private var now: Now = Now(monotonic: 0, wall: 0)

  private static func table(_ times: [UInt16?]) -> RoundTrips {
    Dictionary(uniqueKeysWithValues: zip(hosts, times)).compactMapValues(\.self)
  }

  /// Returns what the third site gains over the first.
  private mutating func pass(minutes: Int, atThird: Int, elsewhere: Int = 0) -> Int? {
    var count = Whereabouts(sites: Self.sites)
    for index in 0..<atThird + elsewhere { count.count(playerOf: shard, at: index < atThird ? Self.hosts[2] : nil) }
    for _ in 0..<minutes {
      now.monotonic += Whereabouts.period
      audiences.note(count, now: now)
    }
    let pings = audiences.pings(of: shard, now: now)
    return pings[Self.hosts[0]].map { Int($0) - Int(pings[Self.hosts[2]] ?? .max) }
  }

  @Test(
    arguments: [
      ([30], 0), ([230], 1), ([175], 2), ([nil, nil, 80], 2), ([120], nil),
      // The first door alone suggests America.
      ([225, 390], 2), ([300, nil, 40], 2), ([225, 140], nil),
    ] as [([UInt16?], Int?)])
  func playersAreLocatedByTheDoorsThatTheyHaveUsed(measured: [UInt16?], site: Int?) {
    #expect(Self.sites.site(ofPlayerWith: Self.table(measured)) == site.map { Self.hosts[$0] })
  }

  @Test mutating func onePlayerMovesNoShardAndACrowdIsSlowlyForgotten() throws {
    let (alone, long) = (pass(minutes: 300, atThird: 1), pass(minutes: 300, atThird: 100))
    #expect(try #require(alone) < NearnessRules.leastGain && #require(long) > 145)
    let (recent, old) = (pass(minutes: 10, atThird: 0), pass(minutes: 600, atThird: 0))
    #expect(try #require(recent) > 140 && old == nil)
  }

  @Test mutating func playersFarFromAllSitesCancelTheGain() throws {
    let (few, many) = (pass(minutes: 200, atThird: 75, elsewhere: 25), pass(minutes: 200, atThird: 45, elsewhere: 55))
    #expect(try (70...75).contains(#require(few)) && many == nil)
  }

  @Test mutating func pingsEndWithTheCounts() {
    let gain = pass(minutes: 30, atThird: 10)
    now.monotonic += 10 * Whereabouts.period
    #expect(gain != nil && audiences.pings(of: shard, now: now).isEmpty)
  }
}
