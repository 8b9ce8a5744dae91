package import Control
package import KeyStore
import RathenaTree

/// Runs a single home's rAthena servers as transient systemd units. A server that crashes is started again, and one that
/// is stopped stays down.
package struct ServerUnits {
  static let prefix: String = "mesh-\(ServiceUnit.Companion.rathena)"

  private let game: GameFolder

  package init(_ game: GameFolder) { self.game = game }

  /// Nil unless `setup` has taken over the start at boot.
  package init?(ifEnabledFor game: GameFolder) {
    let link: String = "/etc/systemd/system/multi-user.target.wants/" + game.unit(of: .rathena)
    guard game.isPackaged, NodeService.hasSystemd, Account.startedAsRoot, PrivateFile.exists(link) else { return nil }
    self.game = game
  }

  private func unit(of server: GameServers.Server) -> String {
    ServiceUnit.name(ofServer: server.rawValue, game: game.name)
  }

  /// Call this once the servers run. systemd stops them with `mesh-rathena` only while that unit is active.
  package func activateCommonUnit() throws(Fault) {
    // The unit runs `mesh-ctl rathena start`, which may be the caller. A stop that is under way must win.
    try NodeService.systemctl(["start", "--no-block", "--job-mode=fail", game.unit(of: .rathena)])
  }

  func start(_ server: GameServers.Server, _ words: [String], in root: String, log: String) throws(Fault) {
    cancel(server)
    // The shell opens the log as the tree's owner, who decides what its path leads to. It reads this line as its
    // input, because a reload of systemd 252 garbles `$` in the arguments of a transient unit.
    let line: String = "exec \(words.map(Quoting.shell).joined(separator: " ")) </dev/null >>\(Quoting.shell(log)) 2>&1"
    let properties: [String] = [
      "StandardInput=data", ServiceUnit.inputData(line),
      "Restart=on-failure", "RestartSec=5", "StartLimitIntervalSec=0", "LimitNOFILE=65536", "TimeoutStopSec=120",
      // At a shutdown, the servers must still take and write the node's last saves.
      "Before=" + game.unit, "After=network.target mariadb.service mysql.service",
    ]
    let options: [String] =
      ["--quiet", "--collect", "--unit=" + unit(of: server), "--working-directory=" + root]
      + ["--uid=\(try Account(ownerOf: root).user)", "--description=rAthena's " + server.rawValue]
      + properties.map { "--property=" + $0 }
    try Account.root.run { () throws(Fault) in
      try Subprocess(["systemd-run"] + options + ["/bin/sh"], output: .standardError)
        .finish(within: .seconds(120))
    }
  }

  /// Keeps a server that has crashed, also while it stopped, from coming back. Mostly there is no such unit.
  func cancel(_ server: GameServers.Server) {
    _ = try? Account.root.run { () throws(Fault) in
      try Subprocess(["systemctl", "stop", unit(of: server)], output: .log("/dev/null")).finish(within: .seconds(150))
    }
  }
}
