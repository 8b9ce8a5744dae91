import Control
import EventLoop
import MapShard
import NodeCore
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// Which hosts have the extension, for the steward and for `status`.
final class ExtensionReports: Service {
  unowned let shell: Shell
  private let mapServers: MapServerService
  private var history: PlayHistory = PlayHistory()

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
  }

  func tick(_ count: UInt64) {
    guard let (world, _) = activeWorld(), !shell.ending.hasBegun else { return }
    var players = Dictionary(world.shards.filter { shell.shards.owns($0.id) }.map { ($0.id, 0) }) { first, _ in
      first
    }
    for link in shell.roles.links where link.isOwner { players[link.reign.shard]? += link.users }
    history.note(players: players, monotonic: loop.now.monotonic)
    guard count % StewardReporter.period == 0, let state = mapServers.ownExtension else { return }
    command(.steward(.games(GameReport(extensionState: state, shardsInPlay: history.shardsInPlay))))
  }

  /// As far as hosts report to this one.
  private var extensionStates: [HostID: ExtensionState] {
    var states = shell.stewardship.games.extensionStates(now: loop.now)
    states[identity.host] = mapServers.ownExtension
    return states
  }

  var entries: [HostExtension]? {
    let entries = extensionStates.map { host, state in
      switch state {
      case .absent: HostExtension(host: hostName(host), state: .absent, version: nil)
      case .active: HostExtension(host: hostName(host), state: .active, version: Int(ExtensionState.version))
      case .mismatch(let version): HostExtension(host: hostName(host), state: .mismatch, version: Int(version))
      }
    }
    return entries.isEmpty ? nil : entries.sorted { $0.host.shown < $1.host.shown }
  }

  var warnings: [Warning] {
    let states = extensionStates
    var exposed: [HostID: [String]] = [:]
    for shard in activeWorld()?.world.shards ?? [] {
      guard let entry = shell.directory[shard.id], entry.owner.flatMap({ states[$0] }) == .active
      else {
        continue
      }
      for member in entry.members { exposed[member, default: []].append(shard.name.text) }
    }
    let warnings = states.sorted { $0.key < $1.key }.compactMap { host, state -> Warning? in
      switch state {
      case .mismatch(let version):
        return Warning(.extensionVersion, ["host": name(of: host), "version": "\(version)"], subject: hostName(host))
      case .absent:
        guard let shards = exposed[host] else { return nil }
        let shown = shards.count == 1 ? shards[0] : Plural.of(shards.count, "shard")
        return Warning(.extensionMissing, ["host": name(of: host), "shards": shown], subject: hostName(host))
      case .active: return nil
      }
    }
    return Array(warnings.prefix(StatusService.warningsOfAKind))
  }
}
