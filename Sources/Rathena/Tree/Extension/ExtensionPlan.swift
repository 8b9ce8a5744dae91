package import Control
import Glibc
import KeyStore
import WorldData

/// The changes to a tree's sources that install, upgrade or remove the extension.
package struct ExtensionPlan: Sendable {
  private struct Change: Sendable {
    /// Relative to the tree.
    let path: String
    /// `nil` deletes the file.
    let content: [UInt8]?
    /// What the plan shows.
    let lines: [String]
  }

  /// What is left for the operator to do, a line each.
  package private(set) var steps: [String] = []
  /// The features that the installed extension lacks.
  package private(set) var omitted: [OptionalFeature] = []
  /// The sources in `src/map` that compile the extension afterwards, relative to the tree.
  private(set) var units: [String] = []
  private let root: String
  /// In an order that lets a repeated command finish an interrupted one.
  private var changes: [Change] = []
  /// The folders of the extension's present files, relative to the tree.
  private(set) var installedFolders: Set<String> = []

  /// - Parameter features: to leave out, besides those that the tree already omits.
  package init(installing sources: ExtensionSources, in root: String, without features: [OptionalFeature] = [])
    throws(Fault)
  {
    self.root = root
    try TreeFiles.requireTree(root)
    let installed = try InstalledExtension(root: root, hookNames: Set(sources.hooks.keys))
    let adapter = installed.adapter.omitting(features)
    omitted = try adapter.omitted(of: sources.optionalFeatures, root: root)
    if !features.isEmpty {
      changes.append(
        Change(path: AdapterFile.path, content: adapter.content, lines: features.map { "+ " + $0.definition }))
    }
    var wanted = sources.files
    wanted[CarriedSource.name] = try ForkFields(root: root).source
    try planFiles(installed, wanted: wanted, shipped: wanted)
    let manifest = InstalledExtension.manifest(of: wanted, adapter: adapter)
    let isListed = installed.manifest.map(InstalledExtension.checksum) == InstalledExtension.checksum(manifest)
    // Only newer unit and hook files make make recompile the sources that include the extension.
    let touchesAll: Bool = !changes.isEmpty || !isListed
    try planUnits(wanted: UnitFiles.wanted(for: sources), touchesAll: touchesAll)
    try planHooks(installed, wanted: sources.hooks, shipped: sources.hooks, touchesAll: touchesAll)
    // The manifest comes last, and its time is that of the installation.
    if !changes.isEmpty {
      let verb = installed.manifest == nil ? "add" : "replace"
      changes.append(Change(path: ExtensionPlan.manifestPath, content: manifest, lines: [verb]))
    }
    addRebuildSteps()
  }

  /// - Parameter sources: if available, they identify the files of an interrupted installation.
  package init(removingFrom root: String, sources: ExtensionSources?) throws(Fault) {
    self.root = root
    try TreeFiles.requireTree(root)
    let hookNames = PrivateFile.exists("\(root)/\(InstalledExtension.folder)") ? sources?.hooks.keys : nil
    let installed = try InstalledExtension(root: root, hookNames: hookNames.map(Set.init) ?? [])
    try planHooks(installed, wanted: [:], shipped: sources?.hooks ?? [:], touchesAll: false)
    try planUnits(wanted: [:], touchesAll: false)
    try planFiles(installed, wanted: [:], shipped: sources?.files ?? [:])
    if installed.manifest != nil {
      changes.append(Change(path: ExtensionPlan.manifestPath, content: nil, lines: ["delete"]))
    }
    addRebuildSteps()
  }

  /// The extension's own files are only counted.
  package var files: [RathenaReply.File] {
    let verbs = ["add", "replace", "delete"]
    var files: [RathenaReply.File] = []
    for folder in [InstalledExtension.folder, UnitFiles.folder] {
      let counts = verbs.compactMap { verb -> String? in
        let count = changes.count { $0.lines == [verb] && $0.path.hasPrefix(folder + "/") }
        return count == 0 ? nil : "\(verb) \(Plural.of(count, "file"))"
      }
      if !counts.isEmpty { files.append(RathenaReply.File(file: "\(root)/\(folder)", lines: counts)) }
    }
    let others = changes.filter { change in !verbs.contains { change.lines == [$0] } }
    return files + others.map { RathenaReply.File(file: "\(root)/\($0.path)", lines: $0.lines) }
  }

  /// Whether the installed extension is this release's, unedited, apart from the list of the fork's fields.
  package var changesOnlyFields: Bool {
    let derived: [String] = [ExtensionPlan.manifestPath, "\(InstalledExtension.folder)/\(CarriedSource.name)"]
    return paths.allSatisfy { derived.contains($0) || !$0.hasPrefix(InstalledExtension.folder + "/") }
  }

  /// The files that change, relative to the tree.
  var paths: [String] { changes.map(\.path) }

  /// Writes into a view of the tree that lacks `paths`.
  func write(into view: String) throws(Fault) {
    for change in changes {
      guard let content = change.content else { continue }
      try TreeWriter.write(content, to: "\(view)/\(change.path)", mode: 0o600, isDurable: false)
    }
  }

  package func write() throws(Fault) {
    for change in changes {
      let place = "\(root)/\(change.path)"
      if change.path.hasPrefix(UnitFiles.folder + "/"), change.lines != ["replace"] {
        // A tree that is built with make may lack the file.
        _ = utimensat(AT_FDCWD, "\(root)/\(UnitFiles.cmakeList)", nil, 0)
      }
      if let content = change.content {
        try TreeWriter.write(content, to: place, mode: 0o644)
        if change.path.hasPrefix(InstalledExtension.folder + "/"), change.path != ExtensionPlan.manifestPath {
          try backdate(place, content)
        }
        continue
      }
      guard unlink(place) == 0 || errno == ENOENT else { throw Fault.unwritable(place) }
      // Only empty folders can be removed.
      var folder = PrivateFile.folder(of: change.path)
      while folder != InstalledExtension.customFolder, rmdir("\(root)/\(folder)") == 0 {
        folder = PrivateFile.folder(of: folder)
      }
    }
  }

  /// Recent Makefiles recompile every object after a change to any header below `src`. So the extension's files are dated
  /// in the year 2000, and the unit and hook files trigger the rebuild.
  /// The time follows the content, because rsync compares times.
  private func backdate(_ place: String, _ content: [UInt8]) throws(Fault) {
    let seconds = 946_684_800 + Int(content.withUnsafeBytes(TreeListing.check) % 31_536_000)
    let time = timespec(tv_sec: seconds, tv_nsec: 0)
    guard utimensat(AT_FDCWD, place, [time, time], 0) == 0 else { throw Fault.unwritable(place) }
  }

  static let manifestPath: String = "\(InstalledExtension.folder)/\(InstalledExtension.manifestName)"

  private mutating func addRebuildSteps() {
    guard !changes.isEmpty else { return }
    steps.append("Rebuild the map-server:  \(RebuildCommand.text(for: root))")
    steps.append("If the mesh is running, run mesh-ctl deploy at home, or on another host:  mesh-ctl reload")
  }

  private mutating func planFiles(
    _ installed: InstalledExtension, wanted: [String: [UInt8]], shipped: [String: [UInt8]]
  ) throws(Fault) {
    for name in Set(installed.files.keys).union(wanted.keys).sorted() {
      let (path, old, new) = ("\(InstalledExtension.folder)/\(name)", installed.files[name], wanted[name])
      if old != nil { installedFolders.insert(PrivateFile.folder(of: path)) }
      guard old.map(InstalledExtension.checksum) != new.map(InstalledExtension.checksum) else { continue }
      let origin = old == nil ? .installed : installed.origin(of: name, shipped: shipped[name])
      if origin == .operators {
        guard new != nil else { continue }
        throw Fault(
          .extensionFiles, ["reason": "\(root)/\(path) exists and was not installed by this command"],
          at: "\(root)/\(path)", notes: ["Move the file out of \(InstalledExtension.folder)."])
      }
      try refuseLinks(in: path)
      if origin == .edited {
        var copy = path + ".edited"
        while PrivateFile.exists("\(root)/\(copy)") { copy += "~" }
        changes.append(Change(path: copy, content: old, lines: ["keep your edited \(name)"]))
      }
      changes.append(Change(path: path, content: new, lines: [old == nil ? "add" : new == nil ? "delete" : "replace"]))
    }
  }

  private mutating func planUnits(wanted: [String: [UInt8]], touchesAll: Bool) throws(Fault) {
    units = wanted.keys.sorted()
    let installed: [String: [UInt8]] = UnitFiles.installed(in: root)
    for path in Set(installed.keys).union(wanted.keys).sorted() {
      let (old, new) = (installed[path], wanted[path])
      guard touchesAll || old.map(InstalledExtension.checksum) != new.map(InstalledExtension.checksum) else { continue }
      if old == nil, PrivateFile.exists("\(root)/\(path)") {
        throw Fault(
          .extensionFiles, ["reason": "\(root)/\(path) exists and was not installed by this command"],
          at: "\(root)/\(path)", notes: ["Rename the file."])
      }
      changes.append(Change(path: path, content: new, lines: [old == nil ? "add" : new == nil ? "delete" : "replace"]))
    }
  }

  /// Writing or deleting through a link would change files outside the tree.
  private func refuseLinks(in path: String) throws(Fault) {
    for part in sequence(first: path, next: PrivateFile.folder(of:)).prefix(while: {
      $0 != InstalledExtension.customFolder
    }) {
      var status = stat()
      guard lstat("\(root)/\(part)", &status) == 0, status.st_mode & S_IFMT == S_IFLNK else { continue }
      throw Fault(
        .extensionFiles, ["reason": "\(root)/\(part) is a symbolic link"], at: "\(root)/\(part)",
        notes: ["Remove the link."])
    }
  }

  private mutating func planHooks(
    _ installed: InstalledExtension, wanted: [String: [String]], shipped: [String: [String]], touchesAll: Bool
  ) throws(Fault) {
    for name in Set(installed.hooks.keys).union(wanted.keys).sorted() {
      let path = "\(InstalledExtension.customFolder)/\(name)"
      guard let file = installed.hooks[name] else {
        throw Fault(
          .extensionFiles, ["reason": "\(root)/\(path) is missing"], at: "\(root)/\(path)",
          notes: ["The extension needs the complete sources of an rAthena of 16 June 2023 or later."])
      }
      try refuseUnmarkedLines(of: shipped[name] ?? [], in: file, at: "\(root)/\(path)")
      let (old, new) = (file.block ?? [], wanted[name] ?? [])
      guard file.block != wanted[name] || touchesAll && wanted[name] != nil else { continue }
      let difference =
        old.filter { !new.contains($0) }.map { "- " + $0 } + new.filter { !old.contains($0) }.map { "+ " + $0 }
      let lines =
        difference.isEmpty ? ["rewrite, so that make recompiles"] : difference.map { $0.printable(limit: 200) }
      changes.append(Change(path: path, content: file.content(with: wanted[name]), lines: lines))
    }
  }

  /// If both markers were deleted, a second block or a removal would break the build.
  private func refuseUnmarkedLines(of hook: [String], in file: HookFile, at place: String) throws(Fault) {
    let distinctive = Set(hook.map(HookFile.trimmed).filter { $0.contains("mesh") && !$0.hasPrefix("//") })
    guard let line = file.otherLines.first(where: { distinctive.contains($0.text) }) else { return }
    throw Fault(
      .extensionFiles, ["reason": "\(place) has a line of the extension outside the markers"],
      at: "\(place):\(line.number)", evidence: [line.text], notes: ["Delete the extension's lines by hand."])
  }
}
