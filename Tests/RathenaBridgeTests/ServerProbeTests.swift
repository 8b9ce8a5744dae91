import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct ServerProbeTests {
  private var rig: BridgeRig = BridgeRig()

  /// The login-server answers for scope 1 and the char-server for scope 2, if they are asked.
  private mutating func outages(seconds: Int, answering scopes: [UInt8]) -> [HomeServerOutage?] {
    (0..<seconds).map { _ in
      rig.handle(.probeServers)
      rig.bridge.settle(in: rig.mesh, into: &rig.effects)
      guard case .write(_, let range)? = rig.effects.actions.last else { return .charServerAway }
      let question = Array(rig.effects.bytes(of: range).suffix(13))
      for scope in scopes where question.command == Command.askRegistry && question[9 + Int(scope)] == 1 {
        rig.down(Made.registry(PlayerKey(account: 0, character: 0), scope: scope, isText: false))
      }
      return rig.bridge.outage
    }
  }

  @Test mutating func theSilentServerIsNamedUntilItAnswers() {
    #expect(rig.bridge.outage == .charServerSilent)
    #expect(outages(seconds: 4, answering: [1, 2]) == [nil, nil, nil, nil])
    #expect(outages(seconds: 4, answering: [2]) == [nil, nil, .loginServer, .loginServer])
    #expect(outages(seconds: 1, answering: [1, 2]) == [nil])
    #expect(outages(seconds: 3, answering: []) == [nil, nil, .charServerSilent])
    #expect(rig.bridge.multiplexer.counters.withoutReceiver == 0)
  }

  @Test mutating func aRefusalIsToldFromALostLink() {
    rig.charServer(.opened)
    #expect(rig.bridge.outage == .charServerAway)
    rig.down([UInt8](hex: "f92a 03"))
    rig.charServer(.closed)
    #expect(rig.bridge.outage == .charServerRefuses)
  }

  @Test mutating func aSilentDatabaseIsNotBlamedOnTheCharServer() {
    #expect(outages(seconds: 1, answering: [1]) == [nil])
    rig.handle(.database(.writable))
    for _ in 0..<3 { rig.handle(.checkDatabase) }
    #expect(rig.bridge.outage == .database)
    rig.handle(.database(.writable))
    #expect(rig.bridge.outage == nil)
    rig.handle(.database(.unwritable))
    #expect(rig.bridge.outage == .database)
  }

  @Test func aDrillCountsOnlyPlayersWithAClient() {
    var rig = BridgeRig { $0.admit(3, .door, class: 0) }
    rig.startMapServer()
    for player in [Made.player(1), Made.player(2)] { rig.enter(player, group: 0) }
    rig.receive(.door(number: 1, .holds(Made.doorPlayer(1))), from: HostID(rawValue: 3))
    rig.handle(.drill(BridgeRig.reign))
    rig.handle(.serve(false))
    let players: [Int] = rig.bridge.events.compactMap {
      if case .drilled(let drill) = $0 { drill.players } else { nil }
    }
    #expect(players == [1])
  }
}
