import WorldData

/// Computes the values that expressions of one body can have for one NPC, as `NamePattern`s. Ignores control flow.
struct Evaluator {
  /// What a value can depend on, besides the text of the scripts.
  struct Inputs: OptionSet {
    static let npc: Inputs = Inputs(rawValue: 1)
    static let arguments: Inputs = Inputs(rawValue: 2)

    let rawValue: UInt8
  }

  /// Beyond each of these limits a value is unknown.
  private static let valueLimit: Int = 256
  private static let lengthLimit: Int = 1_024
  private static let depthLimit: Int = 24
  private static let unknown: [String] = [NamePattern.anything]

  private let body: ScriptBody
  private var npc: (index: Int, definition: NPC)?
  private var arguments: [[String]]?
  /// Assignments to variables that outlive a script: global, player and instance variables.
  private let shared: [String: [Expression]]
  /// Also gives unlikely values. A missing value would make the bridge refuse an honest call.
  private let isComplete: Bool
  private var cache: [String: (values: [String], inputs: Inputs)] = [:]
  /// The cache of the evaluator without NPC and arguments.
  private var general: [String: (values: [String], inputs: Inputs)] = [:]
  private(set) var inputs: Inputs = []
  private var depth: Int = 0

  init(_ body: ScriptBody, shared: [String: [Expression]], isComplete: Bool = false) {
    (self.body, self.shared, self.isComplete) = (body, shared, isComplete)
  }

  var file: String { body.file }

  /// Keeps the values that depend on neither.
  func given(npc: (index: Int, definition: NPC)?, arguments: [[String]]?) -> Evaluator {
    var copy: Evaluator = self
    (copy.npc, copy.arguments, copy.general, copy.cache) = (npc, arguments, cache, [:])
    return copy
  }

  /// What the results since the last call have depended on.
  mutating func takeInputs() -> Inputs {
    defer { inputs = [] }
    return inputs
  }

  /// The index of the NPC that runs the body.
  mutating func runner() -> Int? {
    inputs.insert(.npc)
    return npc?.index
  }

  /// The values that any script gives to variables that other scripts can read.
  static func sharedAssignments(_ bodies: [ScriptBody], isComplete: Bool = false) -> [String: [Expression]] {
    var texts: [String: Set<String>] = [:]
    for body in bodies {
      var evaluator = Evaluator(body, shared: [:], isComplete: isComplete)
      for name in body.assignments.keys.filter({ !$0.hasPrefix(".") }).sorted() {
        texts[name, default: []].formUnion(evaluator.values(of: .variable(name)))
      }
    }
    // One more than the limit is enough to make the variable unknown.
    return texts.mapValues { $0.sorted().prefix(valueLimit + 1).map(Expression.text) }
  }

  /// Sorted and distinct.
  mutating func values(of expression: Expression) -> [String] {
    guard depth < Self.depthLimit else { return Self.unknown }
    depth += 1
    defer { depth -= 1 }
    switch expression {
    case .text(let text): return [text]
    case .number: return [NamePattern.number]
    case .unknown: return Self.unknown
    case .local: return [NamePattern.local]
    case .result: return isOwnResult(expression) ? remembered(" result") { $0.results } : Self.unknown
    case .mapOfOther: return isComplete ? Self.unknown : [NamePattern.local]
    case .npcInfo(let part): return [npcInfo(part)]
    case .oneOf(let choices): return Self.bounded(choices.flatMap { values(of: $0) })
    case .variable(let name) where isComplete:
      let values = remembered(name) { $0.everyAssignment(to: name) }
      // Another shard may have stored one of its own maps.
      return name.hasPrefix("$") && values.contains(NamePattern.local) ? Self.unknown : values
    case .variable(let name): return remembered(name) { $0.body.assignments[name] ?? $0.shared[name] ?? [.unknown] }
    case .argument(let index, let label):
      if let calls = body.subroutineArguments[label] {
        return remembered("\(label) \(index)") { _ in calls.compactMap { $0.indices.contains(index) ? $0[index] : nil }
        }
      }
      inputs.insert(.arguments)
      let given = arguments.map { $0.indices.contains(index) ? $0[index] : [] } ?? Self.unknown
      guard isComplete, !label.isEmpty else { return given }
      // The label may be inside a subroutine.
      let passed = remembered(" \(index)") { evaluator in
        evaluator.body.subroutineArguments.sorted { $0.key < $1.key }.flatMap(\.value).compactMap {
          $0.dropFirst(index).first
        }
      }
      return Self.bounded(given + passed)
    case .joined(let parts): return combined(parts, isComplete ? Self.joinAfterSum : Self.join)
    // rAthena makes up the name of a copy. This one stands for it.
    case .function("duplicate", let parts) where !isComplete: return values(of: .joined([.text("a copy of ")] + parts))
    case .function(let name, let parts): return combined(parts) { Self.apply(name, $0) ?? NamePattern.anything }
    }
  }

  /// What a call of one of the body's own subroutines can return.
  private var results: [Expression] { body.flow.results + [.number] }

  private func isOwnResult(_ expression: Expression) -> Bool {
    guard isComplete, case .result(let name) = expression else { return false }
    return name == "callsub" || body.flow.spans[name] != nil
  }

  private func everyAssignment(to name: String) -> [Expression] {
    let assigned = (body.assignments[name] ?? []) + (shared[name] ?? [])
    guard !assigned.isEmpty else { return [.unknown] }
    let choices = assigned.filter { !isOwnResult($0) } + (assigned.contains(where: isOwnResult) ? results : [])
    // A subroutine may return a variable with the same name.
    return choices.filter { $0 != .variable(name) } + [.text("")]
  }

  private mutating func remembered(_ key: String, _ choices: (Evaluator) -> [Expression]) -> [String] {
    if let known = general[key], known.inputs.isEmpty { return known.values }
    if let known = cache[key] {
      inputs.formUnion(known.inputs)
      return known.values
    }
    // A value that depends on itself is unknown in that part.
    cache[key] = (Self.unknown, [])
    let outer: Inputs = takeInputs()
    let result = values(of: .oneOf(choices(self)))
    cache[key] = (result, inputs)
    inputs.formUnion(outer)
    return result
  }

  private mutating func combined(_ parts: [Expression], _ combine: ([String]) -> String) -> [String] {
    guard parts.count <= Self.valueLimit else { return Self.unknown }
    var rows: [[String]] = [[]]
    for part in parts {
      var choices = values(of: part)
      if rows.count * choices.count > Self.valueLimit { choices = Self.unknown }
      rows = rows.flatMap { row in choices.map { row + [$0] } }
    }
    return Self.bounded(rows.map(combine).map { $0.utf8.count > Self.lengthLimit ? NamePattern.anything : $0 })
  }

  private static func bounded(_ values: [String]) -> [String] {
    let distinct = values.count > 1 ? Set(values).sorted() : values
    return distinct.count > valueLimit ? unknown : distinct
  }

  /// `+` adds numbers and joins everything else.
  private static func join(_ parts: [String]) -> String {
    parts.allSatisfy { $0 == NamePattern.number || Int($0) != nil } ? NamePattern.number : parts.joined()
  }

  /// Leading terms that may be numbers may have been added.
  private static func joinAfterSum(_ parts: [String]) -> String {
    let terms = parts.prefix { $0 == NamePattern.number || $0 == NamePattern.anything || Int($0) != nil }
    guard terms.count > 1 else { return parts.joined() }
    return (terms.contains(NamePattern.anything) ? NamePattern.anything : NamePattern.number)
      + parts[terms.count...].joined()
  }

  private static func apply(_ function: String, _ arguments: [String]) -> String? {
    guard let text = arguments.first, arguments.allSatisfy(NamePattern.isExact) else { return nil }
    switch (function, arguments.count) {
    case ("strtolower", 1): return text.lowercased()
    case ("strtoupper", 1): return text.uppercased()
    case ("replacestr", 3) where text.utf8.count <= lengthLimit:
      var (done, rest) = ("", text)
      while let (before, after) = rest.cut(at: arguments[1]) { (done, rest) = (done + before + arguments[2], after) }
      return done + rest
    case ("substr", 3), ("charat", 2):
      guard let first = Int(arguments[1]), let last = Int(arguments[arguments.count - 1]) else { return nil }
      return 0 <= first && first <= last && last < text.count ? String(text.prefix(last + 1).dropFirst(first)) : ""
    default: return nil
    }
  }

  private mutating func npcInfo(_ part: Int) -> String {
    inputs.insert(.npc)
    guard let npc = npc?.definition else { return NamePattern.local }
    switch part {
    case 0: return npc.name
    case 1: return npc.name.before("#")
    case 2: return npc.name.cut(at: "#")?.after ?? ""
    case 3: return npc.uniqueName
    default: return npc.map?.text ?? ""
    }
  }
}
