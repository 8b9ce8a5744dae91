import ArgumentParser
import Control
import KeyStore

struct StopCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "stop", abstract: "Stop the whole game for maintenance.",
    discussion: """
        mesh-ctl stop
        mesh-ctl stop --in 10m --message "Back at 14:00."

      Warns the players, logs them out and ends all map-servers. The command succeeds when the database has every \
      character, and otherwise names those who are missing. The game stays stopped, also after a reboot, until \
      `mesh-ctl start`. Ctrl-C ends only the waiting.
      """)

  /// After the warning. A shard that is down must load a map-server for its players' logouts.
  private static let patience: Duration = .seconds(180)
  /// For saves that need the operator. The bridge repeats a rejected one three times meanwhile.
  private static let retryTime: Duration = .seconds(10)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions

  @Option(
    name: .customLong("in"), help: ArgumentHelp("How long players are warned, if any are online.", valueName: "time"))
  var delay: Span = Span(.seconds(60))

  @Option(name: .long, help: ArgumentHelp("Added to the announcements.", valueName: "text"))
  var message: String = ""

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let request = StopGameRequest(seconds: UInt64(delay.seconds), message: message)
      try request.validate()
      var reply: MaintenanceReply = try console.askBridge(MaintenanceRequest())
      let plan: String = "Plan: warn the players for \(delay.duration.shown), log them out, and end all map-servers."
      if try order.confirm(plan, command: "stop", console) {
        reply = try awaitEnd(of: console.askBridge(request), console)
        for doubt in console.warnings(among: [.sqlErrorsUnseen]) ?? [] { console.say("warning: " + doubt.sentence) }
      }
      console.show(reply)
      return reply.state == .stopped || order.dryRun ? .ok : .failed
    }
  }

  /// Returns once the game has stopped, or somebody has started it again.
  private func awaitEnd(of first: MaintenanceReply, _ console: Console) throws(Fault) -> MaintenanceReply {
    console.showIfSlow("stopping the game")
    let began: ContinuousClock.Instant = .now
    var (reply, lastHope): (MaintenanceReply, ContinuousClock.Instant) = (first, began)
    func hasEnded() -> Bool { reply.state == .stopped || reply.state == .running }
    _ = Polling.wait(upTo: delay.duration + StopCommand.patience, every: .milliseconds(200)) {
      do throws(Fault) {
        reply = try console.connect().ask(MaintenanceRequest())
      } catch {
        reply = MaintenanceReply(.stopping, missing: [MaintenanceReply.Missing(error.sentence)])
      }
      if reply.missing?.allSatisfy({ $0.command != nil }) != true { lastHope = .now }
      return hasEnded() || .now > lastHope + StopCommand.retryTime
    }
    guard !hasEnded() else { return reply }
    let time: Duration = .seconds((ContinuousClock.now - began).components.seconds)
    var fault: Fault = console.stillWaiting(for: "stopping the game", after: time, causes: ErrorCode.homeOutages)
    fault.evidence = (reply.missing ?? []).map(\.sentence) + fault.evidence
    fault.help = reply.missing?.compactMap(\.command).first ?? fault.help
    fault.notes = ["Do not edit characters yet. Remove the cause, and repeat `mesh-ctl stop`."]
    throw fault
  }
}

struct StartCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "start", abstract: "Start the game after `stop`, or cancel an announced stop.",
    discussion: """
        mesh-ctl start

      Returns when every shard has a map-server.
      """)

  /// Map-servers load two at a time, for some ten seconds each.
  private static let loadingTime: Duration = .seconds(600)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: MaintenanceReply = try console.askBridge(StartGameRequest())
      console.showIfSlow("waiting for the map-servers")
      let isOpen: Bool = Polling.wait(upTo: StartCommand.loadingTime, every: .milliseconds(200)) {
        console.warnings(among: [.gameStopped, .nothingServed, .shardDown, .bridgeSilent])?.isEmpty == true
      }
      guard isOpen else {
        throw console.stillWaiting(
          for: "starting the game", after: StartCommand.loadingTime, causes: ErrorCode.homeOutages + [.shardDown])
      }
      console.show(reply)
      return .ok
    }
  }
}

extension Console {
  /// For commands that wait for map-servers, or move players.
  func requireRunningGame(command: String) throws(Fault) {
    guard warnings(among: [.gameStopped])?.isEmpty == false else { return }
    var fault = Fault(.setupBlocked, ["reason": "the game is stopped for maintenance", "command": command])
    fault.help = "mesh-ctl start"
    throw fault
  }

  /// Waits for a bridge that is starting or taking over. Its answer waits until the other hosts have the order.
  fileprivate func askBridge(_ request: some ServiceRequest) throws(Fault) -> MaintenanceReply {
    let patience: Duration = max(options.timeout.duration, .seconds(60))
    var result: Result<MaintenanceReply, Fault> = .failure(Fault(.bridgeSilent))
    _ = Polling.wait(upTo: patience, every: .seconds(1)) {
      result = Result { () throws(Fault) in try connect(timeout: patience).ask(request) }
      guard case .failure(let fault) = result, fault.code == ErrorCode.bridgeSilent.rawValue else { return true }
      showIfSlow("waiting for the bridge")
      return false
    }
    return try result.get()
  }

  /// Nil if the node does not answer.
  fileprivate func warnings(among codes: [ErrorCode]) -> [Warning]? {
    (try? connect().ask(StatusRequest(), for: StatusReply.self))?.warnings.filter { $0.isOne(of: codes) }
  }

  fileprivate func stillWaiting(for action: String, after time: Duration, causes: [ErrorCode]) -> Fault {
    let reasons: [Warning] = warnings(among: causes) ?? []
    return Fault(.actionGoesOn, ["action": action, "time": time.shown], evidence: reasons.map(\.sentence))
  }

  fileprivate func show(_ reply: MaintenanceReply) {
    let state: String = reply.state == .announced ? "about to stop" : reply.state.rawValue
    let text: String = "the game is \(state)\n"
    show(reply, text: text, plain: reply.state.rawValue + "\n", verdict: text)
  }
}
