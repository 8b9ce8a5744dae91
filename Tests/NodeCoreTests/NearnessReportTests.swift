import Hashing
import MapShard
import NodeCore
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Testing
import Wire

@Suite struct NearnessReportTests {
  private let europe: HostID = HostID(rawValue: 1)
  private let asia: HostID = HostID(rawValue: 2)
  private let volunteer: HostID = HostID(rawValue: 3)
  private let shard: ShardID = ShardID(rawValue: 7)
  private let alias: AddressAlias

  init() throws { alias = try #require(AddressAlias(ipv4: 0x7f01_0203)) }

  private func locator(playerAt time: UInt16) -> PlayerLocator {
    var locator = PlayerLocator()
    locator.note(SiteReport(hosts: [asia: 160], players: [alias: time]), from: europe, trusted: [europe, asia])
    locator.note(SiteReport(hosts: [europe: 160], players: [:]), from: asia, trusted: [europe, asia])
    return locator
  }

  private func players(_ locator: PlayerLocator, fixedDoor: HostID? = nil) -> Whereabouts.Players? {
    locator.whereabouts(of: [PlayerOrigin(shard: shard, alias: alias, fixedDoor: fixedDoor)]).shards[shard]
  }

  @Test func aVolunteersMeasurementsAreIgnored() {
    var locator = locator(playerAt: 185)
    let origins = [PlayerOrigin(shard: shard, alias: alias)]
    let before = locator.whereabouts(of: origins)
    locator.note(SiteReport(hosts: [europe: 165], players: [alias: 1]), from: volunteer, trusted: [europe, asia])
    #expect(locator.whereabouts(of: origins) == before && before.shards[shard]?.bySite == [asia: 1])
  }

  @Test func oneSlowHandshakeDoesNotRelocateAPlayer() {
    var locator = locator(playerAt: 25)
    locator.note(SiteReport(hosts: [asia: 160], players: [alias: 185]), from: europe, trusted: [europe, asia])
    #expect(players(locator)?.bySite == [europe: 1])
  }

  @Test func aPlayerWhoCannotChangeDoorsCountsAtTheDoor() {
    #expect(players(locator(playerAt: 185), fixedDoor: europe)?.bySite == [europe: 1])
    #expect(players(locator(playerAt: 185), fixedDoor: volunteer)?.elsewhere == 1)
  }

  private func decoded(_ bytes: [UInt8]) -> StewardMessage? { bytes.withUnsafeBytes { try? StewardMessage($0) } }

  @Test func theMessagesHaveTheirLayouts() throws {
    let report = SiteReport(hosts: [asia: 160], players: [alias: 25])
    var count = Whereabouts(sites: Sites([europe: [asia: 160]]))
    for site in [europe, europe, nil] { count.count(playerOf: shard, at: site) }
    let site = try #require(StewardMessage.site(report).encoded())
    let whereabouts = try #require(StewardMessage.whereabouts(count).encoded())
    #expect(site.hex == "a4" + "01" + "0200000000000000a000" + "0100" + "0302017f1900")
    let sites = "01" + "0100000000000000" + "01" + "0200000000000000a000"
    #expect(whereabouts.hex == "a5\(sites)0100" + "0700000000000000" + "01" + "01000000000000000200" + "0100")
    guard case .site(report)? = decoded(site), case .whereabouts(count)? = decoded(whereabouts) else {
      Issue.record("they are read as something else")
      return
    }
    for bytes in [site, whereabouts] {
      #expect(decoded(bytes + [0]) == nil && bytes.indices.allSatisfy { decoded(Array(bytes[..<$0])) == nil })
      #expect(decoded([bytes[0], UInt8(Sites.limit + 1)] + bytes.dropFirst(2)) == nil)
    }
  }

  @Test(arguments: [Roles.all, [.host, .door]])
  func onlyABridgeIsHeard(roles: Roles) throws {
    let network = try TestNetwork()
    let voter = try Stage(network, number: 7_001, roles: .all)
    let peer = try Stage(network, number: 7_002, roles: roles)
    voter.start()
    peer.start(through: [voter.known])
    Stage.exchange(peer, voter)
    let salt = try #require([UInt8](repeating: 3, count: 16).withUnsafeBytes { ShortHash(key: $0) })
    let seats = VoterSetDescription(number: 1, voters: [VoterSeat(host: voter.host, store: 7_001)])
    let world = ActiveWorld(
      version: 1, salt: salt, rules: PlacementRules(), voters: seats, shards: [ActiveWorld.Shard(id: shard, maps: 1)])
    let resources = HostResources(cores: 8, memoryBytes: 16 << 30, uplinkBitsPerSecond: nil)
    let report = HostReport(weight: 8, resources: resources, isDraining: false, world: 1)
    var count = Whereabouts(sites: Sites([voter.host: [:]]))
    for _ in 0..<10 { count.count(playerOf: shard, at: voter.host) }
    voter.script.lives[peer.host] = Life(rawValue: 7_002)
    voter.channelSays(.linkUp(peer.host))
    voter.command(.steward(.activate(world)))
    voter.command(.steward(.measure(report)))
    for message in [StewardMessage.report(report), .whereabouts(count)] {
      voter.channelSays(.linkFrame(peer.host, .register, try #require(message.encoded())))
    }
    voter.run(seconds: 35)
    _ = voter.script.takeCommands()
    voter.channelSays(.linkFrame(peer.host, .register, try #require(StewardMessage.look.encoded())))
    let sights = voter.script.takeCommands().compactMap { command -> StewardSight? in
      guard case .linkFrame(.register, let body, _, _) = command, case .sight(let sight)? = decoded(body) else {
        return nil
      }
      return sight
    }
    #expect(sights.map { $0.shards.map(\.pings) } == [[roles == .all ? [voter.host: 0] : [:]]])
  }
}
