import ArgumentParser
import Configuration
import Control
import RathenaTree
import WorldData

struct RewardsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "rewards", abstract: "Switch the NPC that pays volunteers on or off.",
    discussion: """
        mesh-ctl rewards enable

      The hours are counted with or without it. `mesh-ctl ratings` shows them.
      """, subcommands: [RewardsEnableCommand.self, RewardsDisableCommand.self])
}

struct RewardsEnableCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "enable", abstract: "Add an NPC in Prontera that pays one cash point per player-hour.",
    discussion: """
        mesh-ctl rewards enable

      Writes \(RewardScript.path) into home's tree unless it is there, and deploys the tree with that script's SQL \
      approved. The NPC also pays for earlier hours.
      """)

  @OptionGroup var change: RewardChange

  func run() throws { try Console.run(change.global) { console throws(Fault) in try change.apply(true, console) } }
}

struct RewardsDisableCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "disable", abstract: "Remove that NPC, and deploy the tree. Its file and the hours stay.",
    discussion: "  mesh-ctl rewards disable")

  @OptionGroup var change: RewardChange

  func run() throws { try Console.run(change.global) { console throws(Fault) in try change.apply(false, console) } }
}

/// An edit of home's tree, which stays only if it is deployed.
struct RewardChange: ParsableArguments {
  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions

  func apply(_ isWanted: Bool, _ console: Console) throws(Fault) -> Control.ExitCode {
    var command: DeployCommand = DeployCommand.parseOrExit([])
    (command.global, command.order, command.operatorOptions) = (global, order, operatorOptions)
    command.approvals.approveSql = isWanted ? RewardScript.callSites : []
    guard let session = try DeploySession(command, console) else { return try DeploySession.showUnchanged(console) }
    let script = try RewardScript(in: session.root)
    if isWanted { try script.writeScript() }
    guard !isWanted || !script.isNew || MapName(RewardScript.map).flatMap(session.world.index(of:)) != nil else {
      throw Fault(
        .deployBlocked, ["reason": "the NPC stands on \(RewardScript.map), which your game does not have"],
        notes: ["Change its place in \(script.scriptFile), and repeat the command."])
    }
    defer { if (try? console.newestWorld().version) == session.world.version { try? script.restore() } }
    try script.load(isWanted)
    do throws(Fault) {
      let reply: DeployReply = try Deploy(session: session).run()
      console.show(reply, text: reply.text, plain: reply.text, verdict: reply.result + "\n")
      return .ok
    } catch {
      guard error.code == ErrorCode.callSiteUnknown.rawValue else { throw error }
      throw Fault(
        .deployBlocked, ["reason": "the SQL in \(script.scriptFile) has been edited, or a `delnpc` line unloads it"],
        notes: ["Delete that file or line and repeat the command, or use `mesh-ctl deploy` and `mesh-ctl sql approve`."]
      )
    }
  }
}
