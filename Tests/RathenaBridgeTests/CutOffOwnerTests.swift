import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Host 3 owns a second shard, and has no link to the bridge.
@Suite struct CutOffOwnerTests {
  private let far = Made.reign(3, host: 3)

  private func rig(class trustClass: UInt8) -> BridgeRig {
    var rig = BridgeRig { $0.unlinked = [$0.admit(3, .host, class: trustClass)] }
    rig.mesh.placements.append(ShardPlacement(shard: far.shard, owner: far, members: [], succession: []))
    let shards = [
      ServedShard(shard: BridgeRig.reign.shard, maps: [Made.map("map2"), Made.map("in2")]),
      ServedShard(shard: far.shard, maps: [Made.map("map3")]),
    ]
    rig.handle(.world(shards, WorldRules()))
    return rig
  }

  /// What the map-servers are told, up to the next tick.
  private func notices(_ rig: inout BridgeRig) -> [[UInt8]] {
    rig.handle(.site(DoorSite()))
    return rig.effects.takeToHosts().compactMap { (bytes: [UInt8]) -> [UInt8]? in
      guard case .relay(_, let message)? = bytes.withUnsafeBytes({ try? CharLinkMessage.FromBridge($0) }) else {
        return nil
      }
      return message.topic == RelayTopic.ownerCutOff.rawValue ? message.body : nil
    }
  }

  @Test(arguments: [false, true]) func aMapServerHearsOfItUntilTheLinkIsBack(isAdmittedLater: Bool) {
    var rig = rig(class: 0)
    if isAdmittedLater { #expect(notices(&rig).isEmpty) }
    rig.startMapServer()
    #expect(notices(&rig) == [[1]])
    #expect(notices(&rig).isEmpty)
    rig.mesh.unlinked = []
    #expect(notices(&rig) == [[0]])
  }

  @Test func aFailoverEndsIt() {
    var rig = rig(class: 0)
    rig.startMapServer()
    #expect(notices(&rig) == [[1]])
    rig.mesh.placements[1] = ShardPlacement(
      shard: far.shard, owner: Made.reign(3, host: 2, epoch: 2), members: [], succession: [])
    rig.handle(.ownerChanged(far.shard))
    #expect(notices(&rig) == [[0]])
  }

  @Test func aVolunteerDelaysNobody() {
    var rig = rig(class: 1)
    rig.startMapServer()
    #expect(notices(&rig).isEmpty)
  }
}
