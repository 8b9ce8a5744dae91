package import Control
import KeyStore

/// Works out the manifest of a tree: which files its map-server opens besides those of stock rAthena. The evidence is
/// the paths in the program, its sources, its settings and its scripts, and the files that a trial has opened.
package struct FileDiscovery {
  /// With what was found. Earlier lines stay.
  package private(set) var manifest: FileManifest
  /// One line for each file that was added or withheld, and for each corrected spelling.
  package private(set) var notes: [String] = []
  private let root: String
  private let interConfiguration: String
  private let typed: TypedManifest?
  private let memo: FileMemo
  /// The settings name them, but hosts must not get them.
  private let logFiles: [String]
  private var rules: RuleSet

  /// - Parameter isRestored: the tree is a backup's. Its manifest was published, and counts as hosts have read it.
  package init(of root: String, interConfiguration: String, isRestored: Bool = false, memo: FileMemo = .unused)
    throws(Fault)
  {
    self.memo = memo
    (self.root, self.interConfiguration) = (root, interConfiguration)
    let logs = try? ServerConfiguration("conf/log_athena.conf", of: root, dialect: .plain)
    logFiles = (logs?.lines ?? []).filter { $0.key.hasSuffix("_db") }.map { TreePath.normalized($0.value) }
    let typed: TypedManifest? = if isRestored { nil } else { try TypedManifest(of: root) }
    let given: FileManifest = if let typed { typed.manifest } else { try FileManifest(of: root) }
    (self.typed, manifest) = (typed, given)
    rules = try RuleSet(
      of: root, interConfiguration: interConfiguration, keepsContent: true, manifest: given, memo: memo)
    notes = typed?.corrections ?? []
    let (program, sources) = (try programMentions(), try sourceMentions())
    // The sources have the lists of all build options, and may be newer than the program.
    let compiled = sources.filter { path in program?.contains { $0.hasSuffix(path) } ?? true }.union(program ?? [])
    let lists = compiled.sorted().filter(isOwnScriptList)
    if !lists.isEmpty || RenewalMode.scriptLists.contains(where: compiled.contains) {
      manifest.setLoadsStockScripts(RenewalMode.scriptLists.contains(where: compiled.contains))
    }
    try add(lists: lists)
    // The compiler builds some short strings from numbers, so the program may not show them.
    let named = sources.filter { compiled.contains($0) || !isOwnScriptList($0) }
    let mentioned: Set<String> = named.union(program ?? []).union(ruleMentions())
    if typed != nil { try withholdStrayFiles(except: mentioned) }
    try add(files: mentioned)
  }

  private mutating func withholdStrayFiles(except mentioned: Set<String>) throws(Fault) {
    let used: Set<String> = rules.referencedPaths.union(mentioned)
    let stray: [String] = rules.files.keys.filter { !used.contains($0) && StrayFiles.includes($0) }
    for path in stray.sorted() where !manifest.names(path) {
      guard FileManifest(Array("private: \(path)".utf8)).privateFiles == [path] else {
        throw Fault(
          .worldInput, ["reason": "hosts would get \(path.printable(limit: 120)), which may hold a password"], at: root,
          notes: ["Move the file out of the tree."])
      }
      manifest.add("private", path)
      notes.append(
        "\(path) may hold a password, and nothing loads it, so hosts do not get it; "
          + "if they need it, change its line in \(FileManifest.path) to `file`")
    }
    if manifest != rules.manifest { try readRules() }
  }

  /// The rules as they are on disk now. The tree is read again only if it has changed, for example by a new manifest.
  package func export() throws(Fault) -> RuleExport {
    let written: FileManifest = try FileManifest(of: root)
    if rules.manifest == written, rules.isCurrent { return try RuleExport(rules) }
    return try RuleExport(of: root, interConfiguration: interConfiguration, memo: memo)
  }

  /// Files that neither hosts get nor anything is known to open, relative to the tree.
  package func unexplainedFiles() throws(Fault) -> [String] {
    var paths: [String] = []
    func visit(_ path: String) -> Bool {
      guard DataFiles.mayBeInput(path) else { return false }
      // Build folders, and the node's own folder.
      if path.hasSuffix("/") {
        return !["CMakeCache.txt", "keys"].contains { PrivateFile.exists("\(root)/\(path)\($0)") }
      }
      if isNew(path) { paths.append(path) }
      return false
    }
    let folders = SourceTree(root: root).folders
    for name in try FolderWalk.names(in: root) where !folders.contains(name) { _ = visit(name) }
    try FolderWalk.read(
      folders.filter { $0 != "db" && $0 != "npc" && visit($0 + "/") }, of: root, wants: visit, skipped: { _, _ in },
      { _, _ throws(Fault) in })
    return paths
  }

  /// Lines and files that the mesh passes over, with the reason.
  package var warnings: [String] {
    let files: [String] = rules.skipped.sorted { $0.key < $1.key }.map { "\($0) is left out: \($1)" }
    let own: [String] = manifest.files.filter(rules.isHostFile).map {
      "\(FileManifest.path) names \($0), which is left out: each host has its own"
    }
    return (typed?.warnings ?? []) + own + files
  }

  /// Adopts the files that a map-server was seen to read.
  package mutating func add(opened: Set<String>) throws(Fault) {
    try add(lists: opened.sorted().filter(isOwnScriptList))
    try add(files: opened)
  }

  private mutating func add(lists: [String]) throws(Fault) {
    // The manifest need not name a list that another one imports.
    let new = lists.filter { !manifest.lists.contains($0) && !manifest.privateFiles.contains($0) }
    let imported = Set(lists.flatMap { entries("import", of: $0) })
    for path in new where !imported.contains(path) {
      manifest.add("scripts", path)
      notes.append("the map-server loads the scripts of \(path)")
    }
    if !new.isEmpty { try readRules() }
  }

  private mutating func add(files: Set<String>) throws(Fault) {
    let before = manifest
    for path in files.sorted() where DataFiles.mayBeInput(path) && isNew(path) {
      guard let content = try? TreePath.content(path, in: root) else { continue }
      let isPrivate = DataFiles.mayHoldSecret(path, content)
      manifest.add(isPrivate ? "private" : "file", path)
      notes.append(
        isPrivate
          ? "the map-server reads \(path), which may hold a password, so hosts do not get it; "
            + "if they need it, change its line in \(FileManifest.path) to `file`"
          : "the map-server reads \(path)")
    }
    if manifest != before { try readRules() }
    if typed != nil { try PrivatePaths.check(rules) }
  }

  private mutating func readRules() throws(Fault) {
    rules = try RuleSet(
      of: root, interConfiguration: interConfiguration, keepsContent: true, manifest: manifest, memo: memo)
  }

  private func isNew(_ path: String) -> Bool {
    !manifest.names(path) && !rules.accounts(for: path) && !logFiles.contains(path)
  }

  private func programMentions() throws(Fault) -> Set<String>? {
    let path: String = root + "/map-server"
    let paths: [String]? = try memo.facts("program", of: path) { () throws(Fault) -> [String]? in
      PathMentions.paths(inProgram: path)?.sorted()
    }
    return paths.map { Set<String>($0) }
  }

  private func sourceMentions() throws(Fault) -> Set<String> {
    var paths: Set<String> = []
    let folders = ["common", "config", "custom", "map"].map { "src/" + $0 }
    let derive: (String, [UInt8]) -> [String] = { _, content in PathMentions.source.paths(in: content).sorted() }
    let sources = try memo.walk("mentions", folders, of: root, wants: SourceTree.isSource, derive: derive)
    for source in sources { paths.formUnion(source.facts) }
    return paths
  }

  /// The values of a fork's settings, and what scripts load with `@loadnpc` and `@reloadnpcfile`.
  private func ruleMentions() -> Set<String> {
    var texts = (rules.map.gameLines + rules.inter.gameLines).filter { !$0.key.hasSuffix("npc") }.map(\.bytes)
    var loaded: Set<String> = []
    for path in rules.scripts { loaded.formUnion(rules.summaries[path]?.loadedScripts ?? []) }
    for (path, content) in rules.unfilteredContents {
      if path.hasPrefix("conf/") { texts.append(content) }
      if rules.scripts.contains(path) { loaded.formUnion(FileSummary.findLoadedScripts(in: content)) }
    }
    return texts.reduce(into: loaded) { $0.formUnion(PathMentions.text.paths(in: $1)) }
  }

  private func entries(_ key: String, of path: String) -> [String] {
    guard let content = try? TreePath.content(path, in: root, limit: ServerConfiguration.sizeLimit),
      RuleText.offset(of: key + ":", in: content) != nil
    else { return [] }
    return ConfigurationDialect.map.pairs(in: content).filter { $0.key == key }.map { TreePath.normalized($0.text) }
  }

  /// Whether a file names a script that exists, itself or through its imports.
  private func isOwnScriptList(_ path: String) -> Bool {
    guard DataFiles.mayBeInput(path), !RenewalMode.scriptLists.contains(path), !rules.isHostFile(path) else {
      return false
    }
    var (pending, seen): ([String], Set<String>) = ([path], [])
    while let file = pending.popLast(), seen.count < ServerConfiguration.fileLimit {
      guard seen.insert(file).inserted, !rules.isHostFile(file) else { continue }
      if entries("npc", of: file).contains(where: { PrivateFile.exists(TreePath.resolved($0, in: root)) }) {
        return true
      }
      pending += entries("import", of: file)
    }
    return false
  }
}
