import Configuration
import Control
import EventLoop
import Glibc
import Gossip
import Logging
import NodeRuntime
import Wire

/// At home, runs the program of `home.hook` whenever home or the living login doors have changed.
final class HomeHook {
  /// Seconds: for one run, and before a failed one is repeated.
  private static let (runLimit, retryPause): (UInt64, UInt64) = (60, 30)

  private unowned let shell: Shell
  private var child: Child?
  private var reported: [String] = []
  /// Of the present run, or of the pause.
  private var endsAt: UInt64 = 0

  init(_ shell: Shell) { self.shell = shell }

  /// Once a second.
  func report(_ status: HomeStatus) {
    let (program, now) = (shell.settings.home.hook, shell.loop.now.monotonic)
    if let child, now >= endsAt { kill(-child.processID, SIGKILL) }
    guard !program.isEmpty, child == nil, now >= endsAt, let home = status.primary else { return }
    let living = status.hosts.filter { $0.role != .away }.compactMap { address(of: $0.host) }
    let variables = [
      "MESH_HOME=\(home.shown)", "MESH_HOME_ADDRESS=\(address(of: home) ?? "")", "MESH_HOME_TERM=\(status.term)",
      "MESH_LOGIN_ADDRESSES=\(living.joined(separator: " "))",
    ]
    guard variables != reported else { return }
    (reported, endsAt) = (variables, now + Nanoseconds.seconds(HomeHook.runLimit))
    var plan = ChildPlan("/usr/bin/env", variables + [program.hasPrefix("/") ? program : "./" + program])
    plan.directory = shell.settings.servedTree
    do throws(UVError) {
      child = try shell.loop.spawn(plan) { [weak self] _, exit in
        self?.ended(problem: exit == .code(0) ? nil : "has failed (\(exit))")
      }
    } catch {
      ended(problem: "cannot be started: \(error.message)")
    }
  }

  func stop() { child.take()?.close() }

  private func address(of host: HostName) -> String? {
    let id = HostID(host.id)
    return (id == shell.identity.host ? shell.ownAddress : shell.memberViews.first { $0.host == id }?.endpoint)?
      .addressText
  }

  private func ended(problem: String?) {
    (child, endsAt) = (nil, 0)
    guard let problem else { return }
    (reported, endsAt) = ([], shell.loop.now.monotonic + Nanoseconds.seconds(HomeHook.retryPause))
    shell.tell(
      Announcement(
        name: EventName(rawValue: "home.hook"), level: .warning, subject: shell.identity.host,
        text: "the program of home.hook \(problem); it runs again in \(HomeHook.retryPause) s"))
  }
}
