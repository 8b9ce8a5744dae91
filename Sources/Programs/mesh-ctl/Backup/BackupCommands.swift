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
        mesh-ctl backup status
        mesh-ctl backup
        mesh-ctl backup schedule 04:30 /mnt/backups

      Home makes a backup every day, and two other class 0 hosts copy it. `mesh-ctl restore` brings a backup back on an \
      empty machine.
      """,
    subcommands: [
      BackupRunCommand.self, BackupScheduleCommand.self, BackupStatusCommand.self, BackupVerifyCommand.self,
      WithdrawKeyCommand.self,
    ], defaultSubcommand: BackupRunCommand.self)
}

struct BackupOptions: ParsableArguments {
  @Option(
    name: .long,
    help: ArgumentHelp(
      "How many stay: days of the schedule (default: a week, and weekly ones for a month), or "
        + " your own backups in a named folder (default: all).",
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
        mesh-ctl backup run                          like the daily backup
        mesh-ctl backup run /mnt/backups --keep 14

      Copies the databases and the map state as of one moment, with the rAthena tree, the deploy history and the operator \
      key. Play goes on. Logins and saves wait for a moment, or while MyISAM tables are read. Exits with 3 if the map \
      state of a shard is missing. A backup holds passwords, so keep it private.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var options: BackupOptions

  @Argument(help: "The backup becomes a new folder in this one (default: as the daily backup, with its copies).")
  var folder: String?

  /// With these two, home's node has started the command, and must not be asked in turn.
  @Flag(name: .customLong("scheduled"), help: .private)
  var isScheduled: Bool = false

  @Flag(name: .customLong("requested"), help: .private)
  var isRequested: Bool = false

  /// This is the default command, so it also gets a mistyped one.
  func validate() throws {
    if let folder, !folder.contains("/"), !PrivateFile.exists(folder) {
      let name = folder.printable(limit: 40)
      throw ValidationError("`\(name)` is neither a command nor a folder. For a new folder, write ./\(name).")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      func tellNode(path: String?, problem: String?) throws(Fault) {
        let result = BackupResult(at: console.now, path: path, problem: problem)
        let _: BackupStatusReply = try console.connect().ask(
          BackupResultRequest(result, daily: folder == nil))
      }
      guard try BackupRun.isHome(console) else { return try askHome(console) }
      var reply: BackupReply
      let problem: String?
      do throws(Fault) {
        (reply, problem) = try BackupRun(console).make(BackupTarget(folder, options, isScheduled: isScheduled, console))
      } catch {
        try? tellNode(path: nil, problem: ([error.sentence] + error.evidence.suffix(1)).joined(separator: ": "))
        var fault = error
        // The program's log has gone with the unfinished backup.
        if fault.code == ErrorCode.programFailed.rawValue { fault.place = nil }
        throw fault
      }
      if folder != nil, try !BackupTarget.isMounted(reply.path, console) {
        reply.notes.append("warning: this backup is on the game's own disk; copy it to another machine")
      }
      do throws(Fault) {
        try tellNode(path: reply.path, problem: problem)
      } catch {
        reply.notes.append("warning: the node does not know of this backup: \(error.sentence)")
      }
      return console.show(reply)
    }
  }

  private func askHome(_ console: Console) throws(Fault) -> Control.ExitCode {
    let isWithoutOptions: Bool = options.keep == nil && !options.noLogs && options.clientOptions == nil
    guard folder == nil, isWithoutOptions, !isScheduled, !isRequested else {
      let advice: String = "Without a folder or options, `mesh-ctl backup` works on every class 0 host."
      throw Fault(.backupFailed, ["reason": "this host is not home"], notes: [advice] + console.homeAdvice)
    }
    let client: ControlClient = try console.connect(timeout: .seconds(12 * 3_600))
    client.onSlow = nil
    console.showIfSlow("home is making the backup")
    let reply: BackupStatusReply = try client.ask(BackupNowRequest())
    guard reply.lastAttempt?.path != nil else {
      throw Fault(.backupFailed, ["reason": reply.lastAttempt?.problem ?? "home has given no reason"])
    }
    _ = console.show(reply)
    return reply.lastAttempt?.problem == nil ? .ok : .degraded
  }
}

struct BackupScheduleCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "schedule", abstract: "Change or disable the daily backup.",
    discussion: """
        mesh-ctl backup schedule 04:30 /mnt/backups --keep 14
        mesh-ctl backup schedule off

      Uses home's clock; the default is 04:30. With failover of home, each home candidate needs the folder. \
      `mesh-ctl status` warns when the daily backup has failed, has not run, or has gone elsewhere. In a folder that \
      you name, only the schedule's own backups expire. To keep one of those, rename it.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var options: BackupOptions

  @Argument(help: ArgumentHelp("Hour and minute, or \"off\".", valueName: "time"))
  var time: String

  @Argument(help: "Each backup becomes a new folder in this one (default: backups in the data folder).")
  var folder: String?

  func validate() throws {
    guard time == "off" ? folder == nil : DrillScreen.minute(time) != nil else {
      throw ValidationError("give a time like 04:30, or only \"off\".")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      var schedule: BackupSchedule?
      if let minute = DrillScreen.minute(time) {
        let path: String? = try folder.map(BackupOptions.prepare)
        schedule = try BackupSchedule(
          minute: minute, folder: path ?? "", keep: options.keep ?? BackupSchedule.standard.keep, logs: !options.noLogs,
          options: options.clientOptions.map(PrivateFile.whole))
        schedule?.isKeepChosen = options.keep.map { _ in true }
        if let path { schedule?.mounted = try BackupTarget.isMounted(path, console) }
      }
      return console.show(try client.ask(BackupScheduleRequest(schedule), for: BackupStatusReply.self))
    }
  }
}

struct BackupStatusCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "status", abstract: "Show the last backup, its copies and the schedule.",
    discussion: "  mesh-ctl backup status")

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      console.show(try console.connect().ask(BackupStatusRequest(), for: BackupStatusReply.self))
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

struct RestoreCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "restore", abstract: "Bring the game of a backup back on this machine, as its new home.",
    discussion: """
        mesh-ctl restore /mnt/backups/rathena-2027-01-15-043000Z /srv/rathena
        mesh-ctl restore BACKUP /srv/rathena --address ro.example.org

      Shows a plan and asks once. Needs a running database server without the game's databases, and the libraries with \
      which rAthena runs. Overwrites nothing. The earlier hosts cannot reach the new home, and join it with a new \
      invitation. The command can be repeated after an interruption.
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
