import Control
import Glibc
import MeshLab

/// The workload at each level in turn, in rounds, so that a busy minute of the machine meets all of them.
struct StateRun {
  /// A system and the level at which it acknowledges.
  enum Subject: String, CaseIterable {
    case meshTwo = "mesh, normal, 2 copies (A)"
    case meshThree = "mesh, normal, 3 copies (B)"
    case meshDurable = "mesh, critical, 3 copies (D)"
  }

  var binaries: String
  var seconds: Double
  var runs: Int
  var kills: Int

  func rows() throws -> [BenchRow] {
    BenchInterrupt.watch()
    var found: [Subject: [StateFigures]] = [:]
    for round in 1...runs {
      let keep = { (subject: Subject, figures: StateFigures) in
        BenchNote.say("\(round) of \(runs): \(subject.rawValue): \(figures.shown)")
        found[subject, default: []].append(figures)
      }
      try mesh(copies: 2, [(.meshTwo, "normal")], keep)
      try mesh(copies: 3, [(.meshThree, "normal"), (.meshDurable, "critical")], keep)
    }
    var rows = StateRows.rows(found.mapValues(StateFigures.median))
    rows.append(ControlWork.row())
    if kills > 0 { rows += try StateFailover(binaries: binaries, kills: kills).rows() }
    return rows
  }

  private func mesh(
    copies: Int, _ subjects: [(Subject, durability: String)], _ keep: (Subject, StateFigures) -> Void
  ) throws {
    var world = LabWorld(.generated(48), shards: "auto \(StateWorkload.shards)", voters: 3)
    world.copies = copies
    let started = try LabRun(nodes: 3, options: Lab.Options(binaries: binaries), world: world, say: { _ in }).start()
    let lab = started.lab
    defer { lab.stop() }
    let shards = started.shards
    guard shards.count == StateWorkload.shards else {
      throw LabError("the world has \(shards.count) shards, not \(StateWorkload.shards)")
    }
    // A game process stands beside its owner: each client keeps to the shards of one node, and nodes get clients as they
    // have shards.
    let homes = (0..<StateWorkload.clients).map { shards[$0 % shards.count].owner?.name ?? "" }
    let clients = try homes.enumerated().map { index, home in
      guard let member = lab.members.first(where: { $0.name == home }) else { throw LabError("a shard has no owner") }
      return (
        place: StatePlace.unix(member.socket), shards: shards.indices.filter { shards[$0].owner?.name == home },
        part: (index: homes[..<index].count { $0 == home }, count: homes.count { $0 == home })
      )
    }
    let processes = lab.members.compactMap(\.process)
    let names = shards.map(\.name)
    for (number, (subject, durability)) in subjects.enumerated() {
      let loop = try ClosedLoop(
        MeshDialect(shards: names, durability: durability),
        clients.map { ClosedLoop.Client(place: $0.place, shards: $0.shards, part: $0.part) })
      if number == 0 { try loop.fill() }
      keep(subject, try StateFigures.measure(loop, processes, seconds: seconds))
    }
  }
}

/// Figures as rows.
enum StateRows {
  /// DESIGN 12, in ms.
  private static let slowest = 10.0

  static func rows(_ found: [StateRun.Subject: StateFigures]) -> [BenchRow] {
    var rows: [BenchRow] = []
    for own in StateRun.Subject.allCases {
      guard let figures = found[own] else { continue }
      func row(_ what: String, _ unit: String, budget: Double? = nil, _ figure: (StateFigures) -> Double) {
        rows.append(BenchRow(what: "\(own.rawValue): \(what)", measured: figure(figures), unit: unit, budget: budget))
      }
      row("acknowledged writes", "/s", \.operationsPerSecond)
      row("p50", "ms", \.p50)
      row("p99", "ms", budget: slowest, \.p99)
      row("p99.9", "ms", \.p999)
      row("CPU of 1,000 writes, all three", "s", \.processorSecondsPer1000)
      row("RSS, all three", "MB", \.residentMegabytes)
      if figures.refusedPercent > 0 {
        row("refused", "%", \.refusedPercent)
      }
    }
    return rows
  }
}
