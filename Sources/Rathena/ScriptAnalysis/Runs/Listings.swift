/// Evaluates each body once, and finds the statements whose result depends on the NPC or on the arguments.
final class Listings<View: ScriptView> {
  struct Unit: Hashable {
    let body: Int
    let mode: View.Mode
  }

  struct Callee: Hashable {
    let name: String
    let mode: View.Mode
  }

  /// A distinct statement.
  struct Item {
    let form: Statement<View.Command, View.Mode>.Form
    var acts: [View.Act] = []
    var callees: [Callee] = []
    var arguments: [[String]] = []
    /// If this is empty, the results above hold for every run.
    var inputs: Evaluator.Inputs = []
    fileprivate var argumentInputs: Evaluator.Inputs = []
  }

  final class Listing {
    let unit: Unit
    fileprivate(set) var statements: [(position: Int, line: Int, item: Int)] = []
    fileprivate(set) var items: [Item] = []
    /// Whether any item has inputs.
    fileprivate(set) var varies: Bool = false
    /// Knows the values of the variables.
    fileprivate(set) var evaluator: Evaluator

    fileprivate init(_ unit: Unit, _ evaluator: Evaluator) { (self.unit, self.evaluator) = (unit, evaluator) }
  }

  let view: View
  private var listings: [Unit: (listing: Listing, node: Int)] = [:]
  private var functions: [Callee: (units: [Unit], node: Int)] = [:]
  private var calls: Digraph = Digraph()
  /// The nodes of `calls` that depend on any input, and on the NPC, also through a function.
  private var varying: Set<Int> = []
  private var readingNPC: Set<Int> = []

  init(_ view: View) { self.view = view }

  func listing(of unit: Unit) -> Listing {
    if let known = listings[unit] { return known.listing }
    read([unit])
    return listing(of: unit)
  }

  func units(of callee: Callee) -> [Unit] {
    if let known = functions[callee] { return known.units }
    read([], callees: [callee])
    return units(of: callee)
  }

  /// What the functions with this name depend on.
  func inputs(of callee: Callee) -> Evaluator.Inputs {
    _ = units(of: callee)
    guard let node = functions[callee]?.node, varying.contains(node) else { return [] }
    return readingNPC.contains(node) ? [.arguments, .npc] : .arguments
  }

  func evaluate(_ form: Statement<View.Command, View.Mode>.Form, in body: Int, _ evaluator: inout Evaluator) -> Item {
    var item = Item(form: form)
    switch form {
    case .jump: break
    case .command(let command):
      item.acts = view.acts(of: command, in: body, &evaluator)
      item.inputs = evaluator.takeInputs()
    case .call(let function, let arguments, let mode):
      item.callees = evaluator.values(of: function).map { Callee(name: $0, mode: mode) }
      // A computed name can mean any function.
      if !evaluator.takeInputs().isEmpty { item.inputs = [.arguments, .npc] }
      item.arguments = arguments.map { evaluator.values(of: $0) }
      item.argumentInputs = evaluator.takeInputs()
    }
    return item
  }

  /// Reads the bodies and all functions that they call.
  private func read(_ units: [Unit], callees: [Callee] = []) {
    let first: Int = calls.count
    var new: [(listing: Listing, node: Int)] = []
    func node(of unit: Unit) -> Int {
      if let known = listings[unit] { return known.node }
      new.append((makeListing(unit), calls.addNode()))
      listings[unit] = new.last
      return calls.count - 1
    }
    func node(of callee: Callee) -> Int {
      if let known = functions[callee] { return known.node }
      let units: [Unit] = view.functions(named: callee.name, callee.mode).map { Unit(body: $0, mode: callee.mode) }
      let own: Int = calls.addNode()
      functions[callee] = (units, own)
      for target in units.map(node(of:)) { calls.link(own, to: target) }
      return own
    }
    for unit in units { _ = node(of: unit) }
    for callee in callees { _ = node(of: callee) }
    var (varies, readsNPC, next): (Set<Int>, Set<Int>, Int) = ([], [], 0)
    while next < new.count {
      let (listing, own) = new[next]
      next += 1
      for item in listing.items {
        if !item.inputs.isEmpty { varies.insert(own) }
        if item.inputs.union(item.argumentInputs).contains(.npc) { readsNPC.insert(own) }
        for target in item.callees.map(node(of:)) { calls.link(own, to: target) }
      }
    }
    calls.extend(&varying, from: first, isGoal: varies.contains)
    calls.extend(&readingNPC, from: first, isGoal: readsNPC.contains)
    for (listing, _) in new {
      for index in listing.items.indices {
        let item: Item = listing.items[index]
        for needed in item.callees.map(inputs(of:)) where !needed.isEmpty {
          listing.items[index].inputs.formUnion(item.argumentInputs.union(needed.intersection(.npc)))
        }
      }
      listing.varies = listing.items.contains { !$0.inputs.isEmpty }
    }
  }

  private func makeListing(_ unit: Unit) -> Listing {
    let listing = Listing(unit, view.evaluator(of: unit.body))
    var indices: [Statement<View.Command, View.Mode>.Form: Int] = [:]
    for statement in view.statements(of: unit.body, unit.mode) {
      let index: Int = indices[statement.form] ?? listing.items.count
      if index == listing.items.count {
        indices[statement.form] = index
        let item: Item = evaluate(statement.form, in: unit.body, &listing.evaluator)
        listing.items.append(item)
      }
      listing.statements.append((statement.position, statement.line, index))
    }
    return listing
  }
}
