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
  /// The tree that people edit. Empty if this host only replicates the database, and runs no game.
  let workspace: String

  var isDatabaseOnly: Bool { workspace.isEmpty }
  /// The one that the servers run from.
  var tree: String { folder.servedTree }
  var trees: HomeTrees {
    HomeTrees(workspace: workspace, folder: folder, nodeFolder: nodeFolder, keysFolder: keysFolder)
  }
  var folder: HomeFolder { server.folder }
  var ports: HomePorts { server.ports }
  var others: [HostID] { server.charter.hostIDs.filter { $0 != own } }

  func log(of server: String) -> String { "\(workspace)/log/\(server).log" }
  func name(of host: HostID) -> String { server.charter.hosts.first { HostID($0.id) == host }?.shown ?? "\(host)" }
}
