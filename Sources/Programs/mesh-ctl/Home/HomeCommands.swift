import ArgumentParser
import Control
import Glibc
import HomeHost
import KeyStore

struct HomeCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "home", abstract: "Let three hosts share the role of home, and show or move that role.",
    discussion: """
        mesh-ctl home
        mesh-ctl home enable host2 host3
        mesh-ctl home move host2
      Home runs the database, the login-server and the char-server. With failover, two more hosts replicate the database, \
      and one of them takes over when home is lost.
      """,
    subcommands: [
      HomeStatusCommand.self, HomeEnableCommand.self, HomeMoveCommand.self, HomeUndoCommand.self,
      HomeRecoverCommand.self,
    ],
    defaultSubcommand: HomeStatusCommand.self)
}

struct HomeStatusCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "status", abstract: "Show which host is home, and the lag of the secondary databases.",
    discussion: """
        mesh-ctl home status --watch
      Run it on one of the three home candidates. Exits with 3 if a host could not take over, and with 4 while logins wait.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in
        let reply = try console.homeStatus()
        console.show(home: reply)
        return reply.health.exitCode
      }
    }
  }
}

struct OwnDatabaseOptions: ParsableArguments {
  @Option(
    name: .long,
    help: ArgumentHelp(
      "A MariaDB option file with an administrator of your own server (default: root with sudo, or rAthena's account).",
      valueName: "file"))
  var clientOptions: String?
}

struct HomeEnableCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "enable", abstract: "Make two more class 0 hosts able to be home, or replace one of them.",
    discussion: """
        mesh-ctl home enable host2 host3
      Run it at home, or on a home candidate. Shows a plan and asks once. Backs the game up, copies the database into a MariaDB server that the \
      node runs, and clones it to the two hosts. The command can be repeated, also after an interruption, or with a new \
      host in place of a lost one. Needs the operator key.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions
  @OptionGroup var database: OwnDatabaseOptions

  @Argument(help: ArgumentHelp("The two other hosts, by name or id.", valueName: "host"))
  var hosts: [String]

  @Option(
    name: .long,
    help: ArgumentHelp("Where the backup goes (default: the folder of the daily backups).", valueName: "folder"))
  var backup: String?

  func validate() throws { guard hosts.count == 2 else { throw ValidationError("Name two hosts besides this one.") } }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      try console.requireRunningGame(command: "home enable")
      let home = try HomeRecovery(command: "home enable", clientOptions: database.clientOptions, console)
      try home.awaitLock()
      for note in try home.finish() { console.say(note) }
      try console.bringHome(order, command: "home enable")
      let enabling = try HomeEnabling(hosts, backup: backup, operatorOptions, home, console)
      _ = try console.updateTree(order, command: "home enable")
      return try enabling.run(order, command: "home enable", console)
    }
  }
}

struct HomeMoveCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "move", abstract: "Move home to another home candidate, for example before maintenance.",
    discussion: """
        mesh-ctl home move host2
      Players in the game stay there. Logins and map changes between shards wait for some seconds.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions

  @Argument(help: ArgumentHelp("A home candidate, by name or id.", valueName: "host"))
  var host: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let plan: String = "Plan: move home to the host \"\(host.printable(limit: 40))\"."
      if try !console.homeStatus().hasHome(at: host), try order.confirm(plan, command: "home move", console) {
        try console.moveHome(to: host)
      }
      console.show(home: try console.homeStatus())
      return .ok
    }
  }
}

struct HomeUndoCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "undo", abstract: "Return to a single home with your own database server.",
    discussion: """
        mesh-ctl home undo
      Run it on the machine on which you ran `home enable`. Shows a plan and asks once. Copies \
      the game's present data back. Players are disconnected once. The command can be repeated. Needs the operator key.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions
  @OptionGroup var database: OwnDatabaseOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      try console.requireRunningGame(command: "home undo")
      let home = try HomeRecovery(command: "home undo", clientOptions: database.clientOptions, console)
      try home.awaitLock()
      try home.resumeGame()
      let undoing = try HomeUndoing(operatorOptions, order, home, console)
      // The single home will run from this tree.
      _ = try console.updateTree(order, command: "home undo")
      return try undoing.run(order, command: "home undo", console)
    }
  }
}

struct HomeRecoverCommand: ParsableCommand {
  enum Caller: String, ExpressibleByArgument {
    /// A change of home that has just begun, and has the lock.
    case command
    case node
  }

  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "recover", abstract: "Complete or revert an interrupted `home enable` or `home undo`.",
    discussion: """
        mesh-ctl home recover
      This runs by itself after a failure, after Ctrl-C and at the node's start. Run it only if a message tells you to.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var database: OwnDatabaseOptions

  @Option(name: .long, help: .private)
  var caller: Caller?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      // The reader of the interrupted command's output may be gone.
      signal(SIGPIPE, SIG_IGN)
      // It waits for as long as its caller works, and may share its terminal.
      if caller == .command { WaitClock.showOnlyNamedSteps() }
      let home = try HomeRecovery(
        command: "home recover", clientOptions: database.clientOptions, isNodeStarting: caller == .node, console)
      try home.awaitLock(isSilent: caller == .command)
      let isPending = home.change.isPending
      guard isPending || caller == nil else { return .ok }
      if isPending { console.say("A change of home was interrupted.") }
      let notes = try home.finish()
      let reply = SetupReply(
        applied: isPending, plan: [],
        result: isPending ? "the game runs with \(try home.layout())" : "no change of home was interrupted",
        notes: notes)
      console.show(reply, text: reply.text, plain: reply.text, verdict: reply.result + "\n")
      return .ok
    }
  }
}

extension Console {
  /// For a command that needs home, on a host that is not home.
  var homeAdvice: [String] {
    guard let client = try? connect(), let status: StatusReply = try? client.ask(StatusRequest()),
      let bridge: BridgeReply = try? client.ask(BridgeStatusRequest())
    else { return ["This host's node does not answer. `mesh-ctl status` on another host names home."] }
    return bridge.view.homeAdvice(status.home)
  }

  func homeStatus() throws(Fault) -> HomeReply { try connect().ask(HomeStatusRequest()) }

  fileprivate func show(home reply: HomeReply) {
    let screen = HomeScreen(reply, for: terminal)
    show(reply, text: screen.text, plain: screen.plain(header: wantsHeader), verdict: screen.verdict)
  }
}
