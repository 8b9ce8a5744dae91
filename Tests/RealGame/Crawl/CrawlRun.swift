import Glibc
import MeshLab
import Wire
import WorldData

/// Talks to the tree's NPCs with the same seeded choices on both servers, and compares what happens.
final class CrawlRun {
  private enum Verdict: String, CaseIterable {
    case compared = "answered alike"
    case silent = "ignored the click on both"
    case hidden = "were hidden on both"
    case random = "were random in a part and alike in the rest"
    case stateful = "differed only until the scripts were reloaded"
    case broken = "broke off on both"
    case unreachable = "were out of reach"
    case different = "differed"
  }

  static var plan: GamePlan {
    GamePlan(
      contents: [CrawlTarget.content, OptionalScriptScene.content, HuntingScene.content, content], hasWholeWorld: true,
      edit: { try CustomScripts(of: $0).switchOn() })
  }

  /// `MESH_CRAWL_ONLY` selects the NPCs whose description contains one of its texts, which `|` separates.
  static var chosenTexts: [Substring]? { getenv("MESH_CRAWL_ONLY").map { String(cString: $0).split(separator: "|") } }
  /// With `--full`, this many games share the NPCs. The first one has all those of `npc/custom`.
  static var sliceCount: Int { chosenTexts == nil ? 8 : 1 }

  private static let content: SceneContent = SceneContent(
    script: "-\tscript\tCrawlDefault\t-1,{\nOnInit:\nif (!$crawl_default) $crawl_default = 6;\nend;\n}",
    verbs: [
      "crawl_forget":
        #"if (charat(getarg(0), getstrlen(getarg(0)) - 1) == "$") setd getarg(0) + "[" + getarg(1) + "]", ""; "#
        + #"else setd getarg(0) + "[" + getarg(1) + "]", 0;"#
    ])
  /// How many NPCs the quick tier takes from `npc/custom`, and how many from all others.
  private static let sample: (custom: Int, stock: Int) = (100, 300)
  /// A fair coin passes these repeats as a difference once in 500 times, and those after reloads too once in 500,000.
  private static let repeats: Int = 5
  static let reloads: Int = 5
  /// About two thirds of upstream's NPCs answer.
  private static let leastCompared: Double = 0.4
  private static let administrator: Int = 99

  private let game: Game
  private let slice: Int
  private let visitors: Visitors
  private var chance: Chance
  private var verdicts: [CrawlTarget: Verdict] = [:]
  /// For the NPCs whose first visits were alike.
  private var questions: [CrawlTarget: Int] = [:]
  /// Visits that only the mesh broke off. A repeat that succeeds does not excuse them.
  private var failures: [String] = []

  init(_ game: Game, slice: Int) {
    self.slice = slice
    (self.game, visitors, chance) = (game, Visitors(game), Chance(seed: game.options.seed))
  }

  func play() throws {
    guard game.wants("npcs") || game.wants("dialogues") else { return }
    try playUndisturbed()
    guard game.wants("dialogues") else { return }
    try DisturbedCrawl(game, visitors, questions: questions).play(reloadScripts: reloadScripts)
  }

  private func playUndisturbed() throws {
    let start = LabClock.now
    let all = try CrawlTarget.all(on: game.single)
    let custom = CustomScripts(of: game.single.rathena.tree).places
    let coverage = slice == 0 && CrawlRun.chosenTexts == nil ? try CustomScriptCoverage(game, among: all) : nil
    let sample = choose(from: all, custom: custom)
    let chosen = coverage?.completing(sample) ?? sample
    Report.note("visiting \(chosen.count) of \(all.count) NPCs")
    let templates = Set(try game.mesh.world().instanceTemplates.map { "\($0)" })
    for target in chosen where target.approach == nil || templates.contains(target.map) {
      verdicts[target] = .unreachable
    }
    let suspects = try repeatAfterReloads(try crawl(chosen.filter { verdicts[$0] == nil }))
    for suspect in suspects { verdicts[suspect.target] = .different }
    try visitors.repeatFailedWarps()
    try provokeErrors()

    func count(_ verdict: Verdict, among targets: [CrawlTarget]) -> Int { targets.count { verdicts[$0] == verdict } }
    let own = chosen.filter { custom.contains($0.place) }
    Report.write(
      "figure: of \(chosen.count) NPCs, "
        + Verdict.allCases.map { "\(count($0, among: chosen)) \($0.rawValue)" }.joined(separator: ", ")
        + "; \(count(.compared, among: own)) of \(own.count) from npc/custom answered alike; \(Int(LabClock.now - start)) s"
    )
    for target in chosen {
      if let verdict = verdicts[target], [.random, .stateful, .broken].contains(verdict) {
        Report.note("\(verdict): \(target)")
      }
    }
    Report.note(try game.mesh.home.control(["bridge", "calls"]))
    var problems = (suspects.map(\.finding) + failures).map { "seed \(game.options.seed): \($0)" }
    for (kind, targets) in [("NPCs", chosen), ("NPCs of npc/custom", own)]
    where Double(count(.compared, among: targets)) < CrawlRun.leastCompared * Double(targets.count) {
      problems.append("only \(count(.compared, among: targets)) of \(targets.count) \(kind) were compared")
    }
    game.record("npcs", problems: chosen.isEmpty ? ["no NPC was chosen"] : problems)
    let uncovered = coverage?.problems { target in
      verdicts[target].flatMap { [.compared, .random, .stateful].contains($0) ? nil : $0.rawValue }
    }
    if let uncovered { game.record("npcs.custom-scripts", problems: uncovered) }
  }

  private func choose(from all: [CrawlTarget], custom: Set<String>) -> [CrawlTarget] {
    if let texts = CrawlRun.chosenTexts {
      return all.filter { target in texts.contains { target.description.contains($0) } }
    }
    guard !game.options.isFull else {
      let count = CrawlRun.sliceCount
      return all.filter { target in
        // A fixed seed, so that runs with different seeds still add up to all NPCs.
        var chance = target.chance(seed: 0)
        return slice == (custom.contains(target.place) ? 0 : chance.below(count))
      }
    }
    // A walking NPC or an added file does not change the rest of the sample.
    let ranked = all.map { target in
      var chance = target.chance(seed: game.options.seed &+ 1)
      return (rank: chance.next(), target: target)
    }.sorted { $0.rank < $1.rank }.map(\.target)
    return Array(ranked.filter { custom.contains($0.place) }.prefix(CrawlRun.sample.custom))
      + ranked.filter { !custom.contains($0.place) }.prefix(CrawlRun.sample.stock)
  }

  /// Returns the NPCs that differ in every repeat. Repeats join the next batch.
  private func crawl(_ targets: [CrawlTarget]) throws -> [Suspicion] {
    var (waiting, open, confirmed) = (targets[...], [Suspicion](), [Suspicion]())
    while !waiting.isEmpty || !open.isEmpty {
      // Neighbours in the list share scripts, and would get in each other's way.
      let fresh = waiting.prefix(Visitors.batchLimit - open.count).shuffled(using: &chance)
      waiting = waiting.dropFirst(fresh.count)
      let visits =
        open.map { Visitors.Visit(target: $0.target, isPatient: true) }
        + fresh.map { .init(target: $0, isPatient: false) }
      let results = try visitors.send(visits, to: game.stages)
      let known = open.count
      let remaining = judge(open, by: results.prefix(known), clearedAs: nil)
      confirmed += remaining.filter { $0.repeats == CrawlRun.repeats }
      open = remaining.filter { $0.repeats < CrawlRun.repeats }
      for (target, sides) in zip(fresh, results.dropFirst(known)) {
        noteFailure(of: target, sides)
        if sides[0].aspects == sides[1].aspects {
          verdicts[target] = verdict(on: sides[0])
          if sides[0].failure == nil { questions[target] = min(sides[0].questions, sides[1].questions) }
        } else {
          open.append(Suspicion(target))
        }
      }
      Report.note("\(waiting.count) NPCs wait, \(open.count) need a repeat, \(confirmed.count) keep differing")
    }
    return confirmed
  }

  private func noteFailure(of target: CrawlTarget, _ sides: [Visitors.Observation]) {
    // A script may kick its visitor at random, but no script makes a server stop answering.
    guard let failure = sides[1].failure, sides[0].failure == nil, !failure.hasPrefix("disconnected") else { return }
    failures.append("\(target): \(failure)")
  }

  private func verdict(on observation: Visitors.Observation) -> Verdict {
    guard observation.failure == nil else { return .broken }
    return switch observation.outcome {
    case .answered: .compared
    case .silent: .silent
    case .hidden: .hidden
    }
  }

  /// Returns those that are still suspect.
  private func judge(_ suspects: [Suspicion], by results: ArraySlice<[Visitors.Observation]>, clearedAs: Verdict?)
    -> [Suspicion]
  {
    zip(suspects, results).compactMap { earlier, sides in
      var suspect = earlier
      suspect.add(single: sides[0].aspects, mesh: sides[1].aspects)
      guard suspect.isCleared else { return suspect }
      verdicts[suspect.target] = clearedAs ?? (suspect.isRandom ? .random : verdict(on: sides[0]))
      return nil
    }
  }

  /// A server agrees with itself about a number that `OnInit` or an earlier visit has drawn. A reload draws it again.
  private func repeatAfterReloads(_ confirmed: [Suspicion]) throws -> [Suspicion] {
    var suspects = confirmed
    for _ in 0..<CrawlRun.reloads where !suspects.isEmpty {
      for suspect in suspects { Report.note("before a reload: \(suspect.finding)") }
      try reloadScripts()
      suspects = try stride(from: 0, to: suspects.count, by: Visitors.batchLimit).flatMap { first in
        let batch = Array(suspects.dropFirst(first).prefix(Visitors.batchLimit))
        let results = try visitors.send(batch.map { .init(target: $0.target, isPatient: true) }, to: game.stages)
        return judge(batch, by: results[...], clearedAs: .stateful)
      }
    }
    return suspects
  }

  /// Also deletes the `$` variables that differ, because they outlast a reload.
  private func reloadScripts() throws {
    let masters = try game.stages.map { try $0.newPlayer(.init(place: .prontera, group: CrawlRun.administrator)) }
    defer { for stage in game.stages { stage.dismissAll() } }
    // All map-servers then create this variable at once, and some of them share a `mapreg` table.
    for master in masters { try master.ask("crawl_forget $crawl_default 0") }
    try game.loop.run(for: 2)
    let patience: Double = game.loop.patience
    game.loop.patience = Mesh.loadingLimit
    defer { game.loop.patience = patience }
    for master in masters { try master.forceReload("script") }
    try game.loop.wait(for: "the reload", upTo: Mesh.loadingLimit, every: 0.5) {
      masters.allSatisfy { (try? $0.catchUp()) != nil }
    }
    try game.mesh.settle()
    let tables = try game.stages.map { Set(try $0.rathena.query("SELECT varname, `index`, value FROM mapreg")) }
    let names = Set(
      tables[0].symmetricDifference(tables[1]).map { $0.split(separator: "\t").prefix(2).joined(separator: " ") })
    if !names.isEmpty { Report.note("deleting \(names.count) variables that differ: \(names.sorted().prefix(30))") }
    for name in names.sorted() {
      for master in masters { try master.ask("crawl_forget \(name)") }
    }
  }

  /// A random branch of a script may print an error. The single map-server gets some more chances to take it too.
  private func provokeErrors() throws {
    let random = verdicts.filter { $0.value == .random }.keys.map { Visitors.Visit(target: $0, isPatient: false) }
    for _ in 0..<CrawlRun.repeats {
      guard !game.meshErrors.isEmpty else { return }
      for first in stride(from: 0, to: random.count, by: Visitors.batchLimit) {
        _ = try visitors.send(Array(random.dropFirst(first).prefix(Visitors.batchLimit)), to: [game.single])
      }
    }
  }
}
