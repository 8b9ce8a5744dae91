import Control
import MeshLab

/// `mesh-ctl lab run --play` on a tree that lacks two of the demo's towns, and whose settings refuse its players.
struct DemoTests {
  /// Other suites share the machine.
  private static let overload: [ErrorCode] = [.impaired, .processorBusy, .diskSlow, .databaseSlow, .linkSlow]
  /// Appended to each server's main file, where they override `conf/import`.
  private static let settings: [String: String] = [
    "conf/map_athena.conf": "\ndelmap: izlude\ndelmap: prontera\n",
    "conf/login_athena.conf": "\nuse_MD5_passwords: yes\ngroup_id_to_connect: 5\nlogin_server_db: gone\n",
    "conf/char_athena.conf": "\npincode_enabled: yes\nuserid: other\n",
    "conf/inter_athena.conf": "\nuse_sql_db: yes\nchar_db: heroes\nchar_server_db: gone\n",
    "conf/packet_athena.conf": "\ndeny: all\n",
  ]

  static var plan: GamePlan {
    GamePlan(hosts: [], contents: [SceneContent(files: settings)], hasMesh: false, startsSingle: false)
  }

  let game: Game

  func play() {
    game.test("no-warnings", expectNoWarnings)
    game.test("once") {
      let folder = game.mesh.home.machine.folder + "/once"
      let result = try Command.run(command(in: folder) + ["--once"], folder: folder, within: 2 * Mesh.loadingLimit)
      _ = try result.demand("lab run --once")
      guard result.errors.contains("10 players log in to geffen") else { throw LabError(result.errors) }
    }
  }

  private func command(in folder: String) throws -> [String] {
    try Files.makeFolder(folder)
    return game.draws + [
      "TMPDIR=\(folder)", "\(game.options.release)/bin/mesh-ctl", "lab", "run", "--nodes", "3", "--play", "--rathena",
      game.mesh.rathena.tree.root,
    ]
  }

  private func expectNoWarnings() throws {
    let folder = game.mesh.home.machine.folder + "/stay"
    let lab = try LabProcess(
      name: "lab", executable: "/usr/bin/env", arguments: command(in: folder), logPath: folder + ".log")
    defer { _ = lab.terminate(within: 60) }
    try game.loop.wait(for: "the demo", upTo: Mesh.loadingLimit, every: 0.5) {
      !lab.isRunning || lab.logTail().contains("Ctrl-C stops")
    }
    guard lab.isRunning, let name = Files.names(in: folder).first(where: { $0.hasPrefix("mesh-lab-") }) else {
      throw LabError("the demo has ended: \(lab.logTail())")
    }
    var problems: [String] = []
    let isQuiet = LabClock.wait(upTo: Mesh.loadingLimit, every: 1) {
      problems = ["n1", "n2", "n3"].flatMap { DemoTests.problems(at: "\(folder)/\(name)/\($0)/data/control.sock") }
      return problems.isEmpty
    }
    guard isQuiet else { throw LabError(problems.joined(separator: "; ")) }
  }

  private static func problems(at socket: String) -> [String] {
    let reply: StatusReply? = try? ControlClient(socket: socket, timeout: .seconds(5)).ask(StatusRequest())
    guard let reply, reply.play?.online == 10 else { return ["\(socket) does not report 10 players"] }
    return reply.warnings.filter { !$0.isOne(of: overload) }.map(\.sentence)
  }
}
