package import Control
import Glibc
import KeyStore
import WorldData

/// Gives a folder the game rules of another. The source's passwords and addresses are not copied, and the
/// destination's are kept. Either folder is an rAthena tree or a folder that an earlier copy has filled.
package struct RuleCopy {
  package struct Change {
    /// Relative to the destination, or absolute for a file that the destination's own configuration imports.
    package let path: String
    package let summary: String
    /// `nil` removes the file.
    fileprivate let content: [UInt8]?
  }

  package private(set) var changes: [Change] = []
  /// What is left for the operator to do, one line each.
  package private(set) var steps: [String] = []
  private let source: RuleSet
  private let destination: RuleSet
  private let destinationInter: String
  private let memo: FileMemo

  /// - Parameter interConfiguration: `supervisor.inter_config`. It applies to a folder that has a map-server.
  package init(
    from sourceRoot: String, to root: String, interConfiguration: String = "",
    memo: FileMemo = FileMemo(entries: [:], now: TreeStamp.now)
  ) throws(Fault) {
    func inter(_ folder: String) -> String { PrivateFile.exists(folder + "/map-server") ? interConfiguration : "" }
    try TreeFiles.requireTree(sourceRoot)
    if PrivateFile.exists(root), try !FolderWalk.names(in: root).isEmpty { try TreeFiles.requireTree(root) }
    (destinationInter, self.memo) = (inter(root), memo)
    source = try RuleSet(of: sourceRoot, interConfiguration: inter(sourceRoot), memo: memo)
    destination = try RuleSet(of: root, interConfiguration: destinationInter, memo: memo)
    // The map configuration comes first, so that an interrupted copy is recognized and can be repeated.
    try planSettings(source.map, over: destination.map)
    try planSettings(source.inter, over: destination.inter)
    try planFiles()
    for path in source.files.keys.sorted() where !TreePath.isInside(path) {
      guard let check = source.files[path]?.check else { continue }
      if path.hasPrefix("/") || check != destination.files[path]?.check {
        steps.append("Not copied, because it is outside the tree or hidden. Each host needs it at this path:  \(path)")
      }
    }
  }

  /// Applies the changes and verifies the result. Returns the folder with the previous files, if any were replaced.
  package func write() throws(Fault) -> String? {
    let root = destination.root
    var backup: String?
    for change in changes {
      guard let old = try TreePath.content(change.path, in: root) else { continue }
      let folder = if let backup { backup } else { try RuleCopy.makeBackupFolder(in: root) }
      backup = folder
      try TreeWriter.write(old, to: folder + "/" + change.path.replacing("../", with: "__/"), mode: 0o600)
    }
    // A map-server that is loading meanwhile must find the files that the new configuration names.
    let isTree: Bool = PrivateFile.exists(root + "/conf/map_athena.conf")
    let isEarly: [Bool] = changes.map { isTree && !PrivateFile.exists(TreePath.resolved($0.path, in: root)) }
    for (change, _) in zip(changes, isEarly).sorted(by: { $0.1 && !$1.1 }) {
      let path = TreePath.resolved(change.path, in: root)
      if let content = change.content {
        try TreeWriter.write(content, to: path, mode: 0o644, isDurable: PrivateFile.exists(path))
      } else if unlink(path) != 0 {
        throw Fault.unwritable(path)
      }
    }
    let left = try RuleSet(of: root, interConfiguration: destinationInter, memo: memo).listing()
      .differences(from: source.listing(), limit: .max).filter { TreePath.isInside($0.path) }
    guard left.isEmpty else {
      throw Fault(
        .cannotWrite, ["file": root, "reason": "its rules still differ from those of \(source.root)"], at: root,
        evidence: left.prefix(10).map(\.sentence),
        notes: ["Correct these by hand."] + (backup.map { ["The previous files are in \($0)."] } ?? []))
    }
    return backup
  }

  package static func makeBackupFolder(in root: String) throws(Fault) -> String {
    let parent = root + "/.mesh-backup"
    try PrivateFile.makeFolder(parent)
    let last = try FolderWalk.names(in: parent).compactMap { UInt32($0) }.max() ?? 0
    return "\(parent)/\(Int(last) + 1)"
  }

  private mutating func planFiles() throws(Fault) {
    for (path, file) in source.files.sorted(by: { $0.key < $1.key }) where TreePath.isInside(path) {
      if let present = destination.files[path], present.check == file.check { continue }
      guard var content = try TreePath.content(path, in: source.root) else {
        throw Fault(.cannotRead, ["file": "\(source.root)/\(path)", "reason": "it was removed during the copy"])
      }
      let old = try TreePath.content(path, in: destination.root)
      if file.isFiltered, !RuleText.isBinary(content) {
        let active = RuleText.lines(content).filter { line in
          !"/#".utf8.contains(line.first { !ConfigurationDialect.isSpace($0) } ?? 0)
        }
        noteWithheld(active.compactMap(PrivateSettings.key), in: path)
        content = PrivateSettings.restored(in: PrivateSettings.removed(from: content), from: old ?? [])
      }
      if content != old {
        changes.append(Change(path: path, summary: old == nil ? "add" : "replace", content: content))
      }
    }
    let referenced = source.referencedPaths
    for (path, file) in destination.files.sorted(by: { $0.key < $1.key })
    where source.files[path] == nil && file.check != nil && TreePath.isInside(path) {
      // Any other file stops counting when nothing refers to it.
      let folders: [String] = path.indices.filter { path[$0] == "/" }.map { String(path[..<$0]) }
      if TreeListing.counts(path) || !referenced.isDisjoint(with: folders + [path]) {
        changes.append(Change(path: path, summary: "remove", content: nil))
      }
    }
  }

  private mutating func noteWithheld(_ keys: [String], in path: String) {
    guard !keys.isEmpty else { return }
    steps.append("Not copied from \(path) (password or address); set on each host:  \(keys.joined(separator: ", "))")
  }

  /// Replaces the destination's lines for each setting that differs with the source's, at the top of the first file.
  private mutating func planSettings(_ wanted: MixedSettings, over present: MixedSettings) throws(Fault) {
    func family(_ key: String) -> String {
      key == "delnpc" ? "npc" : String(key.trimmingPrefix(ServerConfiguration.renewalPrefix))
    }
    let (new, old) = (wanted.values, present.values)
    // A file that the source compares as a whole cannot also supply settings here.
    let shadowed = present.configuration?.imports.filter { source.files[TreePath.normalized($0.value)] != nil } ?? []
    let keys = Set(new.keys).union(old.keys)
    guard new != old || (present.configuration == nil && wanted.configuration != nil) else { return }
    let differing = Set(keys.filter { new[$0] != old[$0] || !shadowed.isEmpty }.map(family))
    let obsolete = present.gameLines.filter { differing.contains(family($0.key)) } + shadowed
    for file in Set(obsolete.map(\.file) + [present.file]).sorted() where source.files[TreePath.normalized(file)] == nil
    {
      let dropped = obsolete.filter { $0.file == file }
      let numbers = Set(dropped.map(\.number))
      let before = try TreePath.content(file, in: destination.root)
      var lines = RuleText.lines(before ?? []).enumerated().filter { !numbers.contains($0.offset + 1) }.map(\.element)
      var summary = "unset " + Set(dropped.map(\.key)).sorted().joined(separator: ", ")
      if file == present.file {
        let added = wanted.gameLines.filter { differing.contains(family($0.key)) }
        lines.insert(contentsOf: added.map { ArraySlice("\($0.key): ".utf8) + $0.bytes }, at: 0)
        summary = before == nil ? "add" : "set " + differing.sorted().joined(separator: ", ")
      }
      let content = RuleText.joined(lines)
      if content != before { changes.append(Change(path: file, summary: summary, content: content)) }
    }
  }
}
