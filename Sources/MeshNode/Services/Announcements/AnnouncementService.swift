import Configuration
import Control
import EventLoop
import Gossip
import Logging
import NodeCore
import NodeRuntime
import Wire
import WorldData

/// Turns the events of the node into announcements for the operator.
final class AnnouncementService: Service {
  unowned let shell: Shell
  private let placement: PlacementService
  private let deploy: DeployService
  private var holds: ShardHolds = ShardHolds()
  private var failoverAlarm: FailoverAlarm = FailoverAlarm()

  init(_ shell: Shell, placement: PlacementService, deploy: DeployService) {
    self.shell = shell
    self.placement = placement
    self.deploy = deploy
  }

  func tick(_ count: UInt64) {
    if count % StewardReporter.period == 0 { keepFailoverAlarm() }
    for event in holds.lasting(at: loop.now.monotonic) { announce(event) }
  }

  func follow(_ event: NodeEvent) {
    if !holds.keepsBack(event, at: loop.now.monotonic) { announce(event) }
  }

  private func announce(_ event: NodeEvent) {
    // A deploy's world arrives before its files. `game-files.failed` and `status` report files that stay away.
    if case .world(.waits(let mark, .tree)) = event, deploy.expectsFiles(ofWorld: mark.version) { return }
    let announcer = Announcer(
      own: identity.host, names: { self.name(of: $0) }, shards: { self.name(of: $0) },
      silence: { self.shell.membership.member($0)?.silence })
    if let announcement = announcer.announcement(of: event) { tell(announcement) }
  }

  private func keepFailoverAlarm() {
    let unserved = placement.unserved
    let limit = settings.maps.failoverTimeout.nanoseconds
    let news = failoverAlarm.follow(unserved.keys, at: loop.now.monotonic, limit: limit)
    func named(_ shards: [ShardID]) -> String { Plural.named(shards) { self.name(of: $0) } }
    if let first = news.late.first {
      tell(
        Announcement(
          name: .shardUnserved, level: .error, health: .unhealthy, subject: nil,
          text:
            "nobody has served \(named(news.late)) for \(Figures.short(nanoseconds: limit)): \(unserved[first] ?? "")",
          code: .mapsUnowned))
    }
    if !news.served.isEmpty {
      tell(
        Announcement(
          name: .shardServed, level: .notice, subject: nil,
          text: "\(named(news.served)): served again after \(Figures.short(nanoseconds: news.after))"))
    }
  }
}
