import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A player at the door of host 3, beside doors on hosts 4 and 5.
private struct ClaimRig {
  static let player = Made.doorPlayer(1)
  static let door = DoorID(host: HostID(rawValue: 3), number: 1)

  var rig = BridgeRig { for host in 3...5 as ClosedRange<UInt64> { $0.admit(host, .door, class: 0) } }

  init() {
    rig.startMapServer()
    rig.receive(.door(number: 1, .holds(ClaimRig.player)), from: ClaimRig.door.host)
    rig.enter(ClaimRig.player.key, group: 0)
  }

  mutating func claim(by host: UInt64, from door: DoorID = door, _ player: DoorPlayer = player) -> [DoorVerdict] {
    _ = rig.effects.takeToHosts()
    rig.receive(.door(number: 1, .claim(player, from: door)), from: HostID(rawValue: host))
    return rig.effects.takeToHosts().compactMap { message in
      message.withUnsafeBytes {
        if case .verdict(_, let verdict)? = try? CharLinkMessage.FromBridge($0) { verdict } else { nil }
      }
    }
  }
}

@Suite struct ClaimTests {
  @Test func aSessionIsGrantedOnceItsDoorIsLostAndOnlyOnce() {
    var claims = ClaimRig()
    #expect(claims.claim(by: 4) == [.notYet])
    claims.rig.handle(.linkDown(ClaimRig.door.host))
    #expect(claims.claim(by: 4) == [.granted])
    #expect(claims.claim(by: 4) == [.granted])
    #expect(claims.claim(by: 5) == [.refused])
    claims.rig.handle(.linkDown(HostID(rawValue: 4)))
    #expect(claims.claim(by: 5) == [.refused])
    #expect(claims.claim(by: 5, from: DoorID(host: HostID(rawValue: 4), number: 1)) == [.granted])
  }

  @Test func aSessionThatItsClientHasLeftIsNotGranted() {
    var claims = ClaimRig()
    claims.rig.receive(.door(number: 1, .closed), from: ClaimRig.door.host)
    #expect(claims.claim(by: 4) == [.refused])
  }

  @Test func aSessionThatWasTakenOverIsNotGranted() {
    var claims = ClaimRig()
    claims.rig.handle(.linkDown(ClaimRig.door.host))
    claims.rig.receive(.door(number: 1, .tookOver(ClaimRig.player)), from: HostID(rawValue: 5))
    claims.rig.receive(.door(number: 1, .closed), from: HostID(rawValue: 5))
    #expect(claims.claim(by: 4) == [.refused])
  }

  @Test func anotherLoginOfTheAccountIsNotGranted() {
    var claims = ClaimRig()
    claims.rig.handle(.linkDown(ClaimRig.door.host))
    let other = DoorPlayer(key: ClaimRig.player.key, loginID1: ClaimRig.player.loginID1 + 1)
    #expect(claims.claim(by: 4, other) == [.refused])
  }
}
