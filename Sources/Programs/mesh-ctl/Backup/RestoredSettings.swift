import Backups
import Configuration
import Control
import HomeHost
import HostSetup
import KeyStore
import RathenaTree

/// The earlier home's settings, as far as they fit this machine.
struct RestoredSettings {
  /// `setup` chooses these again, or they name the node's own folders.
  private static let renewed: Set<String> = [
    "node.data_dir", "node.keys_dir", "node.control_socket", "supervisor.rathena_dir", "bridge.enable",
    "bridge.passwd_file", "bridge.char_door", "bridge.map_door", "network.bootstrap_peers",
  ]
  private static let files: Set<String> = [
    "supervisor.inter_config", "bridge.log_config", "bridge.database_password_file",
  ]

  private var kept: [String: String] = [:]
  private(set) var warnings: [String] = []

  /// - Parameter own: this machine's settings. A value that they have already stays in the file that has set it.
  init(_ manifest: BackupManifest, besides own: Settings) {
    for (path, value) in manifest.settings.sorted(by: <) {
      let (key, text) = (String(path.trimmingPrefix("p2p_settings.")), String(value.filter { $0 != "\"" }))
      // `security_level` would change those of the section `security`.
      let isNeeded = Schema.setting(key)?.text(in: own) != value || key.hasPrefix("security.")
      guard isNeeded, !RestoredSettings.renewed.contains(key) else { continue }
      if manifest.hasFailover, HomeCharter.firstHomeKeys.contains(where: key.hasPrefix) { continue }
      if let reason = RestoredSettings.obstacle(to: key, text) {
        warnings.append("warning: left out the setting \(key): \(value), because \(reason)".printable(limit: 400))
      } else {
        kept[key] = value
      }
    }
    // Only the first home has this setting.
    if manifest.hasFailover, manifest.settings["p2p_settings.bridge.time_zone"] == nil {
      warnings.append(
        "note: the backup has the settings of \(manifest.host). If only your first host had a time zone or a proxy, "
          + "set it again, for example:  mesh-ctl setup --set bridge.time_zone=Europe/Berlin")
    }
  }

  /// The earlier home's public address.
  var address: String? { kept["network.advertise"]?.filter { $0 != "\"" } }

  /// Nil unless they differ from this node's.
  var ports: PortRange? {
    let ends = kept["network.port_range"]?.split { !$0.isNumber }.compactMap { UInt16($0) } ?? []
    return ends.count == 2 && ends[0] <= ends[1] ? PortRange(first: ends[0], last: ends[1]) : nil
  }

  /// `LocalNode` sets the ports.
  func apply(to configuration: inout NodeConfigurationFile) {
    for (key, value) in kept where key != "network.port_range" { configuration.set(key, value) }
  }

  private static func obstacle(to key: String, _ value: String) -> String? {
    if Schema.setting(key) == nil { return "this release does not know it" }
    if files.contains(key), !value.isEmpty, !PrivateFile.exists(value) { return "this machine has no such file" }
    if key == "network.listen", !["0.0.0.0", "::"].contains(value), !Reachability.isHere(value) {
      return "this machine has no such address"
    }
    return nil
  }
}
