import GameSQL

/// What makes one map-server use the node's SQL proxy.
struct ProxyAccess {
  let ports: ProxyPorts
  let token: String

  /// For the end of its inter configuration.
  var interText: String {
    [("map_server", false), ("log_db", true)].map { prefix, isLog in
      """
      \(prefix)_ip: 127.0.0.1
      \(prefix)_port: \(ports.mysql)
      \(prefix)_id: \(ProxyUser.name(token: token, isLog: isLog))
      \(prefix)_pw: unused

      """
    }.joined()
  }

  /// Connector/C 3.4 otherwise insists on TLS, also on loopback.
  var environment: [String] {
    ["MESH_SQL=\(ports.scripts):\(token)", "MESH_SQL_MARKS=1", "MARIADB_TLS_DISABLE_PEER_VERIFICATION=1"]
  }
}
