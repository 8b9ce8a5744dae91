import Configuration
import Control
import Gossip
import Messenger
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// Tells the class 0 hosts which shared values wait on each host, and what a new one could clash with there.
final class SettingReportService: Service {
  private struct Report: Publication, Equatable {
    static let subject: MessageSubject = .settingReport
    static let route: Route = .toBridge
    static let sizeLimit: Int = 2 << 10
    static let waitingLimit: Int = 10

    let related: RelatedValues
    /// By path. A volunteer's host must not choose the words that the operator reads.
    let waiting: [String: WaitingValue.Cause]
    var life: Duration { SettingReportService.life }
  }

  /// A class 0 host's own report. The bridge adds those that it has got.
  private struct Reports: Publication, Equatable {
    static let subject: MessageSubject = .settingReports
    static let route: Route = .amongOperators
    static let hostLimit: Int = 100
    static let sizeLimit: Int = MessengerCore.bodyLimit

    let hosts: [HostID: Report]
    var life: Duration { SettingReportService.life }
  }

  private static let life: Duration = .seconds(60)
  /// In seconds, well within `life`.
  private static let period: UInt64 = 20

  unowned let shell: any ServiceShell
  private let messenger: MessengerService
  private var own: Report
  private var sent: (reports: Reports, receivers: [HostID])?

  init(_ shell: any ServiceShell, messenger: MessengerService) {
    self.shell = shell
    self.messenger = messenger
    own = SettingReportService.report(of: shell.settings)
    messenger.subscribe(to: Report.self)
    messenger.subscribe(to: Reports.self)
  }

  /// For `config set`.
  var otherHosts: [SettingChange.Host] {
    let reports: [HostID: Report] = reports
    return memberViews.filter { $0.host != identity.host && $0.status != .revoked }.map { view in
      var state: SettingChange.Host.State = .unknown
      if view.status.isLive, sharesBook(view.host), let old = messenger.releaseWithoutMessenger(of: view.host) {
        state = .outdated(release: old)
      } else if view.status.isLive, let settings = reports[view.host]?.related.settings {
        state = .known(settings)
      }
      return SettingChange.Host(name: name(of: view.host), state: state)
    }
  }

  var warnings: [Warning] {
    if breaks(.waitingIsNotPassedOn) { return [] }
    let reports: [HostID: Report] = reports
    let all: [Warning] = memberViews.filter { $0.host != identity.host && $0.status.isLive }.compactMap { view in
      let waiting: [WaitingValue]? = reports[view.host]?.waiting.sorted { $0.key < $1.key }.map { path, cause in
        let isTrusted: Bool = sharesBook(view.host) || Schema.setting(path) != nil
        return WaitingValue(path: isTrusted ? path : "?", cause: cause)
      }
      return waiting?.warning(on: hostName(view.host))
    }
    return Array(all.sorted { $0.health > $1.health }.prefix(StatusService.warningsOfAKind))
  }

  func start() { publish(isDue: true) }
  func tick(_ count: UInt64) { publish(isDue: count % SettingReportService.period == 0) }

  func settingsChanged() {
    own = SettingReportService.report(of: settings)
    publish(isDue: true)
  }

  private func publish(isDue: Bool) {
    if isDue { messenger.publish(own) }
    guard isOperators else { return }
    var hosts: [HostID: Report] = [:]
    let heard: [Published<Report>] = shell.isActiveBridge ? messenger.latest(Report.self) : []
    for report in heard.sorted(by: { $0.value.waiting.count > $1.value.waiting.count }).prefix(Reports.hostLimit) {
      hosts[report.host] = report.value
    }
    hosts[identity.host] = own
    let reports = Reports(hosts: hosts)
    let receivers: [HostID] = shell.linkedHosts.filter(sharesBook)
    guard isDue || sent?.reports != reports || sent?.receivers != receivers else { return }
    sent = (reports, receivers)
    messenger.publish([(reports, receivers.map(Destination.host))])
  }

  /// What a host has said itself replaces what another has passed on.
  private var reports: [HostID: Report] {
    let lists: [Published<Reports>] = messenger.latest(Reports.self)
    var reports: [HostID: Report] = [:]
    for list in lists { reports.merge(list.value.hosts) { $1 } }
    for report in shell.isActiveBridge ? messenger.latest(Report.self) : [] { reports[report.host] = report.value }
    for list in lists { reports[list.host] = list.value.hosts[list.host] }
    return reports
  }

  private static func report(of settings: Settings) -> Report {
    let waiting: [(String, WaitingValue.Cause)] = settings.waiting.prefix(Report.waitingLimit).map {
      ($0.path, $0.cause)
    }
    return Report(related: RelatedValues(of: settings), waiting: Dictionary(waiting) { first, _ in first })
  }
}
