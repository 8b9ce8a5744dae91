import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct BridgePauseTests {
  private let player = Made.player(1)
  private let newcomer = Made.player(2)

  /// One of two bridges loses its lease while a login is under way.
  private func paused() -> BridgeRig {
    var rig = BridgeRig { $0.admit(3, .bridge, class: 0) }
    rig.startMapServer()
    rig.enter(player, group: 0)
    rig.up(Made.authRequest(newcomer))
    _ = (settle(&rig), rig.effects.takeToHosts())
    rig.mesh.hasLeases = false
    return rig
  }

  /// Returns the commands that have gone to the char-server.
  private func settle(_ rig: inout BridgeRig) -> [UInt16] {
    rig.bridge.settle(in: rig.mesh, into: &rig.effects)
    rig.commit()
    var bytes: [UInt8] = []
    for case .write(_, let message) in rig.effects.actions { bytes += rig.effects.bytes(of: message) }
    rig.effects.actions.removeAll { if case .write = $0 { true } else { false } }
    return ((try? frames(bytes, .toCharServer)) ?? []).map(\.command)
  }

  private func pass(seconds: UInt64, _ rig: inout BridgeRig) {
    rig.mesh.now.monotonic += Nanoseconds.seconds(seconds)
    let due = rig.effects.deadlines.filter { $0.at <= rig.mesh.now.monotonic }
    rig.effects.deadlines.removeAll { $0.at <= rig.mesh.now.monotonic }
    for deadline in due { rig.handle(.deadline(deadline.timer)) }
  }

  private func isLinkReset(_ rig: BridgeRig) -> Bool {
    rig.effects.actions.contains { if case .reset = $0 { true } else { false } }
  }

  @Test(arguments: [1, 200] as [UInt64]) func nothingHappensDuringAPauseAndNothingIsRepeatedAfterIt(seconds: UInt64) {
    var rig = paused()
    rig.up(Made.save(player, final: true))
    rig.down(Made.authAccepted(newcomer) + [0x24, 0x2b])
    pass(seconds: seconds, &rig)
    #expect(settle(&rig) == [Command.keepalive] && rig.effects.takeToHosts().isEmpty)
    rig.mesh.hasLeases = true
    #expect(settle(&rig).filter { $0 != Command.keepalive && $0 != Command.userCount } == [Command.saveCharacter])
    #expect(rig.effects.takeToHosts().contains { $0.count > 7 && Array($0[5...]).command == Command.authAccepted })
    #expect(!isLinkReset(rig) && rig.bridge.multiplexer.player(account: newcomer.account) != nil)
  }

  @Test func aLoginDuringAPauseGoesToTheMapThatWasChosenForIt() {
    var rig = BridgeRig {
      $0.admit(3, .door, class: 0)
      $0.admit(4, .bridge, class: 0)
    }
    rig.startMapServer()
    rig.receive(.chosen(player, Made.map("map2"), isExposed: false), from: HostID(rawValue: 4))
    rig.mesh.hasLeases = false
    _ = settle(&rig)
    rig.receive(.chosen(player, Made.map("in2"), isExposed: false), from: HostID(rawValue: 4))
    rig.receive(.door(number: 1, .enter(DoorPlayer(key: player, loginID1: 1))), from: HostID(rawValue: 3))
    rig.mesh.hasLeases = true
    _ = settle(&rig)
    let route = CharLinkMessage.FromBridge.verdict(door: 1, .route(BridgeRig.reign, map: Made.map("in2")))
    #expect(rig.effects.takeToHosts().contains(route.encoded()))
  }

  @Test func aSilentLinkIsResetBeforeAnotherBridgeCanWrite() {
    var rig = paused()
    for _ in 0..<3 {
      _ = settle(&rig)
      pass(seconds: 1, &rig)
    }
    #expect(isLinkReset(rig))
  }

  @Test func aBridgeThatLosesItsShardDropsWhatHasWaited() {
    var rig = paused()
    rig.up(Made.save(player, final: true))
    rig.handle(.serve(false))
    #expect(!settle(&rig).contains(Command.saveCharacter) && rig.bridge.pausedSince == nil)
  }
}
