package import Control
import WorldData

/// `conf/mesh_files.txt`: the files that a fork's map-server opens although no stock configuration leads to them.
///
/// It is one of the game's rules, so every host finds the same files without looking at its own program or sources.
/// A stock tree has none. All releases must read it alike; `TypedManifest` handles other spellings and mistakes.
package struct FileManifest: Equatable, Sendable {
  package static let path: String = "conf/mesh_files.txt"
  private static let header: String = """
    // Files of this map-server that the mesh gives to all hosts. `mesh-ctl` adds those that it finds.
    // `scripts` names a list of scripts, `file` any other file, and `private` a file that stays on this machine.

    """
  static let stockKey: String = "stock_scripts"

  /// Script lists that the program names.
  private(set) var lists: [String] = []
  private(set) var files: [String] = []
  private(set) var privateFiles: Set<String> = []
  private var named: Set<String> = []
  private(set) var loadsStockScripts: Bool = true
  /// Empty for a tree without the file.
  package private(set) var content: [UInt8]

  package init(of root: String) throws(Fault) {
    let content = try TreePath.content(FileManifest.path, in: root, limit: ServerConfiguration.sizeLimit) ?? []
    var (count, line): (Int, Int) = (0, 0)
    _ = ConfigurationDialect.map.pairs(in: content) { pair in
      (count, line) = (count + 1, pair.line)
      return count <= TreeListing.fileLimit
    }
    guard count <= TreeListing.fileLimit else {
      throw FileManifest.fault(
        line, "more than \(TreeListing.fileLimit) files are named", "A game cannot have so many.")
    }
    self.init(content)
  }

  package init(_ content: [UInt8]) {
    self.content = content
    read(content)
  }

  private mutating func read(_ lines: [UInt8]) {
    var isRepeated: Bool = false
    for pair in ConfigurationDialect.map.pairs(in: lines) {
      let path: String = TreePath.normalized(pair.text)
      switch pair.key {
      case "scripts": lists.append(path)
      case "file": files.append(path)
      case "private": privateFiles.insert(path)
      case FileManifest.stockKey:
        loadsStockScripts = ServerConfiguration.yesWords.contains(pair.text.lowercased())
        continue
      default: continue
      }
      if !named.insert(path).inserted { isRepeated = true }
    }
    if isRepeated { files.removeAll(where: privateFiles.contains) }
  }

  /// The script lists that a map-server of this mode loads, after those of its configuration.
  package func scriptLists(isRenewal: Bool) -> [String] {
    (loadsStockScripts ? [RenewalMode.scriptLists[isRenewal ? 0 : 1]] : [])
      + lists.filter { !$0.split(separator: "/").contains(isRenewal ? "pre-re" : "re") }
  }

  /// The lists of both modes, with the stock ones.
  var allScriptLists: [String] { RenewalMode.scriptLists + lists.filter { !RenewalMode.scriptLists.contains($0) } }

  func names(_ path: String) -> Bool { named.contains(path) }

  func agrees(with other: FileManifest) -> Bool {
    lists == other.lists && files == other.files && privateFiles == other.privateFiles
      && loadsStockScripts == other.loadsStockScripts
  }

  /// For the files that every release has.
  package func requireNotPrivate(_ paths: [String]) throws(Fault) {
    guard let line = privateLines.first(where: { paths.contains($0.path) }) else { return }
    throw FileManifest.fault(line.number, "every host needs `\(line.path)`", "Remove its secrets, and this line.")
  }

  var privateLines: [(path: String, number: Int)] {
    let pairs = ConfigurationDialect.map.pairs(in: content).filter { $0.key == "private" }
    return pairs.map { (TreePath.normalized($0.text), $0.line) }
  }

  static func fault(_ line: Int, _ reason: String, _ advice: String) -> Fault {
    Fault(.worldInput, ["reason": "\(path):\(line): \(reason)"], at: "\(path):\(line)", notes: [advice])
  }

  /// Appends a line, and keeps the operator's.
  mutating func add(_ key: String, _ value: String) {
    if content.isEmpty { content = Array(FileManifest.header.utf8) }
    if content.last != 0x0a { content.append(0x0a) }
    let line: [UInt8] = Array("\(key): \(value)\n".utf8)
    content += line
    read(line)
  }

  mutating func setLoadsStockScripts(_ loads: Bool) {
    if loads != loadsStockScripts { add(FileManifest.stockKey, loads ? "yes" : "no") }
  }
}
