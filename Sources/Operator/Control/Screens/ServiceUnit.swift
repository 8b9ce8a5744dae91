import FoundationEssentials

/// The units with which systemd runs a node and its companions from the machine's boot on.
package enum ServiceUnit {
  /// What the Debian package can start beside a node.
  package enum Companion: String, CaseIterable, Sendable {
    /// A single home's login-server, char-server and web-server.
    case rathena
    case dashboard
  }

  /// Paths are whole.
  ///
  /// - Parameters:
  ///   - folder: where the node is started: its configuration and its data stand there.
  ///   - programs: `bin`, with `mesh-node` and `mesh-ctl`.
  ///   - options: what both are given, such as `--dir`.
  package static func text(user: String, folder: String, programs: String, options: [String]) -> String {
    func command(_ program: String, _ words: String...) -> String {
      ([programs + "/" + program] + words + options).map(quoted).joined(separator: " ")
    }
    return """
      [Unit]
      Description=athena-mesh node
      Wants=network-online.target
      After=network-online.target mariadb.service mysql.service
      StartLimitIntervalSec=0

      [Service]
      Type=notify
      User=\(user)
      WorkingDirectory=\(escaped(folder))
      ExecStart=\(command("mesh-node"))
      ExecReload=\(command("mesh-ctl", "reload"))
      # The node is told alone: it brings players and maps to other hosts before it ends its map-servers.
      KillMode=mixed
      # When the kernel kills a map-server for lack of memory, the node keeps running and restarts it.
      OOMPolicy=continue
      TimeoutStopSec=120
      Restart=on-failure
      RestartSec=1
      # 5: its key is in use elsewhere, or its folder is a copy. Each further start could harm the original.
      RestartPreventExitStatus=5
      WatchdogSec=30
      LimitNOFILE=65536
      LimitMEMLOCK=64M
      # A standby loads at a low priority, and then returns to the ordinary one.
      LimitNICE=20
      NoNewPrivileges=yes
      CapabilityBoundingSet=
      PrivateDevices=yes
      PrivateTmp=yes
      ProtectSystem=full
      ProtectKernelTunables=yes
      ProtectKernelModules=yes
      ProtectKernelLogs=yes
      ProtectControlGroups=yes
      ProtectClock=yes
      ProtectHostname=yes
      RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
      RestrictNamespaces=yes
      RestrictSUIDSGID=yes
      RestrictRealtime=yes
      LockPersonality=yes
      SystemCallArchitectures=native

      [Install]
      WantedBy=multi-user.target

      """
  }

  /// The transient unit in which `mesh-ctl rathena start` runs one of rAthena's servers.
  package static func name(ofServer server: String, game: String?) -> String {
    "mesh-\(Companion.rathena)-\(server)\(game.map { "-" + $0 } ?? "").service"
  }

  package static func text(of companion: Companion, user: String, folder: String, programs: String, game: String?)
    -> String
  {
    func command(_ words: String...) -> String {
      ([programs + "/mesh-ctl"] + words + ["--dir", folder]).map(quoted).joined(separator: " ")
    }
    func unit(_ server: String) -> String { name(ofServer: server + "-server", game: game) }
    let sections: String =
      switch companion {
      case .rathena:
        """
        Description=rAthena's login-server, char-server and web-server
        Wants=network-online.target
        After=network-online.target mariadb.service mysql.service

        [Service]
        Type=oneshot
        RemainAfterExit=yes
        ExecStart=\(command("rathena", "start"))
        # Each running server has a transient unit. A dependency would keep that loaded, and so prevent its next start.
        # The login-server is last, because it writes the char-server's `##` variables.
        ExecStop=-systemctl stop \(unit("char")) \(unit("web"))
        ExecStop=-systemctl stop \(unit("login"))
        # At a shutdown, the servers first wait up to 120 s for the node's last saves.
        TimeoutStopSec=240
        """
      case .dashboard:
        """
        Description=athena-mesh dashboard

        [Service]
        User=\(user)
        WorkingDirectory=\(escaped(folder))
        Environment=PORT=8700
        ExecStart=\(command("dashboard")) --listen 127.0.0.1:${PORT} $OPTIONS
        NoNewPrivileges=yes
        CapabilityBoundingSet=
        PrivateDevices=yes
        ProtectSystem=full
        """
      }
    return """
      [Unit]
      \(sections)
      Restart=on-failure
      RestartSec=10

      [Install]
      WantedBy=multi-user.target

      """
  }

  /// The setting that gives a process this text as its input.
  package static func inputData(_ text: String) -> String {
    "StandardInputData=" + Data(text.utf8).base64EncodedString()
  }

  /// `%` begins a specifier everywhere, and `$` a variable in a command (systemd.service(5)).
  private static func escaped(_ text: String) -> String { text.replacing("%", with: "%%") }

  private static func quoted(_ word: String) -> String {
    let text = escaped(word).replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("$", with: "$$")
    return text.contains(" ") ? "\"\(text)\"" : text
  }
}
