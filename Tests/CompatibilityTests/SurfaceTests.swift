import Configuration
import Control
import Foundation
import MeshLab
import Testing

@Suite("The interface of the previous release")
struct SurfaceTests {
  private typealias Object = [String: Any]

  private struct Size {
    let commands: Int
    let settings: Int

    init(_ facts: [String]) {
      commands = facts.count { $0.hasPrefix("command ") && !$0.contains(":") && !$0.contains(" defaults to ") }
      settings = facts.count { $0.hasPrefix("setting ") }
    }
  }

  @Test("commands, flags, configuration keys, JSON fields and SQL columns still exist, except for the listed removals")
  func nothingIsRemoved() async throws {
    try await onOwnThread {
      let (release, name) = (Release.previous, "surface.txt")
      if let programs = try release.recordingPrograms() { try release.record(surface(of: programs), as: name) }
      let gone: [String] = try release.lines(of: name, missingFrom: surface(of: Release.currentPrograms))
      let starts: [String] = Removal.all.flatMap(\.starts)
      // Swift 6.3 confuses a closure inside `#expect` with a later one of the same type, so none is written there.
      let unlisted: [String] = gone.filter { line in !starts.contains(where: line.hasPrefix) }
      #expect(unlisted == [], "lines of \(name) that no longer hold")
      for removal in Removal.all {
        let unused: [String] = removal.starts.filter { start in !gone.contains { $0.hasPrefix(start) } }
        #expect(unused == [], "listed as removed because \(removal.reason), but nothing like this is gone")
      }
    }
  }

  /// Whoever adds one retires another. Hidden commands count too.
  @Test("there are no more commands, settings or error codes than in 0.5.0")
  func nothingGrows() async throws {
    try await onOwnThread {
      let recorded = try String(contentsOfFile: Release.sixth.fixtures + "/surface.txt", encoding: .utf8)
      let limit = Size(recorded.split(separator: "\n").map(String.init))
      let size = try Size(Array(surface(of: Release.currentPrograms)))
      #expect(limit.commands == 149 && limit.settings == 82, "the recording is counted wrongly")
      #expect(size.commands <= limit.commands)
      #expect(size.settings <= limit.settings)
      // The recording has no codes. These are the lengths of the same two tables in that release.
      #expect(ErrorCode.allCases.count + MessageCode.allCases.count <= 244 + 57)
    }
  }

  @Test("the configuration file that each release shipped is accepted", arguments: Release.allCases)
  func shippedConfiguration(release: Release) async throws {
    try await onOwnThread {
      let space = try Workspace(programs: Release.currentPrograms)
      #expect(throws: Never.self) { try space.run("mesh-ctl config check", [release.fixtures + "/p2p_athena.conf"]) }
    }
  }

  private func surface(of programs: String) throws -> Set<String> {
    let space = try Workspace(programs: programs)
    var facts: [String] = []
    for program in ["mesh-ctl", "mesh-node", "mesh-summary", "mesh-standin", "mesh-logs", "mesh-sql", "mesh-home"] {
      let help = try space.json("\(program) --experimental-dump-help")
      facts += try commands(#require(help["command"] as? Object), under: "command")
    }
    for setting in try objects(space.json("mesh-ctl config show --json")["settings"]) {
      facts.append("setting \(try text(setting["name"]))")
    }
    for schema in try objects(space.json("mesh-ctl schema --json")["schemas"]) {
      let name = try text(schema["name"])
      facts += (schema["commands"] as? [String] ?? []).map { "json \(name) is printed by \($0)" }
      facts += try fields(space.json("mesh-ctl schema \(name)"), at: "json \(name) $")
    }
    try space.writeSummary(to: "new.sqlite")
    facts += try space.rows(
      "SELECT 'column', t.name, c.name, c.type FROM sqlite_master t, pragma_table_info(t.name) c", in: "new.sqlite")
    return Set(facts)
  }

  private func commands(_ command: Object, under parent: String) throws -> [String] {
    let path = "\(parent) \(try text(command["commandName"]))"
    var facts = [path]
    if let name = command["defaultSubcommand"] as? String { facts.append("\(path) defaults to \(name)") }
    var position = 0
    for argument in objects(command["arguments"]) {
      let kind = try text(argument["kind"])
      var names = try objects(argument["names"]).map { name in
        try (text(name["kind"]) == "long" ? "--" : "-") + text(name["name"])
      }
      if kind == "positional" {
        position += 1
        names = ["\(position)"]
      }
      for name in names {
        facts.append("\(path): \(kind) \(name)")
        if argument["isRepeating"] as? Bool == true { facts.append("\(path): \(kind) \(name) repeats") }
      }
    }
    return try facts + objects(command["subcommands"]).flatMap { try commands($0, under: path) }
  }

  private func fields(_ schema: Object, at path: String) -> [String] {
    var facts = (schema["enum"] as? [String] ?? []).map { "\(path) can be \($0)" }
    if let type = schema["type"] as? String { facts.append("\(path) is \(type)") }
    facts += (schema["required"] as? [String] ?? []).map { "\(path).\($0) is always present" }
    if let items = schema["items"] as? Object { facts += fields(items, at: path + "[]") }
    for (name, field) in schema["properties"] as? [String: Object] ?? [:] {
      facts += fields(field, at: "\(path).\(name)")
    }
    return facts
  }

  private func objects(_ value: Any?) -> [Object] { value as? [Object] ?? [] }
  private func text(_ value: Any?) throws -> String { try #require(value as? String) }
}
