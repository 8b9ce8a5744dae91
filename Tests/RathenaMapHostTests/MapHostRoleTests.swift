import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct MapHostRoleTests {
  @Test(arguments: [true, false])
  func aStandbyOutlastsAHandoverOrABriefLossOfItsCopy(isNamedOwner: Bool) {
    var (mesh, host) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)))
    let (shard, both) = (ShardID(rawValue: 1), [HostID(rawValue: 2), mesh.ownHost])
    mesh.placements = [ShardPlacement(shard: shard, owner: Made.reign(1, host: 2), members: both, succession: both)]
    #expect(Array(host.seats(standbys: 1, in: mesh).keys) == [shard])
    let members = [both[isNamedOwner ? 1 : 0]]
    let owner = Reign(shard: shard, host: members[0], epoch: Epoch(2))
    mesh.placements = [ShardPlacement(shard: shard, owner: owner, members: members, succession: members)]
    #expect(Array(host.seats(standbys: 1, in: mesh).keys) == [shard])
    mesh.now.monotonic += Nanoseconds.seconds(61)
    #expect(host.seats(standbys: 1, in: mesh).isEmpty)
  }

  @Test func aSecondStandbyEndsOnceTheFirstHeirHasOne() {
    var (mesh, host) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)))
    let (shard, owner, other) = (ShardID(rawValue: 1), Made.reign(1, host: 2), HostID(rawValue: 3))
    for order in [[owner.host, mesh.ownHost, other], [owner.host, other, mesh.ownHost]] {
      mesh.placements = [ShardPlacement(shard: shard, owner: owner, members: order, succession: order)]
      #expect(host.seats(standbys: 1, in: mesh) { _, _ in true }.count == 1)
    }
    mesh.now.monotonic += Nanoseconds.seconds(61)
    #expect(host.seats(standbys: 1, in: mesh) { _, _ in false }.count == 1)
    #expect(host.seats(standbys: 1, in: mesh) { _, host in host == other }.isEmpty)
  }

  @Test(arguments: [Roles.door, .host, .bridge, []])
  func playerStreamsNeedTheDoorRole(roles: Roles) {
    var mesh = FakeMesh()
    let (peer, shard) = (mesh.admit(2, roles, class: 0), ShardID(rawValue: 1))
    let link = PlainConnectionID(PlainConnectionID.acceptedBit | 1)
    var (host, effects) = (MapHost(host: mesh.ownHost), RathenaEffects())
    func handle(_ input: MapHostInput) { host.handle(input, in: mesh, into: &effects) }
    for input in [
      MapHostInput.begin, .acting(shard, Epoch(1)), .bridgeOpened(peer), .mapServer(link, shard, ProcessNumber(1)),
    ] {
      handle(input)
    }
    for frame in [[UInt8](hex: "f92a 00"), Made.welcome] {
      frame.withUnsafeBytes { handle(.bridge(.frame(stream: 1, $0))) }
    }
    #expect(host.links.sights.map(\.state) == [.serving])

    handle(.stream(.open(7, shard, Epoch(1)), from: peer))
    let isDoor = roles == .door
    #expect(effects.opened.count == (isDoor ? 1 : 0))
    #expect(effects.takeToPlayerLinks() == (isDoor ? [] : [PlayerMessage.ended(7).encoded()]))
    #expect(host.events.contains { if case .notADoor(peer) = $0 { true } else { false } } == !isDoor)
  }
}
