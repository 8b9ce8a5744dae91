import ArgumentParser
import Configuration
import Control
import Glibc
import HostSetup
import KeyStore
import SystemPackage

struct RathenaStartCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "start", abstract: "Start home's login-server, char-server and web-server.",
    discussion: """
        mesh-ctl rathena start

      They run as the owner of the tree, and write to its folder `log`. If your own service or container runs them, it \
      must load `mesh-sql-errors.so` with LD_PRELOAD, or a save that the database rejects is lost (M461).
      """)

  @OptionGroup var global: GlobalOptions

  @Flag(name: .long, help: "Stop the login-server and the char-server first. Players in the game stay there.")
  var restart: Bool = false

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let settings = try console.setup().settings
      guard !settings.home.isEnabled else { return try askNode(console) }
      let folder = settings.supervisor.rathenaDirectory
      guard settings.bridge.isEnabled, !folder.isEmpty else { throw refusal("works only at home, after `setup`") }
      let root = try Account.root.run { () throws(Fault) in try PrivateFile.whole(folder) }
      try RathenaStartCommand.awaitOtherStarts(in: root)
      console.showIfSlow("starting rAthena's servers")
      let units: ServerUnits? = ServerUnits(ifEnabledFor: console.game)
      let started = try start(GameServers(root: root, units: units)).map(\.rawValue)
      try units?.activateCommonUnit()
      let reply = SetupReply(
        applied: !started.isEmpty, plan: started.map { "start the \($0)" },
        result: started.isEmpty
          ? "nothing had to be started; add --restart if a server hangs"
          : "started " + started.joined(separator: started.count > 2 ? ", " : " and "),
        notes: ["`mesh-ctl status` shows when players can log in."])
      console.show(reply, text: reply.text, plain: reply.text, verdict: reply.result + "\n")
      return .ok
    }
  }

  /// The package's unit and an operator's boot script may run this command at once. The lock ends with the process.
  private static func awaitOtherStarts(in root: String) throws(Fault) {
    do {
      flock(try FileDescriptor.open(root, .readOnly, options: .closeOnExec).rawValue, LOCK_EX)
    } catch {
      throw .unreadable(root, error)
    }
  }

  /// With failover of home, the node runs the servers.
  private func askNode(_ console: Console) throws(Fault) -> Control.ExitCode {
    if restart {
      if try console.ownCandidate()?.role == .primary { try console.shareTree() }
      let _: HomeReply = try console.connect().ask(HomeRestartRequest())
    }
    let reply = SetupReply(
      applied: restart, plan: restart ? ["restart rAthena's servers"] : [],
      result: restart
        ? "the node restarts rAthena's servers" : "the node runs these servers; add --restart if one hangs")
    console.show(reply, text: reply.text, plain: reply.text, verdict: reply.result + "\n")
    return .ok
  }

  private func start(_ servers: GameServers) throws(Fault) -> [GameServers.Server] {
    let wanted = [GameServers.Server.login, .char].filter(servers.installed.contains)
    guard !wanted.isEmpty else { throw refusal("finds no login-server or char-server in supervisor.rathena_dir") }
    if let unit = try servers.services().first {
      var fault = refusal("would compete with systemd, which runs \(unit.printable())")
      fault.help = "systemctl restart " + unit.printable()
      fault.notes.append("The units of both servers need:  Environment=LD_PRELOAD=\(SQLErrorLibrary.path)")
      throw fault
    }
    try servers.requireFreePorts(command: "rathena start")
    for server in wanted.reversed() where restart { try servers.stop(server) }
    let missing = servers.installed.filter {
      $0 != .map && (restart && wanted.contains($0) || !servers.initiallyRunning.contains($0))
    }
    for server in missing { try servers.start(server) }
    return missing
  }

  private func refusal(_ reason: String) -> Fault {
    Fault(.setupBlocked, ["reason": "this command " + reason, "command": "rathena start"])
  }
}
