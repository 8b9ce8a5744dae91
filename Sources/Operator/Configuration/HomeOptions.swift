/// `p2p_settings.home`: failover of home.
package struct HomeOptions: Sendable {
  /// Empty: this host takes no part.
  package var rathenaDirectory: String = ""
  package var firstPort: Int = 16_990
  package var hook: String = ""

  package init() {}

  package var isEnabled: Bool { !rathenaDirectory.isEmpty }
  package var ports: HomePorts { HomePorts(first: UInt16(firstPort)) }

  package static func servedTree(inDataFolder folder: String) -> String { folder + "/home/served" }
}

/// The ports on 127.0.0.1 that a home host uses. They are the same on all three hosts, which share rAthena's settings.
package struct HomePorts: Sendable {
  package static let count: Int = 7

  /// This host's MariaDB server.
  package let database: UInt16

  package init(first: UInt16) { database = first }

  /// Leads to the primary.
  package var sqlDoor: UInt16 { database + 1 }
  /// Lead to the char-server: for the bridge, and for the char door's clients.
  package var bridgeLink: UInt16 { database + 2 }
  package var charClients: UInt16 { database + 3 }
  /// Where these servers listen instead of their public ports.
  package var loginServer: UInt16 { database + 4 }
  package var webServer: UInt16 { database + 5 }
  /// Leads to the database from which this host replicates.
  package var source: UInt16 { database + 6 }
}

extension Settings {
  /// The tree with rAthena's login-server, char-server and database settings. Empty on a host without a tree.
  package var operatorTree: String { home.isEnabled ? home.rathenaDirectory : supervisor.rathenaDirectory }
  /// The tree that home's servers run from. With failover it is a private copy, and `operatorTree` may be outdated.
  package var servedTree: String {
    home.isEnabled ? HomeOptions.servedTree(inDataFolder: node.dataDirectory) : operatorTree
  }
  /// The operator's tree is complete, and not one that this host has received.
  package var hasOperatorTree: Bool { home.isEnabled || !operatorTree.isEmpty && supervisor.receives != .everything }
}
