import Control
import Synchronization
import Testing

@Suite struct HomeMoveCommandTests {
  /// Refuses the first request to move.
  private final class Home: Sendable {
    let moves = Mutex(0)

    func answer(_ request: any ServiceRequest, target role: HomeStatus.Role) -> [UInt8] {
      let count = moves.withLock { moves in
        if request.changesSomething { moves += 1 }
        return moves
      }
      if request.changesSomething, count == 1 { return Fault(.failoverBlocked, ["reason": "too early"]).line() }
      let hosts = [
        HomeStatus.Host(host: ShardSamples.home, role: count < 2 ? .primary : .replica, canServe: true),
        HomeStatus.Host(host: Samples.gef2, role: count < 2 ? role : .primary, canServe: true),
      ]
      let status = HomeStatus(hosts: hosts, term: 1, sqlPort: 3_306, problems: [])
      return HomeReply(at: Samples.now, home: status, isServing: count < 2, warnings: []).line()
    }
  }

  @Test(arguments: [4.9, 5.0], [false, true])
  func theStatusWarnsOfWhatBlocksAMove(lag: Double, hasBridge: Bool) {
    var candidate = HomeStatus.Host(host: Samples.gef2, role: .replica, canServe: true)
    candidate.lagSeconds = lag
    let primary = HomeStatus.Host(host: ShardSamples.home, role: .primary, canServe: true)
    let status = HomeStatus(hosts: [primary, candidate], term: 1, sqlPort: 3_306, problems: [])
    let lacking: [HostName] = hasBridge ? [] : [candidate.host]
    let isFit: Bool = status.obstacle(of: candidate, lackingBridge: lacking) == nil
    let codes: [String] = status.warnings(own: primary.host, lackingBridge: lacking).map(\.code)
    #expect(isFit == (hasBridge && lag < 5))
    #expect(codes == (isFit ? [] : ["M453"]))
  }

  @Test(arguments: [true, false]) func aMoveWaitsOnlyForAFitCandidate(isFit: Bool) async throws {
    let home = Home()
    let node = try FakeNode(.answer { [home.answer($0, target: isFit ? .replica : .away)] })
    defer { withExtendedLifetime(node) {} }
    let outcome = try await Program.run(["--socket", node.path, "home", "move", Samples.gef2.id, "--yes"])
    let moves = home.moves.withLock { $0 }
    #expect(outcome.code == (isFit ? 0 : 5) && moves == (isFit ? 2 : 1))
  }
}
