import Glibc
import MeshLab
import Wire

/// A crowd within 12 by 30 cells of Prontera. Each player acts once a second, during every wait.
final class Street {
  enum Workload: String {
    case street
    /// Everybody is an enemy, and there are attacks and area skills besides the steps.
    case war
  }

  static let shard: String = "prontera"
  private static let (columns, rows): (Range<Int>, Range<Int>) = (150..<162, 100..<130)
  private static let (heavensDrive, armour): (Int, Int) = (91, 39_880)
  /// Seconds between two reads of one bystander's socket, and between pings.
  private static let (readInterval, pingInterval): (Double, Double) = (0.2, 0.25)
  /// Players who read all packets at once, and measure the ping.
  private static let probes: Int = 4

  private static let content: SceneContent = SceneContent(
    maps: ["geffen"],
    verbs: [
      "arm": "equip \(armour); percentheal 100, 100;", "fight": #"gvgon "prontera";"#, "peace": #"gvgoff "prontera";"#,
      "wage": "Zeny += 1; return Zeny;",
    ],
    items: [
      """
      {Id: \(armour), AegisName: Street_Armour, Name: Street Armour, Type: Armor, Locations: {Armor: true}, \
      Script: "bonus bMaxHP,300000; bonus bMaxSP,5000; bonus bNoCastCancel2;"}
      """
    ])

  /// No player uses the owner's door, even if a busy machine makes the others seem far.
  static var plan: GamePlan { plan(settings: ["bridge.door_choice=fixed"]) }

  static func plan(settings: [String]) -> GamePlan {
    GamePlan(shards: "shard prontera: prontera\nauto 1\n", contents: [content], settings: settings)
  }

  let stage: Stage
  private(set) var players: [GameClient] = []
  /// How often the probes have seen a skill hit.
  private(set) var skillHits: Int = 0
  /// `nil` while the crowd rests.
  var workload: Workload?
  private var chance: Chance = Chance(seed: 1)
  private var actions: Rota = Rota(interval: 1)
  private var reads: Rota = Rota(interval: Street.readInterval)
  private var pingTurns: Rota = Rota(interval: Street.pingInterval)

  init(_ stage: Stage) {
    self.stage = stage
    // Each player takes a descriptor.
    var limit = rlimit()
    getrlimit(Int32(RLIMIT_NOFILE.rawValue), &limit)
    limit.rlim_cur = limit.rlim_max
    setrlimit(Int32(RLIMIT_NOFILE.rawValue), &limit)
    stage.loop.repeating(every: 0) { [weak self] in
      self?.act()
      return self != nil
    }
  }

  func randomPlace() -> Stage.Place {
    Stage.Place(
      "prontera", Street.columns.lowerBound + chance.below(Street.columns.count),
      Street.rows.lowerBound + chance.below(Street.rows.count))
  }

  /// - Parameter prepare: called before each login.
  func grow(to count: Int, prepare: (GameClient) -> Void = { _ in }) throws {
    while players.count < count {
      // A door takes 200 players of one subnet, so every other address stays unused.
      _ = GameNetwork.nextPlayerAddress()
      let player = try stage.newOfflinePlayer(
        .init(place: randomPlace(), skills: [Street.heavensDrive], items: [Street.armour: 1]))
      player.ignoresOthers = players.count >= Street.probes
      prepare(player)
      try player.logIn()
      player.say("@parity armed arm")
      players.append(player)
    }
  }

  func requireConnected() throws {
    let lost = players.count { !$0.isConnected }
    guard lost == 0 else { throw LabError("\(lost) of \(players.count) players were disconnected") }
  }

  /// Like `GameLoop.run`, but cheap enough for a large crowd. Returns the pings in seconds; an open one counts with its age.
  @discardableResult
  func play(for seconds: Double) throws -> [Double] {
    let (probes, end) = (Array(players.prefix(Street.probes)), LabClock.now + seconds)
    var (sentAt, pings): ([Int: Double], [Double]) = ([:], [])
    while LabClock.now < end {
      act()
      for number in reads.due(among: players.count) where number >= probes.count {
        try players[number].serve(isReadable: true)
        players[number].discardInbox()
      }
      for number in pingTurns.due(among: probes.count) where sentAt[number] == nil {
        probes[number].discardInbox()
        sentAt[number] = LabClock.now
        probes[number].send(GamePacket(0x0360, .u32(0)))
      }
      var sockets = probes.map(\.interest)
      poll(&sockets, nfds_t(sockets.count), 2)
      let now = LabClock.now
      for (number, probe) in probes.enumerated() where sockets[number].revents != 0 {
        try probe.serve(isReadable: true)
        if probe.hasReceived(0x007f), let start = sentAt.removeValue(forKey: number) { pings.append(now - start) }
        if probe.hasReceived(0x01de) { skillHits += 1 }
        probe.discardInbox()
      }
    }
    try requireConnected()
    return pings + sentAt.values.map { end - $0 }
  }

  /// Waits until each player has loaded the map once more. Those who are back read as rarely as in `play`.
  func awaitReturn(after disturb: () -> Void) throws {
    var absent = players.map { (player: $0, loads: $0.loads) }
    let end = LabClock.now + 120
    disturb()
    while !absent.isEmpty {
      guard LabClock.now < end else { throw LabError("\(absent.count) players have not returned") }
      try play(for: 0.02)
      var sockets = absent.map(\.player.interest)
      poll(&sockets, nfds_t(sockets.count), 0)
      for (entry, socket) in zip(absent, sockets) where socket.revents != 0 { try entry.player.serve(isReadable: true) }
      absent.removeAll { $0.player.loads > $0.loads }
    }
  }

  private func act() {
    guard let workload else { return }
    for player in actions.due(among: players.count).map({ players[$0] }) where player.map == "prontera" {
      let x = min(
        max(player.view.cell.x - 3 + chance.below(7), Street.columns.lowerBound), Street.columns.upperBound - 1)
      let y = min(max(player.view.cell.y - 3 + chance.below(7), Street.rows.lowerBound), Street.rows.upperBound - 1)
      switch workload == .war ? chance.below(15) : 14 {
      case 0: player.send(GamePacket(0x0366, .u16(1), .u16(Street.heavensDrive), .u16(x), .u16(y)))
      case 1...5: player.attack(players[chance.below(players.count)].account)
      default: player.walk(x: x, y: y)
      }
    }
  }
}

/// Gives each member of a group one turn per interval, evenly spread.
private struct Rota {
  private let interval: Double
  private var next: Int = 0
  private var nextAt: Double = LabClock.now

  init(interval: Double) { self.interval = interval }

  /// Turns that the test itself has missed are not made up in a burst.
  mutating func due(among count: Int) -> [Int] {
    let now = LabClock.now
    var members: [Int] = []
    nextAt = max(nextAt, now - interval / 4)
    while nextAt <= now, count > 0 {
      members.append(next % count)
      (next, nextAt) = (next + 1, nextAt + interval / Double(count))
    }
    return members
  }
}
