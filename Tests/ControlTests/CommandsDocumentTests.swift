import Foundation
import Testing

/// The help texts, the reference page generated from them, and the commands shown in the documentation.
@Suite(.serialized)
struct CommandsDocumentTests {
  private let docs = Golden.folder.appending(path: "../../../docs").standardizedFileURL

  /// The Markdown for a command and all commands below it.
  private func page(_ path: [String]) async throws -> String {
    let help = try await Program.run(path + ["--help"], environment: ["COLUMNS": "120"]).output
    let sections = help.components(separatedBy: "\n\n").map { $0.trimmingCharacters(in: .newlines) }
    var text = "\n\(path.count < 2 ? "##" : "###") \((["mesh-ctl"] + path).joined(separator: " "))\n"
    var below: String = ""
    for section in sections where !section.isEmpty {
      if ["GLOBAL OPTIONS", "USAGE:", "  See '"].contains(where: section.hasPrefix) { continue }
      if section.contains("SUBCOMMANDS:\n") {
        if path.isEmpty { text += "\n```\n\(section)\n```\n" }
        for line in section.split(separator: "\n").dropFirst() where !line.hasPrefix("   ") {
          below += try await page(path + [String(line.dropFirst(2).prefix { $0 != " " && $0 != "," })])
        }
      } else if ["  ", "OPTIONS:", "ARGUMENTS:"].contains(where: section.hasPrefix) {
        text += "\n```\n\(section)\n```\n"
      } else {
        text += "\n\(section.replacing("OVERVIEW: ", with: ""))\n"
      }
    }
    return text.replacing("```\n\n```\n", with: "\n") + below
  }

  @Test func referencePageIsCurrent() async throws {
    let commands = try await page([])
    let text = """
      # Commands

      Generated from `mesh-ctl --help`. See also [output for scripts](../interfaces.md) and [errors](errors.md).
      \(commands)
      """
    let file = docs.appending(path: "reference/commands.md")
    if ProcessInfo.processInfo.environment["MESH_GOLDEN"] == "write" { try Data(text.utf8).write(to: file) }
    #expect(text.components(separatedBy: "## mesh-ctl ").count > 60)
    let isCurrent = try String(contentsOf: file, encoding: .utf8) == text
    #expect(isCurrent, "run this test with MESH_GOLDEN=write")
  }

  @Test(arguments: [["admit", "--help"], ["help", "admit"], ["admit", "-h"]])
  func ownOptionsComeFirst(arguments: [String]) async throws {
    let parts = try await Program.run(arguments).output.components(separatedBy: "GLOBAL OPTIONS")
    try #require(parts.count == 2)
    #expect(parts[0].contains("  --weight-cap") && !parts[0].contains("--json"))
    #expect(parts[1].contains("--json") && parts[1].split(separator: "\n").count <= 4)
  }

  @Test(arguments: ["invite", "admit"])
  func admissionNamesTheVolunteersGuide(command: String) async throws {
    let help: String = try await Program.run([command, "--help"]).output
    #expect(help.contains("docs/volunteers.md"))
  }

  @Test func twelveDailyCommandsComeFirstAndEveryCommandHasAGroup() async throws {
    let help: String = try await Program.run(["--help"], environment: ["COLUMNS": "200"]).output
    let sections: [String] = help.components(separatedBy: "\n\n")
    let lists: [String] = sections.filter { $0.contains("SUBCOMMANDS:\n") || $0.hasPrefix("OPTIONS:") }
    let daily: String = try #require(lists.first)
    let commands: [String] = daily.components(separatedBy: "\n").dropFirst().filter { !$0.hasPrefix("   ") }
    #expect(daily.hasPrefix("DAILY SUBCOMMANDS:\n  status "))
    #expect(commands.count == 12)
    #expect(!help.contains("\nSUBCOMMANDS:"))
  }

  @Test func globalOptionsAreDescribedAtTheRoot() async throws {
    #expect(try await Program.run(["--help"]).output.contains("Print JSON instead of text."))
  }

  @Test func manPageRepeatsAnOptionForEachCommandThatHasIt() async throws {
    let commands = try await Program.run(["manual"]).output.replacing("\\-", with: "-").components(separatedBy: ".SS ")
    for name in ["drain", "takeover"] {
      #expect(commands.contains { $0.hasPrefix("mesh-ctl \(name)\n") && $0.contains("\\fB--dry-run") }, "\(name)")
    }
  }

  /// The `mesh-ctl` lines in fenced blocks, without comments and redirections.
  private func examples() throws -> Set<String> {
    var found: Set<String> = []
    for path in try FileManager.default.subpathsOfDirectory(atPath: docs.path) where path.hasSuffix(".md") {
      var isCode = false
      for line in try String(contentsOf: docs.appending(path: path), encoding: .utf8).split(separator: "\n") {
        let text = line.trimmingCharacters(in: .whitespaces).replacing(/^(\$ )?sudo\s/, with: "")
        if text.hasPrefix("```") { isCode.toggle() }
        guard isCode, text.hasPrefix("mesh-ctl ") else { continue }
        found.insert(["  ", " #", " >", " <", " |", " &&"].reduce(text) { $0.components(separatedBy: $1)[0] })
      }
    }
    return found
  }

  @Test func everyExampleParses() async throws {
    // The lab has its own tests, and --watch never returns.
    let commands = try examples().filter { !$0.hasPrefix("mesh-ctl lab") && !$0.contains(" --watch") }
    #expect(commands.count >= 100)
    for command in commands.sorted() {
      // Relative paths keep each command inside its temporary folder.
      let words = command.replacing(" /", with: " ").replacing("30s", with: "100ms")
        .matches(of: /"([^"]*)"|'([^']*)'|\S+/).dropFirst().map { String($0.1 ?? $0.2 ?? $0.0) }
      let outcome = try await Program.run(["--timeout", "100ms", "--no-input"] + words)
      // M056, a missing confirmation, shares the exit code of usage errors.
      #expect(outcome.code != 64 || outcome.errors.contains("M056"), "\(command): \(outcome.errors)")
    }
  }
}
