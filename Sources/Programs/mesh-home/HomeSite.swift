import Configuration
import Control
import HomeHost
import Wire

/// Where this host's files and ports are. All paths are absolute.
struct HomeSite: Sendable {
  let own: HostID
  let server: ReplicaServer
  let nodeFolder: String
  let keysFolder: String
  /// Empty if this host only replicates the database, and runs no game.
  let tree: String

  var isDatabaseOnly: Bool { tree.isEmpty }
  var folder: HomeFolder { server.folder }
  var ports: HomePorts { server.ports }
  var others: [HostID] { server.charter.hostIDs.filter { $0 != own } }
  /// The tree is the mesh's copy, and not one that the operator has made.
  var hasCopiedTree: Bool { tree == HomeFolder.copiedTree(inNodeFolder: nodeFolder) }

  func log(of server: String) -> String { "\(tree)/log/\(server).log" }
  func name(of host: HostID) -> String { server.charter.hosts.first { HostID($0.id) == host }?.shown ?? "\(host)" }
}
