package import Configuration
package import Control
import KeyStore
package import RathenaProtocol

/// Checks home's tree again whenever a file has changed that its servers read at their next start or build.
package struct TreeWatch: Sendable {
  private static let folders: [String] = ["conf", "conf/import", "src/custom"]

  /// What `rathena check` refuses, and the loss of the extension's sources.
  package private(set) var failures: [Finding] = []
  package private(set) var subnets: [SubnetLine] = []
  private let check: TreeCheck
  private var changeTimes: [String: Double]?

  package init(of root: String, _ settings: Settings) {
    check = TreeCheck(root: root, machine: .home, bridge: nil, settings: settings)
  }

  /// It blocks.
  package func refreshed() -> TreeWatch {
    let tree = SourceTree(root: check.root)
    var times: [String: Double] = [:]
    for path in TreeWatch.folders.flatMap(tree.entries) + ["map-server"] { times[path] = tree.modified(path) }
    guard times != changeTimes else { return self }
    var watch = self
    watch.changeTimes = times
    watch.subnets = (try? ServerConfiguration(SubnetEdit.file, of: check.root, dialect: .plain))?.subnets ?? []
    // Without a password file the tree was never prepared for the mesh.
    guard !check.settings.bridge.passwordFile.isEmpty else { return watch }
    watch.failures = check.findings(names).filter { $0.status == .fail }
    watch.failures += check.findings([.extension]).filter { $0.status == .fail || ExtensionCheck.losesExtension(check) }
    return watch
  }

  /// The others need a compiler or the database, or do not depend on the files.
  private var names: [TreeCheckName] {
    let isCharServerHere = AddressScope(check.settings.bridge.charServer.host) == .loopback
    return LostSettings.checks(check.settings) + (isCharServerHere ? [.address] : [])
  }
}
