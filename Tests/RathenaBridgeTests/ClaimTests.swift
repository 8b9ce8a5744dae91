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
    verdicts(on: .claim(player, from: door), of: host)
  }

  mutating func store() {
    var stored = Dictionary(uniqueKeysWithValues: rig.mesh.stored.map { ($0.key, $0.value) })
    for write in rig.effects.writes { stored[write.key] = write.value }
    rig.mesh.stored = stored.sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }

  /// Another bridge takes over from the stored state, before it has a char-server.
  mutating func handOver(to host: HostID) {
    store()
    var mesh = rig.mesh
    mesh.ownHost = host
    rig = BridgeRig(serves: false) { $0 = mesh }
    rig.charServer(.closed)
    rig.handle(.serve(true))
  }

  mutating func verdicts(on report: DoorReport, of host: UInt64) -> [DoorVerdict] {
    _ = rig.effects.takeToHosts()
    rig.receive(.door(number: 1, report), from: HostID(rawValue: host))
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

  @Test(arguments: [false, true])
  func aBridgeThatWasAddedAfterTheLoginGrantsTheSession(duringRestart: Bool) {
    var claims = ClaimRig()
    let added = claims.rig.mesh.admit(6, .bridge, class: 0)
    if duringRestart { claims.handOver(to: claims.rig.mesh.ownHost) } else { claims.rig.handle(.hostChanged(added)) }
    claims.handOver(to: added)
    #expect(claims.claim(by: 4) == [.granted])
  }

  @Test func aHostThatIsABridgeAgainDoesNotKeepAnOlderLogin() {
    var claims = ClaimRig()
    let other = claims.rig.mesh.admit(6, .bridge, class: 0)
    claims.rig.handle(.hostChanged(other))
    claims.store()
    claims.rig.mesh.admit(6, .door, class: 0)
    func logins() -> Int { claims.rig.mesh.stored.count { $0.key.starts(with: "@login/".utf8) } }
    #expect(logins() == 2)
    claims.rig.enter(ClaimRig.player.key, group: 1)
    claims.store()
    #expect(logins() == 1)
  }

  @Test func aDoorThatWasCutOffDoesNotTakeItsPlayerBack() {
    var claims = ClaimRig()
    claims.handOver(to: claims.rig.mesh.ownHost)
    #expect(claims.claim(by: 4) == [.granted])
    let place = DoorPlace(map: Made.map("map2"), x: 1, y: 1)
    let reEntry = DoorReport.reenter(ClaimRig.player, from: BridgeRig.reign, place: place, isDead: false, cause: .lost)
    for report in [.holds(ClaimRig.player), reEntry] { #expect(claims.verdicts(on: report, of: 3) == [.refused]) }
    #expect(claims.verdicts(on: .closed, of: 3) == [])
    #expect(claims.claim(by: 4) == [.granted], "the new door still holds the player")
  }

  @Test func aDeadDoorNeedNotHaveLostItsLink() {
    var claims = ClaimRig()
    claims.rig.mesh.dead = [ClaimRig.door.host]
    #expect(claims.claim(by: 4) == [.refused, .granted], "the old door is told too")
  }

  @Test func aDoorWhoseHostHasLostThePlayersShardIsNotWaitedFor() {
    var claims = ClaimRig()
    let own = DoorID(host: BridgeRig.owner, number: 1)
    claims.rig.mesh.admit(2, [.host, .door], class: 0)
    claims.rig.receive(.door(number: 1, .holds(ClaimRig.player)))
    #expect(claims.claim(by: 4, from: own) == [.notYet])
    let (shard, next) = (BridgeRig.reign.shard, Made.reign(BridgeRig.reign.shard.rawValue, host: 5, epoch: 9))
    claims.rig.mesh.placements = [ShardPlacement(shard: shard, owner: next, members: [], succession: [])]
    claims.rig.handle(.ownerChanged(shard))
    #expect(claims.claim(by: 4, from: own) == [.refused, .granted])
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
