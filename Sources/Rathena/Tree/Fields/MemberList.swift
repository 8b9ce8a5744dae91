/// Reads the types that a C++ header defines.
package struct MemberList {
  package struct Member: Equatable, Sendable {
    package let name: String
    /// The tokens before the name, with a `*` for a pointer or a reference.
    package let type: [String]
    let isArray: Bool
    /// The members of a struct that is defined in this place.
    let nested: [Member]?
    var isPrivate: Bool = false

    /// Such as `state.night` for a member of a nested struct.
    package var paths: [String] { nested?.flatMap(\.paths).map { "\(name).\($0)" } ?? [name] }
  }

  /// rAthena nests two levels deep.
  private static let depthLimit: Int = 16

  private let source: SourceTokens

  package init(header: [UInt8]) { source = PlainCode.tokens(of: header) }

  /// Nil if the header does not define the class.
  package func members(of name: String) -> [Member]? { body(of: name).map { members(at: $0, depth: 0) } }

  /// Whether the class has only its own members, and can be made without arguments.
  func isSelfContained(_ name: String) -> Bool {
    guard let open = body(of: name), let close = source.tokens[open].partner else { return false }
    let constructors: [Int] = (open..<close).filter {
      source[$0] == name && source[$0 + 1] == "(" && source[$0 - 1] != "~" && source.tokens[$0].parent == open
    }
    let hasBase: Bool = ![name, "final", "struct"].contains(source[open - 1])
    return !hasBase && (constructors.isEmpty || constructors.contains { source[$0 + 2] == ")" })
  }

  /// What an alias stands for. An enumeration stands for `int`.
  func type(behind name: String) -> [String]? {
    for index in source.tokens.indices where source[index] == name {
      if source[index - 1] == "enum" || source[index - 2] == "enum" { return ["int"] }
      if source[index - 1] == "using", source[index + 1] == "=" {
        return source.expression(from: index + 2, until: [";"]).map { source[$0] }
      }
      guard source[index + 1] == ";" else { continue }
      let open: Int = source[index - 1] == "}" ? source.tokens[index - 1].partner ?? index : index
      let head: [String] = (0..<open).reversed().prefix { ![";", "{", "}"].contains(source[$0]) }.map { source[$0] }
      guard head.last == "typedef" else { continue }
      if head.contains("enum") { return ["int"] }
      if open == index, !head.contains(name) { return head.dropLast().reversed() }
    }
    return nil
  }

  /// The opening brace.
  private func body(of name: String) -> Int? {
    for index in source.tokens.indices where source[index] == name {
      if source[index - 1] == "}", let open = source.tokens[index - 1].partner,
        [open - 2, open - 3].contains(where: { source[$0] == "typedef" && source[$0 + 1] == "struct" })
      {
        return open
      }
      guard ["class", "struct"].contains(source[index - 1]), source[index - 2] != "enum",
        ["{", ":", "final"].contains(source[index + 1]),
        let open = source.tokens.indices[index...].first(where: { ["{", ";", "(", ")"].contains(source[$0]) }),
        source[open] == "{"
      else { continue }
      return open
    }
    return nil
  }

  private func members(at open: Int, depth: Int) -> [Member] {
    guard depth < MemberList.depthLimit, let close = source.tokens[open].partner else { return [] }
    var (found, statement, index) = ([Member](), Statement(), open + 1)
    var isPrivate: Bool = (0..<open).reversed().prefix { ![";", "{", "}"].contains(source[$0]) }
      .contains { source[$0] == "class" }
    while index < close {
      let last = max(index, source.tokens[index].partner ?? index)
      switch source[index] {
      case ";":
        for var member in statement.members {
          member.isPrivate = member.isPrivate || isPrivate
          found.append(member)
        }
        statement = Statement()
      case ":" where statement.isLabel: (isPrivate, statement) = (source[index - 1] != "public", Statement())
      case "{" where statement.isFunction: statement = Statement()
      case "{" where statement.definesType && last > index: statement.define(members(at: index, depth: depth + 1))
      // A pointer to a function
      case "(" where source[index + 1] == "*" && last == index + 3:
        ["*", source[index + 2], "="].forEach { statement.add($0) }
      case let token: statement.add(token)
      }
      index = last + 1
    }
    return found
  }
}

/// A statement in a class. Of each pair of brackets it sees only the opening one.
private struct Statement {
  private struct Declarator {
    var words: [String] = []
    var isPointer: Bool = false
    var isArray: Bool = false
  }

  private(set) var isFunction: Bool = false
  /// The words of the first one begin with the type.
  private var declarators: [Declarator] = [Declarator()]
  /// The members of a struct or union that the statement defines.
  private var nested: [MemberList.Member]?
  /// The words before that definition.
  private var head: [String] = []
  private var openAngles: Int = 0
  /// In an initial value, the width of a bit-field or a list of base types.
  private var isPastName: Bool = false

  private var words: [String] { declarators[0].words }

  var isLabel: Bool { words.count == 1 && ["public", "protected", "private"].contains(words[0]) }

  var definesType: Bool {
    let head = words.first == "enum" ? words.filter { $0 != "class" } : words
    return head.count <= 2 && ["struct", "union", "class", "enum"].contains(head.first)
  }

  var members: [MemberList.Member] {
    guard !isFunction, !["using", "typedef", "friend", "static"].contains(words.first) else { return [] }
    if let nested, words.isEmpty { return head.count == 1 ? nested : [] }
    let type: [String] = head.first == "enum" ? ["int"] : head + words.dropLast()
    return declarators.compactMap { declarator in
      guard let name = declarator.words.last, name.isIdentifier else { return nil }
      return MemberList.Member(
        name: name, type: type + (declarator.isPointer ? ["*"] : []), isArray: declarator.isArray,
        nested: nested?.isEmpty == false ? nested : nil)
    }
  }

  mutating func define(_ members: [MemberList.Member]) {
    (nested, head) = (words.first == "enum" ? [] : members, words)
    (declarators, isPastName) = ([Declarator()], false)
  }

  mutating func add(_ token: String) {
    let last = declarators.count - 1
    switch token {
    case "," where openAngles == 0:
      declarators.append(Declarator())
      isPastName = false
    case "<", ">", ">>":
      openAngles = token == "<" ? openAngles + 1 : max(0, openAngles - token.count)
      if !isPastName { declarators[last].words += token.map(String.init) }
    case _ where isPastName: break
    case _ where openAngles > 0: declarators[last].words.append(token)
    case "(", "operator": isFunction = true
    case "=", ":": isPastName = true
    case "*", "&": declarators[last].isPointer = true
    case "[": declarators[last].isArray = true
    case _ where token.isIdentifier: declarators[last].words.append(token)
    default: break
    }
  }
}
