import Control
import Glibc
import MeshLab
import Wire

/// What replicating map state costs. The figures mean something only on an otherwise idle machine.
struct ParityFigures {
  static let fewPlayers: Int = 20
  private static let kills: Int = 5
  /// Stock fields with mostly peaceful monsters. Players spread over them in turn.
  private static let fields: [String] = [
    "prt_fild01", "prt_fild02", "prt_fild03", "prt_fild04", "prt_fild05", "prt_fild06", "prt_fild07", "prt_fild08",
    "prt_fild09", "prt_fild10",
  ]
  private static let jellopy: Int = 909
  private static let manyPlayers: Int = 500
  /// Of each measurement.
  private let seconds: Double = 30

  private let game: Game
  private let mesh: Disturber
  private var stage: Stage { game.meshed }

  static func measure(in game: Game) throws {
    let figures = ParityFigures(game: game, mesh: Disturber(game.mesh))
    try figures.mesh.settle()
    Figure.note(try figures.idleTraffic() + figures.failover() + figures.load(players: manyPlayers))
  }

  static func addPlayers(to stage: Stage, upTo count: Int) throws {
    Report.note("logging in \(count) players ...")
    for number in stage.players.count..<count {
      // A door takes 200 players of one subnet, so every other address stays unused.
      _ = GameNetwork.nextPlayerAddress()
      // Cell 0,0 stands for a random one.
      let field = ParityFigures.fields[number % ParityFigures.fields.count]
      _ = try stage.newPlayer(.init(place: .init(field, 0, 0), items: [ParityFigures.jellopy: 200]))
    }
  }

  // MARK: Traffic

  /// Players stand in a town, because on a field their presence makes monsters appear and wander.
  private func idleTraffic() throws -> [Figure] {
    let empty = try traffic()
    let players = try stage.newPlayers(
      (0..<ParityFigures.fewPlayers).map {
        .init(place: .init("prontera", 156, 40 + 2 * $0), items: [ParityFigures.jellopy: 200])
      })
    let inTown = try traffic()
    for (number, player) in players.enumerated() {
      try stage.warp(player, to: .init(ParityFigures.fields[number % ParityFigures.fields.count], 0, 0))
    }
    let onFields = try traffic()
    let count = Double(players.count)
    return [
      Figure(what: "traffic between hosts without players", measured: empty, unit: "B/s"),
      Figure(
        what: "added by each idle player in a town", measured: (inTown - empty) / count, unit: "B/s"),
      Figure(
        what: "added by each idle player on fields, with their monsters", measured: (onFields - empty) / count,
        unit: "B/s"),
    ]
  }

  private func traffic() throws -> Double {
    Report.note("measuring traffic with \(stage.players.count) players ...")
    // Logins and map changes cause saves of their own.
    try stage.loop.run(for: 8)
    let (before, start) = (GameNetwork.bytes(between: game.mesh), LabClock.now)
    try stage.loop.run(for: seconds)
    return Double(GameNetwork.bytes(between: game.mesh) - before) / (LabClock.now - start)
  }

  // MARK: Failover

  private func failover() throws -> [Figure] {
    Report.note("killing \(ParityFigures.kills) map-servers ...")
    var (atDoor, onScreen): ([Double], [Double]) = ([], [])
    for _ in 0..<ParityFigures.kills {
      try mesh.settle()
      for player in stage.players { try player.drop(1, of: ParityFigures.jellopy) }
      try stage.loop.run(for: 2)
      let strike = try mesh.plan(.kill)
      let (loads, start) = (stage.players.map(\.loads), LabClock.now)
      try strike()
      try stage.loop.wait(for: "the players' return") { zip(stage.players, loads).allSatisfy { $0.loads > $1 } }
      onScreen.append(LabClock.now - start)
      atDoor.append((stage.players.map(\.view.enteredAt).max() ?? start) - start)
    }
    func median(_ values: [Double]) -> Double { 1_000 * values.sorted()[values.count / 2] }
    let what = "failover with \(stage.players.count) players, median of \(ParityFigures.kills)"
    return [
      Figure(what: "\(what): until all are on the new map-server", measured: median(atDoor), unit: "ms"),
      Figure(what: "\(what): until all have loaded the map", measured: median(onScreen), unit: "ms"),
    ]
  }

  // MARK: CPU time

  private func load(players: Int) throws -> [Figure] {
    try mesh.settle()
    let meshed = try measure(
      stage, players: players, process: try game.mesh.mapServer(of: game.mesh.shard(of: "prontera")))
    try Host.stopNodes(of: game.mesh.hosts)
    guard let process = game.single.rathena.process(of: .map) else { throw LabError("the single map-server is gone") }
    let single = try measure(game.single, players: players, process: process)
    func row(_ what: String, unit: String, _ figure: (TickSampler) -> Double) -> Figure {
      Figure(
        what: "map-server with \(players) players: \(what)", measured: figure(meshed), unit: unit,
        reference: "single map-server", referenceMeasured: figure(single))
    }
    return [
      row("CPU time", unit: "% of a core", { 100 * $0.load }),
      row("longest tick", unit: "ms", { 1_000 * $0.ticks[$0.ticks.count - 1] }),
      row("99th percentile of ticks", unit: "ms", { 1_000 * $0.ticks[$0.ticks.count * 99 / 100] }),
    ]
  }

  /// Each player acts once a second: a few steps, an attack on a monster in view, or picking up loot.
  private func measure(_ stage: Stage, players count: Int, process: pid_t) throws -> TickSampler {
    try ParityFigures.addPlayers(to: stage, upTo: count)
    let players = stage.players
    var (chance, turn, isPlaying) = (Chance(seed: 1), 0, true)
    let start = LabClock.now
    stage.loop.repeating(every: 0.02) {
      while isPlaying, Double(turn) < (LabClock.now - start) * Double(count) {
        ParityFigures.act(players[turn % count], &chance)
        turn += 1
      }
      return isPlaying
    }
    defer {
      isPlaying = false
      for player in players { stage.dismiss(player) }
    }
    Report.note("measuring the map-server ...")
    try stage.loop.run(for: 15)
    let job = try LabJob { [seconds] in try TickSampler(watching: process, seconds: seconds) }
    try stage.loop.wait(for: "the measurement", upTo: 2 * seconds) { job.isDone }
    let sampler = try job.finish()
    guard players.allSatisfy(\.isConnected) else { throw LabError("players were disconnected") }
    return sampler
  }

  static func act(_ player: GameClient, _ chance: inout Chance) {
    player.discardInbox()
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
