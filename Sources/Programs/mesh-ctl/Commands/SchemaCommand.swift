import ArgumentParser
import Control
import MeshLab
import Monitoring

struct SchemaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema", abstract: "List the JSON output types, or print the JSON Schema of one.",
    discussion: """
        mesh-ctl schema
        mesh-ctl schema mesh.members/1
        mesh-ctl schema members

      Within a major version, fields are only added. Ignore unknown fields.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("A schema, or a command that prints it.", valueName: "name"))
  var name: [String] = []

  static var all: [ReplySchema] {
    ReplySchema.all + [ReplySchema(LabReply.self, "lab run"), ReplySchema(HookTestReply.self, "dashboard test-hooks")]
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      guard !name.isEmpty else {
        let reply = SchemasReply(SchemaCommand.all)
        console.show(
          reply, text: reply.text(for: console.terminal), plain: reply.plain,
          verdict: "\(reply.schemas.count) schemas\n")
        return .ok
      }
      let wanted = name.joined(separator: " ")
      guard let schema = SchemaCommand.all.first(where: { $0.name == wanted || $0.commands.contains(wanted) }) else {
        throw Fault(
          .badOption, ["option": wanted, "reason": "is not a known schema or command", "command": "schema"])
      }
      console.page(schema.document)
      return .ok
    }
  }
}
