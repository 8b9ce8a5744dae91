import ArgumentParser
import Backups
import Configuration
import Control
import Glibc
import KeyStore
import RathenaTree

struct BackupCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "backup", abstract: "Copy the whole game while it runs, now or every day.",
    discussion: """
        mesh-ctl backup /mnt/backups
        mesh-ctl backup schedule 04:30 /mnt/backups
        mesh-ctl backup status

      Run these commands at home. `mesh-ctl restore` brings a backup back on an empty machine.
      """,
    subcommands: [
      BackupRunCommand.self, BackupScheduleCommand.self, BackupStatusCommand.self, BackupVerifyCommand.self,
      BackupKeySavedCommand.self,
    ], defaultSubcommand: BackupRunCommand.self)
}

struct BackupOptions: ParsableArguments {
  @Option(
    name: .long,
    help: ArgumentHelp(
      "Remove older backups from the folder, so that this many stay (default: all, or 7 for a schedule).",
      valueName: "count"))
  var keep: Int?

  @Flag(name: .long, help: "Leave out the rows of rAthena's log tables.")
  var noLogs: Bool = false

  @Option(
    name: .long,
    help: ArgumentHelp("A MariaDB option file with another account than rAthena's.", valueName: "file"))
  var clientOptions: String?

  func validate() throws {
    guard BackupSchedule.keepRange.contains(keep ?? 1) else {
      throw ValidationError("--keep is 1 to \(BackupSchedule.keepRange.upperBound).")
    }
  }

  /// Creates the folder for the node's user, and returns its absolute path.
  static func prepare(folder: String) throws(Fault) -> String {
    let owner = Account.current
    try Account.root.run { () throws(Fault) in
      guard !PrivateFile.exists(folder) else { return }
      try PrivateFile.makeFolder(folder)
      guard chown(folder, owner.user, owner.group) == 0 else { throw Fault.unwritable(folder) }
    }
    guard access(folder + "/.", W_OK | X_OK) == 0 else {
      var fault = Fault.unwritable(folder)
      fault.notes.append("Backups are written by the node's user, \(owner.name).")
      throw fault
    }
    return try PrivateFile.whole(folder)
  }
}

struct BackupRunCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "run", abstract: "Make a backup now.",
    discussion: """
        mesh-ctl backup run /mnt/backups --keep 14

      Copies the databases and the map state as of one moment, with the rAthena tree, the deploy history and the operator \
      key. Play goes on. Logins and saves wait for a moment, or while MyISAM tables are read. Exits with 3 if the map \
      state of a shard is missing. A backup holds passwords, so keep it private.

      After a takeover, home may lack the operator key. --keep never removes the newest backup that has the key.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var options: BackupOptions

  @Argument(help: "The backup becomes a new folder in this one.")
  var folder: String

  /// This is the default command, so it also gets a mistyped one.
  func validate() throws {
    guard folder.contains("/") || PrivateFile.exists(folder) else {
      let name = folder.printable(limit: 40)
      throw ValidationError("`\(name)` is neither a command nor a folder. For a new folder, write ./\(name).")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      func tellNode(path: String?, problem: String?) throws(Fault) {
        let request = BackupResultRequest(BackupResult(at: console.now, path: path, problem: problem))
        let _: BackupStatusReply = try console.connect().ask(.service(request))
      }
      var reply: BackupReply
      do throws(Fault) {
        reply = try BackupRun(options, console).make(in: folder)
      } catch {
        try? tellNode(path: nil, problem: ([error.sentence] + error.evidence.suffix(1)).joined(separator: ": "))
        var fault = error
        // The program's log has gone with the unfinished backup.
        if fault.code == ErrorCode.programFailed.rawValue { fault.place = nil }
        throw fault
      }
      do throws(Fault) {
        try tellNode(path: reply.path, problem: reply.problem)
      } catch {
        reply.notes.append("warning: the node does not know of this backup: \(error.sentence)")
      }
      return console.show(reply)
    }
  }
}

struct BackupScheduleCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "schedule", abstract: "Schedule or disable a daily backup.",
    discussion: """
        mesh-ctl backup schedule 04:30 /mnt/backups --keep 14
        mesh-ctl backup schedule off

      Uses home's clock. `mesh-ctl status` warns when the daily backup has failed or has not run.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var options: BackupOptions

  @Argument(help: ArgumentHelp("Hour and minute, or \"off\".", valueName: "time"))
  var time: String

  @Argument(help: "Each backup becomes a new folder in this one.")
  var folder: String?

  func validate() throws {
    guard time == "off" ? folder == nil : DrillScreen.minute(time) != nil && folder != nil else {
      throw ValidationError("give a time like 04:30 and a folder, or only \"off\".")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      var schedule: BackupSchedule?
      if let minute = DrillScreen.minute(time), let folder {
        schedule = try BackupSchedule(
          minute: minute, folder: BackupOptions.prepare(folder: folder), keep: options.keep ?? 7,
          logs: !options.noLogs, options: options.clientOptions.map(PrivateFile.whole))
      }
      return console.show(try client.ask(.service(BackupScheduleRequest(schedule)), for: BackupStatusReply.self))
    }
  }
}

struct BackupStatusCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "status", abstract: "Show the last backup and the schedule.", discussion: "  mesh-ctl backup status")

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      console.show(try console.connect().ask(.service(BackupStatusRequest()), for: BackupStatusReply.self))
    }
  }
}

struct BackupVerifyCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "verify", abstract: "Check every file of a backup; needs no node.",
    discussion: "  mesh-ctl backup verify /mnt/backups/rathena-2027-01-15-043000Z")

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("The folder of one backup.", valueName: "backup"))
  var folder: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let backup = try Backup(at: folder)
      console.say("checking \(folder.printable()) ...")
      try backup.verify()
      return console.show(backup.reply)
    }
  }
}

struct BackupKeySavedCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "key-saved", abstract: "Confirm that the operator key has a copy on another machine.",
    discussion: """
        mesh-ctl backup key-saved

      First copy keys/operator of your first host, or a backup that has the file operator-key, to another machine. Keep \
      the passphrase in another place. This command only ends the warning M433, on the host where you run it.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let (folder, client) = try (console.setup().folder, console.connect())
      let isCandidate: Bool = try console.setup().settings.home.isEnabled
      guard isCandidate || PrivateFile.exists(folder.operatorKey) else {
        throw Fault(.noOperatorKey, ["directory": folder.operatorKey])
      }
      try PrivateFile.replace(folder.operatorKeySaved, with: [])
      return console.show(try client.ask(.service(BackupStatusRequest()), for: BackupStatusReply.self))
    }
  }
}

struct RestoreCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "restore", abstract: "Bring the game of a backup back on this machine, as its new home.",
    discussion: """
        mesh-ctl restore /mnt/backups/rathena-2027-01-15-043000Z /srv/rathena
        mesh-ctl restore BACKUP /srv/rathena --address ro.example.org

      Shows a plan and asks once. Needs a running database server without the game's databases, and the packages with \
      which rAthena was built. Overwrites nothing. The earlier hosts cannot reach the new home, and join it with a new \
      token. The command can be repeated after an interruption.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions

  @Argument(help: "The folder of one backup.")
  var backup: String

  @Argument(help: ArgumentHelp("A new or empty folder for the rAthena tree.", valueName: "folder"))
  var root: String

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The IPv4 address or DNS name at which players and hosts reach this machine (default: the earlier home's).",
      valueName: "address"))
  var address: PublicAddressArgument?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "A MariaDB option file with the administrator's account (default: root, through the socket).", valueName: "file"))
  var clientOptions: String?

  @Flag(name: .long, help: "Keep the login-server's tables as they are (default: if another game here uses them).")
  var keepAccounts: Bool = false

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      try HomeRestore(self, LocalNode(command: "restore", console), console).run(order, command: "restore", console)
    }
  }
}

extension Console {
  fileprivate func show(_ reply: BackupReply) -> ExitCode {
    show(reply, text: reply.text, plain: reply.path.printable() + "\n", verdict: reply.verdict)
    return reply.problem == nil ? .ok : .degraded
  }

  fileprivate func show(_ reply: BackupStatusReply) -> ExitCode {
    show(reply, text: reply.text, plain: reply.text, verdict: reply.text.prefix { $0 != "\n" } + "\n")
    return .ok
  }
}
