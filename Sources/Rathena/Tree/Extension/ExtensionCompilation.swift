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
    let remedy: String

    /// - Parameter alternative: what the operator can run instead.
    package func fault(_ code: ErrorCode, command: String, alternative: String) -> Fault {
      Fault(
        code, ["reason": reason, "command": command], evidence: evidence,
        notes: [remedy, alternative, "Nothing was changed."])
    }
  }

  /// The sources that include the hook files.
  private static let units: [String] = ["src/map/atcommand.cpp", "src/map/script.cpp"]
  private static let olderStandards: [String] = ["98", "03", "0x", "11", "1y", "14"]
  /// Some twenty seconds on an idle machine.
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
          remedy: "Update to an rAthena of June 2023 or later, and configure it again."))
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
    guard let errors = try ExtensionCompilation.errors(after: installation, tree, command) else {
      self = .compiles
      return
    }
    if let own = try ExtensionCompilation.errors(after: removal, tree, command) {
      let first = own.first ?? ""
      self = .unchecked("the tree's own sources do not compile here: \(first)")
      return
    }
    let count = ExtensionCompilation.shownErrors
    self = .fails(
      Obstacle(
        reason: "the extension does not compile with this rAthena",
        evidence: errors.prefix(count) + (errors.count > count ? ["and \(errors.count - count) more"] : []),
        remedy: "The extension needs these parts of rAthena as they are upstream, in any version since June 2023."))
  }

  /// The compiler's errors, with paths relative to the tree; `nil` if it succeeds.
  private static func errors(after plan: ExtensionPlan, _ tree: SourceTree, _ command: CompileCommand) throws(Fault)
    -> [String]?
  {
    let folder = try TemporaryFolder()
    defer { withExtendedLifetime(folder) {} }
    // With a real src/map, `../custom` also stays in the view.
    try TreeView.link(tree.root, as: folder.path, except: plan.paths + ["src/map/."])
    try plan.write(into: folder.path)
    var lines: [String] = []
    do throws(ProbeFailure) {
      var running: [Compiler] = []
      func finish() throws(ProbeFailure) {
        while !running.isEmpty { lines += try running.removeFirst().finishCheck() }
      }
      for unit in units {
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
    let shown = lines.map { $0.replacing(folder.path + "/", with: "").printable(limit: 240) }
    return lines.isEmpty ? nil : shown.filter { seen.insert($0).inserted }
  }
}

extension ExtensionCompilation.Obstacle {
  /// For a command that has to build a tree in which the check was impossible.
  package init(unbuildable cause: String) {
    self.init(
      reason: "the map-server cannot be rebuilt on this machine", evidence: [cause],
      remedy: "Configure and build rAthena in this folder first.")
  }
}
