import ArgumentParser
import Control

struct RatingsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "ratings", abstract: "Score the other hosts by uptime, latency, failures and violations.",
    discussion: """
        mesh-ctl ratings

      Each node measures the others itself. Placement uses the steward's scores, so run this at home. \
      --json prints the same as `members --json`.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: MembersReply = try console.connect().ask(.members)
        let screen = RatingsScreen(reply, for: console.terminal)
        console.show(
          reply, text: screen.text, plain: screen.plain(header: console.wantsHeader), verdict: screen.verdict)
        return .ok
      }
    }
  }
}
