import Control
import EventLoop
import Gossip
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// Warnings about worlds: one that ends soon, hosts that lack it, and rAthena trees that no longer match it.
final class WorldWarnings: Service {
  unowned let shell: Shell
  private let mapServers: MapServerService
  /// Since when peers have offered a newer world than this host has, monotonic.
  private var lacksWorldSince: UInt64?

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
  }

  /// A stock world downloads in a few seconds.
  private static let worldPatience: UInt64 = Nanoseconds.seconds(30)

  func tick(_ count: UInt64) {
    let isBehind = shell.worlds.newestOffered ?? 0 > shell.worlds.announced?.version ?? 0
    lacksWorldSince = isBehind ? lacksWorldSince ?? loop.now.monotonic : nil
    guard count % StewardReporter.period == 0, mapServers.runsAny, shell.worlds.store.active?.world.tree != nil
    else {
      return
    }
    command(.steward(.otherTree(mapServers.treeDrift != nil)))
  }

  func worldWarnings(_ views: [MemberView], _ reports: [HostID: PlayReport], now: Now) -> [Warning] {
    [ownWorldWarning(now: now)].compactMap(\.self)
      + hostsWithoutWorld(views, now: now).prefix(StatusService.warningsOfAKind)
      + driftWarnings(reports).prefix(StatusService.warningsOfAKind)
  }

  private func ownWorldWarning(now: Now) -> Warning? {
    let store = shell.worlds.store
    if let since = lacksWorldSince, now.monotonic &- since >= WorldWarnings.worldPatience,
      let offered = shell.worlds.newestOffered
    {
      return missing(offered, at: identity.host, "peers offer it, but the download has not finished")
    }
    guard let version = store.newestWhole?.mark.version, version > store.state.active?.version ?? 0 else { return nil }
    do throws(WorldRefusal) {
      _ = try store.checkActivation(version, now: now)
      return nil
    } catch .notYet {
      return nil
    } catch {
      return missing(version, at: identity.host, error.cause)
    }
  }

  /// Only voters get reports.
  private func hostsWithoutWorld(_ views: [MemberView], now: Now) -> [Warning] {
    guard let world = shell.stewardship.world, shell.stewardship.voters.contains(identity.host),
      shell.stewardship.isWorldOlder(than: WorldWarnings.worldPatience, now: now)
    else { return [] }
    return views.compactMap { view in
      guard view.host != identity.host, view.status == .alive, view.age >= WorldWarnings.worldPatience else {
        return nil
      }
      switch shell.stewardship.activeWorld(of: view.host, now: now) {
      case nil: return missing(world.version, at: view.host, "it sends no reports to this voter")
      case 0?: return missing(world.version, at: view.host, "it has no active world")
      case let version? where version < world.version:
        return missing(world.version, at: view.host, "it is still on version \(version)")
      default: return nil
      }
    }
  }

  private func missing(_ version: UInt64, at host: HostID, _ reason: String) -> Warning {
    Warning(
      .worldMissing, ["host": name(of: host), "version": "\(version)", "reason": reason], subject: hostName(host))
  }

  private func driftWarnings(_ reports: [HostID: PlayReport]) -> [Warning] {
    var reasons = reports.filter(\.value.hasOtherTree).mapValues { _ in "`mesh-ctl status` there names the file" }
    reasons[identity.host] = mapServers.treeDrift?.sentence
    return reasons.sorted { $0.key < $1.key }.map { host, reason in
      Warning(.treeDrifted, ["host": name(of: host), "reason": reason], subject: hostName(host))
    }
  }
}
