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
  private static let content: ParityContent = ParityContent(
    maps: fields, stockScripts: ["npc/MODE/mobs/fields/prontera.txt"])

  private let mesh: ParityMesh
  private let stage: ParityStage
  private let seconds: Double

  static func run(_ games: ParityGames, players: Int, seconds: Double) throws -> Bool {
    try games.run([.common, content]) { mesh, stage, startSingle in
      try mesh.settle()
      let figures = ParityFigures(mesh: mesh, stage: stage, seconds: seconds)
      let rows = try figures.idleTraffic() + figures.failover() + figures.load(players: players, startSingle)
      print(BenchTable.text(rows))
      return true
    }
  }

  private func addPlayers(to stage: ParityStage, upTo count: Int) throws {
    BenchNote.say("logging in \(count) players ...")
    for number in stage.players.count..<count {
      // Cell 0,0 stands for a random one.
      let field = ParityFigures.fields[number % ParityFigures.fields.count]
      _ = try stage.newPlayer(.init(place: .init(field, 0, 0), items: [ParityFigures.jellopy: 200]))
    }
  }

  // MARK: Traffic

  /// Players stand in a town, because on a field their presence makes monsters appear and wander.
  private func idleTraffic() throws -> [BenchRow] {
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
      BenchRow(what: "traffic between hosts without players", measured: empty, unit: "B/s"),
      BenchRow(
        what: "added by each idle player in a town", measured: (inTown - empty) / count, unit: "B/s", budget: 100),
      BenchRow(
        what: "added by each idle player on fields, with their monsters", measured: (onFields - empty) / count,
        unit: "B/s"),
    ]
  }

  private func traffic() throws -> Double {
    BenchNote.say("measuring traffic with \(stage.players.count) players ...")
    // Logins and map changes cause saves of their own.
    try stage.loop.run(for: 8)
    let (before, start) = (try mesh.lab.bytesBetweenHosts(), LabClock.now)
    try stage.loop.run(for: seconds)
    return Double(try mesh.lab.bytesBetweenHosts() - before) / (LabClock.now - start)
  }

  // MARK: Failover

  private func failover() throws -> [BenchRow] {
    BenchNote.say("killing \(ParityFigures.kills) map-servers ...")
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
      BenchRow(what: "\(what): until all are on the new map-server", measured: median(atDoor), unit: "ms", budget: 100),
      BenchRow(what: "\(what): until all have loaded the map", measured: median(onScreen), unit: "ms"),
    ]
  }

  // MARK: CPU time

  private func load(players: Int, _ startSingle: () throws -> (ParityStage, LabProcess)) throws -> [BenchRow] {
    try mesh.settle()
    let meshed = try measure(stage, players: players, process: try mesh.owner().process)
    _ = try stage.loop.serve { [mesh] in mesh.lab.stopAll(within: 60) }
    let (singleStage, process) = try startSingle()
    let single = try measure(singleStage, players: players, process: process.identifier)
    func row(_ what: String, unit: String, budget: ((Double) -> Double)?, _ figure: (TickSampler) -> Double) -> BenchRow
    {
      BenchRow(
        what: "map-server with \(players) players: \(what)", measured: figure(meshed), unit: unit,
        reference: "single map-server", referenceMeasured: figure(single), budget: budget?(figure(single)))
    }
    return [
      row("CPU time", unit: "% of a core", budget: { $0 * 1.05 }, { 100 * $0.load }),
      row("longest tick", unit: "ms", budget: { $0 + 2 }, { 1_000 * $0.ticks[$0.ticks.count - 1] }),
      row("99th percentile of ticks", unit: "ms", budget: nil, { 1_000 * $0.ticks[$0.ticks.count * 99 / 100] }),
    ]
  }

  /// Each player acts once a second: a few steps, an attack on a monster in view, or picking up loot.
  private func measure(_ stage: ParityStage, players count: Int, process: pid_t) throws -> TickSampler {
    try addPlayers(to: stage, upTo: count)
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
    BenchNote.say("measuring the map-server ...")
    try stage.loop.run(for: 15)
    let sampler = try stage.loop.serve { [seconds] in try TickSampler(watching: process, seconds: seconds) }
    guard players.allSatisfy(\.isConnected) else { throw LabError("players were disconnected") }
    return sampler
  }

  private static func act(_ player: GameClient, _ chance: inout Chance) {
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
