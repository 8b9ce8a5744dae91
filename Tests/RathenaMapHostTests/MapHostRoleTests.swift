import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct MapHostRoleTests {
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
