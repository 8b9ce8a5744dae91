/// What runs of scripts can do. A run does the acts of all nodes to which its own node leads.
///
/// All runs share the nodes of the statements that give the same result for each of them. Only the other statements are
/// evaluated again, once for each NPC or list of arguments. So many callers of a large function cost their sum, not
/// their product.
final class RunGraph<View: ScriptView> {
  private typealias Unit = Listings<View>.Unit
  private typealias Callee = Listings<View>.Callee
  private typealias Item = Listings<View>.Item
  private typealias Listing = Listings<View>.Listing

  private enum Part: Hashable {
    case label(String, Unit)
    /// Indices of statements.
    case block(Range<Int>, Unit)
  }

  private struct Start: Hashable {
    let labels: [String]
    let unit: Unit
  }

  /// Statements that depend on the same inputs.
  private struct Variable {
    let inputs: Evaluator.Inputs
    let listing: Listing
    let items: [(index: Int, lines: Lines)]
  }

  /// Code that runs from some labels.
  struct Entry {
    fileprivate let node: Int
    /// Indices into `variables`.
    fileprivate let variables: [Int]
  }

  private enum Task: Hashable {
    /// The part of the functions that is the same for all callers.
    case functions(Callee)
    case call(Callee, arguments: [[String]]?, npc: Int?)
    case variable(Int, arguments: [[String]]?, npc: Int?)
  }

  /// Labels that fall through to the same code share its blocks.
  private static var blockSize: Int { 32 }
  /// Beyond this many in one run, the arguments of calls count as unknown. A recursion could make new ones forever.
  private static var callLimit: Int { 2_048 }

  private(set) var edges: Digraph = Digraph()
  /// By node.
  private(set) var acts: [[(act: View.Act, lines: Lines)]] = []
  /// The bodies that some run has entered.
  private(set) var bodies: Set<Int> = []
  private let listings: Listings<View>
  private let npcs: [NPC]
  private var parts: [Part: Int] = [:]
  /// By node: the parts that follow it in its body, and its statements that depend on inputs.
  private var inner: [[Int]] = []
  private var varying: [[Int]] = []
  private var entries: [Start: Entry] = [:]
  private var variables: [Variable] = []
  private var varyingStarts: [Callee: [Entry]] = [:]
  private var tasks: [Task: Int] = [:]
  private var pending: [(task: Task, node: Int)] = []
  private var callCount: Int = 0

  init(_ view: View, npcs: [NPC]) { (listings, self.npcs) = (Listings(view), npcs) }

  func entry(at labels: [String] = [""], in body: Int, _ mode: View.Mode) -> Entry {
    let start = Start(labels: labels, unit: Unit(body: body, mode: mode))
    if let known = entries[start] { return known }
    bodies.insert(body)
    let listing: Listing = listings.listing(of: start.unit)
    let node: Int = addNode()
    var open: [(node: Int, parts: [Part])] = [(node, labels.map { .label($0, start.unit) })]
    while let (source, targets) = open.popLast() {
      for part in targets {
        let target: Int = parts[part] ?? addNode()
        if parts.updateValue(target, forKey: part) == nil { open.append((target, fill(target, with: part, listing))) }
        edges.link(source, to: target)
        inner[source].append(target)
      }
    }
    let entry = Entry(node: node, variables: addVariables(reachedFrom: node, in: listing))
    entries[start] = entry
    return entry
  }

  /// Returns a new node for the run.
  func run(_ entry: Entry, by npc: Int?) -> Int {
    let node: Int = addNode()
    edges.link(node, to: entry.node)
    linkVariables(of: entry, from: node, arguments: nil, npc: npc)
    callCount = 0
    while let (task, node) = pending.popLast() { perform(task, at: node) }
    return node
  }

  func link(_ node: Int, to target: Int) { edges.link(node, to: target) }

  func addNode() -> Int {
    acts.append([])
    inner.append([])
    varying.append([])
    return edges.addNode()
  }

  /// Returns the parts that follow.
  private func fill(_ node: Int, with part: Part, _ listing: Listing) -> [Part] {
    switch part {
    case .label(let label, let unit):
      func index(_ position: Int) -> Int { listing.statements.partitionPoint { $0.position >= position } }
      let blocks = listings.view.spans(from: label, in: unit.body, unit.mode).map {
        index($0.lowerBound)..<index($0.upperBound)
      }
      return blocks.filter { !$0.isEmpty }.map { .block($0, unit) }
    case .block(let block, let unit):
      let isWhole: Bool = block == listing.statements.indices
      let end: Int =
        isWhole ? block.upperBound : min(block.upperBound, (block.lowerBound / Self.blockSize + 1) * Self.blockSize)
      var next: [Part] = end < block.upperBound ? [.block(end..<block.upperBound, unit)] : []
      for (index, statements) in items(among: block.lowerBound..<end, of: listing) {
        let item: Item = listing.items[index]
        if case .jump(let label) = item.form {
          next.append(.label(label, unit))
        } else if !item.inputs.isEmpty {
          varying[node] += statements
        } else if !item.acts.isEmpty || !item.callees.isEmpty {
          add(item, at: lines(statements, of: listing), to: node, arguments: item.arguments, npc: nil)
        }
      }
      return next
    }
  }

  /// The distinct ones, each with its statements.
  private func items(among statements: some Sequence<Int>, of listing: Listing) -> [(key: Int, value: [Int])] {
    Dictionary(grouping: statements) { listing.statements[$0].item }.sorted { $0.key < $1.key }
  }

  private func lines(_ statements: [Int], of listing: Listing) -> Lines {
    Lines(file: listing.evaluator.file, numbers: statements.map { listing.statements[$0].line }.sorted())
  }

  private func addVariables(reachedFrom node: Int, in listing: Listing) -> [Int] {
    guard listing.varies else { return [] }
    var (seen, statements): (Set<Int>, Set<Int>) = ([], [])
    Digraph.walk(inner, from: [node]) { node in
      guard seen.insert(node).inserted else { return false }
      statements.formUnion(varying[node])
      return true
    }
    let items = items(among: statements, of: listing)
    let first: Int = variables.count
    for inputs: Evaluator.Inputs in [.arguments, .npc, [.arguments, .npc]] {
      let own = items.filter { listing.items[$0.key].inputs == inputs }
      guard !own.isEmpty else { continue }
      variables.append(Variable(inputs: inputs, listing: listing, items: own.map { ($0, lines($1, of: listing)) }))
    }
    return Array(first..<variables.count)
  }

  private func add(_ item: Item, at lines: Lines, to node: Int, arguments: [[String]]?, npc: Int?) {
    for act in item.acts { acts[node].append((act, lines)) }
    for callee in item.callees where !listings.units(of: callee).isEmpty {
      link(node, to: .functions(callee))
      let inputs: Evaluator.Inputs = listings.inputs(of: callee)
      if !inputs.isEmpty { link(node, to: .call(callee, arguments: arguments, npc: inputs.contains(.npc) ? npc : nil)) }
    }
  }

  private func linkVariables(of entry: Entry, from node: Int, arguments: [[String]]?, npc: Int?) {
    for index in entry.variables {
      let inputs: Evaluator.Inputs = variables[index].inputs
      let given: [[String]]? = inputs.contains(.arguments) ? arguments : nil
      link(node, to: .variable(index, arguments: given, npc: inputs.contains(.npc) ? npc : nil))
    }
  }

  private func link(_ node: Int, to task: Task) {
    let target: Int = tasks[task] ?? addNode()
    if tasks.updateValue(target, forKey: task) == nil { pending.append((task, target)) }
    edges.link(node, to: target)
  }

  private func starts(of callee: Callee) -> [Entry] {
    listings.units(of: callee).map { entry(in: $0.body, $0.mode) }
  }

  private func perform(_ task: Task, at node: Int) {
    switch task {
    case .functions(let callee):
      for start in starts(of: callee) { edges.link(node, to: start.node) }
    case .call(let callee, let arguments, let npc):
      let starts: [Entry] = varyingStarts[callee] ?? starts(of: callee).filter { !$0.variables.isEmpty }
      varyingStarts[callee] = starts
      for start in starts { linkVariables(of: start, from: node, arguments: arguments, npc: npc) }
    case .variable(let index, let arguments, let npc):
      let listing: Listing = variables[index].listing
      var evaluator: Evaluator = listing.evaluator.given(npc: npc.map { ($0, npcs[$0]) }, arguments: arguments)
      for (index, lines) in variables[index].items {
        let item: Item = listings.evaluate(listing.items[index].form, in: listing.unit.body, &evaluator)
        callCount += item.callees.count
        add(item, at: lines, to: node, arguments: callCount > Self.callLimit ? nil : item.arguments, npc: npc)
      }
    }
  }
}
