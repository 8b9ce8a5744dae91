/// One function of a source file: its variables, and the members that it names.
struct FunctionCode {
  private static let keywords: Set<String> = ["return", "else", "case", "delete", "new", "goto", "do"]

  let source: SourceTokens
  let body: Range<Int>
  /// For `ACMD_FUNC(warp)` and the like, the macro's argument.
  let name: String
  let isTimer: Bool
  /// Where each variable and parameter is declared.
  private var declarations: [String: [Int]] = [:]

  init(_ function: SourceTokens.Function, in source: SourceTokens) {
    (self.source, body, isTimer) = (source, function.body, function.name == "TIMER_FUNC")
    let close: Int = (0..<body.lowerBound).last { source[$0] == ")" } ?? 0
    let open: Int = source.tokens[close].partner ?? close
    name = function.name.hasSuffix("_FUNC") ? source[open + 1] : function.name
    for index in open..<body.upperBound where source[index].isIdentifier {
      let before: String = source[index - 1]
      let followsType: Bool =
        before.isIdentifier
        ? !FunctionCode.keywords.contains(before)
        : (before == "*" || before == "&") && (source[index - 2].isIdentifier || source[index - 2] == ",")
      if followsType, ["=", ";", ",", ")", ":", "[", "{"].contains(source[index + 1]) {
        declarations[source[index], default: []].append(index)
      }
    }
  }

  /// The words before the name in the declaration that the variable at `index` has, and its first value.
  func declaration(at index: Int) -> (type: [String], value: Range<Int>)? {
    guard let place = declarations[source[index]]?.last(where: { $0 <= index }) else { return nil }
    let parent: Int? = source.tokens[place].parent
    let stops: [String] = [";", "{", "}"] + (parent.map { source[$0] == "(" } == true ? [","] : [])
    let type = (((parent ?? -1) + 1)..<place).reversed().prefix { !stops.contains(source[$0]) }.map { source[$0] }
    return (type.reversed(), source.expression(from: place + 1))
  }

  func isMember(_ index: Int) -> Bool { source[index - 1] == "." || source[index - 1] == "->" }

  /// The name, or the closing parenthesis, of what holds the member at `index`.
  func holder(of index: Int) -> Int {
    var last: Int = index - 2
    while source[last] == "]", let open = source.tokens[last].partner { last = open - 1 }
    // Iterators and accessors stand for the elements of their container.
    if source[last] == "second", isMember(last) { return holder(of: last) }
    if source[last] == ")", let open = source.tokens[last].partner, isMember(open - 1),
      ["at", "back", "front"].contains(source[open - 1])
    {
      return holder(of: open - 1)
    }
    return last
  }

  /// The whole expression that ends with the member at `index` and its subscripts.
  func access(at index: Int) -> Range<Int> {
    var first: Int = index
    while isMember(first) {
      first = max(0, holder(of: first))
      if source[first] == ")", let open = source.tokens[first].partner {
        first = source[open - 1].isIdentifier && !FunctionCode.keywords.contains(source[open - 1]) ? open - 1 : open
      }
    }
    var end: Int = index + 1
    while source[end] == "[", let close = source.tokens[end].partner { end = close + 1 }
    return first..<end
  }

  /// Whether the variable, cast or call at `index` has one of these types. Macros declare some variables, so the
  /// customary names count too.
  func has(_ types: Set<String>, orEnding endings: [String], at index: Int) -> Bool {
    func fits(_ word: String) -> Bool { types.contains(word) || endings.contains(where: word.hasSuffix) }
    if source[index] == ")", let open = source.tokens[index].partner {
      return (open - 1..<index).contains { fits(source[$0]) }
    }
    guard !fits(source[index]) else { return true }
    guard !isMember(index), let declared = declaration(at: index) else { return false }
    return declared.type.contains(where: types.contains)
      || declared.type.contains("auto") && declared.value.contains { fits(source[$0]) }
  }

  func isOwner(_ owner: CarriedFields.Owner, at index: Int) -> Bool {
    owner == .player
      ? has([owner.type, "TBL_PC", "BL_PC"], orEnding: ["sd"], at: index)
      : has([owner.type, "TBL_MOB", "BL_MOB"], orEnding: ["md"], at: index)
  }

  /// Whether the token at `index` is the last of these steps, and not another struct's member of that name.
  func names(_ steps: ArraySlice<AddedField.Step>, of owner: CarriedFields.Owner, at index: Int) -> Bool {
    guard source[index] == steps.last?.name, isMember(index) else { return false }
    let holder: Int = holder(of: index)
    guard let outer = steps.dropLast().last else { return isOwner(owner, at: holder) }
    if isMember(holder) { return names(steps.dropLast(), of: owner, at: holder) }
    guard let declared = declaration(at: holder) else { return false }
    return declared.type.contains("auto")
      ? declared.value.contains { source[$0] == outer.name }
      : declared.type.contains { $0.isIdentifier && outer.types.contains($0) && !["std", "struct"].contains($0) }
  }

  /// The function that gets exactly this expression, and its place among the arguments.
  func call(taking range: Range<Int>) -> (name: String, position: Int)? {
    guard let open = source.tokens[range.lowerBound].parent, source[open] == "(", source[open - 1].isIdentifier,
      let position = source.items(at: open).firstIndex(where: { source.uncast($0) == range })
    else { return nil }
    return (source[open - 1], position)
  }

  /// The brackets around a token, from the innermost on.
  func brackets(around index: Int) -> [Int] {
    sequence(first: index) { source.tokens[$0].parent }.dropFirst().filter { $0 >= body.lowerBound }
  }

  /// Whether `earlier` is in another branch of a `switch` around `index`.
  func isInOtherCase(_ earlier: Int, than index: Int) -> Bool {
    let around: [Int] = brackets(around: index)
    return (earlier..<index).contains { label in
      source[label] == "case" && source.tokens[label].parent.map { $0 < earlier && around.contains($0) } == true
    }
  }

  func isInCondition(_ index: Int) -> Bool {
    brackets(around: index).contains { source[$0] == "(" && ["if", "for", "while"].contains(source[$0 - 1]) }
  }

  /// Whether the token depends on an `if` whose condition has one of these words.
  func isGuarded(_ index: Int, by words: [String]) -> Bool {
    let start: Int = (body.lowerBound..<index).last { [";", "{", "}"].contains(source[$0]) } ?? body.lowerBound - 1
    let ownClose: Int? = source[start + 1] == "if" && source[start + 2] == "(" ? source.tokens[start + 2].partner : nil
    let closes: [Int] =
      brackets(around: index).filter { source[$0] == "{" }.map { $0 - 1 } + [ownClose].compactMap(\.self)
    return closes.contains { close in
      guard source[close] == ")", let open = source.tokens[close].partner else { return false }
      return source[open - 1] == "if" && (open..<close).contains { words.contains(source[$0]) }
    }
  }
}
