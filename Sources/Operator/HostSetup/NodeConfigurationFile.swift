import Configuration
package import Control
import KeyStore
import RathenaTree

/// `setup.conf` in the node's folder: the settings that `setup` and `join` have chosen. The node's configuration imports
/// it, so the operator's own files keep their content.
package struct NodeConfigurationFile {
  private static let root: String = "p2p_settings."
  private static let heading: String =
    "// Written by `mesh-ctl setup` and `mesh-ctl join`. To override a setting, put it after the import of this file.\n"

  package let path: String
  private let directory: String
  /// The first file of the configuration in use.
  private let configuration: String?
  /// It was named with `--config`, or is in the node's folder.
  private let isExplicit: Bool
  private var values: [String: String] = [:]

  /// - Parameter directory: the node's folder, as an absolute path.
  package init(directory: String, configuration: String?, isNamed: Bool) throws(Fault) {
    self.directory = directory
    path = directory + "/setup.conf"
    self.configuration = try configuration.map(PrivateFile.whole)
    isExplicit = isNamed || PrivateFile.exists("\(directory)/\(NodeSetup.configurationName)")
    for (key, value) in try ownLines().compactMap(NodeConfigurationFile.setting) { set(key, value) }
  }

  private func ownLines() throws(Fault) -> [TypedLine] {
    TypedLine.all(in: Array(try NodeConfigurationFile.text(of: path).utf8)).filter { !$0.isBlank }
  }

  /// The value keeps its quotes.
  private static func setting(in line: TypedLine) -> (key: String, value: String)? {
    let key = line.text.prefix { !" \t:=".contains($0) }
    let rest = line.text[key.endIndex...].drop(while: \.isWhitespace)
    guard key.hasPrefix(root), rest.first == ":" || rest.first == "=" else { return nil }
    return (String(key), String(rest.dropFirst().drop { $0 == " " }))
  }

  /// - Parameter value: in the configuration's syntax.
  package mutating func set(_ key: String, _ value: String) {
    values[NodeConfigurationFile.root + key.trimmingPrefix(NodeConfigurationFile.root)] = value
  }

  package mutating func set(_ key: String, text: String) { set(key, NodeSetup.quoted(text)) }

  /// - Parameter prefix: a key, or a section with its dot.
  package mutating func remove(_ prefix: String) {
    values = values.filter { !$0.key.hasPrefix(NodeConfigurationFile.root + prefix) }
  }

  /// Switches off the bridge, the map-servers and their database.
  package mutating func removeGame() {
    set("bridge.enable", "no")
    // The next `setup` takes these from rAthena again.
    for key in ["map_door", "proxy", "time_zone"] { values[NodeConfigurationFile.root + "bridge." + key] = nil }
    set("supervisor.rathena_dir", text: "")
  }

  /// Keeps `--set key=value` options, which the node would otherwise lose at its next start.
  package mutating func keep(options: [String]) {
    for option in options {
      let parts = option.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      if parts.count == 2 { set(String(parts[0]), parts[1].isEmpty ? "\"\"" : String(parts[1])) }
    }
  }

  /// Leaves an unchanged file alone, because its time decides whether the node needs a restart.
  package func write() throws(Fault) {
    if let line = try ownLines().first(where: { NodeConfigurationFile.setting(in: $0) == nil }) {
      throw Fault(
        .cannotWrite, ["file": path, "reason": "line \(line.number) would be lost"], at: "\(path):\(line.number)",
        notes: ["Move your own settings to \(NodeSetup.configurationName), after the import of this file."])
    }
    try PrivateFile.makeFolder(directory)
    let text = NodeConfigurationFile.heading + values.sorted { $0.key < $1.key }.map { "\($0): \($1)\n" }.joined()
    if try text != NodeConfigurationFile.text(of: path) {
      try TreeWriter.write(Array(text.utf8), to: path, mode: 0o644)
    }
    let first = (isExplicit ? configuration : nil) ?? "\(directory)/\(NodeSetup.configurationName)"
    let line = "import: \(NodeSetup.quoted(path))"
    var content = try NodeConfigurationFile.text(of: first)
    let lines = TypedLine.all(in: Array(content.utf8))
    guard !lines.contains(where: { !$0.isBlank && $0.text.contains(line) }) else { return }
    if !isExplicit, let configuration { content += "import: \(NodeSetup.quoted(configuration))\n" }
    content += (content.isEmpty || content.hasSuffix("\n") ? "" : "\n") + line + "\n"
    try TreeWriter.write(Array(content.utf8), to: first, mode: 0o644)
  }

  /// Empty for a missing file.
  private static func text(of path: String) throws(Fault) -> String {
    switch SystemFiles().read(path, limit: 4 << 20) {
    case .found(_, let bytes): String(decoding: try SavedText.decoded(bytes, of: path), as: UTF8.self)
    case .missing: ""
    case .failed(let reason): throw Fault(.cannotRead, ["file": path, "reason": reason], at: path)
    }
  }
}
