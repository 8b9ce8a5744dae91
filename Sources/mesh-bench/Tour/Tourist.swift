import EventLoop
import MeshLab
import RathenaProtocol
import StandIn
import StandInLoop
import Wire

/// One game client that is driven step by step. Every step throws after a disconnect.
final class Tourist {
  /// Where client and server have the player.
  struct Position: Equatable, CustomStringConvertible {
    let clientMap: String
    let serverMap: String
    let savePoint: String

    var description: String { "client on \(clientMap), server on \(serverMap), save point \(savePoint)" }
  }

  /// Seconds; longer than a door holds a player without a map-server.
  private static let patience: Double = 150

  private let stage: PartLoop
  private let settings: Players.Settings
  private var runner: PartRunner<Players>?
  private var map: String = ""
  private var loads: Int = 0
  private var questions: Int = 0
  private var heard: [String] = []
  private var isDisconnected: Bool = false

  init(loginServer: String, charServer: String, packets: [UInt16: Int16]) throws {
    guard let login = Endpoint(loginServer).flatMap(LinkAddress.init),
      let characters = Endpoint(charServer).flatMap(LinkAddress.init)
    else { throw LabError("\(loginServer) or \(charServer) is not an IPv4 address with a port") }
    var settings = Players.Settings(charServer: characters, account: 0)
    settings.loginServer = login
    settings.password = LabRathena.password
    settings.script = .idle
    settings.pause = Nanoseconds.seconds(2)
    settings.packets = settings.packets.overridden(by: packets)
    self.settings = settings
    stage = PartLoop(loop: try Loop())
  }

  func logIn() throws {
    try awaitMap("the login") {
      runner = try stage.start(Players(settings: settings)) { [unowned self] news in
        if case .report(let report, _) = news { note(report) }
      }
    }
  }

  func logOut() {
    runner?.stop()
    run(for: 1) { false }
  }

  func close() {
    logOut()
    try? stage.loop.close()
  }

  func say(_ words: String) {
    runner?.direct { players, _, effects in players.say(words, player: 0, into: &effects) }
  }

  /// Runs `action` and waits until the client has loaded a map.
  func awaitMap(_ step: String, after action: () throws -> Void) throws {
    let before = loads
    try action()
    try idle(step) { self.loads > before }
  }

  /// Keeps the connection alive until the condition holds.
  func idle(_ step: String, until isDone: @escaping () -> Bool) throws {
    guard run(for: Tourist.patience, until: isDone) else { throw failure(step) }
  }

  /// Sends a command of the lab's script and returns the reply. A command during a map change is dropped, so it is repeated.
  func ask(_ command: String, _ argument: String = "") throws -> String {
    questions += 1
    let tag = "reply\(questions) "
    let end = LabClock.now + Tourist.patience
    while LabClock.now < end, !isDisconnected, !BenchInterrupt.came {
      heard = []
      say("\(command) \(tag)\(argument)")
      run(for: 2) { self.heard.contains { $0.hasPrefix(tag) } }
      if let reply = heard.first(where: { $0.hasPrefix(tag) }) { return String(reply.dropFirst(tag.count)) }
    }
    throw failure("\(command) \(argument)")
  }

  func position() throws -> Position {
    let words = try ask("@labwhere").split(separator: " ").map(String.init)
    guard words.count == 2 else { throw LabError("unexpected reply to @labwhere: \(words)") }
    return Position(clientMap: map, serverMap: words[0], savePoint: words[1])
  }

  private func note(_ report: FlatObject) {
    switch report.text("event") {
    case "entered", "map changed":
      map = report.text("map") ?? ""
      loads += 1
    case "heard": heard.append(report.text("words") ?? "")
    case "disconnected": isDisconnected = true
    default: break
    }
  }

  @discardableResult
  private func run(for seconds: Double, until isDone: @escaping () -> Bool) -> Bool {
    let end = LabClock.now + seconds
    stage.turnEnd = { [self] in
      if isDone() || isDisconnected || BenchInterrupt.came || LabClock.now >= end { stage.loop.stop() }
    }
    stage.loop.run(stage)
    stage.turnEnd = nil
    return isDone() && !isDisconnected
  }

  private func failure(_ step: String) -> LabError {
    LabError(
      "\(isDisconnected ? "disconnected" : "no answer") on \(map) during \(step); last heard: \(heard.suffix(2))")
  }
}
