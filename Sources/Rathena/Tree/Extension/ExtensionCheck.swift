import Configuration
package import Control
import KeyStore

/// The `extension` finding: whether the tree's map-server was built with this release's extension.
package struct ExtensionCheck {
  private static let consequence: String = "The node starts no map-server without the extension."

  private let check: TreeCheck
  private let tree: SourceTree
  private let install: String

  /// Whether installing the extension and rebuilding would change nothing that matters.
  package static func isCurrent(in root: String, extensionFolder: String) throws(Fault) -> Bool {
    let check = TreeCheck(
      root: root, machine: .mapHost, bridge: nil, settings: Settings(), extensionFolder: extensionFolder)
    return try ExtensionCheck(check).finding().status == .ok
  }

  /// Whether the tree has the unedited extension of another release, or has not been built since it got this one.
  package static func awaitsUpgrade(in root: String, extensionFolder: String) throws(Fault) -> Bool {
    let installed = try InstalledExtension(root: root, hookNames: [])
    guard installed.manifest != nil, PrivateFile.exists(extensionFolder) else { return false }
    let shipped: [String: [UInt8]] = try ExtensionSources(folder: extensionFolder).files
    guard !installed.files.keys.contains(where: { installed.origin(of: $0, shipped: shipped[$0]) == .edited }) else {
      return false
    }
    let tree = SourceTree(root: root)
    let isOutdated: Bool = shipped.contains { name, content in
      name != CarriedSource.name
        && installed.files[name].map(InstalledExtension.checksum) != InstalledExtension.checksum(content)
    }
    guard isOutdated || tree.modified(ExtensionPlan.manifestPath) ?? 0 > tree.modified("map-server") ?? 0 else {
      return false
    }
    return try ExtensionSources.builtVersion(in: root) != nil
  }

  /// Whether the map-server has the extension, and its next build would not.
  static func losesExtension(_ check: TreeCheck) -> Bool {
    (try? ExtensionSources.builtVersion(in: check.root)) != nil
      && SourceTree(root: check.root).has(ClientProbe.mainUnit)
      && (try? InstalledExtension(root: check.root, hookNames: []).hooks.isEmpty) == true
  }

  init(_ check: TreeCheck) {
    self.check = check
    tree = SourceTree(root: check.root)
    install = "mesh-ctl rathena write \(Quoting.shell(check.root)) --extension"
  }

  func finding() throws(Fault) -> Finding {
    let program = try BuiltProgram(check.root + "/map-server")
    var finding: Finding = try finding(of: program)
    if let obstacle = program.templateObstacle, program.flaw == nil, tree.has("map-server") {
      let start: String = "map-server loads the whole game by itself, because \(obstacle)"
      if finding.status == .ok, program.hasThreads {
        finding.sentence += "; each " + start
      } else {
        finding.evidence.append("Each \(start).")
      }
    }
    return finding
  }

  private func finding(of program: BuiltProgram) throws(Fault) -> Finding {
    guard !program.isWrapper else {
      return finding(
        .skip, "map-server is a wrapper script; `mesh-ctl status` shows whether the extension is active")
    }
    let built: Int? = program.version
    let installed = try InstalledExtension(root: check.root, hookNames: [])
    let upgrade = installed.isPresent ? try upgradePlan() : nil
    let isCurrent = upgrade?.files.isEmpty == true
    let rebuild = RebuildCommand.text(for: check.root)
    if built != nil, let flaw = program.flaw {
      return finding(
        .fail, "map-server " + flaw, [ExtensionCheck.consequence],
        fix: isCurrent ? rebuild : "\(install) && \(rebuild)")
    }
    guard built != nil else {
      guard installed.isPresent || tree.has("map-server") else { return finding(.skip, "this tree has no map-server") }
      return finding(
        .fail,
        isCurrent
          ? "the extension is installed, but map-server has not been rebuilt" : "the extension is not installed",
        [ExtensionCheck.consequence], fix: isCurrent ? rebuild : "\(install) && \(rebuild)")
    }
    guard installed.isPresent else { return findingWithoutSources }
    guard isCurrent else {
      return finding(
        .warn, "the extension in src/custom is outdated or edited",
        ["The built map-server still works with this release."], fix: "\(install) && \(rebuild)")
    }
    if let source = sourceNewerThanProgram(installed) {
      return finding(
        .warn, "the extension was updated, but map-server has not been rebuilt", ["\(source) is newer than map-server"],
        fix: rebuild)
    }
    guard let omitted = upgrade?.omitted, !omitted.isEmpty else { return finding(.ok, active) }
    return finding(.ok, "\(active), without \(omitted.map(\.name).joined(separator: ", "))", omitted.map(\.summary))
  }

  private var active: String { "the extension is active (version \(ExtensionSources.protocolVersion))" }

  private var findingWithoutSources: Finding {
    // A host may have received only the program.
    guard tree.has(ClientProbe.mainUnit) else { return finding(.ok, active) }
    return finding(
      .warn, "map-server has the extension, but src/custom does not", ["The next build drops the extension."],
      fix: install)
  }

  private func upgradePlan() throws(Fault) -> ExtensionPlan {
    try ExtensionPlan(installing: ExtensionSources(folder: check.extensionFolder), in: check.root)
  }

  private func sourceNewerThanProgram(_ installed: InstalledExtension) -> String? {
    let linked = tree.modified("map-server") ?? 0
    let sources = installed.files.keys.filter { installed.origin(of: $0, shipped: nil) == .installed }
    var paths = sources.sorted().map { "\(InstalledExtension.folder)/\($0)" }
    // An installation backdates its sources. The manifest tells it from an edit of the operator's own commands.
    if tree.modified(ExtensionPlan.manifestPath) ?? 0 > linked {
      paths += installed.hooks.keys.sorted().map { "\(InstalledExtension.customFolder)/\($0)" }
      paths += UnitFiles.installed(in: check.root).keys.sorted()
    }
    return paths.first { tree.modified($0) ?? 0 > linked }
  }

  private func finding(_ status: Finding.Status, _ sentence: String, _ evidence: [String] = [], fix: String? = nil)
    -> Finding
  {
    Finding(.extension, status, sentence, evidence: evidence, fix: fix, check: check)
  }
}
