import Configuration
package import Control
package import Wire

/// What the three home hosts have in common. `mesh-ctl home enable` makes it, and home's node hands it to the other two.
package struct HomeCharter: Codable, Hashable, Sendable {
  package static let sizeLimit: Int = 128 << 10
  /// In the certificate of a home host.
  package static let roles: Roles = [.bridge, .home]
  /// What `home enable` adds to the first home's settings, and a single home does not have.
  package static let firstHomeKeys: [String] = ["home.", "supervisor.receive", "supervisor.database_port"]
  /// The settings that only home hosts have.
  package static let homeSections: [String] = ["bridge.", "firewall.", "home."]
  /// What a charter carries: those, and the ones that `deploy` and `invite` sign.
  package static let sections: [String] =
    homeSections + ["host_requirements.", "map_settings.", "security.certificate_lifetime"]

  package var format: Int = 1
  /// Of the replicated database. A host discards the copy of another one.
  package var database: UInt64
  /// New with each change. Hosts with different stamps do not work together.
  package var stamp: UInt64
  package var hosts: [HostName]
  /// Of the mesh's accounts in the database.
  package var password: String
  /// Of the bridge's account at the char-server.
  package var linkPassword: String
  package var charPort: UInt16
  /// MariaDB's settings that were taken from the operator's server, as `--name=value`.
  package var serverOptions: [String]
  package var runsEvents: Bool
  /// For the other hosts' nodes, as `key=value`.
  package var settings: [String] = []

  package init(
    database: UInt64, stamp: UInt64, hosts: [HostName], password: String, linkPassword: String, charPort: UInt16,
    serverOptions: [String], runsEvents: Bool
  ) {
    (self.database, self.stamp, self.hosts, self.password) = (database, stamp, hosts, password)
    (self.linkPassword, self.charPort, self.serverOptions) = (linkPassword, charPort, serverOptions)
    self.runsEvents = runsEvents
  }

  /// Nil for a damaged charter, or one of a later release.
  package init?(_ bytes: [UInt8]) {
    guard bytes.count <= HomeCharter.sizeLimit, let charter = JSONLine.decode(HomeCharter.self, from: bytes),
      charter.isValid
    else { return nil }
    self = charter
  }

  package var bytes: [UInt8] { JSONLine.encode(self) }
  package var hostIDs: [HostID] { hosts.compactMap { HostID($0.id) } }

  /// For a node that does not run with these settings yet.
  package var firstPort: Int {
    settings.compactMap { Int($0.trimmingPrefix("home.first_port=")) }.first ?? HomeOptions().firstPort
  }

  /// The password goes into SQL and option files, and each setting becomes a line of a file.
  private var isValid: Bool {
    format == 1 && hosts.count == 3 && Set(hostIDs.map(ReplicaServer.id)).count == 3 && !password.isEmpty
      && password.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
      && serverOptions.allSatisfy { option in
        option == ReplicaServer.forcedCharacterSet
          || ReplicaServer.copiedVariables.contains { option.hasPrefix("--\($0)=") }
      }
      && settings.allSatisfy { line in
        HomeCharter.sections.contains(where: line.hasPrefix) && !line.utf8.contains { $0 < 0x20 }
      }
  }
}
