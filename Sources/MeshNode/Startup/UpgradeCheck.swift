package import Configuration
package import Control
import GameFiles
import KeyStore
import RathenaTree

/// Keeps this release out of the data folder of a game without the extension, so that 0.4.0 can go on with it.
///
/// It applies only until a node has passed it. Later, a host whose map-server loses the extension starts no
/// map-servers, and stays a voter and a door. `packaging/upgrade.sh` makes the same check before an installation.
package struct UpgradeCheck {
  private let settings: Settings

  package init(_ settings: Settings) { self.settings = settings }

  private var dataFolder: String { settings.node.dataDirectory }
  private var markPath: String { dataFolder + "/upgrade-checked" }

  /// Changes nothing.
  package func run() throws(Fault) {
    let workspace: String = settings.supervisor.rathenaDirectory
    guard !workspace.isEmpty, !PrivateFile.exists(markPath), PrivateFile.exists(dataFolder + "/map-servers") else {
      return
    }
    // An unreadable or outdated program is reported when a map-server is started. A stopped game of an older release
    // needs its nodes to deploy a new one.
    func flaw(in root: String) -> String? {
      (try? BuiltProgram(root + "/map-server")).flatMap { $0.isOutdated ? nil : $0.flaw }
    }
    let root: String = DeployedTree.root(in: dataFolder, workspace: workspace) ?? workspace
    // Home needs its node to deploy a rebuilt program.
    guard let reason = flaw(in: root), flaw(in: workspace) != nil else { return }
    let program: String = workspace + "/map-server"
    let advice: String =
      settings.supervisor.receives == .everything
      ? "If home has done so while this host was away, delete \(program). This node then fetches the new one."
      : "If this host has a build of its own:  " + RequiredExtension(root: workspace).remedy
    throw Fault(
      .upgradeBlocked, ["reason": reason], at: program,
      notes: ["Put 0.4.0 back on this host. With it, run `sudo mesh-ctl setup --extension` at home.", advice])
  }

  /// Needs the lock of the data folder.
  package func notePassed() throws(Fault) {
    if !PrivateFile.exists(markPath) { try PrivateFile.replace(markPath, with: []) }
  }
}
