import Control
import Glibc
import KeyStore
import WorldData

/// Every file and setting of a tree that affects the game.
///
/// Files in `conf`, `db` and `npc` count unless they belong to another server. Files in `conf/import` and anywhere else
/// count when the map-server's configuration or the `FileManifest` leads to them, so a stray password file is never included.
struct RuleSet {
  struct File {
    /// `nil` for an empty file, which equals a missing file.
    let check: UInt64?
    /// Lines with passwords and addresses are left out.
    let isFiltered: Bool
  }

  private enum Role {
    case data
    case scriptList
    case settings(ConfigurationDialect)
  }

  /// These files and their imports are never compared as files.
  private static let hostFiles: [String] =
    ["char", "login", "web", "subnet", "packet", "inter", "map", "maps"].map { "conf/\($0)_athena.conf" }
    + ["conf/grf-files.txt", "conf/valkyrie_sample.cfg"]
  private static let ignoredSuffixes: [String] = [
    "~", ".bak", ".old", ".orig", ".rej", ".save", ".swp", ".pem", ".key", ".crt", ".env", ".cnf",
  ]
  /// Text for players, which may mention addresses, by the map setting that names the file.
  private static let playerTexts: [String: String] = [
    "motd_txt": "conf/motd.txt", "charhelp_txt": "conf/charhelp.txt", "channel_conf": "conf/channels.conf",
  ]

  let root: String
  let map: MixedSettings
  let inter: MixedSettings
  let manifest: FileManifest
  private(set) var files: [String: File] = [:]
  /// The files that `npc` lines name.
  private(set) var scripts: Set<String> = []
  /// Files that cannot be read, with the reason. Like rAthena, the mesh goes on without them.
  private(set) var skipped: [String: String] = [:]
  /// The byte-exact listing that format-1 worlds compare.
  private(set) var exactFiles: [TreeListing.File] = []
  /// The scripts and databases outside `conf`.
  private(set) var summaries: [String: FileSummary] = [:]
  /// With `keepsContent`: each other file as it may leave this host.
  private(set) var contents: [String: [UInt8]] = [:]
  /// With `keepsContent`: the same files with their passwords and addresses.
  private(set) var unfilteredContents: [String: [UInt8]] = [:]
  private var stamp: TreeStamp?
  private let memo: FileMemo
  private let keepsContent: Bool
  private let referencesOnly: Bool
  private var excluded: Set<String> = []
  private var roles: [String: Role] = [:]
  private var pending: [String] = []
  /// The files and folders that the walk has opened, or has tried to open.
  private var walked: [String] = []

  /// Every path that a configuration names, whether the file exists or not.
  var referencedPaths: Set<String> {
    Set(roles.keys).union(
      ([map, inter].flatMap { $0.configuration?.files ?? [] } + [dataFolder]).map(TreePath.normalized))
  }

  /// Every file and folder that the result depends on, whether it exists or not.
  var inputs: [String] {
    var paths: Set<String> = referencedPaths.union(excluded)
    paths.formUnion(TreeListing.roots)
    paths.formUnion(walked)
    return paths.map { TreePath.resolved($0, in: root) }
  }

  /// With `keepsContent`: whether all inputs are as they were read.
  var isCurrent: Bool { stamp?.isCurrent ?? false }

  private var dataFolder: String { TreePath.normalized(map.configuration?["db_path"]?.value ?? "db") }

  /// - Parameters:
  ///   - referencesOnly: skips hashing and scripts. The checks are not valid then, and no content is kept.
  ///   - manifest: instead of the tree's.
  init(
    of root: String, interConfiguration: String, referencesOnly: Bool = false, keepsContent: Bool = false,
    manifest: FileManifest? = nil, memo: FileMemo = .unused
  ) throws(Fault) {
    let start: UInt64 = TreeStamp.now
    self.manifest = if let manifest { manifest } else { try FileManifest(of: root) }
    self.keepsContent = keepsContent
    self.referencesOnly = referencesOnly
    self.root = root
    self.memo = memo
    map = try MixedSettings(.map, of: root, interConfiguration: interConfiguration)
    inter = try MixedSettings(.inter, of: root, interConfiguration: interConfiguration)
    findHostFiles()
    for list in self.manifest.allScriptLists { refer(to: list, as: .scriptList) }
    refer(to: "conf/battle_athena.conf", as: .settings(.battle))
    for line in map.gameLines where line.key == "npc" { try requireText(line.bytes) }
    scripts.formUnion(map.scripts)
    for script in map.scripts { refer(to: script, as: .data) }
    for (key, stock) in RuleSet.playerTexts { refer(to: map.configuration?[key]?.value ?? stock, as: .data) }
    // Lists first: they decide the role of the files that the walk finds.
    try readPending(includingData: false)
    for path in self.manifest.files where !excluded.contains(path) {
      refer(to: path, as: DataFiles.isSettings(path) ? .settings(.plain) : .data)
    }
    try readPending(includingData: false)
    try walk()
    try readPending(includingData: true)
    if keepsContent { stamp = TreeStamp(of: inputs + [interConfiguration], readSince: start) }
  }

  func listing() throws(Fault) -> TreeListing {
    var entries = files.compactMap { path, file in file.check.map { TreeListing.File(path: path, check: $0) } }
    for settings in [map, inter] {
      entries += settings.values.map { key, value in
        TreeListing.File(
          path: TreeListing.name(ofSetting: key, in: settings.kind.rawValue), check: RuleSet.check(value))
      }
    }
    return try TreeFiles.listing(entries, of: root)
  }

  /// Whether a file holds this host's own settings, or those of another server.
  func isHostFile(_ path: String) -> Bool { excluded.contains(path) }

  /// Whether a file is among the rules, or is known not to be one.
  func accounts(for path: String) -> Bool {
    roles[path] != nil || excluded.contains(path)
      || (TreeListing.counts(path) || path.hasPrefix(dataFolder + "/")) && countsUnreferenced(path)
  }

  private var memoKind: String { referencesOnly ? "references" : keepsContent ? "export" : "checks" }

  private static func check(_ content: [UInt8]) -> UInt64 { content.withUnsafeBytes { TreeListing.check($0) } }

  private static func isScript(_ path: String) -> Bool { path.hasPrefix("npc/") && path.hasSuffix(".txt") }

  private mutating func findHostFiles() {
    let prefix = ((try? PrivateFile.whole(root)) ?? root) + "/"
    func relative(_ path: String) -> String { TreePath.normalized(String(path.trimmingPrefix(prefix))) }
    excluded = Set([map, inter].flatMap { $0.configuration?.files ?? [] }.map(relative))
    excluded.formUnion(map.configuration?.managedScripts.map(relative) ?? [])
    defer { excluded.formUnion(manifest.privateFiles) }
    var queue = RuleSet.hostFiles
    while let path = queue.popLast() {
      // The node's user need not be able to read the files of the other servers.
      guard excluded.insert(path).inserted, let content = try? TreePath.content(path, in: root) else { continue }
      queue += ConfigurationDialect.map.pairs(in: content).filter { $0.key == "import" }.map { relative($0.text) }
    }
  }

  private mutating func walk() throws(Fault) {
    var opened: [String] = []
    defer { walked = opened }
    let wants: (String) -> Bool = { [referencesOnly] path in
      guard !(referencesOnly && RuleSet.isScript(path)), TreeFiles.isListed(path) else { return false }
      opened.append(path)
      return true
    }
    var unread: [String: String] = [:]
    defer { skipped.merge(unread) { $1 } }
    let skip: (String, String) -> Void = { unread[$0] = $1 }
    let derive: (String, [UInt8]) -> [String] = { [referencesOnly, keepsContent] path, content in
      FileSummary.facts(of: path, content, referencesOnly: referencesOnly, findsLoadedScripts: keepsContent)
    }
    let listed = try memo.walk(memoKind, TreeListing.roots, of: root, wants: wants, skipped: skip, derive: derive)
    for (path, facts) in listed {
      let summary = FileSummary(facts)
      if !referencesOnly { exactFiles.append(TreeListing.File(path: path, check: summary.exactCheck)) }
      if roles[path] != nil || countsUnreferenced(path) { try add(path, known: summary) }
    }
    let folder = dataFolder
    guard !folder.isEmpty, !TreeListing.counts(folder + "/x") else { return }
    let isVisible: (String) -> Bool = { path in
      guard !path.dropFirst(folder.count).contains("/.") else { return false }
      opened.append(path)
      return true
    }
    let base: String = folder.hasPrefix("/") ? "" : root
    let moved = try memo.walk(memoKind, [folder], of: base, wants: isVisible, skipped: skip, derive: derive)
    for (path, facts) in moved where countsUnreferenced(path) { try add(path, known: FileSummary(facts)) }
  }

  private func countsUnreferenced(_ path: String) -> Bool {
    guard !excluded.contains(path), !RuleSet.ignoredSuffixes.contains(where: path.hasSuffix) else { return false }
    guard path.hasPrefix("conf/") else { return true }
    // Templates, and copies such as `import.old/` and `inter_athena (2).conf`.
    let name = PrivateFile.name(of: path)
    return !path.contains("/import")
      && !RuleSet.hostFiles.contains { name.hasPrefix(PrivateFile.name(of: $0).prefix { $0 != "." }) }
  }

  private mutating func refer(to path: String, as role: Role) {
    let path = TreePath.normalized(path)
    guard roles[path] == nil else { return }
    roles[path] = role
    pending.append(path)
  }

  private mutating func readPending(includingData: Bool) throws(Fault) {
    var postponed: [String] = []
    while let path = pending.popLast() {
      guard roles.count <= TreeListing.fileLimit else {
        throw Fault(.worldInput, ["reason": "\(root) refers to more than \(TreeListing.fileLimit) files"], at: root)
      }
      if case .data? = roles[path],
        !includingData || (referencesOnly && (RuleSet.isScript(path) || scripts.contains(path)))
      {
        postponed.append(path)
      } else if case .data? = roles[path], files[path] == nil, isDenied(path) {
        skipped[path] = "Permission denied"
      } else {
        try add(path, known: nil)
      }
    }
    pending = postponed
  }

  private func isDenied(_ path: String) -> Bool {
    faccessat(AT_FDCWD, TreePath.resolved(path, in: root), R_OK, AT_EACCESS) != 0 && errno == EACCES
  }

  /// The world's paths are text, so hosts would lack a script with any other name.
  private func requireText(_ path: [UInt8]) throws(Fault) {
    guard String(validating: path, as: UTF8.self) == nil else { return }
    let place = (path.first == UInt8(ascii: "/") ? [] : Array("\(root)/".utf8)) + path + [0]
    guard access(place.map { CChar(truncatingIfNeeded: $0) }, F_OK) == 0 else { return }
    let name = String(decoding: path, as: UTF8.self).printable(limit: 255)
    throw Fault(
      .worldInput, ["reason": "the name of \(name) is not UTF-8"], at: root,
      notes: ["Rename the file, and change the line that loads it."])
  }

  private mutating func add(_ path: String, known: FileSummary?) throws(Fault) {
    guard files[path] == nil else { return }
    let role = roles[path] ?? (path.hasPrefix("conf/") ? .settings(.plain) : .data)
    guard case .data = role, !path.hasPrefix("conf/") else {
      if let content = try TreePath.content(path, in: root) { try add(path, content, as: role) }
      return
    }
    var found: FileSummary? = known
    if found == nil { found = try summarize(path) }
    guard let summary = found else { return }
    for included in summary.includes { refer(to: included, as: .data) }
    summaries[path] = summary
    files[path] = File(check: referencesOnly || summary.size == 0 ? nil : summary.check, isFiltered: false)
  }

  /// `nil` if the file does not exist.
  private func summarize(_ path: String) throws(Fault) -> FileSummary? {
    let facts = try memo.facts(memoKind, of: TreePath.resolved(path, in: root)) { () throws(Fault) -> [String]? in
      guard let content = try TreePath.content(path, in: root) else { return nil }
      return FileSummary.facts(of: path, content, referencesOnly: referencesOnly, findsLoadedScripts: keepsContent)
    }
    return facts.map { FileSummary($0) }
  }

  private mutating func add(_ path: String, _ content: [UInt8], as role: Role) throws(Fault) {
    try followReferences(of: path, content, role)
    guard !referencesOnly else {
      files[path] = File(check: nil, isFiltered: false)
      return
    }
    var changed = RuleText.withUnixLineEnds(content)
    var isFiltered = false
    if case .settings = role {
      isFiltered = true
      changed = PrivateSettings.removed(from: changed ?? content)
    }
    if keepsContent {
      contents[path] = isFiltered ? changed : content
      unfilteredContents[path] = content
    }
    let check = RuleSet.check(changed ?? content)
    files[path] = File(check: (changed ?? content).isEmpty ? nil : check, isFiltered: isFiltered)
  }

  private mutating func followReferences(of path: String, _ content: [UInt8], _ role: Role) throws(Fault) {
    let syntax: Role = FileSummary.isYAML(path) ? .data : role
    switch syntax {
    case .data:
      for included in FileSummary.findIncludes(of: path, content) { refer(to: included, as: role) }
    case .scriptList:
      // `readPending` refuses so many files, so the rest need not be read.
      var paths: Set<String> = []
      let pairs = ConfigurationDialect.map.pairs(in: content) { pair in
        defer { if pair.key == "npc" { paths.insert(TreePath.normalized(pair.text)) } }
        return paths.count <= TreeListing.fileLimit
      }
      scripts.formUnion(paths)
      for pair in pairs where pair.key == "import" || pair.key == "npc" {
        try requireText(pair.value)
        refer(to: pair.text, as: pair.key == "npc" ? .data : role)
      }
    case .settings(let dialect):
      for pair in dialect.pairs(in: content) where pair.key == "import" {
        // A renamed copy of a host file still imports the host's passwords.
        if dialect == .battle || !excluded.contains(TreePath.normalized(pair.text)) { refer(to: pair.text, as: role) }
      }
    }
  }
}
