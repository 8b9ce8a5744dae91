import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct ManyHostsTests {
  @Test func theDoorsAreListedOnceASecond() {
    var rig = BridgeRig { mesh in for number: UInt64 in 3...50 { mesh.admit(number, .door, class: 0) } }
    let before = rig.mesh.scans.count
    rig.handle(.site(DoorSite()))
    #expect(rig.mesh.scans.count == before + 1)
  }

  @Test(arguments: [true, false])
  func aSenderWithoutRolesCausesNoPassOverAllHosts(isAdmitted: Bool) {
    var rig = BridgeRig { if isAdmitted { $0.admit(3, [], class: 2) } }
    let before = rig.mesh.scans.count
    rig.receive(.caughtUp(BridgeRig.reign.shard, BridgeRig.reign.epoch), from: HostID(rawValue: 3))
    #expect(rig.mesh.scans.count == before)
    #expect(rig.missingRoles == (isAdmitted ? [.host] : []), "without a certificate the message waits")
  }
}
