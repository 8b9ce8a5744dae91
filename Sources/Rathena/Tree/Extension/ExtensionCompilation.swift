package import Control
import Glibc
import KeyStore

/// Whether the extension compiles with a tree's own compiler and options. The tree is not changed: the compiler checks
/// the syntax in a view that has the extension.
package enum ExtensionCompilation: Sendable {
  case compiles
  /// Nothing can be said about the extension, for this reason.
  case unchecked(String)
  case fails(Obstacle)

  package struct Obstacle: Sendable {
    package let reason: String
    package let evidence: [String]
    package let remedy: [String]
    /// If not empty, the extension compiles without these.
    package var dispensable: [OptionalFeature] = []

    /// - Parameter alternative: what the operator can run instead.
    package func fault(_ code: ErrorCode, command: String, alternative: String) -> Fault {
      var notes = remedy
      if !dispensable.isEmpty { notes.append("Or leave features out, with these lines in \(AdapterFile.path):") }
      notes += dispensable.map { "  \($0.definition)  // \($0.change)" }
      return Fault(
        code, ["reason": reason, "command": command], evidence: evidence,
        notes: notes + [alternative, "Nothing was changed."])
    }
  }

  /// The sources that include the hook files.
  private static let units: [String] = ["src/map/atcommand.cpp", "src/map/script.cpp"]
  private static let olderStandards: [String] = ["98", "03", "0x", "11", "1y", "14"]
  /// A source takes some ten seconds on an idle machine.
  private static let timeLimit: Duration = .seconds(1_800)
  private static let shownErrors: Int = 5

  package init(of sources: ExtensionSources, in folder: String) throws(Fault) {
    let tree = SourceTree(root: try PrivateFile.whole(folder))
    let command = CompileCommand(tree)
    if let option = command.options.last(where: { $0.hasPrefix("-std=") }),
      ExtensionCompilation.olderStandards.contains(where: option.hasSuffix)
    {
      self = .fails(
        Obstacle(
          reason: "this rAthena is compiled as C++\(option.suffix(2)), but the extension needs C++17",
          evidence: ["\(command.origin ?? "configure.ac")  \(option.printable(limit: 40))"],
          remedy: ["Update to an rAthena of 16 June 2023 or later, and configure it again."]))
      return
    }
    if let missing = ExtensionCompilation.units.first(where: { !tree.has($0) }) {
      self = .unchecked("\(missing) is missing")
      return
    }
    let (installation, removal) = (
      try ExtensionPlan(installing: sources, in: tree.root),
      try ExtensionPlan(removingFrom: tree.root, sources: sources)
    )
    guard let lines = try ExtensionCompilation.diagnostics(after: installation, tree, command) else {
      self = .compiles
      return
    }
    var dispensable = sources.optionalFeatures.filter { feature in
      lines.contains { $0.contains("/\(feature.header):") }
    }
    if !dispensable.isEmpty {
      let reduced = try ExtensionPlan(installing: sources, in: tree.root, without: dispensable)
      if try ExtensionCompilation.diagnostics(after: reduced, tree, command) != nil { dispensable = [] }
    }
    if dispensable.isEmpty, let own = try ExtensionCompilation.diagnostics(after: removal, tree, command) {
      let first = ExtensionCompilation.errors(in: own).first ?? ""
      self = .unchecked("the tree's own sources do not compile here: \(first)")
      return
    }
    let advice = try OverrideAdvice(diagnostics: lines, sources: sources, root: tree.root)
    let cause = advice.functions.isEmpty ? "" : ", which has changed " + advice.functions.joined(separator: ", ")
    let general = "The extension needs these parts of rAthena as they are upstream, in any version since 16 June 2023."
    self = .fails(
      Obstacle(
        reason: "the extension does not compile with this rAthena" + cause,
        evidence: ExtensionCompilation.errors(in: lines), remedy: advice.lines.isEmpty ? [general] : advice.lines,
        dispensable: dispensable))
  }

  /// The first few, or else why the compiler could not run.
  private static func errors(in diagnostics: [String]) -> [String] {
    let errors = diagnostics.filter { $0.contains("error: ") }
    let shown: [String] = (errors.isEmpty ? diagnostics : errors).prefix(shownErrors).map { $0.printable(limit: 240) }
    return errors.count > shownErrors ? shown + ["and \(errors.count - shownErrors) more"] : shown
  }

  /// The compiler's errors and notes, with paths relative to the tree; `nil` if it succeeds.
  private static func diagnostics(after plan: ExtensionPlan, _ tree: SourceTree, _ command: CompileCommand)
    throws(Fault) -> [String]?
  {
    let folder = try TemporaryFolder()
    defer { withExtendedLifetime(folder) {} }
    // From a linked folder, an include with `..` would leave the view.
    let realFolders: [String] = plan.installedFolders.union(["src/map"]).map { $0 + "/." }
    try TreeView.link(tree.root, as: folder.path, except: plan.paths + realFolders)
    try plan.write(into: folder.path)
    var lines: [String] = []
    do throws(ProbeFailure) {
      var running: [Compiler] = []
      func finish() throws(ProbeFailure) {
        while !running.isEmpty { lines += try running.removeFirst().finishCheck() }
      }
      for unit in units + plan.units {
        if running.count >= RebuildCommand.jobs { try finish() }
        let compiler = try Compiler(command, timeLimit: timeLimit) { false }
        try compiler.startCheck(of: "\(folder.path)/\(unit)", searchingFirst: folder.path + "/src")
        running.append(compiler)
      }
      try finish()
    } catch {
      lines = [error.reason]
    }
    var seen: Set<String> = []
    let shown = lines.map { $0.replacing(folder.path + "/", with: "") }
    return lines.isEmpty ? nil : shown.filter { seen.insert($0).inserted }
  }
}

extension ExtensionCompilation.Obstacle {
  /// For a command that has to build a tree in which the check was impossible.
  package init(unbuildable cause: String) {
    self.init(
      reason: "the map-server cannot be rebuilt on this machine", evidence: [cause],
      remedy: ["Configure and build rAthena in this folder first."])
  }
}
