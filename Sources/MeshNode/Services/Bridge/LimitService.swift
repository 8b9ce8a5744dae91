import Control
import Messenger
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Wire

/// Warns when the game is near one of its limits, or beyond one. Hosts pass their extensions' reports on to the bridge,
/// so that home's `status` has all.
final class LimitService: Service {
  private struct Report: Publication {
    static let subject: MessageSubject = .limit
    static let route: Route = .toBridge

    let isBeyond: Bool
    let text: String
    var key: UInt64 { isBeyond ? 1 : 0 }
    /// An extension repeats a report that still holds every ten minutes.
    var life: Duration { .seconds(isBeyond ? 3_600 : 900) }
  }

  unowned let shell: Shell
  private let messenger: MessengerService

  init(_ shell: Shell, messenger: MessengerService) {
    (self.shell, self.messenger) = (shell, messenger)
    messenger.subscribe(to: Report.self)
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.mapHost(.mapState(_, .limit(let report)))) = event else { return }
    messenger.publish(Report(isBeyond: report.isBeyond, text: report.subject))
  }

  var warnings: [Warning] {
    let current: [Published<Report>] = messenger.latest(Report.self).sorted { $0.value.key > $1.value.key }
    return variableWarnings
      + current.prefix(StatusService.warningsOfAKind).map {
        Warning(
          $0.value.isBeyond ? .beyondLimit : .nearLimit,
          ["host": name(of: $0.host), "subject": $0.value.text.printable(limit: 300)], subject: hostName($0.host))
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
}
