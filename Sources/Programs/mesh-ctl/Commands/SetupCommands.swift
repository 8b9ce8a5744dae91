import ArgumentParser
import Configuration
import Control
import Enrolment
import KeyStore
import Wire

struct SetupCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "setup", abstract: "Put this machine's rAthena on the mesh, or return to plain rAthena.",
    discussion: """
        mesh-ctl setup /srv/rathena
        mesh-ctl setup /srv/rathena --address ro.example.org --set network.profile=wan
        mesh-ctl setup /srv/low-rate --game low --shared-login
        mesh-ctl setup --undo

      Shows a plan and asks for confirmation. Then builds the extension into the map-server if that lacks it, \
      creates the mesh and the world, configures rAthena, restarts its login-server and \
      char-server, replaces its map-server and starts the node. Players are disconnected once. The command can be \
      repeated, also after an interruption. Settings given with --set are kept.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions

  @Argument(help: ArgumentHelp("The built rAthena tree (default: that of the last run).", valueName: "folder"))
  var root: String?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The IPv4 address or DNS name at which players and hosts reach this machine (default: rAthena's char_ip).",
      valueName: "address"))
  var address: PublicAddressArgument?

  @Flag(name: .customLong("extension"), help: "Also rebuild a map-server whose extension is outdated.")
  var updatesExtension: Bool = false

  @Option(
    name: .long,
    help: ArgumentHelp(
      "auto N, per-map, or a shard file (default: as many shards as suit this machine).", valueName: "rule"))
  var shards: String?

  @Option(
    name: .long,
    help: ArgumentHelp("The name of a new mesh (default: that of --game, or rathena).", valueName: "name"))
  var network: NameArgument?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The name of this host in a new mesh (default: host1, or home with --yes).", valueName: "host"))
  var name: NameArgument?

  @Flag(name: .long, help: "Use another game's login-server and accounts, from now until --undo.")
  var sharedLogin: Bool = false

  @Flag(name: .long, help: "Do not stop or start rAthena's servers.")
  var noRestart: Bool = false

  @Flag(name: .long, help: "Skip the trial of the shards.")
  var noTrial: Bool = false

  @Flag(name: .long, help: "Stop the node and restore rAthena, at home or on another host. Keys and data are kept.")
  var undo: Bool = false

  @Flag(name: .long, help: "With --undo, give up the saves, items, zeny and companions that still wait for players.")
  var discardWaiting: Bool = false

  func validate() throws {
    guard undo || !discardWaiting else { throw ValidationError("--discard-waiting needs --undo.") }
    guard shards.map({ ShardRuleArgument(argument: $0) != nil }) ?? true else {
      throw ValidationError("--shards is auto N, per-map, or a shard file.")
    }
    guard !undo || address == nil && shards == nil && !updatesExtension else {
      throw ValidationError("--undo takes no --address, --shards or --extension.")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let node = try LocalNode(command: "setup", console)
      guard !node.settings.home.isEnabled else {
        var fault = Fault(
          .setupBlocked, ["reason": "this host takes part in a failover of home", "command": "setup"],
          notes: [
            "`mesh-ctl deploy` publishes changes, and docs/database.md shows how to change settings.",
            "For anything else, run `mesh-ctl home undo` first.",
          ])
        fault.help = undo ? "mesh-ctl home undo  # where you ran `home enable`" : "mesh-ctl deploy  # at home"
        throw fault
      }
      if node.settings.bridge.isEnabled { try console.requireRunningGame(command: "setup") }
      let plan: any SetupPlan =
        undo ? try SetupRemoval(self, node, console) : try HomeSetup(wishes(console), node, console)
      let code: ExitCode = try plan.run(order, command: "setup", console)
      if undo { try LeftBackups.offerDeletion(order, node, console) }
      return code
    }
  }

  private func wishes(_ console: Console) -> HomeSetup.Wishes {
    // The manual promises the name `home` to scripts.
    let hostName: String = name?.text ?? (order.yes ? "home" : "host1")
    return HomeSetup.Wishes(
      root: root, order: order, operatorOptions: operatorOptions, address: address?.text,
      updatesExtension: updatesExtension, shards: shards,
      network: network?.text ?? console.game.name ?? "rathena", name: hostName, noRestart: noRestart, noTrial: noTrial,
      sharesLogin: sharedLogin)
  }
}

struct InviteCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "invite", abstract: "Print an invitation with which new hosts join.",
    discussion: """
        mesh-ctl invite --class 0 --hosts 2
        mesh-ctl invite --contributor 2000113 --for 12h
        mesh-ctl invite --cancel

      Needs the operator key. A background process keeps the key unlocked until the invitation is used or expires. The \
      new host connects to the third port of the range (7002, TCP). Whoever has the invitation can join, so send it \
      privately. Read docs/volunteers.md before inviting another person's machine.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var operatorOptions: OperatorOptions
  @OptionGroup var admission: AdmissionOptions

  @Option(name: .customLong("for"), help: ArgumentHelp("How long it is valid, up to 24h.", valueName: "time"))
  var validity: Span = Span(.seconds(3_600))

  @Option(name: .long, help: ArgumentHelp("How many hosts it admits, up to 16.", valueName: "count"))
  var hosts: Int = 1

  @Flag(name: .long, help: "Cancel all invitations and lock the operator key. Hosts that have joined stay.")
  var cancel: Bool = false

  /// This is the background process.
  @Flag(name: .long, help: .private)
  var serve: Bool = false

  func validate() throws {
    guard (1...86_400).contains(validity.seconds) else { throw ValidationError("--for is 1s to 24h.") }
    guard (1...Invitation.hostLimit).contains(hosts) else {
      throw ValidationError("--hosts is 1 to \(Invitation.hostLimit).")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      if cancel { return try Inviter.cancel(console) }
      guard serve else { return try InviterProcess.start(self, console) }
      try InviterProcess.run(self, console)
      return .ok
    }
  }
}

struct JoinCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "join", abstract: "Add this machine to a mesh, with an invitation from `invite`.",
    discussion: """
        mesh-ctl join INVITATION
        mesh-ctl join INVITATION --rathena /srv/rathena --name host2 --address 198.51.100.5

      Shows a plan and asks once. The node then downloads the game, and runs the operator's map-server program and a \
      private MariaDB server. With --rathena, it runs this host's own build and downloads only the game's rules. This \
      host can repeat the command with the same invitation, also after an interruption. Settings given with --set are \
      kept.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions

  @Argument(
    help: ArgumentHelp(
      "The invitation, or - to read it from standard input. Text around it is ignored.", valueName: "invitation"))
  var token: String

  @Option(name: .long, help: ArgumentHelp("This host's built copy of the rAthena tree.", valueName: "folder"))
  var rathena: String?

  @Flag(name: .long, help: "Hold replicas only, and run no map-servers.")
  var noMaps: Bool = false

  @Option(name: .long, help: ArgumentHelp("The name of this host (default: the machine's).", valueName: "host"))
  var name: NameArgument?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The IPv4 address or DNS name at which others reach this machine (default: as other hosts see it).",
      valueName: "address"))
  var address: PublicAddressArgument?

  func validate() throws {
    guard !noMaps || rathena == nil else { throw ValidationError("--no-maps takes no --rathena.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let invitation = try InvitationToken(text: token == "-" ? pastedText(console) : token)
      let plan = try HostJoin(self, invitation, LocalNode(command: "join", console), console)
      return try plan.run(order, command: "join", console)
    }
  }

  private func pastedText(_ console: Console) throws(Fault) -> String {
    if console.mayAsk { console.say("Paste the invitation. Then press Enter and Ctrl-D.") }
    let pasted = try SavedText.decoded(try console.readInput(limit: PastedText.limit), of: "standard input")
    return String(decoding: pasted, as: UTF8.self)
  }
}

/// An IPv4 address or a DNS name, without a port.
struct PublicAddressArgument: ExpressibleByArgument {
  let text: String

  init?(argument: String) {
    guard (1...253).contains(argument.count),
      argument.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "-") })
    else { return nil }
    text = argument
  }
}
