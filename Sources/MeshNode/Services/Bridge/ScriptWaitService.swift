import Control
import Logging
import Messenger
import NodeCore
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import Wire

/// Names what scripts have been waiting for. Hosts pass their extensions' reports on to the bridge, so that home's
/// `status` has all.
final class ScriptWaitService: Service {
  private struct Wait: Publication {
    static let subject: MessageSubject = .scriptWait
    static let route: Route = .toBridge
    static let sizeLimit: Int = 2 << 10

    let shard: ShardID
    let text: String
    var key: UInt64 { shard.rawValue }
    /// One of the extension's reports may be missed.
    var life: Duration { .seconds(11) }
  }

  unowned let shell: Shell
  private let messenger: MessengerService

  init(_ shell: Shell, messenger: MessengerService) {
    (self.shell, self.messenger) = (shell, messenger)
    messenger.subscribe(to: Wait.self)
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.mapHost(.mapState(let shard, .waiting(let report)))) = event else { return }
    let wait = Wait(shard: shard, text: report.subject)
    let wasWaiting: Bool = isWaiting(shard)
    messenger.publish(wait)
    guard !wasWaiting, isWaiting(shard) else { return }
    tell(
      Announcement(
        name: EventName(rawValue: "scripts.waiting"), level: .warning, subject: identity.host,
        text: fault(of: wait).sentence, code: .scriptsWait))
  }

  var warnings: [Warning] {
    messenger.latest(Wait.self).sorted { $0.value.shard < $1.value.shard }.prefix(StatusService.warningsOfAKind).map {
      Warning(fault(of: $0.value), subject: hostName($0.host), since: Timestamp(nanoseconds: $0.since))
    }
  }

  private func isWaiting(_ shard: ShardID) -> Bool {
    messenger.latest(Wait.self).contains { $0.host == identity.host && $0.value.shard == shard }
  }

  private func fault(of wait: Wait) -> Fault {
    Fault(.scriptsWait, ["shard": name(of: wait.shard), "subject": wait.text.printable(limit: 300)])
  }
}
