import ArgumentParser
import Control

struct BridgeLogsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "logs", abstract: "Show how far hosts' game logs have reached the operator's database.",
    discussion: """
        mesh-ctl bridge logs

      Hosts with a local database forward the rows of all of rAthena's logs. The bridge lists every host; another host \
      shows itself. Exits with 3 if rows are delayed.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: GameLogsReply = try console.connect().ask(GameLogsRequest())
        let screen = GameLogsScreen(reply, for: console.terminal)
        console.show(
          reply, text: screen.text, plain: screen.plain(header: console.wantsHeader), verdict: screen.verdict)
        return reply.health.exitCode
      }
    }
  }
}
