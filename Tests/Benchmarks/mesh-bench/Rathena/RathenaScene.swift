import MeshLab

/// What is done to players on a town.
enum RathenaScene: String, CaseIterable {
  case kill
  case stop
  case freeze
  case killHost = "kill-host"
  case stopHost = "stop-host"
  case freezeHost = "freeze-host"
  case drain
  case stopDoor = "stop-door"
  case drainDoor = "drain-door"
  case outage
  case crossing
  case crossingOutage = "crossing-outage"

  /// Players end in other towns than the one that is taken away.
  var crosses: Bool { self == .crossing || self == .crossingOutage }

  /// The players are GMs, who get only home's door after their first login. Such a scene therefore needs a run of its own.
  var closesDoor: Bool { self == .stopDoor || self == .drainDoor }

  static var names: String { allCases.map(\.rawValue).joined(separator: ", ") }

  var title: String {
    switch self {
    case .kill: "map-server killed (SIGKILL)"
    case .stop: "map-server stopped (SIGTERM)"
    case .freeze: "map-server frozen, and thawed after its players had left (SIGSTOP, SIGCONT)"
    case .killHost: "node and map-servers of the owner killed"
    case .stopHost: "node of the owner stopped (SIGTERM)"
    case .freezeHost: "node and map-server of the owner frozen, and thawed after their players had left"
    case .drain: "host drained (`mesh-ctl drain`)"
    case .stopDoor: "node with players' doors stopped (SIGTERM)"
    case .drainDoor: "door closed by a drain of its host, which is then stopped"
    case .outage: "a minute without char-server, map-server killed in the middle"
    case .crossing: "players go to and fro between towns of different map-servers"
    case .crossingOutage: "the same during 20 s without char-server"
    }
  }

  /// What was won since the last save goes with a server that cannot save any more.
  var mayLose: Bool {
    switch self {
    case .kill, .freeze, .killHost, .freezeHost, .outage: true
    case .stop, .stopHost, .drain, .stopDoor, .drainDoor, .crossing, .crossingOutage: false
    }
  }
}

struct RathenaOutcome {
  var scene: RathenaScene
  /// From the loss until the last player was on another map-server; nil: not all in time, or nothing was to be left.
  var returnSeconds: Double?
  /// The longest time that a door had no map-server for its player.
  var limboSeconds: Double?
  var seen: LabPlay.Report
  /// By the database, before the players came and after they had left.
  var before: LabRathena.Saved
  var after: LabRathena.Saved

  var isClean: Bool {
    seen.disconnected == 0 && seen.refused == 0 && after.online == 0 && isSaved
      && after.items >= before.items && (scene.mayLose || seen.zenyLost == 0)
      && (returnSeconds != nil || scene.crosses) && after.quests == before.quests
  }

  /// What he won in the moment in which he left he has not seen any more.
  private var isSaved: Bool { after.zeny >= seen.zeny }

  private var cells: [String] {
    [
      scene.title, limboSeconds.map { "\($0.milliseconds) ms" } ?? "–", returnSeconds.map { "\($0.shown) s" } ?? "–",
      "\(seen.longestGap.shown) s", "\(seen.disconnected)",
      "\(seen.zenyLost)", "\(after.zeny - before.zeny), \(after.items - before.items)",
      isSaved ? "all" : "\(after.zeny) of \(seen.zeny)", "\(before.quests - after.quests)", "\(after.online)",
    ]
  }

  var text: String { cells.joined(separator: " · ") }

  static func table(_ outcomes: [RathenaOutcome], players: Int) -> String {
    let head = [
      "\(players) players, 3 hosts", "longest without a map-server, at the door",
      "from the loss until all had loaded the map again", "longest wait for an answer", "disconnected",
      "zeny lost with the server", "zeny and items won, by the database", "zeny that players had at the end, saved",
      "finished quests lost", "online when all had left",
    ]
    return ([head, head.map { _ in "---" }] + outcomes.map(\.cells)).map { "| " + $0.joined(separator: " | ") + " |" }
      .joined(separator: "\n")
  }
}

extension Double {
  fileprivate var milliseconds: Int { Int((self * 1_000).rounded()) }
}
