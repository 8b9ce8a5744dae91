import Control
import EventLoop
import MapShard
import NodeCore
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// Which hosts have the extension: for the steward, for `status`, and for copying `$` variables without it.
extension Shell {
  /// `nil` if this host runs no map-servers. Running processes count before the program, which may have been rebuilt.
  private var ownExtension: ExtensionState? {
    guard gameFiles?.isTreeReady != false else { return nil }
    let running = node.rathena.links.filter { $0.state != .gone }.map(\.extensionState)
    return running.first { $0 != .active } ?? running.first ?? rathena?.supervisor?.builtExtension
  }

  /// Once a second.
  func keepGames(isReportDue: Bool) {
    guard let rathena, let (world, _) = activeWorld(), !ending.hasBegun else { return }
    var players = Dictionary(world.shards.filter { node.shards.owns($0.id) }.map { ($0.id, 0) }) { first, _ in first }
    for link in node.rathena.links where link.isOwner { players[link.reign.shard]? += link.users }
    rathena.playHistory.note(players: players, monotonic: loop.now.monotonic)
    if isReportDue { rathena.supervisor?.readBuiltExtension() }
    guard let state = ownExtension else { return }
    rathena.variables?.tick(isNeeded: state != .active && rathena.supervisor?.builtExtension != nil)
    guard isReportDue else { return }
    command(.steward(.games(GameReport(extensionState: state, shardsInPlay: rathena.playHistory.shardsInPlay))))
  }

  /// As far as hosts report to this one.
  var extensionStates: [HostID: ExtensionState] {
    var states = node.stewardship.games.extensionStates(now: loop.now)
    states[identity.host] = ownExtension
    return states
  }

  var extensionEntries: [HostExtension]? {
    let entries = extensionStates.map { host, state in
      switch state {
      case .absent: HostExtension(host: hostName(host), state: .absent, version: nil)
      case .active: HostExtension(host: hostName(host), state: .active, version: Int(ExtensionState.version))
      case .mismatch(let version): HostExtension(host: hostName(host), state: .mismatch, version: Int(version))
      }
    }
    return entries.isEmpty ? nil : entries.sorted { $0.host.shown < $1.host.shown }
  }

  var extensionWarnings: [Warning] {
    let states = extensionStates
    var exposed: [HostID: [String]] = [:]
    for shard in activeWorld()?.world.shards ?? [] {
      guard let entry = node.stewardship.directory[shard.id], entry.owner.flatMap({ states[$0] }) == .active else {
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
    return Array(warnings.prefix(Shell.warningsOfAKind))
  }
}
