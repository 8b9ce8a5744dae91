package import Control
import Glibc
package import KeyStore
import RathenaTree

/// Starts and stops this machine's node: through the package's systemd unit if that is usable, otherwise detached.
package struct NodeService {
  /// As in the unit: the node first moves its players and shards.
  private static let stopTime: Duration = .seconds(120)
  private static let startTime: Duration = .seconds(90)
  private static let unitFolder: String = "/etc/systemd/system"
  private static let portSetting: String = "Environment=PORT="

  private let directory: String
  private let socket: String
  private let options: [String]

  /// - Parameter options: `--dir` and `--config`, for a detached node.
  package init(directory: String, socket: String, options: [String]) {
    (self.directory, self.socket, self.options) = (directory, socket, options)
  }

  /// The test of sd_booted(3).
  static var hasSystemd: Bool { PrivateFile.exists("/run/systemd/system") }

  private var unit: String { GameFolder(directory).unit }
  /// In a folder that only root can write.
  private var journalFile: String { "/run/\(unit)-start.log" }

  package var isPackaged: Bool { GameFolder(directory).isPackaged }
  package var usesSystemd: Bool { isPackaged && NodeService.hasSystemd }
  package var log: String { usesSystemd ? "journalctl -u \(unit)" : directory + "/node.log" }

  /// For the operator. `GameFolder.addressing` adds the name of a further game to the unit.
  package static func startCommand(for game: GameFolder, directoryOption: String?) -> String {
    if game.isPackaged, hasSystemd { return "systemctl restart mesh-node" }
    return directoryOption.map { "mesh-node --dir " + Quoting.shell($0) } ?? "mesh-node"
  }

  package var method: String {
    usesSystemd
      ? "through systemd (\(unit)), also at boot" : "detached, without systemd; not at boot"
  }

  package var status: StatusReply? { try? ControlClient(socket: socket, timeout: .seconds(5)).ask(StatusRequest()) }
  /// Also of a node that waits to start.
  private var process: RunningProcess? {
    (try? ControlClient(socket: socket, timeout: .seconds(5)))?.nodeProcess.map { RunningProcess(identifier: $0) }
  }

  /// Gives the package's folder and unit to the user who owns the rAthena tree, and acts as that user from now on.
  package func assign(to account: Account) throws(Fault) {
    guard isPackaged else { return }
    let isOwned: Bool = PrivateFile.exists(directory) ? try Account(ownerOf: directory).user == account.user : false
    if !isOwned { try stop() }
    try Account.root.run { () throws(Fault) in
      // A purge of the package removes this, and keeps the folder.
      try NodeService.setUser(account, of: unit)
      guard !isOwned else { return }
      try PrivateFile.makeFolder(directory)
      // The folder itself changes last, so an interrupted run is repeated.
      try Subprocess(["chown", "-hR", "\(account.user):\(account.group)", directory], output: .standardError)
        .finish(within: .seconds(600))
    }
    if usesSystemd { try systemctl("daemon-reload") }
    account.adopt()
  }

  private static func setUser(_ account: Account, of unit: String, lines: String = "") throws(Fault) {
    let text: String = "[Service]\nUser=\(account.name.replacing("%", with: "%%"))\n" + lines
    try TreeWriter.write(Array(text.utf8), to: userFile(of: unit), mode: 0o644)
  }

  private static func userFile(of unit: String) -> String { "\(unitFolder)/\(unit).d/user.conf" }
  private static func isEnabled(_ unit: String) -> Bool {
    PrivateFile.exists("\(unitFolder)/multi-user.target.wants/\(unit)")
  }

  package var startsAtBoot: Bool { usesSystemd && NodeService.isEnabled(unit) }

  /// Whether `setup` or `join` has set up the companions' units, which gives the dashboard its port.
  package func hasCompanions() throws(Fault) -> Bool {
    let path: String = NodeService.userFile(of: GameFolder(directory).unit(of: .dashboard))
    let bytes: [UInt8] = try Account.root.run { () throws(Fault) in
      try TreePath.content(path, in: ".", limit: 1 << 16) ?? []
    }
    return String(decoding: bytes, as: UTF8.self).contains(NodeService.portSetting)
  }

  /// Whether the operator has neither enabled, masked nor replaced that unit.
  package func isUntouched(_ companion: ServiceUnit.Companion) -> Bool {
    let game: GameFolder = GameFolder(directory)
    let names: [String] = [game.unit(of: companion)] + (game.name == nil ? [] : ["mesh-\(companion)@.service"])
    return !NodeService.isEnabled(names[0]) && !names.contains { PrivateFile.exists("\(NodeService.unitFolder)/\($0)") }
  }

  /// Where the dashboard's unit listens, so that each game of a machine has its own port.
  package static func dashboardPort(beside meshPort: UInt16) -> UInt16 { meshPort &+ 1_700 }

  /// Now and at boot.
  package func startDashboard(beside meshPort: UInt16) throws(Fault) {
    let (dashboard, owner): (String, Account) = (
      GameFolder(directory).unit(of: .dashboard), try Account(ownerOf: directory)
    )
    try Account.root.run { () throws(Fault) in
      let port: UInt16 = NodeService.dashboardPort(beside: meshPort)
      try NodeService.setUser(owner, of: dashboard, lines: "\(NodeService.portSetting)\(port)\n")
    }
    try systemctl("daemon-reload")
    try systemctl("enable", "--quiet", dashboard)
    try systemctl("restart", dashboard)
  }

  package var serverUnits: ServerUnits? { usesSystemd ? ServerUnits(GameFolder(directory)) : nil }

  package func startServersAtBoot() throws(Fault) {
    try systemctl("enable", "--quiet", GameFolder(directory).unit(of: .rathena))
  }

  /// Starts the unit of rAthena's servers, if it is enabled and not masked.
  package func activateServersUnit() throws(Fault) {
    let servers: String = GameFolder(directory).unit(of: .rathena)
    let isMasked: Bool = (try? PrivateFile.whole("\(NodeService.unitFolder)/\(servers)")) == "/dev/null"
    if NodeService.isEnabled(servers), !isMasked { try serverUnits?.activateCommonUnit() }
  }

  /// For a single home.
  package var bootAdvice: String {
    let servers: String = GameFolder(directory).unit(of: .rathena)
    return ServerUnits(ifEnabledFor: GameFolder(directory)) != nil
      ? "At boot, \(servers) starts rAthena's servers. Start none of them from a script of your own."
      : "At boot, run `mesh-ctl rathena start`, and start no map-server."
  }

  /// Starts the node, or restarts it if one of `files` has changed since its start.
  package func start(afterChangesTo files: [String]) throws(Fault) {
    if usesSystemd { try systemctl("enable", "--quiet", unit) }
    if status != nil, process?.isOlder(thanAnyOf: files) == false { return }
    try stop()
    if usesSystemd {
      try startUnit()
      return try refuseWaitingNode()
    }
    let node = try Subprocess([ProgramFolder.path + "/mesh-node"] + options, output: .log(log), isDetached: true)
    let hasAnswered = Polling.wait(upTo: NodeService.startTime) { node.status != nil || process != nil }
    guard hasAnswered, node.status == nil else { throw node.failure(hasAnswered ? nil : "does not answer") }
    try refuseWaitingNode()
  }

  /// Whoever starts a node by a command wants the reason now, and no node that starts later by itself.
  private func refuseWaitingNode() throws(Fault) {
    var cause: Fault?
    // A waiting node has no socket during an attempt.
    let hasAnswered: Bool = Polling.wait(upTo: NodeService.startTime) {
      do throws(Fault) {
        let _: StatusReply = try ControlClient(socket: socket, timeout: .seconds(5)).ask(StatusRequest())
        cause = nil
        return true
      } catch {
        cause = error
        return error.code == ErrorCode.startWaits.rawValue
      }
    }
    guard let cause else { return }
    try stop()
    throw Fault(
      .programFailed, ["program": "mesh-node", "reason": hasAnswered ? "does not start" : "does not answer"], at: log,
      evidence: [cause.sentence] + cause.evidence, notes: cause.notes)
  }

  package func stop() throws(Fault) {
    if usesSystemd { try systemctl("stop", unit) }
    try process?.stop(within: NodeService.stopTime)
  }

  /// Also for a node that is stopping already. Returns when the MariaDB servers in the data folder have ended too.
  package func finishStop(dataFolder: String) throws(Fault) {
    if status != nil { try stop() }
    let owner = String(decoding: try TreePath.content("lock", in: dataFolder, limit: 64) ?? [], as: UTF8.self)
    var remaining: RunningProcess?
    _ = Polling.wait(upTo: NodeService.stopTime, every: .milliseconds(100)) {
      remaining = RunningProcess.all().first { process in
        switch process.name {
        case "mesh-node": owner == "\(process.identifier)\n" && process.isRunning
        case "mariadbd": process.directory?.hasPrefix(dataFolder + "/") == true
        default: false
        }
      }
      return remaining == nil
    }
    guard let remaining else { return }
    throw Fault(.setupFailed, ["reason": "\(remaining.name) (process \(remaining.identifier)) does not end"])
  }

  package func stopAndDisable() throws(Fault) {
    try stop()
    guard usesSystemd else { return }
    try systemctl("disable", "--quiet", unit, GameFolder(directory).unit(of: .rathena))
    try systemctl("disable", "--quiet", "--now", GameFolder(directory).unit(of: .dashboard))
  }

  private func startUnit() throws(Fault) {
    let began = time(nil)
    do throws(Fault) {
      try systemctl("start", "--quiet", unit)
    } catch {
      try stop()
      throw Fault(
        .programFailed, ["program": "mesh-node", "reason": "does not start"], at: log,
        evidence: try journal(since: began) + [error.sentence])
    }
  }

  /// The node's last lines.
  private func journal(since time: Int) throws(Fault) -> [String] {
    try Account.root.run { () throws(Fault) in
      defer { unlink(journalFile) }
      let words = ["journalctl", "--quiet", "--output=cat", "--lines=2", "--since=@\(time)", "--identifier=mesh-node"]
      let reader = try Subprocess(words + ["--unit=" + unit], output: .log(journalFile))
      _ = Polling.wait(upTo: .seconds(10)) { reader.status != nil }
      return reader.failure().evidence
    }
  }

  private func systemctl(_ words: String...) throws(Fault) { try NodeService.systemctl(words) }

  static func systemctl(_ words: [String]) throws(Fault) {
    try Account.root.run { () throws(Fault) in
      try Subprocess(["systemctl"] + words, output: .standardError).finish(within: NodeService.stopTime + .seconds(30))
    }
  }
}
