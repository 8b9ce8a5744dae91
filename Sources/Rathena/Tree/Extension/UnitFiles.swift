/// The sources in `src/map` that make rAthena's build compile the extension's units. Each includes one header.
enum UnitFiles {
  static let folder: String = "src/map"
  /// CMake looks for sources only when it configures, which it does again after a change to this file's time.
  static let cmakeList: String = "src/map/CMakeLists.txt"
  private static let pathPrefix: String = "src/map/athena_mesh_"
  private static let headerPrefix: String = "rathena/units/"
  private static let mark: String = "// athena-mesh extension:"

  /// By path in the tree.
  static func wanted(for sources: ExtensionSources) -> [String: [UInt8]] {
    var files: [String: [UInt8]] = [:]
    for header in sources.files.keys where header.hasPrefix(headerPrefix) && header.hasSuffix(".hpp") {
      let name = String(header.dropFirst(headerPrefix.count).dropLast(".hpp".count))
      // Another text would make every installed extension outdated.
      let text: String = """
        \(mark) written by `mesh-ctl rathena write --extension`. Do not edit.
        #if __has_include(<custom/mesh/\(header)>)
        #include <custom/mesh/\(header)>
        #endif

        """
      files["\(pathPrefix)\(name).cpp"] = Array(text.utf8)
    }
    return files
  }

  /// By path in the tree, without the operator's own files of such a name.
  static func installed(in root: String) -> [String: [UInt8]] {
    let tree = SourceTree(root: root)
    var files: [String: [UInt8]] = [:]
    for path in tree.entries(of: folder) where path.hasPrefix(pathPrefix) && path.hasSuffix(".cpp") {
      if let content = tree.bytes(path), content.contains(text: mark) { files[path] = content }
    }
    return files
  }
}
