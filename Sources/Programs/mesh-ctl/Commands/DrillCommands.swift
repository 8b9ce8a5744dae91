import ArgumentParser
import Control

struct DrillCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drill", abstract: "Test failover by killing a map-server.",
    discussion: """
        mesh-ctl drill run                    the quietest shard that has a standby
        mesh-ctl drill run --shard prontera
        mesh-ctl drill schedule 04:30         every day
        mesh-ctl drill history

      Run these commands on a class 0 host.
      """,
    subcommands: [DrillRunCommand.self, DrillHistoryCommand.self, DrillScheduleCommand.self])
}

struct DrillRunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Kill a shard's map-server now and measure the failover.",
    discussion: """
        mesh-ctl drill run
        mesh-ctl drill run --shard prontera

      Players see one loading screen. The shard must have a standby. The \
      result is the time for which players got no answer, including their loading screen. Exits \
      with 3 if a player was disconnected or still waits after a minute, and 4 if the shard has no map-server.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(
    name: .long,
    help: ArgumentHelp("A shard, or one of its maps (default: the quietest with a standby).", valueName: "shard"))
  var shard: String?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      console.showIfSlow("waiting for the failover")
      // The node answers when everybody plays, or after a minute.
      try client.send(DrillRequest(name: shard))
      guard let reply = try client.next(DrillReply.self, within: .seconds(70)) else {
        throw Fault(.noNode, ["socket": try console.socketPath()], evidence: ["the node closed the connection"])
      }
      let screen = DrillScreen(for: console.terminal)
      console.show(
        reply, text: screen.text(reply.drill),
        plain: DrillScreen.plain(DrillsReply(at: reply.drill.at, minute: nil, drills: [reply.drill])),
        verdict: screen.verdict(reply.drill))
      return reply.drill.health.exitCode
    }
  }
}

struct DrillHistoryCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history", abstract: "Show past drills and the next scheduled one.",
    discussion: "  mesh-ctl drill history\n  mesh-ctl drill history --json")

  @OptionGroup var global: GlobalOptions

  func run() throws { try DrillHistoryCommand.show(DrillHistoryRequest(), global) }

  static func show(_ request: some ServiceRequest, _ options: GlobalOptions) throws {
    try Console.run(options) { console throws(Fault) in
      let reply: DrillsReply = try console.connect().ask(request)
      let screen = DrillScreen(for: console.terminal)
      console.show(
        reply, text: screen.text(reply), plain: DrillScreen.plain(reply, header: console.wantsHeader),
        verdict: screen.verdict(reply))
      return .ok
    }
  }
}

struct DrillScheduleCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schedule", abstract: "Schedule or disable a daily failover drill.",
    discussion: """
        mesh-ctl drill schedule 04:30
        mesh-ctl drill schedule off

      Uses the bridge's clock and the quietest shard with a standby. If there is none, the drill is skipped and \
      `mesh-ctl events` reports it.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("Hour and minute, or \"off\".", valueName: "time"))
  var time: String

  func validate() throws {
    guard time == "off" || DrillScreen.minute(time) != nil else {
      throw ValidationError("\"\(time.printable(limit: 20))\" is no time; write it like 04:30, or \"off\"")
    }
  }

  func run() throws { try DrillHistoryCommand.show(DrillScheduleRequest(minute: DrillScreen.minute(time)), global) }
}
