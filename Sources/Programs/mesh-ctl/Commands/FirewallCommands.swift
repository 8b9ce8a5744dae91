import ArgumentParser
import Control

struct FirewallCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "firewall", abstract: "Review what hosts create, held saves and quarantines.",
    discussion: """
        mesh-ctl firewall status
        mesh-ctl firewall list
        mesh-ctl firewall show 12
        mesh-ctl firewall drop 12 --reason "minted zeny"

      Run these commands on a class 0 host.
      """,
    subcommands: [
      FirewallStatusCommand.self, FirewallListCommand.self, FirewallShowCommand.self, FirewallReleaseCommand.self,
      FirewallDropCommand.self,
    ])
}

struct FirewallStatusCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "status", abstract: "Show the limits and what each host created in the last hour.",
    discussion: """
        mesh-ctl firewall status

      Exits with 3 while a host is quarantined or a save is held.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply: FirewallReply = try console.connect().ask(FirewallStatusRequest())
        console.show(reply, console.firewallScreen.page(reply))
        return reply.health.exitCode
      }
    }
  }
}

struct FirewallListCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "list", abstract: "List findings and held saves.",
    discussion: "  mesh-ctl firewall list\n  mesh-ctl firewall list --host host2 --all")

  @OptionGroup var global: GlobalOptions

  @Option(name: .long, help: ArgumentHelp("Only this host's.", valueName: "host"))
  var host: String?

  @Flag(name: .long, help: "Include released and dropped saves.")
  var all: Bool = false

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      var reply = IncidentsReply(at: console.now, incidents: [], more: true)
      while reply.more {
        let page: IncidentsReply = try client.ask(
          IncidentsRequest(host: host, all: all, after: reply.incidents.last?.id ?? 0))
        reply = IncidentsReply(at: page.at, incidents: reply.incidents + page.incidents, more: page.more)
      }
      console.show(reply, console.firewallScreen.page(reply))
      return .ok
    }
  }
}

struct FirewallShowCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "show", abstract: "Show the evidence of a finding or the gains in a held save.",
    discussion: "  mesh-ctl firewall show 12")

  @OptionGroup var global: GlobalOptions

  @Argument(help: "An id from `mesh-ctl firewall list`.")
  var id: UInt64

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: IncidentsReply = try console.connect().ask(IncidentRequest(id: id))
      for incident in reply.incidents { console.show(reply, console.firewallScreen.page(incident)) }
      return .ok
    }
  }
}

struct FirewallReleaseCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "release", abstract: "Deliver a held save, or end a host's quarantine.",
    discussion: """
        mesh-ctl firewall release 12 --reason "event prize"
        mesh-ctl firewall release --host host2 --reason "limit was too low"

      The held gains are added to the character as it is now; items go by mail if its inventory has changed. Ending a \
      quarantine does not release the host's held saves.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var danger: DangerOptions

  @Argument(help: "A held save from `mesh-ctl firewall list`.")
  var id: UInt64?

  @Option(name: .long, help: ArgumentHelp("End this host's quarantine.", valueName: "host"))
  var host: String?

  @Flag(name: .long, help: "Disconnect the player first if the account is in the game.")
  var disconnect: Bool = false

  @Flag(name: .long, help: "Write the held save as it is, replacing later progress.")
  var overwrite: Bool = false

  func validate() throws {
    guard (id == nil) != (host == nil) else { throw ValidationError("Give either the id of a held save or --host.") }
    guard host == nil || !(disconnect || overwrite) else {
      throw ValidationError("--disconnect and --overwrite apply to a held save.")
    }
  }

  func run() throws {
    if let id {
      let request = FirewallReleaseRequest(.save(id: id, overwrite: overwrite, disconnect: disconnect))
      try danger.run(request, "release \(id)", "firewall release", global)
    } else if let host {
      try danger.run(FirewallReleaseRequest(.host(host)), "release \(host)", "firewall release", global)
    }
  }
}

struct FirewallDropCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "drop", abstract: "Discard the gains in a held save.",
    discussion: """
        mesh-ctl firewall drop 12 --reason "minted zeny"

      The evidence and the reason stay in `mesh-ctl firewall list --all` and the audit log.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var danger: DangerOptions

  @Argument(help: "A held save from `mesh-ctl firewall list`.")
  var id: UInt64

  func run() throws { try danger.run(FirewallDropRequest(id: id), "drop \(id)", "firewall drop", global) }
}

extension Console {
  var firewallScreen: FirewallScreen { FirewallScreen(for: terminal, header: wantsHeader) }

  func show(_ reply: some Reply, _ page: FirewallScreen.Page) {
    show(reply, text: page.text, plain: page.plain, verdict: page.verdict)
  }
}

extension DangerOptions {
  /// Asks the node for the plan, has it confirmed and applies it.
  func run(_ change: some FirewallChangeRequest, _ sentence: String, _ command: String, _ global: GlobalOptions) throws
  {
    try Console.run(global) { console throws(Fault) in
      let plan: FirewallChangeReply = try console.connect().ask(change)
      guard !dryRun else {
        console.show(plan, console.firewallScreen.page(plan))
        return .ok
      }
      let text = ([plan.summary] + plan.changes.prefix(20).map(\.sentence) + plan.notes).map { $0.printable() }
      let reason = try confirmed(
        text.joined(separator: "\n  "), number: plan.plan, sentence: sentence, command: command, console)
      console.showIfSlow("applying the change")
      // A new connection, because the prompt may outlast an idle one. A player gets 20 s to leave.
      let client = try console.connect(timeout: max(.seconds(30), global.timeout.duration))
      var request = change
      request.plan = plan.plan
      request.reason = reason
      let done: FirewallChangeReply = try client.ask(request)
      console.show(done, console.firewallScreen.page(done))
      return .ok
    }
  }
}
