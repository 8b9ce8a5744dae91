import Control
import EventLoop
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Wire

/// Names what scripts have been waiting for. Hosts pass their extensions' reports on to the bridge, so that home's
/// `status` has all.
final class ScriptWaitService: Service {
  private struct Wait {
    let subject: String
    let since: Timestamp
    let until: UInt64
  }

  /// One of the extension's reports may be missed.
  private static let life: UInt64 = Nanoseconds.seconds(11)
  /// Shards per host.
  private static let limit: Int = StatusService.warningsOfAKind

  unowned let shell: Shell
  private var waits: [HostID: [ShardID: Wait]] = [:]

  init(_ shell: Shell) { self.shell = shell }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.mapHost(.mapState(let shard, .waiting(let report)))):
      if note(report, of: shard, on: identity.host) {
        tell(
          Announcement(
            name: EventName(rawValue: "scripts.waiting"), level: .warning, subject: identity.host,
            text: fault(report.subject, of: shard).sentence, code: .scriptsWait))
      }
      guard shell.canSendRequest else { return }
      gather(.rathena(.request(topic: .scriptWaits, written(8) { $0.u64(shard.rawValue) } + report.bytes)))
    case .rathena(.bridge(.request(.scriptWaits, let host, let bytes))) where host != identity.host:
      let shard: ShardID? = try? Array(bytes.prefix(8)).decoded { reader throws(WireError) in try reader.shardID() }
      if let shard, let report = WaitReport(bytes.dropFirst(8)) { _ = note(report, of: shard, on: host) }
    default: break
    }
  }

  func tick(_ count: UInt64) {
    let now: UInt64 = loop.now.monotonic
    waits = waits.mapValues { $0.filter { $0.value.until > now } }.filter { !$0.value.isEmpty }
  }

  var warnings: [Warning] {
    let all = waits.flatMap { host, shards in shards.map { (host: host, shard: $0.key, wait: $0.value) } }
    return all.sorted { ($0.shard, $0.host) < ($1.shard, $1.host) }.prefix(StatusService.warningsOfAKind).map {
      Warning(fault($0.wait.subject, of: $0.shard), subject: hostName($0.host), since: $0.wait.since)
    }
  }

  private func fault(_ subject: String, of shard: ShardID) -> Fault {
    Fault(.scriptsWait, ["shard": name(of: shard), "subject": subject])
  }

  /// Returns whether the wait is new.
  private func note(_ report: WaitReport, of shard: ShardID, on host: HostID) -> Bool {
    let known: Wait? = waits[host]?[shard]
    guard known != nil || waits[host]?.count ?? 0 < ScriptWaitService.limit else { return false }
    waits[host, default: [:]][shard] = Wait(
      subject: report.subject, since: known?.since ?? Timestamp(nanoseconds: loop.now.wall),
      until: loop.now.monotonic &+ ScriptWaitService.life)
    return known == nil
  }
}
