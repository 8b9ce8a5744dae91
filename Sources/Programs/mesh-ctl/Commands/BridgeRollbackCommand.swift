import ArgumentParser
import Control

struct BridgeRollbackCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "rollback", abstract: "Start the game again from a database that has gone back in time.",
    discussion: """
        mesh-ctl bridge rollback
        mesh-ctl bridge rollback --ignore

      Run this at home when `status` shows M535 and your dump has finished loading. The mesh discards its newer \
      variables, shops, map state and unwritten saves, and home's node restarts.
      """)

  @Flag(help: "Keep the mesh's state instead, because you have put the newer database back.")
  var ignore: Bool = false

  @OptionGroup var order: OrderOptions
  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      // Without a node, the question would be in vain.
      _ = try console.connect()
      let plan =
        ignore
        ? "Plan: write the mesh's variables, shops and saves to the database. If it is older, items can exist twice.\n"
        : "Plan: disconnect all players, and discard the mesh's variables, shops, map state and unwritten saves.\n"
      guard try order.confirm(plan, command: "bridge rollback", console) else { return .ok }
      let reply: BridgeReply = try console.connect().ask(RollbackRequest(ignore ? .ignore : .accept))
      let text = "The game is starting. To follow it:  mesh-ctl status --watch\n"
      console.show(reply, text: text, plain: "", verdict: text)
      return .ok
    }
  }
}
