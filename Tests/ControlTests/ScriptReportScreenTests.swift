import Control
import Testing

@Suite struct ScriptReportScreenTests {
  @Test func theLargestShardComesWithItsLines() {
    var report = ScriptReport()
    report.shards = [ScriptReport.Shard(name: "geffen", loadShare: 0.4, needsClassZero: false)]
    #expect(ScriptReportScreen.largestShard(report).isEmpty)
    report.shards.append(ScriptReport.Shard(name: "payon", loadShare: 0.6, needsClassZero: false))
    let line = ScriptReport.Finding(kind: "call", file: "npc/a.txt", line: 7, subjects: ["cleanmap b"], shards: [])
    report.tiedGroup = ScriptReport.TiedGroup(loadShare: 0.55, lines: [line])
    let lines: [String] = [
      "largest shard: payon, 60 % of the expected load", "scripts tie 55 % of all load together in it, mainly at:",
      "  npc/a.txt:7: cleanmap b",
    ]
    #expect(ScriptReportScreen.largestShard(report) == lines)
    let text: String = ScriptReportScreen.text(report, isComplete: false, for: .worldBuild)
    #expect(text.hasSuffix("cleanmap b\n"))
    report.tiedGroup?.loadShare = 0.004
    #expect(ScriptReportScreen.largestShard(report) == [lines[0]])
  }

  @Test func commandsForTheWholeServerAreNoProblem() {
    var report = ScriptReport()
    let plain: String = ScriptReportScreen.text(report, isComplete: true, for: .setup)
    report.serverWide = [
      ScriptReport.Finding(kind: "server-wide", file: "npc/a.txt", line: 7, subjects: ["setbattleflag"], shards: [])
    ]
    #expect(ScriptReportScreen.text(report, isComplete: true, for: .setup) == plain)
  }

  @Test func adviceFitsTheCommand() {
    var report = ScriptReport()
    let line = ScriptReport.Finding(kind: "call", file: "npc/a.txt", line: 7, subjects: ["cleanmap b"], shards: [])
    report.cut = [line, line, line, line]
    let setup: [String] = ["--verbose", "mesh-ctl setup --shards 'auto N'", "mesh-ctl setup --shards 'auto 1'"]
    let expected: [ScriptReportScreen.Caller: [String]] = [
      .worldBuild: ["--script-report", "--json", "--shards 'auto N'", "--shards 'auto 1'"], .setup: setup,
    ]
    for (caller, commands) in expected {
      let text: String = ScriptReportScreen.text(report, isComplete: false, for: caller)
      let quoted: [String] = text.matches(of: /`([^`]+)`/).map { String($0.1) }
      #expect(quoted == commands)
    }
  }
}
