import Control
import KeyStore

/// A configuration that holds game settings next to a host's addresses and passwords. Hosts compare it setting by
/// setting, whichever imported file a line is in.
struct MixedSettings {
  enum Kind: String, CaseIterable {
    case map = "conf/map_athena.conf"
    case inter = "conf/inter_athena.conf"
  }

  /// Set by the node, or relevant to the console only. The world lists the maps itself.
  private static let localMapKeys: Set<String> = [
    "map", "delmap", "userid", "autosave_time", "minsave_time", "use_grf", "timestamp_format",
    "stdout_with_ansisequence",
  ]
  /// Table names and settings of the other servers.
  private static let localInterKeys: Set<String> = ["party_share_level", "guild_storage_log", "guild_emblems"]
  private static let localInterPrefixes: [String] = [
    "login_", "ipban_", "char_server_", "map_server_", "web_", "log_", "inter_", "mysql_",
  ]

  let kind: Kind
  /// The file that the map-server opens first.
  let file: String
  /// `nil` if the tree lacks the file.
  let configuration: ServerConfiguration?

  init(_ kind: Kind, of root: String, interConfiguration: String) throws(Fault) {
    self.kind = kind
    file = kind == .inter ? try ServerConfiguration.interFile(interConfiguration) : kind.rawValue
    configuration =
      PrivateFile.exists(TreePath.resolved(file, in: root))
      ? try ServerConfiguration(file, of: root, dialect: kind == .map ? .map : .plain) : nil
  }

  /// The lines that affect the game, in reading order.
  var gameLines: [ServerConfiguration.Line] { configuration?.lines.filter(affectsGame) ?? [] }

  /// The scripts that `npc` and `delnpc` lines leave, in loading order.
  var scripts: [String] {
    var positions: [String: Int] = [:]
    for (position, line) in gameLines.enumerated() where line.key.hasSuffix("npc") {
      switch (line.key, line.value.lowercased()) {
      case ("npc", "clear"), ("delnpc", "all"): positions = [:]
      case ("npc", _) where positions[line.value] == nil: positions[line.value] = position
      case ("delnpc", _): positions[line.value] = nil
      default: break
      }
    }
    return positions.sorted { $0.value < $1.value }.map { TreePath.normalized($0.key) }
  }

  /// The effective value of each game setting.
  var values: [String: [UInt8]] {
    var values: [String: [UInt8]] = [:]
    for line in gameLines where line.key != "npc" && line.key != "delnpc" {
      values[line.key] = line.bytes
      // A later line without the prefix applies to both modes.
      values[ServerConfiguration.renewalPrefix + line.key] = nil
    }
    let scripts = scripts
    if !scripts.isEmpty { values["npc"] = Array(scripts.joined(separator: "\n").utf8) }
    return values
  }

  private func affectsGame(_ line: ServerConfiguration.Line) -> Bool {
    let key = line.unprefixedKey
    switch kind {
    case .map:
      if MixedSettings.localMapKeys.contains(key) || key.hasPrefix("console") { return false }
    case .inter:
      if key == "use_sql_db" || StaticTables.keys.contains(key) { return true }
      if MixedSettings.localInterKeys.contains(key) || MixedSettings.localInterPrefixes.contains(where: key.hasPrefix)
        || ["_db", "_table", "_configs"].contains(where: key.hasSuffix)
      {
        return false
      }
    }
    // rAthena ignores keys with other characters, such as indented lines and `#` comments.
    return !line.isManaged && Quoting.isPlain(key, or: "_-.") && !PrivateSettings.isPrivate(key: key, value: line.value)
  }
}
