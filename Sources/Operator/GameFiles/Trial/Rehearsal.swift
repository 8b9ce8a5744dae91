package import Control
import GameSQL
import Glibc
import RathenaTree
package import WorldData

/// Starts the map-servers of a world's shards beside one that has all maps, and compares their errors and held-back writes.
package struct Rehearsal {
  private struct Run {
    let shard: String
    let log: String
    let statements: [TrialStatement]
    let errors: [LoadError]
  }

  /// A world can have a shard for each map. Two shards are enough for every map to be missing once.
  private static let shardLimit: Int = 16
  /// For timers that start with the map-server.
  private static let playTime: Duration = .seconds(3)

  /// Why these shards must not run.
  package private(set) var refusal: Fault?
  /// How the shards' writes differ from those of one map-server, as a clause that can follow "because".
  package private(set) var difference: String?
  /// False if the rehearsal could not show what the shards will do with some table.
  package private(set) var isConclusive: Bool = true
  package private(set) var warnings: [String] = []

  /// - Parameters:
  ///   - reference: it runs from before the first shard until after the last, so that it meets the same clock events.
  ///   - width: how many shards run at once.
  package init(of world: World, against reference: Trial, width: Int) {
    let shards = world.shards.sorted { $0.maps.count > $1.maps.count }.prefix(Rehearsal.shardLimit)
    if shards.count < world.shards.count { warnings.append("only the \(shards.count) largest shards get a trial") }
    let sources: [MapName] = world.instanceTemplates
    let plans = shards.map {
      ($0.name.text, ShardMaps(loaded: world.loadedMaps(of: $0), among: world.maps, instanceMaps: sources))
    }
    do throws(Fault) {
      let runs = try Rehearsal.play(plans[...], beside: reference.server, at: reference.site, width: width)
      var findings = Rehearsal.findings(in: runs, beside: reference.server)
      if findings.contains(where: { $0.difference == .otherValues }) {
        // A random number differs between any two map-servers.
        let all = ShardMaps(loaded: world.maps.map(\.name.text), among: world.maps, instanceMaps: sources)
        let control = try Rehearsal.play([("@all", all)], beside: reference.server, at: reference.site, width: 1)
        let random = Set(Rehearsal.findings(in: control, beside: reference.server).map(\.form))
        findings.removeAll { $0.difference == .otherValues && random.contains($0.form) }
      }
      judge(findings)
      compareErrors(of: runs, with: Set(try reference.server.errors().map(\.identity)))
    } catch {
      refusal = Fault(.rehearsalFailed, ["reason": error.sentence], at: error.place, evidence: error.evidence)
    }
  }

  private static func play(
    _ plans: ArraySlice<(String, ShardMaps)>, beside reference: TrialServer, at site: TrialSite, width: Int
  ) throws(Fault) -> [Run] {
    var waiting: [(shard: String, server: TrialServer)] = []
    for (shard, maps) in plans { waiting.append((shard, try TrialServer("trial-\(shard)", at: site, maps: maps))) }
    // No shard has this name.
    let template: TrialServer? =
      try BuiltProgram(site.root + "/map-server").templateObstacle == nil && site.usesTemplate
      ? TrialServer("trial.template", at: site) : nil
    let socket: String? = try template?.startAsTemplate(of: waiting.map(\.server))
    var (running, runs) = ([String: TrialServer](), [Run]())
    while runs.count < plans.count {
      try reference.serve()
      reference.admit()
      // If it ends, the shards load by themselves.
      try? template?.serve()
      while running.count < width, !waiting.isEmpty {
        let (shard, server) = waiting.removeFirst()
        if let socket { try server.fork(from: socket, reloads: nil) } else { try server.start() }
        running[shard] = server
      }
      for (shard, server) in running {
        if server.hasNoFork { try server.start() }
        do throws(Fault) { try server.serve() } catch { if !server.hasNoFork { throw error } }
        if reference.timeOnline != nil { server.admit() }
        guard let time = server.timeOnline, time >= playTime else { continue }
        runs.append(Run(shard: shard, log: server.log, statements: server.statements, errors: try server.errors()))
        running[shard] = nil
      }
      usleep(20_000)
    }
    // Clock events are late by up to a second.
    sleep(1)
    try reference.serve()
    return runs.sorted { $0.shard < $1.shard }
  }

  private static func findings(in runs: [Run], beside reference: TrialServer) -> [WriteComparison.Finding] {
    var comparison = WriteComparison(reference: reference.statements)
    for run in runs { comparison.add(run.statements, of: run.shard) }
    return comparison.findings
  }

  private mutating func judge(_ findings: [WriteComparison.Finding]) {
    for finding in findings {
      let (shard, statement) = (finding.shard, finding.statement.printable(limit: 240))
      switch finding.difference {
      case .destructive:
        let reason = "the shard \(shard) would delete or overwrite rows that a single map-server keeps"
        refusal = refusal ?? Fault(.rehearsalFailed, ["reason": reason], evidence: [statement])
      case .untested:
        isConclusive = false
        warnings.append("a shard may delete the rows of other shards' maps, but there are none to try: \(statement)")
      case .repeated: difference = difference ?? "several shards would each run: \(statement)"
      case .otherValues:
        difference = difference ?? "unlike a single map-server, the shard \(shard) would run: \(statement)"
      }
    }
  }

  private mutating func compareErrors(of runs: [Run], with known: Set<[UInt8]>) {
    var hasWarned = false
    for run in runs {
      let new = run.errors.filter { !known.contains($0.identity) }
      guard let first = new.first else { continue }
      let count: String = Plural.of(new.count, "error")
      let script: String = (first.source ?? first.place).map { " (script: \($0))" } ?? ""
      warnings.append(
        "unlike a single map-server, the shard \(run.shard) reports \(count) (\(run.log)): \(first.lines[0])\(script)")
      hasWarned = true
    }
    guard hasWarned else { return }
    warnings.append(
      "if such a script needs a map or an NPC of another shard at its start, give its NPC a map, "
        + "and keep both maps in one shard: see docs/your-server.md#shards")
  }
}
