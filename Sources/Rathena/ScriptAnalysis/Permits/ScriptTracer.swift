/// Follows a part of an NPC's script through its labels and functions. What it can do is a node of `graph`.
struct ScriptTracer {
  enum Start: Hashable {
    case label(String)
    /// The labels that players and events start. Nobody talks to a floating NPC or touches it.
    case play(isFloating: Bool)
    case startUp
    case timers
    case after(Pause), before(Pause)
  }

  private static let startUpLabels: [String] = ["oninit", "oninterifinit", "oninterifinitonce"]

  let graph: RunGraph<ScriptActs>
  private let view: ScriptActs
  private var entries: [Int: [Start: RunGraph<ScriptActs>.Entry]] = [:]
  private var privileged: Set<Int> = []
  private var ending: Set<Int> = []
  private var querying: Set<Int> = []
  private var random: Set<Int> = []

  init(_ view: ScriptActs, npcs: [NPC]) { (self.view, graph) = (view, RunGraph(view, npcs: npcs)) }

  /// Returns a new node for the run.
  mutating func run(_ start: Start, in body: Int, by npc: Int?) -> Int {
    let first: Int = graph.edges.count
    let mode: ScriptActs.Mode =
      switch start {
      case .after(let pause): .after(pause)
      case .before(let pause): .before(pause)
      default: .whole
      }
    let entry = entries[body]?[start] ?? graph.entry(at: labels(of: start, in: body), in: body, mode)
    entries[body, default: [:]][start] = entry
    let (node, graph) = (graph.run(entry, by: npc), graph)
    graph.edges.extend(&privileged, from: first) { graph.acts[$0].contains { Self.needsClassZero($0.act) } }
    func extend(_ nodes: inout Set<Int>, where matches: (String, Int) -> Bool) {
      graph.edges.extend(&nodes, from: first) {
        graph.acts[$0].contains {
          if case .command(let name, let values, _) = $0.act { matches(name, values.count) } else { false }
        }
      }
    }
    extend(&ending, where: PermitCommands.endsOnClassZero)
    extend(&querying) { name, _ in name.hasPrefix("query_") }
    extend(&random) { name, _ in name == "rand" }
    return node
  }

  /// What the runs can do.
  func acts(of runs: [Int]) -> [ScriptActs.Act] {
    graph.edges.reached(from: runs).flatMap { graph.acts[$0].map(\.act) }
  }

  func needsClassZero(_ run: Int) -> Bool { privileged.contains(run) }

  func endsOnClassZero(_ run: Int) -> Bool { ending.contains(run) }

  func usesSQL(_ run: Int) -> Bool { querying.contains(run) }

  func isRandom(_ run: Int) -> Bool { random.contains(run) }

  private func labels(of start: Start, in body: Int) -> [String] {
    let all = view.bodies[body].flow.spans.keys
    return switch start {
    case .label(let label): [label]
    case .after, .before: [""]
    case .startUp: Self.startUpLabels
    case .timers: all.filter { $0.hasPrefix("ontimer") }.sorted()
    case .play(let isFloating):
      all.filter {
        $0.isEmpty || $0.hasPrefix("ontouch") ? !isFloating : $0.hasPrefix("on") && !Self.startUpLabels.contains($0)
      }.sorted()
    }
  }

  private static func needsClassZero(_ act: ScriptActs.Act) -> Bool {
    switch act {
    case .command(let name, let arguments, _): PermitCommands.needsClassZero(name, argumentCount: arguments.count)
    case .write(let names, _, _): names.contains(NamePattern.anything)
    case .timer, .trust: false
    }
  }
}
