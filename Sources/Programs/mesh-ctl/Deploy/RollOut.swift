import Control
import Glibc

/// Follows the hosts until they serve a world.
struct RollOut {
  /// A report may still be about the previous world.
  private static let problemPatience: Duration = .seconds(5)
  /// A bridge pauses while its replicas answer late, which a deploy's loading map-servers can cause on small hosts.
  /// During a longer pause, the hosts' reports could expire, and those hosts would not be awaited.
  private static let pausePatience: Duration = .seconds(5)
  /// Without any progress. A map-server may load for minutes.
  private static let stallPatience: Duration = .seconds(600)

  let world: UInt64
  let release: UInt64
  let console: Console

  /// Returns the number of hosts that serve the world.
  func wait() throws(Fault) -> (hosts: Int, notes: [String]) {
    var troubled: [String: ContinuousClock.Instant] = [:]
    var last = (text: "", changedAt: ContinuousClock.now, shown: "", shownAt: ContinuousClock.now)
    while true {
      let reply: GameFilesReply = try askServingBridge()
      let followed = reply.hosts.enumerated().filter { $0 == 0 || $1.receives || $1.world >= world }.map(\.element)
      let behind = followed.filter { $0.world < world || $0.receives && $0.release < release || $0.outdatedServers > 0 }
      guard !behind.isEmpty else {
        let others = reply.hosts.filter { !followed.contains($0) }.map {
          "warning: \($0.host.shown) needs the files by hand, because its supervisor.receive is `nothing`"
        }
        return (followed.count, others)
      }
      let now = ContinuousClock.now
      for host in behind {
        // With failover, home receives its files like other hosts, and its tree differs until they are installed.
        let problem = host == reply.hosts[0] && !host.receives ? try ownObstacle() : host.problem
        troubled[host.host.id] = problem == nil ? nil : troubled[host.host.id] ?? now
        if let problem, let since = troubled[host.host.id], now - since >= RollOut.problemPatience {
          throw failure("\(host.host.shown) cannot follow", evidence: [problem.printable(limit: 400)])
        }
      }
      let text =
        "\(followed.count - behind.count) of \(Plural.of(followed.count, "host")) done; "
        + behind.prefix(3).map { "\($0.host.shown): \(RollOut.state(of: $0, world: world))" }.joined(separator: "; ")
      if text != last.text { (last.text, last.changedAt) = (text, now) }
      guard now - last.changedAt < RollOut.stallPatience else {
        throw failure("the hosts make no progress", evidence: [text])
      }
      if text != last.shown, now - last.shownAt >= .seconds(2) {
        (last.shown, last.shownAt) = (text, now)
        console.say(text + " ...")
      }
      usleep(50_000)
    }
  }

  /// Only the serving bridge has the hosts' reports.
  private func askServingBridge() throws(Fault) -> GameFilesReply {
    let deadline: ContinuousClock.Instant = .now + RollOut.pausePatience
    while true {
      let reply: GameFilesReply = try console.connect().ask(GameFilesRequest())
      if reply.isSource { return reply }
      guard ContinuousClock.now < deadline else { throw failure("home is no longer the serving bridge") }
      usleep(50_000)
    }
  }

  private func ownObstacle() throws(Fault) -> String? {
    let worlds: WorldReply = try console.connect().ask(WorldRequest())
    return worlds.versions.first?.waits
  }

  private func failure(_ reason: String, evidence: [String] = []) -> Fault {
    Fault(.rollOutFailed, ["version": "\(world)", "reason": reason], evidence: evidence)
  }

  static func state(of host: GameFilesReply.Host, world: UInt64) -> String {
    if let exclusion = host.exclusion { return "keeps only replicas: " + exclusion.printable(limit: 300) }
    if let problem = host.problem { return problem.printable(limit: 300) }
    if host.wantedBytes > 0 {
      return "fetched \(Figures.bytes(host.fetchedBytes)) of \(Figures.bytes(host.wantedBytes))"
    }
    if host.world < world { return host.receives ? "preparing" : "waiting for a matching tree" }
    return host.outdatedServers > 0 ? "\(Plural.of(host.outdatedServers, "map-server")) to update" : "up to date"
  }

  static func showStatus(_ console: Console) throws(Fault) -> ExitCode {
    let reply: GameFilesReply = try console.connect().ask(GameFilesRequest())
    let newest = reply.hosts.map(\.world).max() ?? 0
    let rows = reply.hosts.map { [$0.host.shown, "version \($0.world)", state(of: $0, world: newest)] }
    let width = rows.map { $0[0].count }.max() ?? 0
    let text = rows.map { $0[0] + String(repeating: " ", count: width - $0[0].count) + "  \($0[1]), \($0[2])\n" }
      .joined()
    console.show(reply, text: text, plain: rows.map { $0.joined(separator: "\t") + "\n" }.joined(), verdict: text)
    return reply.hosts.contains { $0.problem != nil } ? .degraded : .ok
  }
}
