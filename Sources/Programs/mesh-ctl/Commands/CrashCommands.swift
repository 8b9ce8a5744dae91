import ArgumentParser
import Control
import Glibc

struct CrashesCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "crashes", abstract: "Explain map-server crashes, and lift the measures against them.",
    discussion: """
        mesh-ctl crashes                     the measures, and the crashes of all hosts
        mesh-ctl crashes 12                  one crash in full
        mesh-ctl crashes lift 12             let the character in, or the script run

      A report follows a fault, an error exit, a kill, or a hang of 10 s. Its script line is that of the last label. \
      With debug information, `addr2line -e map-server OFFSET` turns a backtrace's offset into a line of C++. Each \
      host keeps two core dumps in data/cores, unless kernel.core_pattern sends them elsewhere. Before you attach gdb \
      to a running map-server, enter `handle SIGBUS nostop noprint`.
      """,
    subcommands: [CrashesShowCommand.self, CrashesLiftCommand.self], defaultSubcommand: CrashesShowCommand.self)
}

struct CrashesShowCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "show", abstract: "List measures and crashes, and show the newest crash in full.",
    discussion: "  mesh-ctl crashes show 12\n\nAsk the bridge. Another host knows only its own crashes.")

  @OptionGroup var global: GlobalOptions
  @Argument(help: "The number of a crash.") var id: Int?
  @Option(name: .long, help: "Maximum number of entries.") var limit: Int = CrashesRequest().limit

  func validate() throws {
    guard CrashesRequest.limits.contains(limit) else { throw ValidationError("--limit is 1 to 100.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: CrashesReply = try console.connect().ask(CrashesRequest(id: id, limit: limit))
      let screen = CrashesScreen(reply, for: console.terminal)
      console.show(reply, text: screen.text, plain: screen.plain(header: console.wantsHeader), verdict: screen.verdict)
      return .ok
    }
  }
}

struct CrashesLiftCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "lift", abstract: "Let a character in again, or a suspended script run.",
    discussion: "  mesh-ctl crashes lift 12\n\nTwo more crashes bring the measure back.")

  @OptionGroup var global: GlobalOptions
  @Argument(help: "The number of the measure.") var id: Int

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: CrashesReply = try console.connect().ask(LiftRequest(id: id))
      let text = "measure \(id) is lifted; \(reply.measures.count) still in force\n"
      console.show(reply, text: text, plain: "\(id)\tlifted\n", verdict: text)
      return .ok
    }
  }
}

struct ConsoleCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "console", abstract: "Show the output of all map-servers, with repeated lines folded.",
    discussion: """
        mesh-ctl console --errors
        mesh-ctl console --shard prontera --follow

      Ask the bridge. Another host knows only its own map-servers.
      """)

  @OptionGroup var global: GlobalOptions
  @Option(name: .long, help: "Only this shard, or the shard of this map.") var shard: String?
  @Flag(name: [.customShort("f"), .long], help: "Keep printing new lines until Ctrl-C.") var follow: Bool = false
  @Flag(name: .long, help: "Only errors and warnings.") var errors: Bool = false
  @Option(name: .long, help: "Maximum number of entries.") var limit: Int = ConsoleRequest().limit

  func validate() throws {
    guard ConsoleRequest.limits.contains(limit) else { throw ValidationError("--limit is 1 to 2000.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      var request = ConsoleRequest(shard: shard, errors: errors, limit: limit)
      while true {
        let reply: ConsoleReply = try console.connect().ask(request)
        let (screen, isFirst) = (ConsoleScreen(reply, for: console.terminal), request.after == nil)
        if isFirst, !reply.coversAllHosts {
          console.say("not of all hosts; the bridge has those that run its release")
        }
        if isFirst || !reply.lines.isEmpty {
          console.show(
            reply, text: screen.text, plain: screen.plain(header: isFirst && console.wantsHeader),
            verdict: "\(Plural.of(reply.lines.count, "line"))\n", ends: !follow)
        }
        guard follow else { return .ok }
        WaitClock.showOnlyNamedSteps()
        request.after = reply.lines.last?.sequence ?? request.after ?? 0
        request.limit = ConsoleRequest.limits.upperBound
        usleep(500_000)
      }
    }
  }
}
