import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Wire

/// Warns when the game is near one of its limits, or beyond one. Hosts pass their extensions' reports on to the bridge,
/// so that home's `status` has all.
final class LimitService: Service {
  private struct Source: Hashable {
    let host: HostID
    let isBeyond: Bool
  }

  /// An extension repeats a report that still holds every ten minutes.
  private static let nearLife: UInt64 = Nanoseconds.seconds(900)
  private static let beyondLife: UInt64 = Nanoseconds.seconds(3_600)

  unowned let shell: Shell
  private var reports: [Source: (subject: String, until: UInt64)] = [:]

  init(_ shell: Shell) { self.shell = shell }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.mapHost(.mapState(_, .limit(let report)))):
      note(report, of: identity.host)
      if shell.canSendRequest { gather(.rathena(.request(topic: .limits, report.bytes))) }
    case .rathena(.bridge(.request(.limits, let host, let bytes))):
      if let report = LimitReport(bytes) { note(report, of: host) }
    default: break
    }
  }

  var warnings: [Warning] {
    let current = reports.filter { $0.value.until > loop.now.monotonic }.sorted {
      ($0.key.isBeyond ? 0 : 1, $0.key.host) < ($1.key.isBeyond ? 0 : 1, $1.key.host)
    }
    return variableWarnings
      + current.prefix(StatusService.warningsOfAKind).map { source, report in
        Warning(
          source.isBeyond ? .beyondLimit : .nearLimit, ["host": name(of: source.host), "subject": report.subject],
          subject: hostName(source.host))
      }
  }

  private var variableWarnings: [Warning] {
    guard let sight = shell.roles.relay, sight.variablePercent >= 80 else { return [] }
    guard let key = sight.refusedVariable else {
      return [Warning(.variablesNearLimit, ["percent": "\(sight.variablePercent)"])]
    }
    let name = String(decoding: key, as: UTF8.self).replacing("\t", with: " ").printable(limit: 80)
    return [Warning(.variableNotShared, ["variable": name])]
  }

  private func note(_ report: LimitReport, of host: HostID) {
    let life: UInt64 = report.isBeyond ? LimitService.beyondLife : LimitService.nearLife
    reports[Source(host: host, isBeyond: report.isBeyond)] = (report.subject, loop.now.monotonic &+ life)
  }
}
