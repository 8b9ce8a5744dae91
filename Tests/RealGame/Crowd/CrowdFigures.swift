import Glibc
import MeshLab

/// What a crowd on one map costs on the mesh and on the single map-server. Needs an otherwise idle machine.
struct CrowdFigures {
  private struct Sample {
    let loads: [ProcessLoads.Load]
    /// In Mbit/s.
    let betweenHosts: Double
    let toPlayers: Double
    let pings: [Double]
    let loadingScreens: Int
    /// The share of a core that the test's own clients take.
    let clients: Double
  }

  /// In Mbit/s from each host to the others.
  private static let narrowLinks: [Double] = [20, 2]
  private static let warmUp: Double = 3

  private let game: Game
  /// The smallest crowd also fights, and plays over narrow links.
  private let counts: [Int]
  private let seconds: Double

  init(_ game: Game) throws {
    self.game = game
    counts = Set(try Figure.numbers(in: "MESH_CROWD_PLAYERS") ?? [300, 500, 1_000]).sorted()
    seconds = Double(try Figure.numbers(in: "MESH_CROWD_SECONDS")?.first ?? 15)
  }

  func measure() throws {
    try game.mesh.pin(Street.shard, to: game.mesh.hosts[1])
    try game.mesh.settle()
    let percent = try Figure.numbers(in: "MESH_CROWD_QUOTA")?.first
    let machines = percent == nil ? [] : [game.single.rathena.machine] + game.mesh.hosts.map(\.machine)
    let groups = try machines.map(MachineGroup.init)
    defer { for group in groups { group.dissolve() } }
    for group in groups { try group.limit(toCores: percent.map { Double($0) / 100 }) }
    var references: [String: Sample] = [:]
    try eachScene(on: game.single) { street, title in references[title] = try sample(street, title) }
    try game.single.rathena.machine.powerOff()
    try eachScene(on: game.meshed) { street, title in
      CrowdFigures.show(title, try sample(street, title), beside: references[title])
      guard street.workload == .street else { return }
      for megabits in street.players.count == counts[0] ? CrowdFigures.narrowLinks : [] {
        let narrow = "\(title) at \(Int(megabits)) Mbit/s"
        let sample = try NarrowLinks.limit(game.mesh, to: megabits) { try self.sample(street, narrow) }
        CrowdFigures.show(narrow, sample, beside: references[title])
      }
      try measureCrash(under: street)
    }
  }

  private func eachScene(on stage: Stage, _ body: (Street, String) throws -> Void) throws {
    let street = Street(stage)
    defer { stage.dismissAll() }
    for count in counts {
      Report.note("logging in \(count) players ...")
      try street.grow(to: count)
      for workload in count == counts[0] ? [Street.Workload.street, .war] : [.street] {
        if workload == .war { try street.players[0].ask("fight") }
        street.workload = workload
        try body(street, "\(workload) of \(count)")
        street.workload = nil
        guard workload == .war else { continue }
        try street.players[0].ask("peace")
        guard street.skillHits > 0 else { throw LabError("no area skill has hit anybody") }
      }
    }
  }

  private func sample(_ street: Street, _ title: String) throws -> Sample {
    let mesh = street.stage.mesh
    func counters() -> [Int] {
      [
        mesh.map(GameNetwork.bytes(between:)) ?? 0, GameNetwork.bytesToPlayers,
        street.players.map(\.loads).reduce(0, +), clock(),
      ]
    }
    try street.play(for: CrowdFigures.warmUp)
    Report.note("measuring the \(title) on the \(mesh == nil ? "single map-server" : "mesh") ...")
    let (processes, before) = (
      ProcessLoads(on: mesh?.hosts.map(\.machine) ?? [street.stage.rathena.machine]), counters()
    )
    let pings = try street.play(for: seconds)
    let (loads, counted) = (processes.read(), zip(counters(), before).map { $0 - $1 })
    let millions = counted.map { Double($0) / seconds / 1e6 }
    return Sample(
      loads: loads, betweenHosts: 8 * millions[0], toPlayers: 8 * millions[1], pings: pings, loadingScreens: counted[2],
      clients: millions[3])
  }

  private func measureCrash(under street: Street) throws {
    let mesh = game.mesh
    try mesh.unpin(Street.shard)
    try mesh.settle()
    try street.play(for: CrowdFigures.warmUp)
    let (process, start) = (try mesh.mapServer(of: Street.shard), LabClock.now)
    Report.note("killing the map-server ...")
    try street.awaitReturn { kill(process, SIGKILL) }
    Figure.note([
      Figure(what: "\(street.players.count) players are back after a crash", measured: LabClock.now - start, unit: "s")
    ])
    street.workload = nil
    try mesh.pin(Street.shard, to: mesh.hosts[1])
    try mesh.settle()
    try street.stage.awaitAnswers()
  }

  private static func show(_ title: String, _ mesh: Sample, beside single: Sample?) {
    func row(_ what: String, _ unit: String, _ figure: (Sample) -> Double) -> Figure {
      Figure(
        what: "\(title): \(what)", measured: figure(mesh), unit: unit, reference: "single map-server",
        referenceMeasured: single.map(figure))
    }
    Figure.note([
      row("the map-server", "% of a core") { 100 * ($0.loads.first { $0.program == "map-server" }?.share ?? .nan) },
      row("the busiest process", "% of a core") { 100 * ($0.loads.first?.share ?? .nan) },
      row("all processes", "% of a core") { 100 * $0.loads.map(\.share).reduce(0, +) },
      row("the test's clients", "% of a core") { 100 * $0.clients },
      row("between hosts", "Mbit/s", \.betweenHosts), row("to players", "Mbit/s", \.toPlayers),
      row("median ping", "ms") { Figure.milliseconds($0.pings, at: 50) },
      row("99th percentile of pings", "ms") { Figure.milliseconds($0.pings, at: 99) },
      row("loading screens", "times") { Double($0.loadingScreens) },
    ])
    Figure.note(mesh.loads, title: title)
  }
}
