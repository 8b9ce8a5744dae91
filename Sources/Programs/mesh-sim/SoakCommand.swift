import ArgumentParser
import FoundationEssentials
import MeshSim
import RathenaBridge
import ShardSim

struct SoakCommand: ParsableCommand {
  /// What a seed is played in.
  enum World: String, CaseIterable, ExpressibleByArgument {
    /// Whole nodes: gossip and ownership together.
    case mesh
    /// The same, and hosts come back with empty disks.
    case disks
    /// The same as `mesh`, and disks and hosts lie.
    case lies
    /// The same as `mesh`, and the first voter's disk is copied to another machine that starts with it.
    case copies
    /// Membership alone, in worlds of up to 48 nodes.
    case gossip
    /// Ownership alone.
    case shards
    /// Whole nodes that serve a game.
    case game, breaks, crowd, economy, moves, mail, stalls, cuts
  }

  private static let seedsForAllBranches: Int = 300

  static let configuration = CommandConfiguration(
    commandName: "soak",
    abstract: "Runs random worlds with random faults until a check fails.",
    discussion: """
      mesh: 3 to 6 whole nodes (gossip, channel, shards, log, steward) and clients, 60 simulated seconds.
      disks: the same worlds, in which one or two hosts that do not vote lose their disks besides.
      lies: the same worlds, in which bits flip on disks and hosts claim a weight that they do not have.
      game: 3 to 5 whole nodes with map-servers, doors and bridges, a char-server and ten players, about 3 minutes.
      breaks: the same with stops and moves only, in the middle of which links break. crowd: stops and moves of 300 players.
      economy: drops, trades and boss kills, under all faults. moves: the same with stops and moves only.
      mail: the same with mail, guild-bound items, late answers, stalled hosts and small queues. \
      From \(seedsForAllBranches) seeds on, it also fails if no seed reaches one of the bridge's rare branches.
      stalls: 1,000 players with mail, slow disks and stalled hosts. Nothing may be restarted or resent.
      cuts: paths between hosts fail in one direction or both. Players must play again within 10 s if a host can serve them.
      gossip: membership of 5 to 48 nodes, 10 simulated minutes. shards: ownership of 3 to 6 hosts, 40 simulated seconds.
      """)

  @Option(help: "Seeds to run.")
  var seeds: Int

  @Option(help: "The first seed.")
  var firstSeed: UInt64 = 1

  @Option(help: "Which worlds: \(World.allCases.map(\.rawValue).joined(separator: ", ")).")
  var world = World.mesh

  @Flag(help: "Prints the trace, one line per event (--seeds 1 of shards, or of a world with a game).")
  var trace = false

  @Flag(help: "Adds mail, late answers and stalled hosts to breaks, economy or moves, in a shorter run.")
  var mail = false

  @Flag(help: "One JSON object instead of lines.")
  var json = false

  func validate() throws {
    if seeds < 1 { throw ValidationError("--seeds must be at least 1") }
    if mail, ![.breaks, .economy, .moves].contains(world) { throw ValidationError("--mail is for breaks, economy and moves") }
    if trace, ![.shards, .game, .breaks, .crowd, .economy, .moves, .mail, .stalls, .cuts].contains(world) || seeds > 1 || json {
      throw ValidationError("--trace is for one world: --seeds 1 of shards, or of a world with a game")
    }
  }

  func run() throws {
    let clock = ContinuousClock()
    let began = clock.now
    var report = SoakReport(world: world.rawValue, firstSeed: firstSeed)
    var failed: String?
    var reached: [RareBranch: Int] = [:]
    var waits: [UInt64] = []
    for seed in firstSeed..<(firstSeed &+ UInt64(seeds)) {
      let result = play(seed)
      report.add(result)
      for branch in result.rareBranches { reached[branch, default: 0] += 1 }
      if let wait = result.longestWaitInCut { waits.append(wait) }
      if seeds == 1, !json { printWorld(result) }
      if report.seeds % 50 == 0 { complain("\(report.seeds) of \(seeds) seeds") }
      if let violation = result.violation {
        failed = violation.description
        break
      }
    }
    if world == .mail, failed == nil {
      complain(RareBranch.allCases.map { "\($0) was reached by \(reached[$0, default: 0]) seeds" }.joined(separator: "\n"))
      if seeds >= SoakCommand.seedsForAllBranches, let missed = RareBranch.allCases.first(where: { reached[$0] == nil }) {
        failed = "no seed has reached the branch \(missed)"
        report.failures += [failed].compactMap { $0 }
      }
    }
    if !waits.isEmpty {
      let sorted = waits.sorted().map { shortNumber(Double($0) / 1e9) }
      complain(
        "\(waits.count) cuts left a host able to serve; the longest wait was \(sorted[waits.count / 2]) s in the median, "
          + "and \(sorted[waits.count - 1]) s at most")
    }
    report.wallSeconds = Double((clock.now - began) / .milliseconds(1)) / 1_000
    if json {
      print(try JSONText.of(report))
    } else {
      print(
        "\(report.seeds) seeds from \(firstSeed), \(report.nodes) nodes, \(report.events) events, "
          + (report.acknowledged > 0 ? "\(report.acknowledged) acknowledged writes, " : "")
          + "\(report.violations) violations; \(shortNumber(report.wallSeconds)) s of wall time")
    }
    if let failed {
      complain(failed)
      throw ExitCode(1)
    }
  }

  private func play(_ seed: UInt64) -> SoakOutcome {
    switch world {
    case .mesh: SoakOutcome(MeshSoak.run(seed: seed))
    case .disks: SoakOutcome(MeshSoak.run(seed: seed, extra: .lostDisks))
    case .lies: SoakOutcome(MeshSoak.run(seed: seed, extra: .lies))
    case .copies: SoakOutcome(MeshSoak.run(seed: seed, extra: .copiedVoter))
    case .gossip: SoakOutcome(Soak.run(seed: seed))
    case .shards: SoakOutcome(ShardSoak.run(seed: seed, isNarrated: trace))
    case .game: SoakOutcome(GameSoak.run(seed: seed), isTraced: trace)
    case .breaks: SoakOutcome(GameSoak.run(seed: seed, kind: .breaks, addsMail: mail), isTraced: trace)
    case .economy: SoakOutcome(GameSoak.run(seed: seed, kind: .economy, addsMail: mail), isTraced: trace)
    case .moves: SoakOutcome(GameSoak.run(seed: seed, kind: .moves, addsMail: mail), isTraced: trace)
    case .mail: SoakOutcome(GameSoak.run(seed: seed, kind: .mail), isTraced: trace)
    case .stalls: SoakOutcome(GameSoak.run(seed: seed, kind: .stalls), isTraced: trace)
    case .cuts: SoakOutcome(GameSoak.run(seed: seed, kind: .cuts), isTraced: trace)
    case .crowd: SoakOutcome(GameSoak.run(seed: seed, kind: .crowd), isTraced: trace)
    }
  }

  private func printWorld(_ result: SoakOutcome) {
    for line in result.trace { print(line) }
    print("seed \(result.seed): \(result.nodes) nodes, \(result.events) events, trace hash \(result.hashText)")
    for fault in result.faults { print("  \(fault)") }
  }
}

/// What one world did, whichever it was.
struct SoakOutcome {
  let seed: UInt64
  let nodes: Int
  let events: UInt64
  let hash: UInt64
  let hashText: String
  let faults: [String]
  var acknowledged = 0
  var rareBranches: Set<RareBranch> = []
  var longestWaitInCut: UInt64?
  /// One line per event, where it was asked for.
  var trace: [String] = []
  /// In full, and in one line.
  let violation: (description: String, summary: String)?

  init(_ result: SoakResult) {
    self.init(
      seed: result.seed, nodes: result.nodes, events: result.events, hash: result.hash,
      hashText: result.hashText, faults: result.faults,
      violation: result.violation.map { ("\($0)", $0.summary) })
  }

  init(_ result: MeshSoakResult) {
    self.init(
      seed: result.seed, nodes: result.hosts, events: result.events, hash: result.hash,
      hashText: result.hashText, faults: result.faults,
      acknowledged: result.acknowledged, violation: result.violation.map { ("\($0)", $0.summary) })
  }

  init(_ result: GameSoakResult, isTraced: Bool) {
    self.init(
      seed: result.seed, nodes: result.hosts, events: result.events, hash: result.hash,
      hashText: result.hashText, faults: result.faults, trace: (isTraced ? result.diary : []) + [result.figures],
      violation: result.violation.map { ("\($0)", $0.summary) })
    rareBranches = result.rareBranches
    longestWaitInCut = result.longestWaitInCut
  }

  init(_ result: ShardSoakResult) {
    self.init(
      seed: result.seed, nodes: result.hosts, events: result.events, hash: result.hash,
      hashText: result.hashText, faults: result.faults,
      acknowledged: result.acknowledged, trace: result.lines,
      violation: result.violation.map { ("\($0)", $0.summary) })
  }

  private init(
    seed: UInt64, nodes: Int, events: UInt64, hash: UInt64, hashText: String, faults: [String], acknowledged: Int = 0,
    trace: [String] = [], violation: (description: String, summary: String)?
  ) {
    self.seed = seed
    self.nodes = nodes
    self.events = events
    self.hash = hash
    self.hashText = hashText
    self.faults = faults
    self.acknowledged = acknowledged
    self.trace = trace
    self.violation = violation
  }
}
