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

  /// What the analysis of permits asks about a run.
  enum Trait: Hashable {
    case needsClassZero, endsOnClassZero, usesSQL, isRandom
  }

  private static let startUpLabels: [String] = ["oninit", "oninterifinit", "oninterifinitonce"]

  let graph: RunGraph<ScriptActs>
  private let view: ScriptActs
  private var entries: [Int: [Start: RunGraph<ScriptActs>.Entry]] = [:]
  /// The nodes that have each trait, among the first `count`.
  private var traits: [Trait: (nodes: Set<Int>, count: Int)] = [:]

  init(_ view: ScriptActs, npcs: [NPC]) { (self.view, graph) = (view, RunGraph(view, npcs: npcs)) }

  /// Returns a new node for the run.
  mutating func run(_ start: Start, in body: Int, by npc: Int?) -> Int {
    let mode: ScriptActs.Mode =
      switch start {
      case .after(let pause): .after(pause)
      case .before(let pause): .before(pause)
      default: .whole
      }
    let entry = entries[body]?[start] ?? graph.entry(at: labels(of: start, in: body), in: body, mode)
    entries[body, default: [:]][start] = entry
    return graph.run(entry, by: npc)
  }

  /// What the runs can do.
  func acts(of runs: [Int]) -> [ScriptActs.Act] {
    graph.edges.reached(from: runs).flatMap { graph.acts[$0].map(\.act) }
  }

  mutating func has(_ run: Int, _ trait: Trait) -> Bool {
    var nodes: Set<Int> = []
    let first: Int = traits[trait]?.count ?? 0
    if let known = traits.removeValue(forKey: trait) { nodes = known.nodes }
    graph.edges.extend(&nodes, from: first) { graph.acts[$0].contains { Self.has($0.act, trait) } }
    traits[trait] = (nodes, graph.edges.count)
    return nodes.contains(run)
  }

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

  private static func has(_ act: ScriptActs.Act, _ trait: Trait) -> Bool {
    if case .write(let names, _, _) = act { return trait == .needsClassZero && names.contains(NamePattern.anything) }
    guard case .command(let name, let arguments, _) = act else { return false }
    return switch trait {
    case .needsClassZero: PermitCommands.needsClassZero(name, argumentCount: arguments.count)
    case .endsOnClassZero: PermitCommands.endsOnClassZero(name, argumentCount: arguments.count)
    case .usesSQL: name.hasPrefix("query_")
    case .isRandom: name == "rand"
    }
  }
}
