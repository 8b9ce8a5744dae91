import ArgumentParser
import Control
import WorldData

struct SQLCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "sql", abstract: "List the scripts' SQL, and approve it for volunteers.",
    discussion: """
        mesh-ctl sql
        mesh-ctl sql approve 3fa1c09b77e2
        mesh-ctl sql revoke --all

      A shard runs on a volunteer's host only if all its call sites are approved.
      """,
    subcommands: [SQLListCommand.self, SQLApproveCommand.self, SQLRevokeCommand.self],
    defaultSubcommand: SQLListCommand.self)
}

struct SQLListCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "list", abstract: "List the call sites with their ids and statements.",
    discussion: "  mesh-ctl sql list")

  @OptionGroup var global: GlobalOptions
  @Option(name: .long, help: ArgumentHelp("A world file, instead of the node's newest world.", valueName: "file"))
  var world: String?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let listed = if let world { try WorldFile(world).world } else { try console.newestWorld() }
      let reply = CallSitesReply(listed)
      console.show(reply, text: reply.text, plain: reply.plain(header: console.wantsHeader), verdict: reply.verdict)
      return .ok
    }
  }
}

struct SQLApproveCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "approve", abstract: "Let volunteers run statements in your database.",
    discussion: """
        mesh-ctl sql approve 3fa1c09b77e2

      A volunteer can run an approved statement at any time, with any {integer} and {text}, and read its result. \
      The command signs a new world at home. No map-server restarts.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var change: ApprovalChange

  func run() throws { try Console.run(global) { console throws(Fault) in try change.apply(approves: true, console) } }
}

struct SQLRevokeCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "revoke", abstract: "Withdraw approvals, and move their shards to class 0.",
    discussion: "  mesh-ctl sql revoke 3fa1c09b77e2")

  @OptionGroup var global: GlobalOptions
  @OptionGroup var change: ApprovalChange

  func run() throws { try Console.run(global) { console throws(Fault) in try change.apply(approves: false, console) } }
}
