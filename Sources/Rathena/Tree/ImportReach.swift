import Control
import KeyStore

/// Makes the mesh's lines in a file of `conf/import` take effect.
///
/// If the server does not import that file, or reads other values after it, a copy of the lines goes to a file of its
/// own, which the end of the server's main file imports. The operator's disabled lines stay disabled.
struct ImportReach {
  /// These keys add to each other.
  private static let listKeys: Set<String> = ["allow", "npc"]

  /// The import file, and the other files if they exist or are needed.
  private(set) var files: [ImportFile]

  /// The copy of a server's lines. `server` is `char`, `packet`, `inter` or `map`.
  static func copyPath(of server: String) -> String { "conf/import/mesh_\(server)_conf.txt" }

  init(_ file: ImportFile, server: String, dialect: ConfigurationDialect, of root: String) throws(Fault) {
    files = [file]
    let (mainPath, copyPath) = ("conf/\(server)_athena.conf", ImportReach.copyPath(of: server))
    let hasCopy = PrivateFile.exists("\(root)/\(copyPath)")
    guard PrivateFile.exists("\(root)/\(mainPath)"), hasCopy || !file.lines.isEmpty else { return }
    let configuration = try ServerConfiguration(mainPath, of: root, dialect: dialect)
    let keys = Set(file.lines.map { String($0.prefix { $0 != ":" }) }).subtracting(ImportReach.listKeys)
    func isOverridden(in lines: ArraySlice<ServerConfiguration.Line>) -> Bool {
      keys.contains { key in lines.last { $0.key == key }?.isManaged == false }
    }
    let end = configuration.end(of: file.path, in: root)
    if let end, isOverridden(in: configuration.lines[..<end]) { files[0].moveToEnd() }
    let isOutOfReach =
      end.map { configuration.lines[$0...].contains { !$0.isManaged && keys.contains($0.key) } } ?? true
    let needsCopy = isOutOfReach && !file.lines.isEmpty
    guard needsCopy || hasCopy else { return }
    var (copy, main) = (try ImportFile(copyPath, of: root), try ImportFile(mainPath, of: root))
    copy.replace(with: needsCopy ? file.lines : [])
    main.set("import", needsCopy ? copyPath : nil)
    if needsCopy, isOverridden(in: configuration.lines[...]) { main.moveToEnd() }
    files += [copy, main]
  }
}
