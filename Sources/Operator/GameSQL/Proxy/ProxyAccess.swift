/// What makes one map-server use an SQL proxy.
package struct ProxyAccess {
  /// Connector/C 3.4 otherwise insists on TLS, also on loopback.
  package static let withoutTLS: String = "MARIADB_TLS_DISABLE_PEER_VERIFICATION=1"

  private let ports: ProxyPorts
  private let token: String

  package init(ports: ProxyPorts, token: String) { (self.ports, self.token) = (ports, token) }

  package var mysqlPort: UInt16 { ports.mysql }

  /// For the end of its inter configuration.
  package var interText: String {
    [("map_server", false), ("log_db", true)].map { prefix, isLog in
      """
      \(prefix)_ip: 127.0.0.1
      \(prefix)_port: \(ports.mysql)
      \(prefix)_id: \(ProxyUser.name(token: token, isLog: isLog))
      \(prefix)_pw: unused

      """
    }.joined()
  }

  package var environment: [String] {
    ["MESH_SQL=\(ports.scripts):\(token)", "MESH_SQL_MARKS=1", ProxyAccess.withoutTLS]
  }
}
