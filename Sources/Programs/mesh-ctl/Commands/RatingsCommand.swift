import ArgumentParser
import Control

struct RatingsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "ratings", abstract: "Show the hosts' scores and player-hours.",
    discussion: """
        mesh-ctl ratings

      Home measures the other hosts, and counts the hours that players spend on them. TOTAL has the hours of all \
      hosts of that contributor. A volunteer sees only its own line. \
      --json prints the same as `members --json`.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: MembersReply = try console.connect().ask(MembersRequest())
        let screen = RatingsScreen(reply, for: console.terminal)
        console.show(
          reply, text: screen.text, plain: screen.plain(header: console.wantsHeader), verdict: screen.verdict)
        return .ok
      }
    }
  }
}
