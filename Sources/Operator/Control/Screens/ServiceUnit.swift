/// The unit with which systemd runs a node from the machine's boot on.
package enum ServiceUnit {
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
      StartLimitIntervalSec=120
      StartLimitBurst=6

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
      # 5: its key is in use elsewhere. 77: others may read its keys. 78: its configuration has errors.
      RestartPreventExitStatus=5 77 78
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

  /// `%` begins a specifier everywhere, and `$` a variable in a command (systemd.service(5)).
  private static func escaped(_ text: String) -> String { text.replacing("%", with: "%%") }

  private static func quoted(_ word: String) -> String {
    let text = escaped(word).replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("$", with: "$$")
    return text.contains(" ") ? "\"\(text)\"" : text
  }
}
