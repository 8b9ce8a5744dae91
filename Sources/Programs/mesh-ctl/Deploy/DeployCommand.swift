import ArgumentParser
import Control

struct DeployCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "deploy", abstract: "Bring the changes in home's rAthena tree to all hosts.",
    discussion: """
        mesh-ctl deploy
        mesh-ctl deploy --dry-run
        mesh-ctl deploy --client-files /srv/client --support-contact https://ro.example.org/help
        mesh-ctl deploy --rollback

      Shows the difference, loads the tree in a trial at home, says what the deploy will cost the players, asks once, \
      publishes a new world and waits for the hosts. A new error in the trial stops the command before any host \
      changes. Most edits of scripts are reloaded in place; for other changes, new map-servers load first and then \
      take over, one at a time. Players stay connected. After an upgrade of all hosts, it first rebuilds the \
      map-server with the new extension.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions
  @OptionGroup var catalogueOptions: CatalogueOptions
  @OptionGroup var approvals: ApprovalOptions

  @Flag(name: .long, help: "Restore the previous deploy, in home's tree and on all hosts.")
  var rollback: Bool = false

  @Flag(name: .long, help: "Restore the deployed files in home's tree. No host changes.")
  var discard: Bool = false

  @Flag(name: .long, help: "Show how far the hosts are.")
  var status: Bool = false

  @Flag(name: .long, help: "Skip the trial of the new files and of the shards.")
  var noTrial: Bool = false

  @Flag(name: .long, help: "Replace the map-servers even if they could reload. Edited NPCs then keep their state.")
  var replace: Bool = false

  @Flag(name: .long, help: "End once the world is published.")
  var noWait: Bool = false

  @Option(name: .long, help: ArgumentHelp("Deploy despite this refusal: M526 or M527.", valueName: "code"))
  var accept: [String] = []

  func validate() throws {
    guard accept.allSatisfy(GameGuarantees.codes.contains) else {
      throw ValidationError("--accept takes one of \(GameGuarantees.codes.joined(separator: ", ")).")
    }
    guard [rollback, discard, status].count(where: \.self) <= 1 else {
      throw ValidationError("give only one of --rollback, --discard and --status.")
    }
    guard (approvals.approveSql + approvals.revokeSql).isEmpty || !(rollback || discard || status) else {
      throw ValidationError("--rollback, --discard and --status change no approvals.")
    }
    guard !replace || !(discard || status) else { throw ValidationError("--discard and --status replace nothing.") }
    guard !catalogueOptions.isGiven || !(rollback || discard || status) else {
      throw ValidationError("--rollback, --discard and --status take no client files and no support contact.")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      if status { return try console.repeating { () throws(Fault) in try RollOut.showStatus(console) } }
      guard let session = try DeploySession(self, console) else { return try DeploySession.showUnchanged(console) }
      let undo = DeployRollback(session: session)
      let reply = rollback ? try undo.rollBack() : discard ? try undo.discard() : try Deploy(session: session).run()
      console.show(reply, text: reply.text, plain: reply.text, verdict: reply.result + "\n")
      return .ok
    }
  }
}
