/// The statements of a body that need a permit, and the ways that lead to them. Positions are indices of tokens.
struct ScriptFlow {
  /// A variable that scripts can share.
  struct Target: Hashable {
    let name: Expression
    /// The operand of `getvariableofnpc`.
    var npc: Expression?
  }

  enum Action {
    case command(String, [Expression])
    case write(Target)
    /// The callee may assign to the `references`.
    case call(Expression, [Expression], references: [Target])
    /// `goto`, `menu`, `callsub` or a local function.
    case jump(String, references: [Target])
    /// A command and its operand.
    case trust(TrustRule, String, Expression)
  }

  struct Step {
    let position: Int
    var line: Int
    var action: Action
    /// What can run after a wait, a warp or a call, apart from jumps.
    var rest: Range<Int> = 0..<0
    /// Otherwise, `rest` begins before the step only to include the statement that uses its result.
    var isInLoop: Bool = false

    var rule: TrustRule? { if case .trust(let rule, _, _) = action { rule } else { nil } }
  }

  /// In ascending order.
  var steps: [Step] = []
  /// What can run from each label, apart from jumps. Labels at the same place have equal spans. The start is "".
  var spans: [String: Range<Int>] = [:]
  /// The operands of all its `return` statements.
  var results: [Expression] = []
  /// It assigns to a variable that it was given.
  var writesArguments: Bool = false

  /// Whether a call of this body can affect a permit.
  var hasEffects: Bool { !steps.isEmpty || writesArguments }

  /// The steps at these indices, and the jumps that lead to one. Ascending.
  func steps(leadingTo pauses: [Int]) -> [Step] {
    guard !pauses.isEmpty else { return [] }
    // A node stands for the steps from one index to the end of a span, so labels that fall through share theirs.
    var (edges, nodes, pending) = (Digraph(), [Range<Int>: Int](), [(node: Int, steps: Range<Int>)]())
    func node(_ indices: Range<Int>) -> Int {
      let node: Int = nodes[indices] ?? edges.addNode()
      if nodes.updateValue(node, forKey: indices) == nil { pending.append((node, indices)) }
      return node
    }
    func index(_ position: Int) -> Int { steps.partitionPoint { $0.position >= position } }
    var jumps: [Int: Int] = [:]
    for (own, step) in steps.enumerated() {
      guard case .jump(let label, _) = step.action, let span = spans[label] else { continue }
      jumps[own] = node(index(span.lowerBound)..<index(span.upperBound))
    }
    var (goals, pausing): ([Int], Set<Int>) = ([], Set(pauses))
    while let (own, indices) = pending.popLast() {
      guard let first = indices.first else { continue }
      if pausing.contains(first) { goals.append(own) }
      for next in [node(indices.dropFirst()), jumps[first]].compactMap(\.self) { edges.link(own, to: next) }
    }
    let leading: Set<Int> = edges.reaching(goals)
    pausing.formUnion(jumps.filter { leading.contains($0.value) }.keys)
    return pausing.sorted().map { steps[$0] }
  }
}

extension Array {
  /// The index of the first element that belongs to the second part; `count` if there is none.
  func partitionPoint(_ isInSecondPart: (Element) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if isInSecondPart(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
