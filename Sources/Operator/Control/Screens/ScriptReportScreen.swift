/// The script report as text.
package enum ScriptReportScreen {
  /// The command that prints the report. The advice names only options that work there.
  package enum Caller: Hashable, Sendable {
    case worldBuild
    case setup
  }

  /// Without `isComplete`, so many places of each section are shown.
  private static let exampleCount: Int = 3

  package static func text(_ report: ScriptReport, isComplete: Bool, for caller: Caller) -> String {
    var lines = [
      "scripts: \(Plural.of(report.files, "file")); \(report.crossingPortals) of "
        + "\(Plural.of(report.portals, "portal")) between maps cross shards"
    ]
    lines += largestShard(report)
    if report.volunteerMonsterMaps < report.monsterMaps {
      lines.append("volunteers may run \(report.volunteerMonsterMaps) of \(report.monsterMaps) maps with monsters")
    }
    let sections: [(title: String, findings: [ScriptReport.Finding])] = [
      ("cut by the shards, so they " + (caller == .setup ? "need class 0 hosts" : "may fail"), report.cut),
      ("undecided, because the target or the caller is known only at run time", report.undecided),
      ("with SQL queries", report.queries),
      ("not loaded by rAthena", report.skipped),
    ]
    for (title, findings) in sections where !findings.isEmpty {
      lines.append("script lines \(title): \(findings.count)")
      lines += findings.prefix(isComplete ? findings.count : exampleCount).map(line)
    }
    if !isComplete, sections.contains(where: { $0.findings.count > exampleCount }) {
      let option: String = caller == .worldBuild ? "`--script-report` or `--json`" : "`--verbose`"
      lines.append("\(option) lists every line.")
    }
    lines += advice(report, for: caller)
    return lines.map { $0 + "\n" }.joined()
  }

  private static func advice(_ report: ScriptReport, for caller: Caller) -> [String] {
    if report.cut.isEmpty, report.undecided.isEmpty { return [] }
    let command: String = caller == .worldBuild ? "--shards" : "mesh-ctl setup --shards"
    var lines: [String] = []
    if !report.cut.isEmpty {
      let addition: String = caller == .worldBuild ? " (with --previous: and --regroup)" : ""
      lines.append("`\(command) 'auto N'`\(addition) avoids the cuts.")
    }
    lines.append("`\(command) 'auto 1'` makes one shard with a standby: scripts then run as on one server.")
    return lines
  }

  /// Its share of the load, and the script lines that tie it together. Empty for a single shard.
  package static func largestShard(_ report: ScriptReport) -> [String] {
    guard report.shards.count > 1, let largest = report.shards.max(by: { $0.loadShare < $1.loadShare }) else {
      return []
    }
    var lines: [String] = ["largest shard: \(largest.name), \(percent(largest.loadShare)) of the expected load"]
    // Ties that would be shown as 0 % are not worth changing a script.
    guard let group = report.tiedGroup, group.loadShare >= 0.005 else { return lines }
    lines.append("scripts tie \(percent(group.loadShare)) of all load together in it, mainly at:")
    lines += group.lines.map(line)
    return lines
  }

  private static func percent(_ share: Double) -> String { "\(Int(share * 100 + 0.5)) %" }

  private static func line(_ finding: ScriptReport.Finding) -> String {
    "  \(finding.file.printable(limit: 200)):\(finding.line): \(abridged(finding.subjects))"
      + (finding.shards.isEmpty ? "" : " (\(abridged(finding.shards)))")
  }

  private static func abridged(_ names: [String]) -> String {
    names.prefix(exampleCount).map { $0.printable(limit: 120) }.joined(separator: ", ")
      + (names.count > exampleCount ? " and \(names.count - exampleCount) more" : "")
  }
}
