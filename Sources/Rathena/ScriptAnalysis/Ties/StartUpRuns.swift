/// Follows start-up events through `donpcevent`. Each run belongs to a host: the NPC whose map-server has it.
/// A floating NPC's event runs on the map-server of its caller.
struct StartUpRuns {
  private static let labels: Set<String> = [
    "oninit", "oninterifinit", "oninterifinitonce", "onagitinit", "onagitinit2", "onagitinit3",
  ]

  private struct Start: Hashable {
    let npc: Int
    /// A `NamePattern`; `nil` for the labels that run by themselves.
    let label: String?
  }

  private let scripts: LoadedScripts
  private let graph: RunGraph<ScriptEffects>
  private var names: ScriptNames
  private var entries: [Int: [String?: RunGraph<ScriptEffects>.Entry]] = [:]
  private var labelIndexes: [Int: NameIndex] = [:]
  private var runs: [Start: Int] = [:]
  private var hosts: [Int: Int] = [:]
  private var events: [String: Int] = [:]
  /// The nodes that call each label of their host.
  private var localCalls: [String: [Int]] = [:]
  private var hosted: Set<Start> = []

  init(_ view: ScriptEffects, names: ScriptNames) {
    (scripts, graph, self.names) = (view.scripts, RunGraph(view, npcs: view.scripts.npcs), names)
    for label in Self.labels.sorted() {
      for npc in self.names.npcs(withLabel: label) { host(Start(npc: npc, label: nil)) }
    }
    var (next, known): (Int, Int) = (0, 0)
    while known < hosted.count {
      while next < graph.acts.count {
        for (effect, _) in graph.acts[next] where effect.command == "donpcevent" {
          for event in effect.values { call(event, from: next) }
        }
        next += 1
      }
      known = hosted.count
      let runners: Runners = runners
      for (label, nodes) in localCalls {
        for case let npc? in runners.npcs(running: nodes) { host(Start(npc: npc, label: label)) }
      }
    }
  }

  var result: (Runners, [(node: Int, effect: ScriptEffects.Effect, lines: Lines)]) {
    (runners, graph.acts.enumerated().flatMap { node, own in own.map { (node, $0.act, $0.lines) } })
  }

  private var runners: Runners {
    Runners(edges: graph.edges, npcs: Dictionary(uniqueKeysWithValues: hosts.map { ($1, $0) }))
  }

  private mutating func host(_ start: Start) {
    guard hosted.insert(start).inserted, let run = run(start) else { return }
    let node: Int = hosts[start.npc] ?? graph.addNode()
    hosts[start.npc] = node
    graph.link(node, to: run)
  }

  private mutating func call(_ event: String, from node: Int) {
    guard let (name, written) = event.cut(at: "::") else { return }
    let label: String = written.lowercased()
    if name == NamePattern.local { return localCalls[label, default: []].append(node) }
    let target: Int = events[event] ?? graph.addNode()
    graph.link(node, to: target)
    guard events.updateValue(target, forKey: event) == nil else { return }
    for npc in name.isEmpty ? names.npcs(withLabel: label) : names.npcs(like: name) ?? [] {
      let start = Start(npc: npc, label: label)
      if scripts.npcs[npc].map != nil { host(start) } else if let run = run(start) { graph.link(target, to: run) }
    }
  }

  private mutating func run(_ start: Start) -> Int? {
    if let known = runs[start] { return known }
    guard let body = scripts.npcs[start.npc].body else { return nil }
    let entry =
      entries[body]?[start.label] ?? graph.entry(at: labels(like: start.label, in: body), in: body, .beforeSleep)
    entries[body, default: [:]][start.label] = entry
    runs[start] = graph.run(entry, by: start.npc)
    return runs[start]
  }

  private mutating func labels(like pattern: String?, in body: Int) -> [String] {
    let own: [String] = scripts.bodies[body].eventLabels
    guard let pattern else { return own.filter(Self.labels.contains) }
    return labelIndexes[body, default: NameIndex(own)].allNames(like: pattern)
  }
}
