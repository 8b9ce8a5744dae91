import Configuration
import Control
import EventLoop
import GameLogs
import Logging
import NodeRuntime
import Wire

/// What log forwarding needs from its node.
protocol LogForwardingNode: AnyObject {
  var servingBridge: HostID? { get }
  /// Whether the host is revoked, or no longer has the role `bridge`.
  func isRetired(_ bridge: HostID) -> Bool
  /// Returns false unless that bridge serves and is connected.
  func sendLogUpload(_ bytes: [UInt8], to bridge: HostID) -> Bool
  func sendLogUpload(_ bytes: [UInt8], toStandby bridge: HostID)
  func sendLogReceipt(_ bytes: [UInt8], for delivery: LogDelivery)
  func hostName(_ host: HostID) -> HostName
  func tell(_ announcement: Announcement)
}

/// Brings hosts' log rows and log files to the operator's database and tree.
///
/// A row arrives once, because the bridge skips one whose id and digest are in `p2p_log_origins`. MyISAM has no
/// transactions, so after an interruption the bridge checks the batch in `p2p_log_pending`.
final class LogForwarding {
  /// A problem is announced when it has lasted this many seconds, so a restart elsewhere causes no warning.
  private static let patience: Int = 30

  private unowned let node: any LogForwardingNode
  private let own: HostID
  private let uploader: LogUploader?
  private let collector: LogCollector?
  private var secondsOfTrouble: [HostID: Int] = [:]
  private var hasStopped: Bool = false

  init(
    _ loop: Loop, _ settings: Settings, own: HostID, runsMapServers: Bool, isBridge: Bool, node: any LogForwardingNode
  ) {
    (self.node, self.own) = (node, own)
    let (tree, bridge, supervisor) = (settings.servedTree, settings.bridge, settings.supervisor)
    let data: String = "--data-dir=\(settings.node.dataDirectory)"
    let source = LogHelper(
      loop, tree: supervisor.rathenaDirectory, inter: supervisor.interConfiguration,
      [data] + (supervisor.databasePort == 0 ? [] : ["--adapt"]))
    uploader = runsMapServers ? LogUploader(loop, source, node: node) : nil
    let options: [String] = [data, "--own-host=\(own)", "--collect=\(bridge.logRowsPerDay)"]
    let collects = !(tree.isEmpty && bridge.logConfiguration.isEmpty)
    let refusal =
      bridge.logRowsPerDay == 0
      ? LogReceipt.notCollected
      : LogReceipt(.failed, reason: "there is no rAthena tree to name the log database; set bridge.log_config")
    collector =
      isBridge
      ? LogCollector(
        loop, own: own, collects ? LogHelper(loop, tree: tree, inter: bridge.logConfiguration, options) : nil,
        refusal: refusal
      ) { [unowned node] in node.sendLogReceipt($1, for: $0) } : nil
  }

  func receivedUpload(_ bytes: [UInt8], from host: HostID, asStandby: Bool) {
    let name: String = node.hostName(host).name ?? ""
    if !hasStopped { collector?.received(LogDelivery(host: host, name: name, upload: bytes, isForStandby: asStandby)) }
  }

  func receivedReceipt(_ bytes: [UInt8], fromStandby: Bool) {
    if fromStandby { uploader?.receivedFromStandby(bytes) } else { uploader?.received(bytes) }
  }

  /// Once a second. Without a world there is no bridge to send to.
  func tick(hasWorld: Bool) {
    guard !hasStopped, hasWorld else { return }
    uploader?.tick()
    collector?.tick()
    // Hosts that are down have their own warnings.
    for (host, report) in reports(owners: []) where report.state != .silent {
      let before = secondsOfTrouble[host] ?? 0
      let isTroubled = report.state.isProblem
      secondsOfTrouble[host] = isTroubled ? before + 1 : nil
      guard isTroubled ? before == LogForwarding.patience : before > LogForwarding.patience else { continue }
      node.tell(
        Announcement(
          name: EventName(rawValue: isTroubled ? "game-logs.delayed" : "game-logs.resumed"),
          level: isTroubled ? .warning : .notice, health: isTroubled ? .degraded : .ok, subject: host,
          text: report.sentence + (isTroubled ? "; see `mesh-ctl bridge logs`" : "")))
    }
  }

  func stop() {
    hasStopped = true
    uploader?.stop()
    collector?.stop()
  }

  /// - Parameter owners: at the serving bridge, the hosts that own shards and should therefore report.
  func reply(owners: [HostID]) -> GameLogsReply {
    GameLogsReply(
      at: Timestamp(nanoseconds: SystemClock.wall), hosts: reports(owners: owners).map(\.report),
      refusedUploads: collector?.refusedUploads ?? 0)
  }

  private func reports(owners: [HostID]) -> [(host: HostID, report: GameLogsReply.Host)] {
    var all = collector?.progress ?? [:]
    for owner in owners where all[owner] == nil { all[owner] = LogProgress() }
    if let uploader { all[own] = uploader.progress }
    let wall = SystemClock.wall
    return all.map { (host: $0, report: $1.report(of: node.hostName($0), at: wall)) }
      .filter { $0.report.state != .silent || $0.host == own || owners.contains($0.host) }
  }
}
