/// Reads the data members of the classes in a C++ header. Both branches of an `#if` count.
package struct MemberList {
  package struct Member: Equatable, Sendable {
    /// A member of a struct that is defined inside the class is named like `state.night`.
    package let name: String
    /// False for a pointer, a container or a struct. Only the compiler knows what other names of types stand for.
    package let mayBePlain: Bool
  }

  /// rAthena nests two levels deep.
  private static let depthLimit: Int = 16

  private let source: SourceTokens

  package init(header: [UInt8]) {
    let lines = MacroReader.withoutComments(header).split(separator: 0x0a)
    source = SourceTokens(Array(lines.filter { $0.first { $0 > 0x20 } != 0x23 }.joined(separator: [0x0a])))
  }

  /// Nil if the header does not define the class.
  package func members(of name: String) -> [Member]? {
    for index in source.tokens.indices where source[index + 1] == name && ["class", "struct"].contains(source[index]) {
      guard let open = source.tokens.indices[index...].first(where: { ["{", ";", "(", ")"].contains(source[$0]) }),
        source[open] == "{", let close = source.tokens[open].partner
      else { continue }
      return members(in: (open + 1)..<close, depth: 0)
    }
    return nil
  }

  private func members(in body: Range<Int>, depth: Int) -> [Member] {
    guard depth < MemberList.depthLimit else { return [] }
    var (found, statement, index) = ([Member](), Statement(), body.lowerBound)
    while index < body.upperBound {
      let last = max(index, source.tokens[index].partner ?? index)
      switch source[index] {
      case ";":
        found += statement.members
        statement = Statement()
      case "{" where statement.isFunction, ":" where statement.isLabel: statement = Statement()
      case "{" where statement.definesType && last > index:
        statement.define(members(in: (index + 1)..<last, depth: depth + 1))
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
  private var isAnonymous: Bool = false
  private var isTemplate: Bool = false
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
    if let nested, words.isEmpty { return isAnonymous ? nested : [] }
    let isStruct = words.dropLast().contains { $0 == "struct" || $0.hasPrefix("s_") || $0.hasSuffix("_data") }
    return declarators.flatMap { declarator -> [MemberList.Member] in
      guard let name = declarator.words.last else { return [] }
      guard let nested, !nested.isEmpty else {
        return [MemberList.Member(name: name, mayBePlain: !declarator.isPointer && !isTemplate && !isStruct)]
      }
      let isSingle = !declarator.isPointer && !declarator.isArray
      return nested.map { MemberList.Member(name: "\(name).\($0.name)", mayBePlain: $0.mayBePlain && isSingle) }
    }
  }

  mutating func define(_ members: [MemberList.Member]) {
    (nested, isAnonymous) = (words.first == "enum" ? [] : members, words.count == 1)
    (declarators, isPastName) = ([Declarator()], false)
  }

  mutating func add(_ token: String) {
    let last = declarators.count - 1
    switch token {
    case "<": (openAngles, isTemplate) = (openAngles + 1, true)
    case ">", ">>": openAngles = max(0, openAngles - token.count)
    case _ where openAngles > 0: break
    case ",":
      declarators.append(Declarator())
      isPastName = false
    case _ where isPastName: break
    case "(", "operator": isFunction = true
    case "=", ":": isPastName = true
    case "*", "&": declarators[last].isPointer = true
    case "[": declarators[last].isArray = true
    case _ where token.first?.isLetter == true || token.first == "_": declarators[last].words.append(token)
    default: break
    }
  }
}
