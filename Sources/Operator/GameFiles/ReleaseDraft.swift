package import Control
import Hashing
package import RathenaTree
package import Wire
package import WorldData

/// The files of home's tree that a release distributes, read once and without passwords.
package struct ReleaseDraft {
  private struct Program {
    let file: Release.File
    let content: [UInt8]?
  }

  package let rules: TreeListing
  /// Rules that each host must get by hand, because of their place.
  package let withheld: [String]
  private let files: [Release.File]
  private let ownScripts: Set<String>
  private let root: String
  /// Without the program, scripts and databases that the deployed release has.
  private let contents: [String: [UInt8]]

  package init(_ export: RuleExport, of root: String, after deployed: Release?, in store: ReleaseStore, memo: FileMemo)
    throws(Fault)
  {
    self.root = root
    (rules, ownScripts) = (export.rules, export.ownScripts)
    try FileManifest(of: root).requireNotPrivate([ReleasePath.program] + ReleasePath.schemaFiles)
    var contents = export.contents
    let paths: [String] = Array(contents.keys) + Array(export.summaries.keys)
    withheld = paths.filter { ReleasePath.kind(of: $0) != .rule }.sorted()
    for path in withheld { contents[path] = nil }
    for path in ReleasePath.schemaFiles {
      let content = try TreePath.content(path, in: root, limit: Release.fileSizeLimit)
      contents[path] = path == "sql-files/main.sql" ? content.map(ReleaseDraft.withoutAccounts) : content
    }
    var all: [Release.File] = contents.map { Release.File(path: $0, size: $1.count, address: Digest(ofFile: $1)) }
    let stored: Release.File? = deployed?[ReleasePath.program].flatMap { store.has($0) ? $0 : nil }
    if let program = try ReleaseDraft.readProgram(in: root, unless: stored, memo) {
      all.append(program.file)
      contents[ReleasePath.program] = program.content
    }
    let unchanged: Set<Release.File> = Set(deployed?.files ?? [])
    for (path, summary) in export.summaries where ReleasePath.kind(of: path) == .rule {
      guard let address = Digest(hex: summary.address) else { preconditionFailure("an export hashes its files") }
      let file = Release.File(path: path, size: summary.size, address: address)
      all.append(file)
      if !unchanged.contains(file) { contents[path] = try ReleaseDraft.read(file, in: root) }
    }
    self.contents = contents
    files = all
  }

  /// Reading and hashing the program takes a second, so one that is known to equal `stored` comes without content.
  private static func readProgram(in root: String, unless stored: Release.File?, _ memo: FileMemo) throws(Fault)
    -> Program?
  {
    let path: String = ReleasePath.program
    func load() throws(Fault) -> Program? {
      guard let content = try TreePath.content(path, in: root, limit: Release.fileSizeLimit) else { return nil }
      let file = Release.File(path: path, size: content.count, address: Digest(ofFile: content))
      return Program(file: file, content: content)
    }
    var loaded: Program?
    let facts: [String]? = try memo.facts("address", of: "\(root)/\(path)") { () throws(Fault) -> [String]? in
      loaded = try load()
      return loaded.map { [$0.file.address.hex] }
    }
    if let loaded { return loaded }
    if let stored, facts == [stored.address.hex] { return Program(file: stored, content: nil) }
    return try load()
  }

  private static func read(_ file: Release.File, in root: String) throws(Fault) -> [UInt8] {
    guard let content = try TreePath.content(file.path, in: root, limit: Release.fileSizeLimit),
      Digest(ofFile: content) == file.address
    else { throw Fault(.deployBlocked, ["reason": "\(file.path) was edited while it was read; repeat the command"]) }
    return content
  }

  /// The schema creates the server account, and operators put its password there.
  private static func withoutAccounts(_ schema: [UInt8]) -> [UInt8] {
    var (schema, start) = (schema, 0)
    while let found = RuleText.offset(of: "INSERT INTO `login`", in: schema, from: start) {
      let ends = [";\n", ";\r\n"].compactMap { RuleText.offset(of: $0, in: schema, from: found) }
      schema.removeSubrange(found..<(ends.min().map { $0 + 1 } ?? schema.count))
      start = found
    }
    return schema
  }

  /// The program and schema files that differ from those of a release.
  package func programChanges(since release: Release) -> [String] {
    ([ReleasePath.program] + ReleasePath.schemaFiles).filter { path in files.first { $0.path == path } != release[path]
    }
  }

  /// Stores the files, and returns their list for signing.
  ///
  /// - Parameters:
  ///   - deployed: the release that map-servers run now.
  ///   - changes: how the rules differ from that release's.
  package func store(
    in store: ReleaseStore, network: NetworkID, version: UInt64, after deployed: Release?,
    changes: [TreeListing.Difference]
  ) throws(Fault) -> Release {
    var release = Release(network: network, version: version, rules: rules.digest, files: files)
    if let flaw = release.flaw { throw Fault(.deployBlocked, ["reason": flaw.printable(limit: 400)]) }
    try store.create()
    for file in files {
      // A deploy without changes to the rules also repairs damaged objects.
      guard changes.isEmpty ? (try? store.content(of: file)) == nil : !store.has(file) else { continue }
      if let content = contents[file.path] {
        try store.add(content, as: file)
      } else if file.path != ReleasePath.program {
        try store.add(ReleaseDraft.read(file, in: root), as: file)
      } else {
        throw Fault(.deployBlocked, ["reason": "the stored copy of \(file.path) was damaged; repeat the command"])
      }
    }
    guard let deployed else { return release }
    release.previous = deployed.version
    if reloadedDatabases(changes, since: deployed, store) != nil {
      (release.base, release.reloads) = (deployed.rules, changes.map(\.path))
    }
    return release
  }

  /// The names of the databases whose reload takes a template from the deployed release to this draft. It is empty if
  /// only scripts change, and `nil` if a reload is not enough.
  package func reloadedDatabases(_ changes: [TreeListing.Difference], since deployed: Release, _ store: ReleaseStore)
    -> [String]?
  {
    let paths: [String] = changes.map(\.path)
    guard programChanges(since: deployed).isEmpty, reloadObstacle(paths, since: deployed, store) == nil else {
      return nil
    }
    return ReloadableDatabase.names(reading: paths)
  }

  /// Why a reload of these files would not have the result of a start.
  ///
  /// - Parameter target: has the new files, instead of this draft.
  package func reloadObstacle(
    _ paths: [String], since deployed: Release, to target: Release? = nil, _ store: ReleaseStore
  ) -> String? {
    guard paths.count <= Release.reloadLimit else { return "more than \(Release.reloadLimit) files change" }
    func stored(_ path: String, in release: Release) -> [UInt8]? {
      release[path].flatMap { try? store.content(of: $0) }
    }
    func next(_ path: String) -> [UInt8]? {
      if let target { return stored(path, in: target) }
      return contents[path] ?? files.first { $0.path == path }.flatMap { try? store.content(of: $0) }
    }
    for path in paths {
      let isDatabase: Bool = ReloadableDatabase(path: path) != nil
      guard isDatabase || ReleasePath.isScript(path) || ownScripts.contains(path) else {
        return "\(path) cannot be reloaded"
      }
      guard let old = stored(path, in: deployed), let new = next(path) else {
        return "\(path) is added, removed or not stored"
      }
      if isDatabase {
        if let reason = ReloadableDatabase.obstacle(in: path, from: old, to: new, read: next) {
          return "\(path) \(reason)"
        }
        continue
      }
      if let reason = ScriptReload.obstacle(in: new) { return "\(path) \(reason)" }
      if let reason = ScriptReload.obstacle(in: old) { return "the deployed \(path) \(reason)" }
    }
    return nil
  }

  /// The lines that differ in a text file, as `diff` shows them, between the first and the last difference.
  package func changedLines(of path: String, since deployed: Release, _ store: ReleaseStore, limit: Int) -> [String] {
    guard let new = contents[path], let file = deployed[path], let old = try? store.content(of: file),
      RuleText.offset(of: "\0", in: new) == nil
    else { return [] }
    let (before, after) = (RuleText.lines(old), RuleText.lines(new))
    let head = zip(before, after).prefix { $0 == $1 }.count
    let tail = zip(before[head...].reversed(), after[head...].reversed()).prefix { $0 == $1 }.count
    // The comparison takes quadratic time.
    let (removed, added) = (before[head...].dropLast(tail).prefix(500), after[head...].dropLast(tail).prefix(500))
    let lines = Array(added).difference(from: Array(removed)).map {
      change -> (number: Int, sign: String, text: [UInt8]) in
      switch change {
      case .remove(let offset, let line, _): (head + offset + 1, "-", Array(line))
      case .insert(let offset, let line, _): (head + offset + 1, "+", Array(line))
      }
    }
    let shown = lines.sorted { ($0.number, $1.sign) < ($1.number, $0.sign) }.prefix(limit).map { line in
      let text = String(decoding: line.text.map { $0 == 0x09 || $0 == 0x0d ? 0x20 : $0 }, as: UTF8.self)
      return "\(line.number) \(line.sign) \(text.printable(limit: 100))"
    }
    return shown + (lines.count > limit ? ["..."] : [])
  }
}
