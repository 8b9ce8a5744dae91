import Control
import Glibc
import MeshLab

/// What an idle game and a hunting crowd cost on the mesh and on the single map-server. Needs an otherwise idle machine.
final class HuntFigures {
  private struct Sample {
    let title: String
    let players: Int
    let loads: [ProcessLoads.Load]
    let statements: Double
    let bytes: Double
    let pings: [Double]
    let logins: [Double]

    var share: Double { loads.map(\.share).reduce(0, +) }

    /// By machine.
    var mapServerMegabytes: [String: Double] {
      let servers = loads.filter { $0.program == Rathena.Server.map.rawValue }
      return Dictionary(servers.map { ($0.machine, $0.megabytes) }, uniquingKeysWith: +)
    }
  }

  private static let standardCounts: [Int] = [100, 500, 1_000, 2_000]
  /// The crowd whose re-entry is measured.
  private static let failoverCount: Int = 500
  /// rAthena's default event loop takes 1,024 descriptors.
  private static let mostSelected: Int = 1_000
  private static let warmUp: Double = 8

  private let game: Game
  private let counts: [Int]
  /// Of each sample. Merged saves are written at least once a minute.
  private let seconds: Double

  init(_ game: Game) throws {
    self.game = game
    counts = Set(try Figure.numbers(in: "MESH_HUNT_PLAYERS") ?? HuntFigures.standardCounts).sorted()
    seconds = Double(try Figure.numbers(in: "MESH_HUNT_SECONDS")?.first ?? 60)
  }

  func measure() throws {
    try Hunters.spread(over: game.mesh)
    var references: [String: Sample] = [:]
    let single = game.single.rathena.machine
    try sample(game.single, counts: countsOfSingleServer(), on: [single]) { references[$0.title] = $0 }
    try single.powerOff()
    try sample(game.meshed, counts: counts, on: game.mesh.hosts.map(\.machine)) {
      HuntFigures.show($0, beside: references[$0.title])
    }
  }

  private func countsOfSingleServer() -> [Int] {
    let hasEpoll = Files.text(game.options.tree + "/src/common/Makefile").contains("-DSOCKET_EPOLL")
    let possible = counts.filter { hasEpoll || $0 <= HuntFigures.mostSelected }
    if possible != counts {
      Report.write("figure: this tree is built without epoll, so one map-server holds only about 1,000 players")
    }
    return possible
  }

  private func sample(_ stage: Stage, counts: [Int], on machines: [Machine], _ use: (Sample) -> Void) throws {
    let hunters = Hunters(stage)
    defer { stage.dismissAll() }
    use(try sample(hunters, title: "idle", on: machines, logins: []))
    for count in counts {
      Report.note("logging in \(count) players ...")
      // The last logins meet the load of the whole crowd.
      try hunters.grow(to: max(hunters.players.count, count - 20))
      hunters.workload = .loot
      let logins = try hunters.grow(to: count)
      for workload in Hunters.Workload.allCases {
        hunters.workload = workload
        use(try sample(hunters, title: "\(count) players, \(workload)", on: machines, logins: logins))
      }
      hunters.workload = .loot
      if stage.mesh != nil, count == HuntFigures.failoverCount { try measureFailovers(of: hunters) }
      hunters.workload = nil
    }
  }

  private func sample(_ hunters: Hunters, title: String, on machines: [Machine], logins: [Double]) throws -> Sample {
    func counters() throws -> (statements: Double, bytes: Double) {
      let row = try hunters.stage.rathena.query("SHOW GLOBAL STATUS LIKE 'Questions'").joined()
      guard let count = row.split(separator: "\t").last.flatMap({ Double($0) }) else {
        throw LabError("the database does not count its statements")
      }
      return (count, Double(hunters.stage.mesh.map(GameNetwork.bytes(between:)) ?? 0))
    }
    try hunters.stage.loop.run(for: HuntFigures.warmUp)
    // Placement may answer the new load with a move, and a map-server that loads takes a whole core.
    try hunters.stage.mesh?.settle()
    Report.note("measuring \(title) on the \(hunters.stage.mesh == nil ? "single map-server" : "mesh") ...")
    // The query comes first, so that its CPU time does not count.
    let (before, processes, start) = (try counters(), ProcessLoads(on: machines), LabClock.now)
    hunters.forgetPings()
    try game.loop.run(for: seconds)
    let (pings, loads, after, span) = (hunters.takePings(), processes.read(), try counters(), LabClock.now - start)
    try hunters.requireConnected()
    if let home = hunters.stage.mesh?.home {
      Report.note("status: \((try home.ask(StatusRequest()) as StatusReply).warnings.map(\.sentence))")
    }
    return Sample(
      title: title, players: hunters.players.count, loads: loads,
      statements: (after.statements - before.statements) / span,
      bytes: (after.bytes - before.bytes) / span, pings: pings, logins: logins)
  }

  /// The fields lose their map-servers, and then their host. Players at that host's door have to log in again.
  private func measureFailovers(of hunters: Hunters) throws {
    let (mesh, victim) = (game.mesh, game.mesh.hosts[2])
    let shards = Hunters.shardFields.map { $0[0] }
    func measure(after what: String, without lost: Set<Int> = [], strike: () throws -> Void) throws {
      // Some hunters have walked through a portal into the fifth shard.
      let players = hunters.players.filter { Hunters.fields.contains($0.map) && !lost.contains($0.account) }
      let (loads, start) = (players.map(\.loads), LabClock.now)
      try strike()
      try game.loop.wait(for: "the hunters' return", upTo: 120) { zip(players, loads).allSatisfy { $0.loads > $1 } }
      Figure.note([
        Figure(what: "\(players.count) players are back after \(what)", measured: LabClock.now - start, unit: "s")
      ])
    }
    for shard in shards { try mesh.unpin(shard) }
    let processes = try shards.map(mesh.mapServer)
    try measure(after: "a crash of four map-servers") { for process in processes { kill(process, SIGKILL) } }
    try mesh.settle()
    for shard in shards { try mesh.move(shard, to: victim) }
    try mesh.settle()
    try game.loop.run(for: Mesh.failoverPause)
    let lost = Set(try mesh.players().filter { $0.door?.name == victim.name }.map { Int($0.account) })
    try measure(after: "the death of their shards' host", without: lost, strike: victim.machine.powerOff)
    try mesh.boot(victim)
    try Hunters.spread(over: mesh)
    for player in hunters.players where lost.contains(player.account) { player.disconnect() }
    try hunters.stage.reconnect()
  }

  private static func show(_ mesh: Sample, beside single: Sample?) {
    let title = mesh.title
    func row(_ what: String, _ unit: String, _ figure: (Sample) -> Double) -> Figure {
      Figure(
        what: "\(title): \(what)", measured: figure(mesh), unit: unit, reference: "single map-server",
        referenceMeasured: single.map(figure))
    }
    let programs = Set((mesh.loads + (single?.loads ?? [])).map(\.program)).sorted().flatMap { program in
      func total(_ sample: Sample, _ value: (ProcessLoads.Load) -> Double) -> Double {
        sample.loads.filter { $0.program == program }.map(value).reduce(0, +)
      }
      return [
        row("CPU time of every \(program)", "% of a core") { 100 * total($0, \.share) },
        row("wake-ups of every \(program)", "/s") { total($0, \.wakeUps) },
        row("memory of every \(program)", "MB") { total($0, \.megabytes) },
      ]
    }
    Figure.note([
      row("CPU time of all processes", "% of a core") { 100 * $0.share },
      row("CPU time of the busiest process", "% of a core") { 100 * ($0.loads.first?.share ?? 0) },
      row("SQL statements at home", "/s", \.statements),
    ])
    if mesh.players > 0 {
      Figure.note([
        Figure(what: "\(title): between hosts, per player", measured: mesh.bytes / Double(mesh.players), unit: "B/s"),
        row("median ping", "ms") { Figure.milliseconds($0.pings, at: 50) },
        row("99th percentile of pings", "ms") { Figure.milliseconds($0.pings, at: 99) },
        row("median login", "ms") { Figure.milliseconds($0.logins, at: 50) },
      ])
    }
    Figure.note(programs)
    if let single {
      Report.write("figure: \(title): the mesh takes \((mesh.share / single.share).shown) × the CPU time")
      let reference: Double = single.mapServerMegabytes.values.reduce(0, +)
      for (host, megabytes) in mesh.mapServerMegabytes.sorted(by: <) {
        Report.write("figure: \(title): the map-servers of \(host) take \((megabytes / reference).shown) × the memory")
      }
    }
    Figure.note(mesh.loads, title: title)
  }
}
