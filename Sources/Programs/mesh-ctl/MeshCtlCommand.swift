import ArgumentParser
import Control
import Glibc
import KeyStore
import SecureChannel

@main
struct MeshCtlCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mesh-ctl",
    abstract: "Inspect and manage the mesh.",
    usage: "mesh-ctl [options] <command>",
    discussion: """
      Without a command, shows the status of the local node. To start a mesh:

        mesh-ctl setup /srv/rathena        operator: put rAthena on the mesh
        mesh-ctl invite                    operator: print an invitation for a new host
        mesh-ctl join INVITATION           new host: join
      """,
    version: "mesh-ctl \(ProductVersion.text)",
    groupedSubcommands: [
      CommandGroup(
        name: "Daily",
        subcommands: [
          StatusCommand.self, MembersCommand.self, MapsCommand.self, PlayersCommand.self, DeployCommand.self,
          ConsoleCommand.self, EventsCommand.self, BackupCommand.self, DashboardCommand.self, DoctorCommand.self,
          StopCommand.self, StartCommand.self,
        ]),
      CommandGroup(
        name: "Setup",
        subcommands: [
          SetupCommand.self, InviteCommand.self, JoinCommand.self, HomeCommand.self, RestoreCommand.self,
          RathenaCommand.self, ConfigCommand.self, ConnectConfigCommand.self, LabCommand.self,
        ]),
      CommandGroup(
        name: "Host",
        subcommands: [
          DrainCommand.self, UndrainCommand.self, LeaveCommand.self, ReloadCommand.self, RenewCommand.self,
          ReplaceCommand.self, RevokeCommand.self, VotersCommand.self, AuditCommand.self,
        ]),
      CommandGroup(
        name: "Player",
        subcommands: [
          WhoCommand.self, PlayerCommand.self, CharCommand.self, ClientsCommand.self,
        ]),
      CommandGroup(
        name: "Map and shard",
        subcommands: [
          MapCommand.self, RingCommand.self, PinCommand.self, UnpinCommand.self, BridgeCommand.self,
          CrashesCommand.self, DrillCommand.self, TakeoverCommand.self, StateCommand.self,
        ]),
      CommandGroup(
        name: "Volunteer",
        subcommands: [
          FirewallCommand.self, SQLCommand.self, RatingsCommand.self, RewardsCommand.self,
        ]),
      CommandGroup(
        name: "Manual setup",
        subcommands: [
          NetworkCommand.self, InitCommand.self, AdmitCommand.self, AcceptCommand.self, KeyCommand.self,
          WorldCommand.self, ServiceCommand.self,
        ]),
      CommandGroup(
        name: "Reference",
        subcommands: [
          ExplainCommand.self, VersionCommand.self, ManualCommand.self, CompletionCommand.self, SchemaCommand.self,
        ]),
    ],
    defaultSubcommand: nil)

  @OptionGroup var global: GlobalOptions

  static func main() {
    // A mask is inherited: a parent that blocks signals in its threads must not make a watching command immortal.
    var signals = sigset_t()
    sigemptyset(&signals)
    for signal in [SIGINT, SIGTERM, SIGHUP, SIGPIPE] { sigaddset(&signals, signal) }
    sigprocmask(SIG_UNBLOCK, &signals, nil)
    do {
      var command = try parseAsRoot(keysAsWords(CommandLine.arguments.dropFirst()))
      try command.run()
    } catch let code as ArgumentParser.ExitCode {
      Glibc.exit(code.rawValue)
    } catch {
      if exitCode(for: error) != .success, let advice = Misspelling.advice(CommandLine.arguments) {
        Console.write(advice, to: STDERR_FILENO)
        Glibc.exit(ExitCode.usage.rawValue)
      }
      if exitCode(for: error) == .success, let help = CommandHelp.rearranged(fullMessage(for: error)) {
        Console.write(help + "\n", to: STDOUT_FILENO)
        Glibc.exit(ExitCode.ok.rawValue)
      }
      exit(withError: error)
    }
  }

  /// One host key in 64 begins with a dash; it is a word nevertheless.
  private static func keysAsWords(_ arguments: ArraySlice<String>) -> [String] {
    let keys = arguments.filter { $0.hasPrefix("-") && HostKey($0) != nil }
    guard !keys.isEmpty, !arguments.contains("--") else { return [String](arguments) }
    return arguments.filter { !keys.contains($0) } + ["--"] + keys
  }

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      do throws(Fault) {
        return try console.repeating { () throws(Fault) in try StatusCommand.show(console) }
      } catch {
        guard error.code == ErrorCode.noNode.rawValue else { throw error }
        let advice =
          """
          no node runs here (\(try console.socketPath()))
            start this machine's node:        \(console.advice.startCommand)
            put your rAthena on a new mesh:   mesh-ctl setup RATHENA_DIR
            join one as a new host:           mesh-ctl join INVITATION
            all commands:                     mesh-ctl --help

          """
        console.print(console.game.addressing(advice))
        return .noNode
      }
    }
  }
}

extension Console {
  /// Runs the body of a command and ends the process with its code.
  static func run(_ options: GlobalOptions, canWatch: Bool = false, _ body: (Console) throws(Fault) -> ExitCode) throws
  {
    MemoryShortage.prepare()
    let console = Console(options)
    if !options.quiet {
      WaitClock.start(isInPlace: console.errorTerminal.isTerminal && console.environment["TERM"] != "dumb")
    }
    defer { WaitClock.pause() }
    let code: ExitCode
    do throws(Fault) {
      guard canWatch || !options.watch else {
        throw Fault(
          .badOption,
          [
            "option": "--watch",
            "reason": "works only with commands that show a state, such as status, members, maps and players",
            "command": "status",
          ])
      }
      code = try body(console)
    } catch {
      console.report(error)
      code = error.exitCode
    }
    throw ArgumentParser.ExitCode(code.rawValue)
  }
}
