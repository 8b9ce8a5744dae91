package import Control
import KeyStore
package import RathenaTree

/// Installs the extension in a tree and rebuilds the map-server.
package struct ExtensionBuild {
  /// Usually only the extension's sources are compiled, but a cleaned tree needs all of them.
  private static let buildTime: Duration = .seconds(3 * 3_600)
  private static let logPath: String = "log/extension-build.log"

  private let root: String
  private let sources: ExtensionPlan

  /// Returns `nil` if the tree's map-server already has this release's extension, or is a wrapper script, which a build
  /// would replace.
  package init?(root: String) throws(Fault) {
    guard !ExtensionSources.hasWrapper(in: root),
      try !ExtensionCheck.isCurrent(in: root, extensionFolder: ExtensionSources.shippedFolder)
    else { return nil }
    try self.init(root: root, without: [])
  }

  private init(root: String, without features: [OptionalFeature]) throws(Fault) {
    self.root = root
    let shipped = try ExtensionSources(folder: ExtensionSources.shippedFolder)
    sources = try ExtensionPlan(installing: shipped, in: root, without: features)
  }

  package func without(_ features: [OptionalFeature]) throws(Fault) -> ExtensionBuild {
    try ExtensionBuild(root: root, without: features)
  }

  /// Compiles the extension for syntax, without changing the tree. Returns why the build would fail.
  package func obstacle() throws(Fault) -> ExtensionCompilation.Obstacle? {
    switch try ExtensionCompilation(of: ExtensionSources(folder: ExtensionSources.shippedFolder), in: root) {
    case .compiles: nil
    case .fails(let obstacle): obstacle
    case .unchecked(let reason): ExtensionCompilation.Obstacle(unbuildable: reason)
    }
  }

  package var changesOnlyFields: Bool { sources.changesOnlyFields }

  package var log: String { "\(root)/\(ExtensionBuild.logPath)" }

  package var step: String {
    let omitted = sources.omitted.isEmpty ? "" : " without " + sources.omitted.map(\.name).joined(separator: ", ")
    return "Install the extension\(omitted) in src/custom and rebuild the map-server: \(RebuildCommand.text(for: root))"
  }

  package func run() throws(Fault) {
    try sources.write()
    try Account(ownerOf: root).run { () throws(Fault) in
      try PrivateFile.makeFolder(root + "/log")
      do throws(Fault) {
        try Subprocess(["sh", "-c", RebuildCommand.text(for: root)], output: .log(log))
          .finish(within: ExtensionBuild.buildTime)
      } catch {
        let advice = try OverrideAdvice(
          buildLog: ExtensionBuild.logPath, sources: ExtensionSources(folder: ExtensionSources.shippedFolder),
          root: root)
        throw Fault(
          .setupFailed, ["reason": "rAthena does not build with the extension"], at: log, evidence: error.evidence,
          notes: advice.lines
            + ["To remove its sources:  mesh-ctl rathena write \(Quoting.shell(root)) --extension --remove"])
      }
    }
    guard try ExtensionSources.builtVersion(in: root) == ExtensionSources.protocolVersion else {
      throw Fault(.setupFailed, ["reason": "the build has not produced a map-server with the extension"], at: log)
    }
  }
}
