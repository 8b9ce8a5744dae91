package import Control
import Glibc
package import HostSetup
package import KeyStore
import RathenaTree
import SystemPackage

/// What `home enable` and `home undo` keep on disk until they have ended, for `home recover`. All methods block.
///
/// The node's configuration alone says whether the change has taken effect.
package struct HomeChange {
  private let folder: HomeFolder

  package init(_ folder: HomeFolder) { self.folder = folder }

  private var path: String { folder.path + "/change" }
  private var switchFile: String { path + "/switching" }

  package var isPending: Bool { PrivateFile.exists(path) }
  /// The database or rAthena's settings may contradict the configuration, so the node must not start.
  package var isSwitching: Bool { PrivateFile.exists(switchFile) }
  /// With the roles of a home host. The other two hosts get them if the change ends with failover on.
  package var certificates: PreparedRenewals { PreparedRenewals(NodeFolder(keys: path, data: path)) }

  /// Returns the lock's descriptor, or nil while another process changes home.
  package func lock() throws(Fault) -> Int32? {
    let file = folder.dataFolder + "/home-change.lock"
    let descriptor: Int32
    do { descriptor = try FileDescriptor.creating(file, .readWrite, .noFollow).rawValue } catch {
      throw .unwritable(file, error)
    }
    if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
    close(descriptor)
    return nil
  }

  package func begin() throws(Fault) {
    for made in [folder.path, path] {
      try PrivateFile.makeFolder(made)
      try PrivateFile.makeDurable(PrivateFile.folder(of: made))
    }
  }

  /// - Parameter servers: those to start if the switch ends with a single home.
  package func beginSwitch(servers: [GameServers.Server]) throws(Fault) {
    try PrivateFile.replace(switchFile, with: Array(servers.map { $0.rawValue + "\n" }.joined().utf8))
  }

  package func servers() throws(Fault) -> [GameServers.Server] {
    let text = try PrivateFile.read(switchFile, limit: 256) { String(decoding: $0, as: UTF8.self) } ?? ""
    return [.login, .char, .web].filter { text.contains($0.rawValue) }
  }

  package func endSwitch() throws(Fault) { try folder.run("rm -f change/switching && sync change") }
  package func end() throws(Fault) { try folder.run("rm -rf change && sync .") }

  /// For a node that starts after a power loss: runs `mesh-ctl home recover`, and returns when the node may go on.
  ///
  /// - Parameter options: those that name the node's folder and settings.
  package func recoverBeforeStart(options: [String]) throws(Fault) {
    guard isPending else { return }
    guard let descriptor = try lock() else {
      if isSwitching { throw Fault(.setupFailed, ["reason": "mesh-ctl is changing home, and will start the node"]) }
      return
    }
    close(descriptor)
    let words = [ProgramFolder.path + "/mesh-ctl", "home", "recover", "--caller=node"] + options
    let recovery = try Subprocess(words, output: .standardError)
    _ = Polling.wait(upTo: .seconds(600)) { !isSwitching || recovery.status != nil }
    if isSwitching { throw recovery.failure("has not recovered from an interrupted change of home") }
  }
}
