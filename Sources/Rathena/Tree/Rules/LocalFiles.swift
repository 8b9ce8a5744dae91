package import Control
import KeyStore

/// What a map-server needs besides a release: settings with passwords and addresses, and rules that cannot be distributed.
package enum LocalFiles {
  /// Copies them to `folder + root`, which gives paths with `../` a place inside `folder`. `root` is absolute.
  package static func copy(of root: String, into folder: String, interConfiguration: String) throws(Fault) {
    func write(_ path: String, _ content: [UInt8]) throws(Fault) {
      let place = TreePath.normalized("\(root)/\(path)")
      if !place.hasPrefix("/../") { try TreeWriter.write(content, to: folder + place, mode: 0o600, isDurable: false) }
    }
    try TreeFiles.requireTree(root)
    try FolderWalk.read(["conf"], of: root, wants: { !$0.contains("/.") }, skipped: { _, _ in }, write)
    let rules = try RuleSet(of: root, interConfiguration: interConfiguration, referencesOnly: true)
    let packetFiles = (try? ServerConfiguration("conf/packet_athena.conf", of: root, dialect: .plain))?.files ?? []
    let listed: Set<String> = Set(rules.manifest.files)
    var paths = rules.referencedPaths.union(rules.files.keys).filter {
      !TreePath.isInside($0) || rules.isHostFile($0) || DataFiles.isSettings($0) && listed.contains($0)
    }
    paths.formUnion(packetFiles + (rules.map.configuration?.managedScripts ?? []))
    paths.formUnion(rules.manifest.privateFiles)
    for path in paths where !path.hasPrefix("/") {
      // A map-server could not read such a file in the tree either.
      if let content = try? TreePath.content(path, in: root) { try write(path, content) }
    }
  }
}
