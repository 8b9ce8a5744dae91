import MeshLab
import Wire

/// A crowd that plays on twelve fields during every wait. Each hunter acts once a second.
final class Hunters {
  enum Workload: String, CaseIterable {
    /// A step every second, and experience and an item from a script every four seconds.
    case loot
    /// Attacks on the fields' monsters, with a skill and potions, and picking up what the monsters drop.
    case fight
  }

  /// Four shards have three fields each. A fifth shard has all other maps.
  static let shardFields: [[String]] = [
    ["prt_fild01", "prt_fild02", "prt_fild03"], ["prt_fild04", "prt_fild05", "prt_fild06"],
    ["prt_fild07", "prt_fild08", "prt_fild09"], ["prt_fild10", "gef_fild00", "gef_fild01"],
  ]
  static let loot: Int = 39_700
  private static let stacks: Range<Int> = loot..<loot + 50
  private static let (potion, bash): (Int, Int) = (501, 5)
  static let fields: [String] = shardFields.flatMap(\.self)
  /// Seconds between the pings of one field.
  private static let pingInterval: Double = 0.25

  static let content: SceneContent = SceneContent(
    maps: fields, stockScripts: ["mobs/fields/prontera", "mobs/fields/geffen"],
    verbs: ["gain": "getexp 10, 10; getitem \(loot), 1;"],
    items: stacks.map { "{Id: \($0), AegisName: Hunt_\($0), Name: Loot \($0), Type: Etc}" })

  /// For benchmarks, whose map-servers must carry the load of a real world.
  static var plan: GamePlan {
    let shards = shardFields.map { "shard \($0[0]): \($0.joined(separator: " "))\n" }
    return GamePlan(shards: shards.joined() + "auto 1\n", contents: [content], hasWholeWorld: true)
  }

  /// Pins the fields' shards: one at home, one at the second host, and two at the third.
  static func spread(over mesh: Mesh) throws {
    for (number, fields) in shardFields.enumerated() { try mesh.pin(fields[0], to: mesh.hosts[min(number, 2)]) }
    try mesh.settle()
  }

  let stage: Stage
  /// `nil` while the crowd rests.
  var workload: Workload? { didSet { (begunAt, turns) = (LabClock.now, 0) } }
  private var chance: Chance = Chance(seed: 1)
  private var crowd: [GameClient] = []
  private var potionSlots: [Int] = []
  private var begunAt: Double = 0
  private var turns: Int = 0
  /// For the first hunter of each field.
  private var pingsSentAt: [Double?] = []
  private var loadsAtPing: [Int: Int] = [:]
  private var nextPingAt: Double = 0
  private var pings: [Double] = []

  init(_ stage: Stage) {
    self.stage = stage
    stage.loop.repeating(every: 0) { [weak self] in
      self?.play()
      return self != nil
    }
  }

  var players: [GameClient] { crowd }

  /// Logs in one hunter after another, and returns the seconds that each login took.
  @discardableResult
  func grow(to count: Int) throws -> [Double] {
    try (crowd.count..<count).map { number in
      // A door takes 200 players of one subnet, so every other address stays unused.
      _ = GameNetwork.nextPlayerAddress()
      let items = Dictionary(uniqueKeysWithValues: (Hunters.stacks + [Hunters.potion]).map { ($0, 100) })
      // Cell 0,0 stands for a random one. The highest level would gain no experience.
      let player = try stage.newOfflinePlayer(
        .init(
          place: .init(Hunters.fields[number % Hunters.fields.count], 0, 0), skills: [Hunters.bash], items: items,
          statements: { "UPDATE `char` SET base_level = 95, job_level = 45 WHERE char_id = \($0);" }))
      let start = LabClock.now
      try player.logIn()
      potionSlots.append(try player.slot(of: Hunters.potion))
      crowd.append(player)
      if number < Hunters.fields.count { pingsSentAt.append(nil) }
      if let workload { self.workload = workload }
      return LabClock.now - start
    }
  }

  /// The newest hunter leaves the game.
  func dismissNewest() {
    stage.dismiss(crowd.removeLast())
    potionSlots.removeLast()
    if let workload { self.workload = workload }
  }

  /// Seconds of each ping since the last call. A ping without an answer counts with its age.
  func takePings() -> [Double] {
    defer { pings = [] }
    return pings + pingsSentAt.compactMap { $0.map { LabClock.now - $0 } }
  }

  /// A ping that was sent before a re-entry gets no answer.
  func forgetPings() { (pings, pingsSentAt) = ([], pingsSentAt.map { _ in nil }) }

  func requireConnected() throws {
    let lost = crowd.count { !$0.isConnected }
    guard lost == 0 else { throw LabError("\(lost) of \(crowd.count) hunters were disconnected") }
  }

  private func play() {
    guard let workload, !crowd.isEmpty else { return }
    ping()
    let due = Int((LabClock.now - begunAt) * Double(crowd.count))
    // Turns that the test itself has missed are not made up in a burst.
    turns = max(turns, due - crowd.count / 4 - 1)
    while turns < due {
      let (round, number) = turns.quotientAndRemainder(dividingBy: crowd.count)
      act(number, as: workload, inRound: round + number / Hunters.fields.count)
      turns += 1
    }
  }

  private func ping() {
    let now = LabClock.now
    for case (let number, let sentAt?) in pingsSentAt.enumerated() {
      // rAthena drops a ping while the client loads a map.
      if crowd[number].loads != loadsAtPing[number] { pingsSentAt[number] = nil }
      guard !crowd[number].takeAll({ $0.id == 0x007f ? $0 : nil }).isEmpty else { continue }
      pings.append(now - sentAt)
      pingsSentAt[number] = nil
    }
    guard now >= nextPingAt else { return }
    nextPingAt = now + Hunters.pingInterval
    for number in pingsSentAt.indices where pingsSentAt[number] == nil && crowd[number].isOnMapServer {
      crowd[number].discardInbox()
      crowd[number].send(GamePacket(0x0360, .u32(0)))
      (pingsSentAt[number], loadsAtPing[number]) = (now, crowd[number].loads)
    }
  }

  private func act(_ number: Int, as workload: Workload, inRound round: Int) {
    let player = crowd[number]
    guard player.isOnMapServer else { return }
    let (x, y) = player.view.cell
    player.discardInbox()
    switch workload {
    case .loot:
      player.walk(x: x - 2 + chance.below(5), y: y - 2 + chance.below(5))
      if round % 4 == 0 { player.say("@parity gained gain") }
    case .fight:
      let prey = player.view.units.values.first { $0.isMonster && max(abs($0.x - x), abs($0.y - y)) <= 1 }
      if round % 10 == 0 { player.send(GamePacket(0x0439, .u16(potionSlots[number]), .u32(player.account))) }
      if let prey, round % 3 == 0 {
        player.use(skill: Hunters.bash, on: prey.id)
      } else {
        roam(player)
      }
    }
  }

  /// Picks up loot, attacks a monster in view, or takes a few steps.
  private func roam(_ player: GameClient) {
    let (x, y) = player.view.cell
    func distance(_ otherX: Int, _ otherY: Int) -> Int { max(abs(otherX - x), abs(otherY - y)) }
    if let loot = player.view.groundItems.values.min(by: { distance($0.x, $0.y) < distance($1.x, $1.y) }),
      chance.below(2) == 0
    {
      return distance(loot.x, loot.y) <= 1 ? player.reach(for: loot) : player.walk(x: loot.x, y: loot.y)
    }
    let monsters = player.view.units.values.filter(\.isMonster)
    if let prey = monsters.min(by: { distance($0.x, $0.y) < distance($1.x, $1.y) }), chance.below(3) != 0 {
      return distance(prey.x, prey.y) <= 1 ? player.attack(prey.id) : player.walk(x: prey.x, y: prey.y)
    }
    player.walk(x: x - 6 + chance.below(13), y: y - 6 + chance.below(13))
  }
}
