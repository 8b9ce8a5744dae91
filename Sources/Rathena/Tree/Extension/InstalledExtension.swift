import Control
import KeyStore
import WorldData

/// What a tree's `src/custom` holds of the extension.
struct InstalledExtension: Sendable {
  static let customFolder: String = "src/custom"
  static let folder: String = "src/custom/mesh"
  /// Lists the installed files with their checksums, which tells them from the operator's files and edits.
  static let manifestName: String = "installed.txt"

  enum Origin {
    case installed
    /// Installed, then changed by the operator.
    case edited
    case operators
  }

  /// The files of `folder`, without the manifest.
  private(set) var files: [String: [UInt8]] = [:]
  private(set) var manifest: [UInt8]?
  /// The files of `customFolder` that have a block or need one.
  private(set) var hooks: [String: HookFile] = [:]
  private(set) var adapter: AdapterFile = AdapterFile(content: [])
  private var checksums: [String: String] = [:]

  /// - Parameter hookNames: files to read even if they have no block.
  init(root: String, hookNames: Set<String>) throws(Fault) {
    try FolderWalk.read([InstalledExtension.folder], of: root, wants: { _ in true }) { path, content throws(Fault) in
      files[String(path.dropFirst(InstalledExtension.folder.count + 1))] = content
    }
    manifest = files.removeValue(forKey: InstalledExtension.manifestName)
    for line in HookFile.lines(of: (manifest ?? [])[...]) where !line.text.hasPrefix("#") {
      let fields = line.text.split(separator: " ", maxSplits: 1)
      if fields.count == 2 { checksums[String(fields[1])] = String(fields[0]) }
    }
    // Editors' backups and folders are not included by rAthena.
    let isHook: (String) -> Bool = { $0.hasSuffix(".inc") || $0.hasSuffix(".hpp") }
    try FolderWalk.read([InstalledExtension.customFolder], of: root, wants: isHook) { path, content throws(Fault) in
      let name = String(PrivateFile.name(of: path))
      if path == AdapterFile.path { adapter = AdapterFile(content: content) }
      guard hookNames.contains(name) || content.contains(text: "athena-mesh extension:") else { return }
      hooks[name] = try HookFile(content, at: "\(root)/\(path)")
    }
  }

  var isPresent: Bool { manifest != nil || hooks.values.contains { $0.block != nil } }

  /// - Parameter shipped: this release's version of the file. An interrupted installation has no manifest yet.
  func origin(of name: String, shipped: [UInt8]?) -> Origin {
    let checksum = files[name].map(InstalledExtension.checksum)
    if checksum == checksums[name] || checksum == shipped.map(InstalledExtension.checksum) { return .installed }
    return checksums[name] == nil ? .operators : .edited
  }

  static func manifest(of files: [String: [UInt8]], adapter: AdapterFile) -> [UInt8] {
    var lines = files.sorted { $0.key < $1.key }.map { "\(checksum($0.value)) \($0.key)\n" }
    // make does not watch this file, so an edit must make the installation outdated.
    if !adapter.content.isEmpty { lines.append("# \(checksum(adapter.content)) \(AdapterFile.path)\n") }
    return Array(("# Written by `mesh-ctl rathena write --extension`. Do not edit.\n" + lines.joined()).utf8)
  }

  /// Ignores line ends, which version control may convert.
  static func checksum(_ content: [UInt8]) -> String {
    String((RuleText.withUnixLineEnds(content) ?? content).withUnsafeBytes(TreeListing.check), radix: 16)
  }
}
