import NodeCore
import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct ClosedGameTests {
  /// The steward drains a node that stops, and a shard whose map-server has ended moves without the bridge's consent.
  @Test(arguments: [false, true])
  func homeMovesAnIdleShardOnlyWhileTheGameIsOpen(isClosed: Bool) {
    let mesh = FakeMesh()
    var (roles, effects, duties) = (RathenaRoles(host: mesh.ownHost), RathenaEffects(), RathenaDuties())
    duties.bridge = MultiplexerSettings(user: "s1", password: "p1")
    duties.runsMapServers = true
    roles.handle(.begin(duties), mesh, &effects)
    if isClosed { roles.handle(.closeGame, mesh, &effects) }
    let move = ShardMove(ShardID(rawValue: 1), to: HostID(rawValue: 2), cause: .planned(reason: 3, plan: 1))
    roles.move(move, mesh, &effects)
    let moves = effects.commands.compactMap { if case .move(let move) = $0 { move } else { nil } }
    #expect(moves == (isClosed ? [] : [move]))
  }
}
