import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Two bridges. Each knows the other as host 3.
private struct BridgePair {
  let other: HostID = HostID(rawValue: 3)
  let player: PlayerKey = Made.player(1)
  var serving: BridgeRig = BridgeRig { $0.admit(3, .bridge, class: 0) }
  var standby: BridgeRig = BridgeRig(serves: false) { $0.admit(3, .bridge, class: 0) }

  /// The client edits at the standby's char door before its final save has come.
  init() {
    serving.startMapServer()
    serving.enter(player, group: 0)
    standby.handle(.editWanted(account: player.account))
  }

  mutating func logOut() {
    serving.up(Made.save(player, final: true))
    serving.down(Made.saveAnswer(player))
  }

  mutating func expectEdit(
    passes: Bool, after seconds: UInt64 = 0, sourceLocation: SourceLocation = #_sourceLocation
  ) {
    standby.mesh.now.monotonic += Nanoseconds.seconds(seconds)
    let isAllowed: Bool = standby.bridge.mayEdit(
      account: player.account, servingBridge: other, in: standby.mesh, into: &standby.effects)
    #expect(isAllowed == passes, sourceLocation: sourceLocation)
  }

  mutating func deliverQuestions() {
    let sender: HostID = other
    for message in standby.effects.takeToBridge() {
      message.withUnsafeBytes { serving.handle(.message($0, from: sender)) }
    }
  }

  mutating func deliverPermissions() {
    serving.bridge.settle(in: serving.mesh, into: &serving.effects)
    for message in serving.effects.takeToHosts() {
      message.withUnsafeBytes { (bytes: UnsafeRawBufferPointer) -> Void in
        guard case .reply(StandbyEdits.topic, let body)? = try? CharLinkMessage.FromBridge(bytes) else { return }
        standby.handle(.editPermission(body))
      }
    }
  }
}

@Suite struct StandbyEditTests {
  @Test func anEditWaitsUntilTheServingBridgeHasSettledTheSaves() {
    var pair = BridgePair()
    pair.expectEdit(passes: false)
    pair.deliverQuestions()
    pair.deliverPermissions()
    pair.expectEdit(passes: false)
    pair.serving.commits = false
    pair.logOut()
    pair.deliverPermissions()
    pair.expectEdit(passes: false, after: 1)
    // The repeated question needs no commit of its own.
    let commits: Int = pair.serving.effects.barriers.count
    pair.deliverQuestions()
    #expect(pair.serving.effects.barriers.count == commits)
    pair.serving.commit()
    pair.deliverPermissions()
    pair.expectEdit(passes: true)
  }

  @Test func aLostQuestionIsRepeatedAfterASecond() {
    var pair = BridgePair()
    pair.logOut()
    for _ in 0..<2 { pair.expectEdit(passes: false) }
    let lost: [[UInt8]] = pair.standby.effects.takeToBridge()
    #expect(lost.count == 1)
    pair.expectEdit(passes: false, after: 1)
    pair.deliverQuestions()
    pair.deliverPermissions()
    pair.expectEdit(passes: true)
  }

  @Test func aLatePermissionDoesNotCoverTheNextEdit() {
    var pair = BridgePair()
    pair.logOut()
    pair.expectEdit(passes: false)
    pair.deliverQuestions()
    pair.standby.mesh.now.monotonic += 1
    pair.standby.handle(.editWanted(account: pair.player.account))
    pair.deliverPermissions()
    pair.expectEdit(passes: false)
  }

  @Test(arguments: [true, false]) func onlyAnOlderBridgeIsNotAsked(isOlder: Bool) {
    var pair = BridgePair()
    pair.standby.mesh.admit(3, .bridge, class: 0, revision: .first)
    pair.expectEdit(passes: false)
    pair.standby.mesh.admit(3, .bridge, class: 0, revision: isOlder ? .version020 : .current)
    pair.expectEdit(passes: isOlder, after: 5)
    #expect(pair.standby.effects.toBridge.isEmpty == isOlder)
  }

  @Test func onlyABridgeMayAsk() {
    var pair = BridgePair()
    pair.logOut()
    pair.serving.mesh.admit(3, [.host, .door], class: 0)
    pair.expectEdit(passes: false)
    pair.deliverQuestions()
    pair.deliverPermissions()
    pair.expectEdit(passes: false)
    #expect(pair.serving.missingRoles == [Roles.bridge])
  }

  @Test(arguments: 0..<12) func aTruncatedQuestionGetsNoAnswer(size: Int) {
    var rig = BridgeRig { $0.admit(3, .bridge, class: 0) }
    rig.startMapServer()
    _ = rig.effects.takeToHosts()
    [UInt8](repeating: 1, count: size).withUnsafeBytes {
      rig.receive(.request(topic: StandbyEdits.topic, $0), from: HostID(rawValue: 3))
    }
    rig.bridge.settle(in: rig.mesh, into: &rig.effects)
    #expect(rig.effects.toHosts.isEmpty)
  }
}
