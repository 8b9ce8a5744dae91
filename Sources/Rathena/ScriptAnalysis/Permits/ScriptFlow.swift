/// The statements of a body that need a permit, and the ways that lead to them. Positions are indices of tokens.
struct ScriptFlow {
  /// A variable that scripts can share.
  struct Target {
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
  }

  struct Step {
    let position: Int
    let action: Action
    /// What can run after a wait or a call, apart from jumps.
    var rest: Range<Int> = 0..<0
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

  func steps(from starts: [Range<Int>]) -> [Step] {
    var (pending, labels, found) = (starts, Set<String>(), Set<Int>())
    while let span = pending.popLast() {
      var index = steps.firstIndex(atLeast: span.lowerBound, by: \.position)
      while index < steps.count, steps[index].position < span.upperBound {
        found.insert(index)
        if case .jump(let label, _) = steps[index].action, labels.insert(label).inserted, let next = spans[label] {
          pending.append(next)
        }
        index += 1
      }
    }
    return found.sorted().map { steps[$0] }
  }
}

extension Array {
  /// In an array that is sorted by `key`; `count` if there is none.
  func firstIndex(atLeast bound: Int, by key: (Element) -> Int) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if key(self[middle]) < bound { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
