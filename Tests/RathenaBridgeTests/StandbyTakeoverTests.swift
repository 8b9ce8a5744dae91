import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct StandbyTakeoverTests {
  private let first = BridgeRig.reign
  private let standby = Made.reign(2, host: 3, epoch: 2)

  private func crashed() -> BridgeRig {
    var rig = BridgeRig {
      $0.admit(3, .host, class: 0)
      $0.admit(4, .host, class: 0)
    }
    rig.startMapServer()
    load(standby, &rig)
    rig.receive(.close(stream: 1))
    rig.receive(.gone(first.shard, first.epoch))
    #expect(requests(after: 0, &rig) == [first.epoch])
    return rig
  }

  private func load(_ reign: Reign, _ rig: inout BridgeRig) {
    rig.startMapServer(in: Reign(shard: reign.shard, host: reign.host, epoch: .none))
  }

  private func move(to owner: Reign, _ rig: inout BridgeRig) {
    rig.mesh.placements = [ShardPlacement(shard: owner.shard, owner: owner, members: [], succession: [])]
    rig.handle(.ownerChanged(owner.shard))
  }

  /// The epochs of the owners that are asked to yield.
  private func requests(after seconds: UInt64, _ rig: inout BridgeRig) -> [Epoch] {
    rig.mesh.now.monotonic += seconds * Nanoseconds.seconds(1)
    rig.handle(.site(DoorSite()))
    return rig.effects.takeToHosts().compactMap { (bytes: [UInt8]) -> Epoch? in
      let message = bytes.withUnsafeBytes { try? CharLinkMessage.FromBridge($0) }
      guard case .successor(_, let epoch, _)? = message else { return nil }
      return epoch
    }
  }

  @Test func aFailedMoveIsRepeated() {
    var rig = crashed()
    #expect(requests(after: 4, &rig).isEmpty)
    #expect(requests(after: 1, &rig) == [first.epoch])
    move(to: standby, &rig)
    #expect(requests(after: 5, &rig).isEmpty)
  }

  @Test(arguments: [false, true]) func anotherOwnerYieldsUnlessItHasLoaded(hasLoaded: Bool) {
    var rig = crashed()
    let other = Made.reign(2, host: 4, epoch: 2)
    if hasLoaded { load(other, &rig) }
    move(to: other, &rig)
    #expect(requests(after: 5, &rig) == (hasLoaded ? [] : [other.epoch]))
  }

  @Test func theRequestsPauseWhileTheStandbyIsAway() {
    var rig = crashed()
    rig.handle(.linkDown(standby.host))
    #expect(requests(after: 5, &rig).isEmpty)
    rig.handle(.linkUp(standby.host))
    load(standby, &rig)
    #expect(requests(after: 1, &rig) == [first.epoch])
  }
}
