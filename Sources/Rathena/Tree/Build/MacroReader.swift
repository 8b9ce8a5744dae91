/// Reads the object-like macros of rAthena's configuration headers where no compiler can: comments, continued lines,
/// conditions and includes are honoured.
package struct MacroReader {
  private static let includeLimit: Int = 64
  /// Binary operators by rising precedence.
  private static let operators: [[String]] = [
    ["||"], ["&&"], ["==", "!="], ["<", ">", "<=", ">="], ["+", "-"], ["*"],
  ]

  private var macros: [String: [String]] = [:]
  private var includeCount: Int = 0

  /// - Parameter options: compiler options, of which `-D` and `-U` count.
  package init(options: [String]) {
    for option in options where option.hasPrefix("-D") || option.hasPrefix("-U") {
      let parts = option.dropFirst(2).split(separator: "=", maxSplits: 1).map(String.init)
      if let name = parts.first { macros[name] = option.hasPrefix("-U") ? nil : [parts.count > 1 ? parts[1] : "1"] }
    }
  }

  var names: [String] { macros.keys.sorted() }

  package func isDefined(_ name: String) -> Bool { macros[name] != nil }

  package func number(_ name: String) -> Int? { macros[name].flatMap(value) }

  /// - Parameter include: the content of a header, by the name in its `#include`.
  package mutating func read(_ bytes: [UInt8], include: (String) -> [UInt8]?) {
    var branches: [(isActive: Bool, wasTaken: Bool)] = []
    for line in MacroReader.withoutComments(bytes).split(separator: 0x0a) {
      guard let start = line.firstIndex(where: { $0 > 0x20 }), line[start] == UInt8(ascii: "#") else { continue }
      let words = SourceTokens(Array(line[(start + 1)...])).tokens.map(\.text)
      let rest = Array(words.dropFirst())
      let name = rest.first ?? ""
      switch words.first {
      case "if", "ifdef", "ifndef":
        let holds = words[0] == "if" ? value(rest) ?? 0 != 0 : isDefined(name) == (words[0] == "ifdef")
        branches.append((holds, holds))
      case "elif", "else":
        guard let last = branches.popLast() else { continue }
        let holds = !last.wasTaken && (words[0] == "else" || value(rest) ?? 0 != 0)
        branches.append((holds, holds || last.wasTaken))
      case "endif": _ = branches.popLast()
      case _ where branches.contains { !$0.isActive }: continue
      case "define": macros[name] = Array(rest.dropFirst())
      case "undef": macros[name] = nil
      case "include" where includeCount < MacroReader.includeLimit:
        includeCount += 1
        if let content = include(String(rest.joined().dropFirst().dropLast())) { read(content, include: include) }
      default: continue
      }
    }
  }

  /// Also joins continued lines, and ends all lines with LF.
  static func withoutComments(_ bytes: [UInt8]) -> [UInt8] {
    let (slash, star, backslash, quote): (UInt8, UInt8, UInt8, UInt8) = (0x2f, 0x2a, 0x5c, 0x22)
    var joined: [UInt8] = []
    var previous: UInt8 = 0
    for byte in bytes {
      defer { previous = byte }
      if byte == 0x0a, previous == 0x0d { continue }
      let isLineEnd = byte == 0x0a || byte == 0x0d
      if isLineEnd, previous == backslash { joined.removeLast() } else { joined.append(isLineEnd ? 0x0a : byte) }
    }
    var result: [UInt8] = []
    var rest = joined[...]
    var isInString = false
    while let byte = rest.popFirst() {
      if !isInString, byte == slash, rest.first == slash {
        rest = rest.drop { $0 != 0x0a }
      } else if !isInString, byte == slash, rest.first == star {
        rest.removeFirst()
        while let inner = rest.popFirst(), inner != star || rest.first != slash {}
        rest = rest.dropFirst()
        result.append(0x20)
      } else {
        result.append(byte)
        if isInString, byte == backslash, let escaped = rest.popFirst() { result.append(escaped) }
        if byte == quote || byte == 0x0a { isInString = byte == quote && !isInString }
      }
    }
    return result
  }

  private func value(_ words: [String]) -> Int? {
    var rest = words[...]
    // Bounds recursive macros and nesting.
    var budget = 64
    func operand() -> Int? {
      budget -= 1
      guard budget > 0, let word = rest.popFirst() else { return nil }
      switch word {
      case "!": return operand().map { $0 == 0 ? 1 : 0 }
      case "(": return binary(0).flatMap { rest.popFirst() == ")" ? $0 : nil }
      case "defined":
        let name = rest.prefix(rest.first == "(" ? 3 : 1)
        rest = rest.dropFirst(name.count)
        return name.contains(where: isDefined) ? 1 : 0
      default:
        guard let body = macros[word] else { return Int(cLiteral: word) ?? (word == "true" ? 1 : 0) }
        rest = body[...] + rest
        return operand()
      }
    }
    func binary(_ level: Int) -> Int? {
      guard level < MacroReader.operators.count else { return operand() }
      guard var left = binary(level + 1) else { return nil }
      while let sign = rest.first, MacroReader.operators[level].contains(sign) {
        rest.removeFirst()
        guard let right = binary(level + 1) else { return nil }
        left = MacroReader.apply(sign, left, right)
      }
      return left
    }
    return binary(0).flatMap { rest.isEmpty ? $0 : nil }
  }

  private static func apply(_ sign: String, _ left: Int, _ right: Int) -> Int {
    switch sign {
    case "+": left &+ right
    case "-": left &- right
    case "*": left &* right
    case "||": left != 0 || right != 0 ? 1 : 0
    case "&&": left != 0 && right != 0 ? 1 : 0
    case "!=": left != right ? 1 : 0
    default: sign.contains(left < right ? "<" : left > right ? ">" : "=" as Character) ? 1 : 0
    }
  }
}
