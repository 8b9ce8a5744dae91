/// What a number stands for.
enum NumberSense: Hashable {
  /// An amount, a flag or a duration.
  case plain
  case tick
  case unit
  case timer
  /// Something that only this process understands, by its description.
  case local(String)
  /// The same as the added field with this index.
  case field(Int)
  case unknown

  static let map: NumberSense = .local("the number of a map")
  static let connection: NumberSense = .local("a part of the connection")
  static let slot: NumberSense = .local("a place in the inventory")
  static let scaledTick: NumberSense = .local("a number that is derived from a tick")

  /// As in "it holds …".
  var text: String {
    switch self {
    case .plain, .field, .unknown: "a plain number"
    case .tick: "a tick"
    case .unit: "a unit's id"
    case .timer: "a timer"
    case .local(let description): description
    }
  }

  /// Whether the same number would mean something else in another process.
  var isSpecial: Bool {
    switch self {
    case .plain, .field, .unknown: false
    default: true
    }
  }

  /// Of an argument of rAthena's functions.
  init?(ofArgument position: Int, of function: String) {
    switch (function, position) {
    case ("map_getmapdata", 0), ("map_mapid2mapname", 0), ("map_id2index", 0), ("map_getmapflag", 0): self = .map
    case (_, 0) where function.hasPrefix("map_id2"), ("map_blid_exists", 0): self = .unit
    case ("unit_attack", 1), ("unit_skilluse_id", 1), ("unit_skilluse_id2", 1), ("pc_follow", 1): self = .unit
    case ("delete_timer", 0), ("get_timer", 0), ("settick_timer", 0), ("addtick_timer", 0): self = .timer
    case ("add_timer", 0), ("add_timer_interval", 0), ("settick_timer", 1): self = .tick
    case ("pc_delitem", 1), ("pc_equipitem", 1), ("pc_unequipitem", 1), ("pc_useitem", 1): self = .slot
    default: return nil
    }
  }

  /// Of a subscript of rAthena's arrays.
  init?(ofSubscriptOf array: String) {
    switch array {
    case "map": self = .map
    case "session": self = .connection
    case "items_inventory", "inventory_data", "items_cart": self = .slot
    default: return nil
    }
  }

  /// Of the result of rAthena's functions.
  init?(ofResultOf function: String) {
    switch function {
    case "gettick", "gettick_nocache": self = .tick
    case "add_timer", "add_timer_interval": self = .timer
    case "map_mapname2mapid", "map_mapindex2mapid", "instance_mapid": self = .map
    case "battle_gettarget", "npc_get_new_npc_id": self = .unit
    case _ where ["mob_once_spawn", "mob_clone_spawn", "mob_spawn_"].contains(where: function.hasPrefix): self = .unit
    case "pc_search_inventory", "pc_checkequip": self = .slot
    case "time", "rnd", "rand", "rnd_value": self = .plain
    case _ where function.hasPrefix("skill_get_") || function.hasPrefix("status_get_"): self = .plain
    default: return nil
    }
  }
}

/// Tells what the expressions of a function stand for. 0, 1 and -1 fit everything, and so have no sense.
struct ExpressionReader {
  private typealias Term = (sign: Int, range: Range<Int>)

  private static let comparisons: Set<String> = ["<", ">", "<=", ">=", "==", "!="]
  private static let boundaries: Set<String> = [",", ";", "&&", "||", "?", ":", "=", "+=", "-=", "return", "{", "}"]
  private static let selectors: Set<String> = [
    "min", "max", "i64min", "i64max", "min64", "max64", "cap_value", "clamp",
  ]
  private static let depthLimit: Int = 8
  /// A variable can have hundreds of assignments. Only the last ones count.
  private static let assignmentLimit: Int = 6

  let code: FunctionCode
  /// The index of the added field that a token names.
  let field: (Int) -> Int?
  private var source: SourceTokens { code.source }

  func senses(of whole: Range<Int>, depth: Int = 0) -> Set<NumberSense> {
    let range: Range<Int> = bare(whole)
    guard depth < ExpressionReader.depthLimit, !range.isEmpty else { return [.unknown] }
    let outer: [Int] = outerTokens(of: range)
    if let question = outer.first(where: { source[$0] == "?" }),
      let colon = outer.first(where: { $0 > question && source[$0] == ":" })
    {
      let branches: [Range<Int>] = [question + 1..<colon, colon + 1..<range.upperBound]
      return Set(branches.flatMap { senses(of: $0, depth: depth + 1) })
    }
    if let equals = outer.first(where: { source[$0] == "=" }) {
      return senses(of: equals + 1..<range.upperBound, depth: depth + 1)
    }
    let isTest: (Int) -> Bool = {
      ExpressionReader.comparisons.contains(source[$0]) || ["&&", "||", "!"].contains(source[$0])
    }
    if outer.contains(where: isTest), !outer.contains(where: { source[$0] == "::" || source[$0].hasSuffix("_cast") }) {
      return [.plain]
    }
    let terms: [Term] = terms(of: range, sign: 1, depth: depth)
    if terms.count == 1 { return senses(ofTerm: terms[0].range, depth: depth) }
    let parts: [(sign: Int, senses: Set<NumberSense>)] = terms.map { ($0.sign, senses(of: $0.range, depth: depth + 1)) }
    let ticks: [Int] = parts.filter { $0.senses.contains(.tick) }.map(\.sign)
    let open = parts.filter { $0.senses.contains { !$0.isSpecial && $0 != .plain } }
    if ticks.isEmpty {
      return open.isEmpty
        ? Set(parts.flatMap(\.senses)) : open.count == 1 && open[0].sign > 0 ? open[0].senses : [.unknown]
    }
    // What is taken from a tick may be another one.
    return ticks.reduce(0, +) != 1 ? [.plain] : open.contains { $0.sign < 0 } ? [.unknown] : [.tick]
  }

  /// What the arithmetic, the comparison or the call around an expression says about it.
  func senses(around access: Range<Int>) -> Set<NumberSense> {
    if let call = code.call(taking: access), let sense = NumberSense(ofArgument: call.position, of: call.name) {
      return [sense]
    }
    if source[access.lowerBound - 1] == "[", source[access.upperBound] == "]" {
      return Set([NumberSense(ofSubscriptOf: source[access.lowerBound - 2])].compactMap(\.self))
    }
    let terms: [Term] = terms(of: calculation(around: access), sign: 1, depth: 0)
    guard let own = terms.first(where: { bare($0.range) == access }) else { return [] }
    let others: [(sign: Int, senses: Set<NumberSense>)] = terms.filter { $0.range != own.range }.map {
      ($0.sign, senses(of: $0.range))
    }
    if others.count == 1, others[0].sign != own.sign { return others[0].senses.filter(\.isSpecial) }
    let hasFields: Bool = others.contains { $0.senses.contains { if case .field = $0 { true } else { false } } }
    let ticks: Int = others.filter { $0.senses.contains(.tick) }.map(\.sign).reduce(0, +) * own.sign
    return hasFields || ticks == 0 ? [] : [ticks < 0 ? .tick : .plain]
  }

  /// Without parentheses and casts.
  func bare(_ whole: Range<Int>) -> Range<Int> {
    let range: Range<Int> = source.unwrapped(whole)
    guard !range.isEmpty, source[range.lowerBound] == "(", let close = source.tokens[range.lowerBound].partner,
      close + 1 < range.upperBound, (range.lowerBound + 1..<close).allSatisfy({ source[$0].isIdentifier }),
      source[close + 1].isIdentifier || source[close + 1] == "("
    else { return range }
    return source.unwrapped(close + 1..<range.upperBound)
  }

  private func senses(ofTerm whole: Range<Int>, depth: Int) -> Set<NumberSense> {
    let range: Range<Int> = bare(whole)
    let outer: [Int] = outerTokens(of: range)
    if let sign = outer.dropFirst().first(where: { ["*", "/", "%", "&", "|", "<<", ">>"].contains(source[$0]) }) {
      let sides = Set(
        [range.lowerBound..<sign, sign + 1..<range.upperBound].flatMap { senses(of: $0, depth: depth + 1) })
      return sides.isDisjoint(with: [.tick, .scaledTick]) || source[sign] == "%" ? [.plain] : [.scaledTick]
    }
    guard let last = outer.last(where: { source[$0] != "[" }) else { return [.unknown] }
    if source[range.lowerBound] == "session" { return [source[last] == "client_addr" ? .plain : .connection] }
    let word: String = source[last]
    if word == "(" {
      guard ExpressionReader.selectors.contains(source[last - 1]) else {
        return [NumberSense(ofResultOf: source[last - 1]) ?? .unknown]
      }
      let all = Set(source.items(at: last).flatMap { senses(of: $0, depth: depth + 1) })
      return all.contains(.tick) ? [.tick] : all
    }
    // An account's id is also the id of its player's unit, and is the same in every process.
    if word == "account_id", field(last) == nil { return [] }
    if code.isMember(last) { return [sense(ofMember: last)] }
    if word == "INVALID_TIMER" { return [.timer] }
    if ["0", "1", "false", "nullptr", "NULL", "INFINITE_TICK"].contains(word) || source.text(range) == "{ }" {
      return []
    }
    if word == "{" { return [.unknown] }
    return word.isIdentifier && word != "true" && word != word.uppercased()
      ? senses(ofVariable: last, depth: depth) : [.plain]
  }

  private func sense(ofMember index: Int) -> NumberSense {
    if let own = field(index) { return .field(own) }
    let (name, holder): (String, Int) = (source[index], code.holder(of: index))
    if source[holder] == "battle_config" || source[holder] == "status" { return .plain }
    if ["target", "target_id", "skilltarget", "attacked_id", "master_id", "npc_id", "oid", "killedgid"].contains(name) {
      return .unit
    }
    if name.hasSuffix("_tick") { return .tick }
    if name == "fd" { return .connection }
    guard code.has(AddedField.unitTypes, orEnding: ["bl", "sd", "md", "nd"], at: holder) else { return .unknown }
    return name == "id" ? .unit : name == "m" ? .map : .unknown
  }

  private func senses(ofVariable index: Int, depth: Int) -> Set<NumberSense> {
    let name: String = source[index]
    let values: [Range<Int>] =
      source.assignments(to: name, in: code.body.lowerBound..<max(index, code.body.lowerBound)) ?? []
    let earlier: [Range<Int>] = values.filter {
      $0.upperBound <= index && !code.isInOtherCase($0.lowerBound, than: index)
    }
    .suffix(ExpressionReader.assignmentLimit)
    guard earlier.isEmpty else { return Set(earlier.flatMap { senses(of: $0, depth: depth + 2) }) }
    // The parameters that rAthena names alike everywhere. The `tick` of a status change is its duration.
    switch name {
    case "tick": return [code.name.hasPrefix("status_") ? .unknown : .tick]
    case "now", "last_tick", "current_tick":
      return [code.declaration(at: index)?.type.last == "t_tick" ? .tick : .unknown]
    case "tid" where code.isTimer: return [.timer]
    case "target_id": return [.unit]
    case "fd": return [.connection]
    default: return [.unknown]
    }
  }

  /// The tokens that are in no inner bracket. Of a bracket, the opening one.
  private func outerTokens(of range: Range<Int>) -> [Int] {
    sequence(first: range.lowerBound) { $0 < range.upperBound ? max($0, source.tokens[$0].partner ?? $0) + 1 : nil }
      .filter(range.contains)
  }

  /// A comparison and `DIFF_TICK` count as differences.
  private func terms(of whole: Range<Int>, sign: Int, depth: Int) -> [Term] {
    let range: Range<Int> = bare(whole)
    guard depth < 4 * ExpressionReader.depthLimit else { return [(sign, range)] }
    let outer: [Int] = outerTokens(of: range)
    func pair(_ left: Range<Int>, _ right: Range<Int>, sign other: Int) -> [Term] {
      terms(of: left, sign: sign, depth: depth + 1) + terms(of: right, sign: sign * other, depth: depth + 1)
    }
    let isTemplate: Bool = outer.contains { source[$0].hasSuffix("_cast") || source[$0] == "::" }
    let comparison: Int? = isTemplate ? nil : outer.first { ExpressionReader.comparisons.contains(source[$0]) }
    if let split = comparison ?? outer.dropFirst().last(where: { source[$0] == "+" || source[$0] == "-" }) {
      return pair(range.lowerBound..<split, split + 1..<range.upperBound, sign: source[split] == "+" ? 1 : -1)
    }
    if outer.count == 2, source[outer[0]] == "DIFF_TICK", case let sides = source.items(at: outer[1]), sides.count == 2
    {
      return pair(sides[0], sides[1], sign: -1)
    }
    return [(sign, range)]
  }

  /// The widest sum or comparison of which the expression is a part.
  private func calculation(around access: Range<Int>) -> Range<Int> {
    var range: Range<Int> = access
    while let open = source.tokens[range.lowerBound].parent, let close = source.tokens[open].partner {
      var (first, end): (Int, Int) = (range.lowerBound, range.upperBound)
      while first > open + 1, !ExpressionReader.boundaries.contains(source[first - 1]) {
        let start: Int = min(first - 1, source.tokens[first - 1].partner ?? first)
        if ["if", "while"].contains(source[start - 1]) { break }
        first = start
      }
      while end < close, !ExpressionReader.boundaries.contains(source[end]) {
        end = max(end, source.tokens[end].partner ?? end) + 1
      }
      if source[open - 1] == "DIFF_TICK" {
        range = open - 1..<close + 1
      } else if source[open] == "(", !source[open - 1].isIdentifier, first == open + 1, end == close,
        open > code.body.lowerBound
      {
        range = open..<close + 1
      } else {
        return first..<end
      }
    }
    return range
  }
}
