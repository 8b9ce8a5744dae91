import ArgumentParser
import Control

struct BridgeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bridge", abstract: "Inspect the link to the char-server.",
    discussion: """
        mesh-ctl bridge
        mesh-ctl bridge frames

      The bridge is the node that connects all map-servers to the char-server. On other hosts, these commands name \
      the bridge and show local information only.
      """,
    subcommands: [
      BridgeStatusCommand.self, BridgeFramesCommand.self, BridgeQueueCommand.self, BridgeLogsCommand.self,
      BridgeCallsCommand.self, BridgeSavesCommand.self, BridgeRollbackCommand.self,
    ],
    defaultSubcommand: BridgeStatusCommand.self)
}

struct BridgeStatusCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the char-server link and each map-server. Exits with 3 or 4 if one is down.",
    discussion: "  mesh-ctl bridge status\n  mesh-ctl bridge status --watch")

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: BridgeReply = try console.connect().ask(BridgeStatusRequest())
        let screen = BridgeScreen(for: console.terminal)
        console.show(reply, text: screen.text(reply), plain: BridgeScreen.plain(reply), verdict: screen.verdict(reply))
        return reply.verdict.health.exitCode
      }
    }
  }
}

struct BridgeFramesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "frames", abstract: "Count forwarded and rejected frames, with reasons.",
    discussion: """
        mesh-ctl bridge frames

      The bridge rejects frames from a shard's former owner and saves for players who are on another shard. A few \
      rejections after a failover are normal.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: BridgeFramesReply = try console.connect().ask(BridgeFramesRequest())
        let screen = BridgeScreen(for: console.terminal)
        console.show(reply, text: screen.text(reply), plain: BridgeScreen.plain(reply), verdict: screen.verdict(reply))
        return .ok
      }
    }
  }
}

struct BridgeQueueCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "queue",
    abstract: "Show frames and saves that the char-server has not yet received.",
    discussion: """
        mesh-ctl bridge queue

      During a char-server outage, play continues and the bridge queues frames. Each host also keeps its saves until \
      they are acknowledged.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: BridgeQueueReply = try console.connect().ask(BridgeQueueRequest())
        let screen = BridgeScreen(for: console.terminal)
        console.show(reply, text: screen.text(reply), plain: BridgeScreen.plain(reply), verdict: screen.verdict(reply))
        return .ok
      }
    }
  }
}
