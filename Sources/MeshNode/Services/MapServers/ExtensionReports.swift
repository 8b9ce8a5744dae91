import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaProtocol
import Wire

/// Tells `status` on every host whose map-server is refused.
final class ExtensionReports: Service {
  unowned let shell: Shell
  private let mapServers: MapServerService

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
  }

  func tick(_ count: UInt64) {
    guard count % StewardReporter.period == 0, !shell.ending.hasBegun, let state = mapServers.ownExtension else {
      return
    }
    command(.steward(.games(GameReport(extensionState: state))))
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
    let warnings = extensionStates.sorted { $0.key < $1.key }.compactMap { host, state -> Warning? in
      switch state {
      case .mismatch(let version):
        Warning(.extensionVersion, ["host": name(of: host), "version": "\(version)"], subject: hostName(host))
      case .absent: Warning(.extensionMissing, ["host": name(of: host)], subject: hostName(host))
      case .active: nil
      }
    }
    return Array(warnings.prefix(StatusService.warningsOfAKind))
  }
}
