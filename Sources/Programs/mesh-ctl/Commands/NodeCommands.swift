import ArgumentParser
import Control
import Glibc

struct StatusCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status", abstract: "Show the health of the mesh and any problems.",
    discussion: "Exit code 0 = OK, 3 = degraded, 4 = unhealthy.\n\n  mesh-ctl status\n  mesh-ctl status -q --exit-zero")

  @OptionGroup var global: GlobalOptions

  @Flag(name: .long, help: "Exit with 0 regardless of health.")
  var exitZero = false

  @Option(name: .long, help: ArgumentHelp("Wait for this condition (see --for).", valueName: "member|healthy"))
  var wait: Awaited?

  @Option(name: .customLong("for"), help: "Time limit for --wait.")
  var patience: Span = Span(.seconds(30))

  enum Awaited: String, CaseIterable, ExpressibleByArgument {
    case member, healthy

    func holds(_ status: StatusReply) -> Bool {
      switch self {
      case .member: status.own.state == .member || status.own.state == .alone
      case .healthy: status.verdict.health == .ok
      }
    }
  }

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      if let wait { try waitUntil(wait, console) }
      let code = try console.repeating { () throws(Fault) in try StatusCommand.show(console) }
      return exitZero ? .ok : code
    }
  }

  static func show(_ console: Console) throws(Fault) -> ExitCode {
    let reply: StatusReply = try console.connect().ask(StatusRequest())
    console.show(
      reply, text: StatusScreen.text(reply, for: console.terminal), plain: StatusScreen.plain(reply),
      verdict: StatusScreen.verdict(reply, for: console.terminal))
    return reply.verdict.health.exitCode
  }

  /// Looks five times a second; a node that is not up yet is waited for.
  private func waitUntil(_ wanted: Awaited, _ console: Console) throws(Fault) {
    console.showIfSlow("waiting for the state `\(wanted.rawValue)`")
    let limit = ContinuousClock.now + patience.duration
    while true {
      if let reply: StatusReply = try? console.connect().ask(StatusRequest()), wanted.holds(reply) { return }
      guard ContinuousClock.now < limit else {
        throw Fault(.timeOut, ["what": wanted.rawValue, "time": patience.duration.shown])
      }
      usleep(200_000)
    }
  }
}

struct MembersCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "members", abstract: "List known hosts, least healthy first.",
    discussion: """
        mesh-ctl members --state dead --state suspect
        mesh-ctl members --name 'host*' --json

      Output for scripts has the state as two letters. The first is A (alive), S (suspect), X (dead), L (left) or R \
      (revoked). The second is D (draining), I (impaired), B (bridge), O (observer) or a dot.
      """,
    aliases: ["hosts"])

  @OptionGroup var global: GlobalOptions

  @Option(
    name: .long,
    help: ArgumentHelp("Only hosts in this state; may be repeated.", valueName: "alive|suspect|dead|left|revoked"))
  var state: [MemberState] = []

  @Option(
    name: .long,
    help: ArgumentHelp("Only hosts with this role; may be repeated.", valueName: "host|bridge|observer|home|door"))
  var role: [String] = []

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Filter by name or id; `*` is a wildcard; may be repeated.", valueName: "pattern"))
  var name: [String] = []

  func validate() throws {
    for word in role where !["host", "bridge", "observer", "home", "door"].contains(word) {
      throw ValidationError("`\(word)` is no role; roles are host, bridge, observer, home and door.")
    }
  }

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        var reply: MembersReply = try console.connect().ask(MembersRequest())
        let filter = MemberFilter(states: state, roles: role, names: name)
        // The verdict is about the mesh, not about the filter.
        let verdict = MembersScreen.verdict(reply, for: console.terminal)
        let text = MembersScreen.text(reply, filter: filter, for: console.terminal)
        reply.members.removeAll { !filter.matches($0) }
        console.show(
          reply, text: text, plain: MembersScreen.plain(reply, header: console.wantsHeader), verdict: verdict)
        return .ok
      }
    }
  }
}

extension MemberState: ExpressibleByArgument {}

struct EventsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "events", abstract: "List what has happened in the mesh, oldest first.",
    discussion: "  mesh-ctl events --since 10m\n  mesh-ctl events -f --json")

  @OptionGroup var global: GlobalOptions

  @Flag(name: [.customShort("f"), .long], help: "Keep printing new events until Ctrl-C.")
  var follow = false

  @Option(
    name: .long,
    help: ArgumentHelp("Start at this age (10m) or time (2026-05-04T20:14:03Z).", valueName: "when"))
  var since: Moment?

  @Option(name: .long, help: "Maximum number of entries.")
  var limit: Int = EventsRequest.limitDefault

  func validate() throws {
    guard (1...EventsRequest.limitMaximum).contains(limit) else {
      throw ValidationError("--limit is 1 to \(EventsRequest.limitMaximum), as many as a node keeps.")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let query = EventsRequest(since: since?.timestamp(now: console.now), limit: limit, follow: follow)
      let client = try console.connect()
      try client.send(query)
      var screen = EventsScreen(for: console.terminal)
      var patience: Duration? = global.timeout.duration
      var header = console.wantsHeader
      while let reply = try client.next(EventsReply.self, within: patience) {
        console.show(
          reply, text: screen.text(reply), plain: EventsScreen.plain(reply, header: header),
          verdict: "\(Plural.of(reply.events.count, "event"))\n", ends: !follow)
        guard follow else { return .ok }
        WaitClock.showOnlyNamedSteps()
        patience = nil
        header = false
      }
      throw Fault(.noNode, ["socket": try console.socketPath()], evidence: ["the node closed the connection"])
    }
  }
}

struct LeaveCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "leave", abstract: "Stop this node. The host stays a member of the mesh.",
    discussion: """
        mesh-ctl leave

      Players on this host's shards wait for another map-server. If this host is the only bridge, they wait until \
      its node is back. `mesh-ctl drain` moves them beforehand; run `mesh-ctl undrain` after the restart.

      To undo a join, run `mesh-ctl setup --undo` here, and let the operator revoke this host.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      // A node that cannot make the forecast must still stop.
      for note in (try? LeaveForecast(console.connect()))?.notes ?? [] { console.say("note: \(note)") }
      let client = try console.connect()
      try client.send(LeaveRequest())
      guard var reply = try client.next(LeaveReply.self, within: global.timeout.duration) else {
        throw Fault(.noNode, ["socket": try console.socketPath()], evidence: ["the node closed the connection"])
      }
      if reply.state == .leaving {
        console.say("leaving ...")
        let limit = Duration.seconds(min(max(reply.drainSeconds, 0), 3_600)) + global.timeout.duration
        do throws(Fault) {
          // A node that is gone has left, whether or not its last line came through.
          reply =
            try client.next(LeaveReply.self, within: limit)
            ?? LeaveReply(at: console.now, state: .left, drainSeconds: 0)
        } catch {
          guard error.code == ErrorCode.noAnswer.rawValue else { throw error }
          throw Fault(.actionGoesOn, ["action": "leaving", "time": limit.shown])
        }
      }
      console.show(reply, text: "left\n", plain: "left\n", verdict: "left\n")
      return .ok
    }
  }
}
