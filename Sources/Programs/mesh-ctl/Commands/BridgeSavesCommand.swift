import ArgumentParser
import Control

struct BridgeSavesCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "saves", abstract: "List saves that the database rejects or that need your decision.",
    discussion: """
        mesh-ctl bridge saves
        mesh-ctl bridge saves --write all
        mesh-ctl bridge saves --discard 2000001

      The mesh keeps these saves, and their players cannot log in. Rejected saves are written as soon as the database \
      accepts them. For a guild storage, give the guild's id. Run it on a class 0 host. Exits with 3 while saves are \
      kept.
      """)

  @Option(help: ArgumentHelp("Write the saves that need a decision, of this account or `all`.", valueName: "account"))
  var write: String?

  @Option(help: ArgumentHelp("Give up the kept saves of this account or `all`.", valueName: "account"))
  var discard: String?

  @OptionGroup var order: OrderOptions
  @OptionGroup var global: GlobalOptions

  func validate() throws {
    guard write == nil || discard == nil else { throw ValidationError("give either --write or --discard") }
    if let owner = write ?? discard, owner != "all", UInt32(owner) == nil {
      throw ValidationError("the account must be a number or `all`")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      var request: any ServiceRequest = KeptSavesRequest()
      if let owner = write ?? discard {
        let plan =
          write != nil
          ? "Plan: write the kept saves of \(owner) over what the database has.\n"
          : "Plan: give up the kept saves of \(owner). That progress is lost, and goods that were traded can exist twice.\n"
        guard try order.confirm(plan, command: "bridge saves", console) else { return .ok }
        request = SettleSavesRequest(write != nil ? .write : .discard, owner: UInt32(owner))
      }
      let reply: KeptSavesReply = try console.connect().ask(request)
      let screen = KeptSavesScreen(reply, for: console.terminal)
      console.show(reply, text: screen.text, plain: screen.plain(header: console.wantsHeader), verdict: screen.verdict)
      return reply.health.exitCode
    }
  }
}
