import Control
import Glibc
import KeyStore

extension HomeReply {
  /// - Parameter host: a name or an id.
  func hasHome(at host: String) -> Bool {
    home?.primary.map { $0.name == host || $0.id == host } == true
      && home?.hosts.contains { $0.role == .replica } == true
  }
}

extension Console {
  /// For a command that needs home: on another home candidate, it first moves home here. Elsewhere it does nothing.
  func bringHome(_ order: OrderOptions, command: String) throws(Fault) {
    let status: StatusReply = try connect().ask(StatusRequest())
    guard let home = status.home, let primary = home.primary, primary.id != status.own.id,
      home.hosts.contains(where: { $0.host.id == status.own.id })
    else { return }
    let plan: String = "First, home moves from \(primary.shown) to this host. Logins wait for some seconds."
    guard try order.confirm(plan, command: command, self) else { return }
    try moveHome(to: status.own.id)
    // The bridge follows the database.
    _ = Polling.wait(upTo: .seconds(60), every: .milliseconds(200)) { (try? homeStatus())?.isServing == true }
  }

  func moveHome(to host: String) throws(Fault) {
    showIfSlow("moving home")
    var reply: HomeReply = try beginMove(to: host)
    let isMoved = Polling.wait(upTo: .seconds(60), every: .milliseconds(200)) {
      reply = (try? homeStatus()) ?? reply
      return reply.hasHome(at: host)
    }
    guard isMoved else {
      throw Fault(
        .failoverBlocked, ["reason": "the move has not ended within a minute"], evidence: reply.warnings.map(\.sentence)
      )
    }
  }

  /// A candidate that has just returned replicates before it has caught up, and home refuses the move until then.
  private func beginMove(to host: String) throws(Fault) -> HomeReply {
    let end: ContinuousClock.Instant = .now + .seconds(90)
    while true {
      do throws(Fault) {
        return try connect().ask(HomeMoveRequest(to: host))
      } catch {
        let status: HomeReply = try homeStatus()
        let target: HomeStatus.Host? = status.home?.hosts.first { $0.host.name == host || $0.host.id == host }
        guard error.code == ErrorCode.failoverBlocked.rawValue, status.home?.primary != nil, let target,
          target.role == .replica, target.canServe, ContinuousClock.now < end
        else { throw error }
        sleep(1)
      }
    }
  }
}
