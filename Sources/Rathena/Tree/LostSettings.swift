package import Configuration
package import Control

/// Finds the mesh's settings that an update has taken out of home's tree.
package struct LostSettings {
  private let root: String
  private let settings: Settings

  package init(of root: String, _ settings: Settings) { (self.root, self.settings) = (root, settings) }

  static func checks(_ settings: Settings) -> [TreeCheckName] {
    // With failover, the node gives the char-server its addresses.
    [.password, .sockets, .subnet] + (settings.home.isEnabled ? [] : [.bridge])
  }

  /// About login-server and char-server. They read the tree at their next start, with or without a deploy.
  package var warnings: [String] {
    failures(LostSettings.checks(settings), in: root).map { $0.sentence + ($0.fix.map { ". To fix it:  " + $0 } ?? "") }
  }

  /// About the map-servers.
  ///
  /// - Parameter deployed: the root of the copy from which they run now.
  package func refusal(comparedWith deployed: String) throws(Fault) -> Fault? {
    let inter: String = try ServerConfiguration.interFile(settings.supervisor.interConfiguration)
    var lost: [String] = []
    for (file, dialect) in [("conf/map_athena.conf", ConfigurationDialect.map), (inter, .plain)] {
      guard let old = try? ServerConfiguration(file, of: deployed, dialect: dialect) else { continue }
      let new = try ServerConfiguration(file, of: root, dialect: dialect)
      // The node sets `map_ip` itself.
      for line in old.lines where line.isManaged && line.key != "map_ip" {
        func applies(in configuration: ServerConfiguration) -> Bool {
          configuration.all(line.key).suffix(line.key == "npc" ? .max : 1).contains {
            $0.isManaged || $0.value == line.value
          }
        }
        // Without the value, which may be a password.
        if applies(in: old), !applies(in: new) { lost.append("\(line.place)  \(line.key)".printable(limit: 300)) }
      }
    }
    let copy: String = "The running map-servers' settings are in \(deployed)/conf. Copy the missing lines from there."
    guard lost.isEmpty else {
      return Fault(.settingsLost, ["reason": "these lines of the mesh no longer apply"], evidence: lost, notes: [copy])
    }
    guard let failure = failures([.sockets], in: root).first, failures([.sockets], in: deployed).isEmpty else {
      return nil
    }
    return Fault(
      .settingsLost, ["reason": failure.sentence], evidence: failure.evidence,
      notes: [failure.fix.map { "To fix it:  " + $0 } ?? copy])
  }

  private func failures(_ names: [TreeCheckName], in root: String) -> [Finding] {
    TreeCheck(root: root, machine: .home, bridge: nil, settings: settings).findings(names).filter { $0.status == .fail }
  }
}
