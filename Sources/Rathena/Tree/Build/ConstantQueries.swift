/// Has the compiler evaluate C++ expressions, each in its own scope.
///
/// A query names an undefined template with the expression as argument, so the value appears in a diagnostic. One pass
/// answers all queries, and an expression that is not constant loses only its own answer.
struct ConstantQueries {
  struct Query: Hashable {
    fileprivate let expression: String
    /// The token before which the query is inserted; `nil` for the end of the source.
    fileprivate let place: Int?
  }

  typealias Answers = [Query: Int]

  private static let file: String = "mesh-query"

  private let source: SourceTokens
  private var queries: Set<Query> = []
  private var literals: Answers = [:]

  init(_ source: SourceTokens) { self.source = source }

  /// - Parameter token: a token in the scope of the expression; `nil` for the global scope.
  mutating func ask(_ expression: String, near token: Int? = nil) -> Query {
    let query = Query(expression: expression, place: token.flatMap(source.blockEnd))
    if let value = expression == "- 1" ? -1 : Int(cLiteral: expression) {
      literals[query] = value
    } else {
      queries.insert(query)
    }
    return query
  }

  mutating func ask(_ range: Range<Int>) -> Query { ask(source.text(range), near: range.lowerBound) }

  func answers(from compiler: Compiler) throws(ProbeFailure) -> Answers {
    guard !queries.isEmpty else { return literals }
    // The last query proves that the compiler reached the end.
    let last = Query(expression: "1", place: nil)
    let ordered = queries.sorted { ($0.place ?? .max, $0.expression) < ($1.place ?? .max, $1.expression) } + [last]
    var answers = literals
    answers[last] = nil
    for line in try compiler.check(instrumented(ordered)) {
      guard line.hasPrefix(ConstantQueries.file) else {
        // After an error in the source itself, sizes may be wrong.
        if Array(line.utf8).contains(text: "error: ") { throw ProbeFailure(reason: line) }
        continue
      }
      let parts = line.split { "<,>".contains($0) }
      guard parts.count == 4, parts[0].hasSuffix("MeshQuery"), let index = Int(parts[1]),
        ordered.indices.contains(index)
      else { continue }
      answers[ordered[index]] = Int(parts[2].filter { $0 != " " && $0 != "L" })
    }
    guard answers[last] == 1 else {
      throw ProbeFailure(reason: "the compiler ended early, or is neither GCC nor Clang")
    }
    return answers
  }

  /// Also drops the bodies of functions without queries, which saves time and memory.
  private func instrumented(_ ordered: [Query]) -> [UInt8] {
    var edits: [(range: Range<Int>, text: String)] = ordered.enumerated().map { index, query in
      let token = query.place.map { source.tokens[$0] }
      let offset = token?.offset ?? source.bytes.count
      let assertion = "static_assert(sizeof(MeshQuery<\(index), (long long)(\(query.expression))>), \"\");"
      return (offset..<offset, "\n# 1 \"\(ConstantQueries.file)\"\n\(assertion)\n# 1 \"\(token?.file ?? "end")\"\n")
    }
    var places = ordered.compactMap(\.place)[...]
    for function in source.functions where function.isRemovable {
      places = places.drop { $0 < function.body.lowerBound }
      guard places.first ?? .max > function.body.upperBound else { continue }
      edits.append(
        ((source.tokens[function.body.lowerBound - 1].offset + 1)..<source.tokens[function.body.upperBound].offset, ""))
    }
    var result = Array("template <int, long long> struct MeshQuery;\n".utf8)
    var done = 0
    for edit in edits.sorted(by: { $0.range.lowerBound < $1.range.lowerBound }) {
      result += source.bytes[done..<edit.range.lowerBound]
      result += edit.text.utf8
      done = edit.range.upperBound
    }
    return result + source.bytes[done...]
  }
}

extension Int {
  /// A decimal, hexadecimal or octal literal of C++.
  init?(cLiteral text: String) {
    guard text.first?.isNumber == true else { return nil }
    let digits = text.lowercased().filter { !"ul'".contains($0) }
    if digits.hasPrefix("0x") {
      self.init(digits.dropFirst(2), radix: 16)
    } else {
      self.init(digits, radix: digits.hasPrefix("0") ? 8 : 10)
    }
  }
}
