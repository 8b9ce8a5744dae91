import Control
import Monitoring
import Testing

struct HomeTakeoverTests {
  private func scene(home: Int, epoch: UInt64, failedOver: Bool = false, _ codes: [ErrorCode] = []) -> Scene {
    var scene = Scene(warnings: codes.map { Warning($0) })
    scene.homeShard = MapsReply.Shard(
      name: "@bridge", maps: [], state: .acting, epoch: epoch, owner: host(home), copies: [], learners: [], wanted: 3,
      pinned: nil, why: nil)
    scene.homeShard?.failedOver = failedOver
    return scene
  }

  @Test(arguments: [true, false]) func aTakeoverLastsUntilLoginsWork(failedOver: Bool) {
    var monitor = Monitor()
    monitor.see(scene(home: 2, epoch: 1), at: 0)
    monitor.see(scene(home: 2, epoch: 1, [.bridgeSilent]), at: 1)
    monitor.see(scene(home: 3, epoch: 2, failedOver: failedOver, [.charServerDown]), at: 2)
    let notices = monitor.see(scene(home: 3, epoch: 2, failedOver: failedOver), at: 4)
    let listed = monitor.failovers.all
    #expect(listed.map(\.shard) == ["@home"])
    #expect(listed.map(\.kind) == [failedOver ? .failover : .move])
    #expect(listed.map(\.outageSeconds) == [3])
    #expect(notices.contains { $0.text.hasPrefix("the role of home failed over from h2 to h3") } == failedOver)
    #expect(monitor.shards.map(\.name) == ["prontera"])
  }
}
