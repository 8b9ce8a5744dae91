import ArgumentParser
import Control

struct BridgeCallsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "calls", abstract: "List script and @ commands that could not reach another shard.",
    discussion: """
        mesh-ctl bridge calls

      Shows each missed call with its NPC and the line of a shard file that would fix it, then variables that two \
      shards changed at once, and messages that the bridge refused. Run it on a class 0 host. The bridge counts since \
      it began to serve.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: CallsReply = try console.connect().ask(CallsRequest())
        let screen = CallsScreen(reply, for: console.terminal)
        console.show(
          reply, text: screen.text, plain: screen.plain(header: console.wantsHeader), verdict: screen.verdict)
        return Health.ok.exitCode
      }
    }
  }
}
