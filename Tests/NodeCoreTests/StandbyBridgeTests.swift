import NodeCore
import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct StandbyBridgeTests {
  @Test(arguments: [false, true])
  func theCharDoorOfAStandbyAdmitsNobody(hasOtherBridge: Bool) {
    var mesh = FakeMesh()
    if hasOtherBridge { mesh.admit(2, .bridge, class: 0) }
    var (roles, effects, duties) = (RathenaRoles(host: mesh.ownHost), RathenaEffects(), RathenaDuties())
    duties.bridge = MultiplexerSettings(user: "s1", password: "p1")
    roles.handle(.begin(duties), mesh, &effects)
    let (charServer, client) = (effects.opened[0], PlainConnectionID(PlainConnectionID.acceptedBit | 1))
    roles.handle(.opened(charServer), mesh, &effects)
    let maps = written(64) { $0.othersMapsFrame(Made.door(2), [Made.map("map2")]) }
    ([UInt8](hex: "f92a 00") + Made.storageTable + Made.welcome + Made.fameLists + maps).withUnsafeBytes {
      roles.handle(.received(charServer, $0), mesh, &effects)
    }
    roles.handle(.accepted(client, .charClient), mesh, &effects)
    #expect(effects.actions.contains { if case .close(client) = $0 { true } else { false } } == hasOtherBridge)
  }
}
