import Control
import MeshLab

/// How long players wait for answers: through a mesh, or at stock servers without one.
struct AnswerTimes: Sendable {
  var count = 0
  /// In seconds.
  var median = 0.0
  var p99 = 0.0
  /// Of it, what the latest frames spent in the bridge's process, and 99 of 100 no longer.
  var inBridge: Double?

  /// What players ask for.
  enum Question: String, CaseIterable, Sendable {
    /// The time of their map-server.
    case mapServer = "idle"
    /// Something that their map-server has to ask the char-server.
    case charServer = "ask"
  }
}

/// So many players, each with a question every so many milliseconds.
struct AnswerLoad: Sendable {
  var players = 20
  var interval = 20
  var seconds = 15.0

  init() {}

  /// - Parameter charServer: port at 127.0.0.1 where clients find the char-server.
  fileprivate func measure(
    _ question: AnswerTimes.Question, charServer port: UInt16, login: [String], binaries: String, folder: String
  ) throws(LabError) -> AnswerTimes {
    let log = "\(folder)/answers-\(question.rawValue)-\(port).log"
    let process = try LabProcess(
      name: "players", executable: binaries + "/mesh-standin",
      arguments: [
        "player", "--char", "127.0.0.1:\(port)", "--count", "\(players)", "--interval", "\(interval)",
        "--script", question.rawValue, "--seconds", "\(seconds)", "--no-positions", "--json",
      ] + login, logPath: log)
    guard process.waitForEnding(within: seconds + 30) == .exited(0) else {
      throw LabError("the players were not all in the game: \(process.logTail(lines: 3))")
    }
    let last = LabFiles.text(log).split(separator: "\n").last ?? ""
    guard let count = LabPlay.number("answers", in: last), let median = LabPlay.number("answer_p50_us", in: last),
      let p99 = LabPlay.number("answer_p99_us", in: last)
    else { throw LabError("the players have not told how it was: \(last)") }
    return AnswerTimes(count: Int(count), median: median / 1e6, p99: p99 / 1e6)
  }
}

extension LabPlay {
  /// Through doors, map-servers of the mesh and the bridge.
  func answerTimes(_ question: AnswerTimes.Question, _ load: AnswerLoad) throws(LabError) -> AnswerTimes {
    var times = try load.measure(
      question, charServer: charDoorPort, login: nextLogins(), binaries: lab.options.binaries, folder: lab.folder)
    let status: BridgeReply? = bridge.flatMap { lab.ask($0, BridgeStatusRequest(), within: 5) }
    times.inBridge = status?.rates?.passedWithin
    return times
  }
}

/// A char-server and one map-server, stand-ins both, without a mesh.
final class StockPlay {
  private let folder: String
  private let binaries: String
  private let port: UInt16
  private let home: StandInHome
  private let mapServer: LabProcess

  init(binaries: String) throws(LabError) {
    self.binaries = binaries
    folder = try LabFiles.temporaryFolder()
    let ports = try Lab.freePorts(2)
    port = ports[0]
    home = try StandInHome(folder: folder, binaries: binaries, port: port)
    try LabFiles.write(
      "char_port: \(port)\nmap_port: \(ports[1])\n", to: home.root + "/conf/import/map_conf.txt")
    mapServer = try LabProcess(
      name: "map-server", executable: "/bin/sh", arguments: ["-c", "cd '\(home.root)' && exec ./map-server"],
      logPath: folder + "/map-server.log")
    guard LabClock.wait(upTo: 15, for: { LabFiles.text(mapServer.logPath).contains("online") }) else {
      throw LabError("the map-server does not come up: \(mapServer.logTail(lines: 3))")
    }
  }

  func answerTimes(_ question: AnswerTimes.Question, _ load: AnswerLoad) throws(LabError) -> AnswerTimes {
    try load.measure(question, charServer: port, login: [], binaries: binaries, folder: folder)
  }

  func stop() {
    mapServer.kill()
    home.stop()
    LabFiles.removeTemporary(folder)
  }
}
