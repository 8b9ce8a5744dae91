package import Control

/// How well map-servers are confined on this host.
package enum SandboxStatus: Hashable, Sendable {
  case active(landlock: Int)
  /// A map-server needs a Unix socket, and this kernel cannot limit it to that one.
  case socketsOpen(landlock: Int)
  case unavailable(reason: String)
  /// The operator's own `map-server` is a script whose needs are unknown.
  case customWrapper
  case off

  package var isComplete: Bool { if case .active = self { true } else { false } }

  package var sentence: String {
    switch self {
    case .active(let version): "map-servers run in a sandbox (Landlock \(version))"
    case .socketsOpen(let version):
      "sandboxed map-servers can connect to any Unix socket of this user, because they need one and Landlock "
        + "\(version) cannot restrict them"
    case .unavailable(let reason): "the map-server sandbox is unavailable (\(reason))"
    case .customWrapper: "map-servers run without a sandbox, because `map-server` is a script that may need other files"
    case .off: "the map-server sandbox is switched off"
    }
  }

  /// `nil` if there is nothing to improve.
  package var remedy: String? {
    switch self {
    case .active: nil
    case .socketsOpen:
      "Set map_server_ip and log_db_ip to 127.0.0.1 instead of localhost and leave supervisor.sandbox_sockets empty, or "
        + "use a kernel with Landlock 9."
    case .unavailable:
      "Install mesh-sandbox beside mesh-node and use Linux 5.13 or later with `landlock` in /sys/kernel/security/lsm "
        + "(boot option lsm=). A container must allow the landlock_* system calls. Then restart the node."
    case .customWrapper:
      "List the script's files in supervisor.sandbox_read and sandbox_write, set supervisor.sandbox to required, and "
        + "restart the node."
    case .off: "Set supervisor.sandbox to wanted and restart the node."
    }
  }

  /// - Parameters:
  ///   - isRequired: map-servers do not start without a complete sandbox.
  ///   - isBarred: this volunteer's host starts none.
  package func finding(isRequired: Bool, isBarred: Bool = false) -> Finding {
    guard let remedy else { return Finding(.sandbox, .ok, sentence) }
    let effect: [String] =
      switch self {
      case _ where isRequired: ["No map-server starts, because supervisor.sandbox is required."]
      case _ where isBarred: ["This host keeps only replicas, and starts no map-server."]
      case .unavailable, .customWrapper, .off: ["Map-servers can read this node's keys and this user's files."]
      case .active, .socketsOpen: []
      }
    return Finding(
      .sandbox, isRequired ? .fail : .warn, sentence, evidence: effect + [remedy],
      fix: "mesh-ctl explain p2p_settings.supervisor.sandbox")
  }
}
