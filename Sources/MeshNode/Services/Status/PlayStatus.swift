import Control
import EventLoop
import HostReports
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// The part of `status` that is about players.
final class PlayStatus: Service {
  unowned let shell: Shell
  private let placement: PlacementService
  private let census: CensusService

  init(_ shell: Shell, placement: PlacementService, census: CensusService) {
    self.shell = shell
    self.placement = placement
    self.census = census
  }

  /// The recent reports of live hosts, and this host's as of now.
  func playReports(now: Now) -> [HostID: PlayReport] {
    var reports: [HostID: PlayReport] = [:]
    for host in liveHosts { reports[host] = shell.stewardship.play.current(of: host, now: now) }
    reports[identity.host] = shell.playReport(now: now)
    return reports
  }

  func playTally(_ reports: [HostID: PlayReport], _ health: GameHealth?) -> PlayTally? {
    guard let (world, _) = activeWorld() else { return nil }
    let live = Set(liveHosts)
    let shards = world.shards.map { shard in
      let (entry, state, _) = placement.sight(of: shard.id)
      return PlayTally.Shard(
        id: shard.id, name: shard.name.text, owner: entry.owner, members: entry.members.filter(live.contains),
        isActing: state == .acting || state == .moving, standbys: census.entry(of: shard.id)?.standbys)
    }
    let doors = live.filter { identity.roster.certificate(of: $0)?.roles.contains(.door) == true }
    return PlayTally(
      reports: reports, shards: shards, doors: Dictionary(uniqueKeysWithValues: doors.map { ($0, hostName($0)) }),
      health: health)
  }

  private var liveHosts: [HostID] {
    identity.roster.hosts.filter { $0 == identity.host || [.alive, .suspect].contains(memberState(of: $0)) }
  }
}
