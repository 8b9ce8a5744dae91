import Configuration
import Control
import GameFiles
import Glibc
import KeyStore
import RathenaTree

/// The files that `mesh-ctl` keeps in home's tree so that other hosts get the whole game: the manifest of a fork's
/// files, and the dump of the tables with game data. A stock tree has neither.
struct TreeRecords {
  private static let shownLimit: Int = 20

  private let root: String
  private let inter: String
  private let console: Console
  private var discovery: FileDiscovery
  private var notesShown: Int = 0
  /// What the written files held before; `nil` for a new file.
  private var originals: [String: [UInt8]?] = [:]

  /// Brings the manifest up to date.
  init(of root: String, isRestored: Bool = false, memo: FileMemo = .unused, _ console: Console) throws(Fault) {
    (self.root, self.console) = (root, console)
    inter = try console.setup().settings.supervisor.interConfiguration
    discovery = try FileDiscovery(of: root, interConfiguration: inter, isRestored: isRestored, memo: memo)
    console.say(discovery.warnings, as: "warning", limit: TreeRecords.shownLimit)
    _ = try writeManifest()
  }

  mutating func dumpTables() throws(Fault) {
    guard let dump = try StaticTableDump.content(of: root, interConfiguration: inter),
      try write(dump, to: StaticTableDump.path)
    else { return }
    console.say("note: hosts get the item and monster tables of use_sql_db from \(StaticTableDump.path)")
  }

  func export() throws(Fault) -> RuleExport { try discovery.export() }

  /// An observer for a trial; `nil` if every data file of the tree is accounted for.
  func observer() throws(Fault) -> OpenedFiles? {
    let files = try discovery.unexplainedFiles()
    guard !files.isEmpty else { return nil }
    do throws(Fault) {
      return try OpenedFiles(among: files, of: PrivateFile.whole(root), interConfiguration: inter)
    } catch {
      warnUnobserved(error)
      return nil
    }
  }

  func warnUnobserved(_ fault: Fault) {
    console.say("warning: cannot observe which files the map-server opens: \(fault.sentence.printable(limit: 300))")
    console.say("  Hosts get those that its program, sources and settings name. Add others to \(FileManifest.path).")
  }

  /// Returns whether the game has more files now.
  mutating func add(opened: Set<String>) throws(Fault) -> Bool {
    try discovery.add(opened: opened)
    return try writeManifest()
  }

  /// For a command that ends without a new world.
  func restore() {
    for (path, content) in originals {
      do throws(Fault) {
        if let content {
          try TreeWriter.write(content, to: "\(root)/\(path)", mode: 0o644)
        } else if unlink("\(root)/\(path)") != 0 {
          throw Fault.unwritable("\(root)/\(path)")
        }
      } catch {
        console.say("warning: \(error.sentence)")
      }
    }
  }

  private mutating func writeManifest() throws(Fault) -> Bool {
    guard try write(discovery.manifest.content, to: FileManifest.path) else { return false }
    let notes = Array(discovery.notes.dropFirst(notesShown)) + ["this is recorded in \(FileManifest.path)"]
    console.say(notes, as: "note", limit: TreeRecords.shownLimit)
    notesShown = discovery.notes.count
    return true
  }

  private mutating func write(_ content: [UInt8], to path: String) throws(Fault) -> Bool {
    let old = try TreePath.content(path, in: root, limit: Release.fileSizeLimit)
    guard content != old ?? [] else { return false }
    if !originals.keys.contains(path) { originals.updateValue(old, forKey: path) }
    try TreeWriter.write(content, to: "\(root)/\(path)", mode: 0o644)
    return true
  }
}

extension Console {
  /// Prints the first `limit` lines, and counts the rest.
  func say(_ lines: [String], as label: String, limit: Int) {
    for line in lines.prefix(limit) { say("\(label): \(line.printable(limit: 400))") }
    if lines.count > limit { say("\(label): and \(lines.count - limit) more") }
  }
}
