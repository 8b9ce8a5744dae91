/// A member that a fork has added to players or monsters. A struct counts as its members.
struct AddedField {
  enum Form: Equatable {
    /// Numbers and texts, also in arrays and containers.
    case plain
    case unitPointer
    /// With what it is.
    case opaque(String)
  }

  struct Step {
    let name: String
    /// The names of its type.
    let types: Set<String>
    /// An array or a container.
    let isMany: Bool
  }

  static let unitTypes: Set<String> = [
    "block_list", "map_session_data", "mob_data", "npc_data", "pet_data", "homun_data", "s_mercenary_data",
    "s_elemental_data", "flooritem_data", "chat_data", "skill_unit", "TBL_PC", "TBL_MOB", "TBL_NPC",
  ]

  let owner: CarriedFields.Owner
  /// From the owner to the member.
  let steps: [Step]
  let form: Form

  var path: String { steps.map(\.name).joined(separator: ".") }
  var member: Step { steps[steps.count - 1] }

  /// The path of the outermost array or container of structs that holds the member.
  var collection: String? {
    steps.dropLast().firstIndex(where: \.isMany).map { steps[...$0].map(\.name).joined(separator: ".") }
  }
}

/// Finds the added members, and follows their types through the headers.
struct FieldFinder {
  private enum Kind {
    case leaf(AddedField.Form)
    case members([MemberList.Member])
  }

  private static let numbers: Set<String> = Set(
    """
    bool char short int long signed unsigned float double size_t time_t intptr_t uintptr_t t_tick t_itemid t_exp
    int8 int16 int32 int64 uint8 uint16 uint32 uint64 int8_t int16_t int32_t int64_t uint8_t uint16_t uint32_t uint64_t
    string bitset
    """.split(whereSeparator: \.isWhitespace).map(String.init))
  private static let containers: Set<String> = [
    "array", "vector", "deque", "list", "set", "multiset", "unordered_set", "map", "multimap", "unordered_map", "pair",
    "tuple",
  ]
  private static let fillers: Set<String> = ["std", "::", "struct", "class", "mutable", "volatile"]
  /// These end a struct that contains itself, and an alias of itself.
  private static let (depthLimit, countLimit): (Int, Int) = (8, 2_000)

  private(set) var fields: [AddedField] = []
  /// Those that may define the type with a name.
  private let headers: (String) -> [MemberList]

  /// - Parameter header: by its name in `src/map`.
  init(header: (String) -> MemberList, defining headers: @escaping (String) -> [MemberList]) {
    self.headers = headers
    let common: [MemberList.Member] = header("unit").members(of: "unit_data") ?? []
    let unit = AddedField.Step(name: "ud", types: ["unit_data"], isMany: false)
    for (owner, file) in [(CarriedFields.Owner.player, "pc"), (.monster, "mob")] {
      visit(header(file).members(of: owner.type) ?? [], of: owner, below: [], stock: (owner.type, ""))
      visit(common, of: owner, below: [unit], stock: ("unit_data", ""))
    }
    // Both branches of an `#if` may declare a member.
    var seen: Set<String> = []
    fields = fields.filter { seen.insert("\($0.owner) \($0.path)").inserted }
  }

  /// - Parameter stock: the class and the start of the path under which `KnownFields` would list these members.
  private mutating func visit(
    _ members: [MemberList.Member], of owner: CarriedFields.Owner, below above: [AddedField.Step],
    stock: (type: String, prefix: String)?, isBlocked: Bool = false
  ) {
    for member in members {
      let known: Int =
        stock.map { stock in member.paths.count { KnownFields.has(stock.prefix + $0, in: stock.type) } } ?? 0
      // A constant cannot change.
      guard known < member.paths.count, member.type.first != "const" || member.type.last == "*" else { continue }
      var isMany: Bool = member.isArray
      var kind: Kind = kind(of: member.type, isMany: &isMany, depth: 0)
      if let nested = member.nested, member.type.last != "*" { kind = .members(nested) }
      if case .members(let inner) = kind, inner.contains(where: \.isPrivate) {
        kind = .leaf(.opaque("a class with private members"))
      }
      if member.isPrivate { kind = .leaf(.opaque("private")) }
      if isBlocked { kind = .leaf(.opaque("in an array of rAthena's own")) }
      if above.count >= FieldFinder.depthLimit || fields.count >= FieldFinder.countLimit {
        kind = .leaf(.opaque("nested too deeply"))
      }
      let steps = above + [AddedField.Step(name: member.name, types: Set(member.type), isMany: isMany)]
      switch kind {
      case .leaf(let form): fields.append(AddedField(owner: owner, steps: steps, form: form))
      case .members(let inner):
        let innerStock = known > 0 ? stock.map { ($0.type, "\($0.prefix)\(member.name).") } : nil
        visit(inner, of: owner, below: steps, stock: innerStock, isBlocked: known > 0 && isMany)
      }
    }
  }

  private func kind(of type: [String], isMany: inout Bool, depth: Int) -> Kind {
    let words: [String] = type.filter { !FieldFinder.fillers.contains($0) }
    if words.contains(where: { $0 == "*" || $0.hasSuffix("_ptr") }) {
      return .leaf(words.contains(where: AddedField.unitTypes.contains) ? .unitPointer : .opaque("a pointer"))
    }
    let name: String = words.first ?? ""
    let unknown: Kind = .leaf(.opaque("of the type \(words.prefix { $0 != "<" }.joined(separator: "::"))"))
    guard depth < FieldFinder.depthLimit else { return unknown }
    if name == "enum" || FieldFinder.numbers.contains(name) { return .leaf(.plain) }
    if FieldFinder.containers.contains(name), words.count > 3 {
      isMany = true
      let arguments: [[String]] = FieldFinder.arguments(in: words.dropFirst(2).dropLast())
      let parts: [Kind] = arguments.prefix(name == "array" ? 1 : .max).map {
        kind(of: $0, isMany: &isMany, depth: depth + 1)
      }
      let areKeysPlain: Bool = parts.dropLast().allSatisfy { if case .leaf(.plain) = $0 { true } else { false } }
      return areKeysPlain ? parts.last ?? unknown : unknown
    }
    // The last name of `Outer::Inner`.
    guard !words.contains("<"), let own = words.last else { return unknown }
    for header in headers(own) {
      if let members = header.members(of: own) { return header.isSelfContained(own) ? .members(members) : unknown }
      if let other = header.type(behind: own) { return kind(of: other, isMany: &isMany, depth: depth + 1) }
    }
    return unknown
  }

  private static func arguments(in words: ArraySlice<String>) -> [[String]] {
    var (arguments, depth): ([[String]], Int) = ([[]], 0)
    for word in words {
      depth += word == "<" ? 1 : word == ">" ? -1 : 0
      if word == ",", depth == 0 { arguments.append([]) } else { arguments[arguments.count - 1].append(word) }
    }
    return arguments
  }
}
