package import Control
import RathenaProtocol
package import WorldData

/// What a change from one build of the map-server to another means for a running game.
package struct BuildChange {
  private let before: BuildProfile
  private let after: BuildProfile

  package init(from before: BuildProfile, to after: BuildProfile) { (self.before, self.after) = (before, after) }

  package var isEmpty: Bool { before.changes(to: after).isEmpty }

  /// The differences that the char-server must have too.
  package var sharedWithCharServer: [String] {
    var shared: BuildProfile = after
    (shared.isRenewal, shared.toClient) = (before.isRenewal, [:])
    for key in ["MAX_LEVEL", BuildProfile.mapSizeKey, FieldProfile.lastHomunculus] { shared.layout[key] = nil }
    return before.changes(to: shared).map { "\($0.what): \($0.before) -> \($0.after)" }
  }

  /// Why the tree's build must not replace the running one. Nothing that the game already lives with counts.
  ///
  /// - Parameters:
  ///   - report: of the tree.
  ///   - runsOldCharServer: the char-server's process is older than its program.
  package func conflict(_ report: BuildReport, in root: String, runsOldCharServer: Bool) throws(Fault) -> Fault? {
    let (tree, shared) = (SourceTree(root: root), sharedWithCharServer)
    let problem = report.problems.first {
      $0.severity == .failure && !isEmpty || $0.consequence == BuildProblem.noFailover && before.hasFailover
    }
    if let problem {
      return Fault(
        .buildConflict, ["reason": "the new build has a problem: " + problem.sentence],
        evidence: problem.details.map { $0.printable(limit: 300) }, notes: [problem.consequence, problem.remedy])
    }
    guard !shared.isEmpty else { return nil }
    var steps: [String] = [
      "Old and new servers cannot exchange saves, so let all players log out first, for example with @kickall.",
      "Then run:  mesh-ctl rathena start --restart && mesh-ctl deploy",
    ]
    var reason: String = "the running char-server is from before these changes"
    if let program = try BuildChange.outdatedProgram(of: tree) {
      reason = "\(program) has not been rebuilt with these changes"
      steps.insert("Rebuild all servers, for example with `make clean server`.", at: 0)
    } else if !runsOldCharServer {
      return nil
    }
    return Fault(.buildConflict, ["reason": reason], evidence: Array(shared.prefix(8)), notes: steps)
  }

  private static func outdatedProgram(of tree: SourceTree) throws(Fault) -> String? {
    let configured: Double = CompileCommand(tree).origin.flatMap(tree.modified) ?? 0
    for name in ["map", "char"] {
      let program = name + "-server"
      // The time of a wrapper says nothing.
      guard let linked = tree.modified(program), !ExtensionSources.isWrapper("\(tree.root)/\(program)") else {
        continue
      }
      if try tree.source(newerThan: name) != nil || linked < configured { return program }
    }
    return nil
  }
}

extension BuildProfile {
  /// Doors can tell its packets apart.
  fileprivate var hasFailover: Bool { !isOpaque && (!toClient.isEmpty || FrameTable.client(date: clientDate) != nil) }
}
