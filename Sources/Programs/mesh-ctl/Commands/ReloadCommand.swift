import ArgumentParser
import Control

struct ReloadCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reload", abstract: "Reload this node's settings. For scripts, use `deploy`.",
    discussion: """
        mesh-ctl config check && mesh-ctl reload

      An invalid configuration changes nothing (exit code 78). The reply lists which changes apply now, after a \
      restart, or with the next world. If rAthena's local settings or map-server program changed, local map-servers are \
      replaced one at a time without disconnecting players. At home, a rebuilt program needs `mesh-ctl deploy`.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: ReloadReply = try console.connect().ask(ReloadSettingsRequest())
      for warning in reply.warnings { console.say("warning: \(warning.printable())") }
      let text = "reloaded \(reply.origin.printable()); \(reply.summary.printable())\n"
      console.show(reply, text: text, plain: reply.plain, verdict: "reloaded\n")
      return .ok
    }
  }
}
