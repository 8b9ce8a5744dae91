/// A value of a flat JSON object.
package enum FlatValue: Hashable, Sendable, ExpressibleByStringLiteral, ExpressibleByIntegerLiteral {
  case text(String)
  case number(Int64)
  case flag(Bool)

  package init(stringLiteral value: String) { self = .text(value) }
  package init(integerLiteral value: Int64) { self = .number(value) }

  static func number(_ value: some BinaryInteger) -> FlatValue { .number(Int64(clamping: value)) }
}

/// A JSON object of texts, whole numbers and flags on one line: what stand-ins report and keep. (Small enough not to
/// bring a library into a process that is started once for each map-server.)
package struct FlatObject: Hashable, Sendable {
  package struct Field: Hashable, Sendable {
    package let name: String
    package let value: FlatValue
  }

  package private(set) var fields: [Field] = []

  package init(_ fields: KeyValuePairs<String, FlatValue>) {
    self.fields = fields.map { Field(name: $0.key, value: $0.value) }
  }

  init(event: String, _ fields: KeyValuePairs<String, FlatValue>) {
    self.init(fields)
    self.fields.insert(Field(name: "event", value: .text(event)), at: 0)
  }

  package subscript(_ name: String) -> FlatValue? { fields.last { $0.name == name }?.value }

  package func text(_ name: String) -> String? {
    if case .text(let text) = self[name] { text } else { nil }
  }

  package func number<Value: FixedWidthInteger>(_ name: String, as type: Value.Type = Value.self) -> Value? {
    if case .number(let number) = self[name] { Value(exactly: number) } else { nil }
  }

  package mutating func append(_ more: KeyValuePairs<String, FlatValue>) {
    fields += more.map { Field(name: $0.key, value: $0.value) }
  }

  package mutating func prepend(_ name: String, _ value: FlatValue) {
    fields.insert(Field(name: name, value: value), at: 0)
  }

  /// Without a line feed.
  package var line: String {
    let parts = fields.map { field in
      switch field.value {
      case .text(let text): "\(FlatObject.quoted(field.name)):\(FlatObject.quoted(text))"
      case .number(let number): "\(FlatObject.quoted(field.name)):\(number)"
      case .flag(let flag): "\(FlatObject.quoted(field.name)):\(flag)"
      }
    }
    return "{" + parts.joined(separator: ",") + "}"
  }

  private static func quoted(_ text: String) -> String {
    var result = "\""
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\"": result += "\\\""
      case "\\": result += "\\\\"
      case _ where scalar.value < 0x20:
        let digits = String(scalar.value, radix: 16)
        result += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
      default: result.unicodeScalars.append(scalar)
      }
    }
    return result + "\""
  }

  /// Reads what `line` writes, with or without blanks. Nil for anything else, nested values among it.
  package init?(line: some StringProtocol) {
    var text = Scanner(rest: Substring(line).unicodeScalars)
    guard text.take("{") else { return nil }
    if !text.take("}") {
      repeat {
        guard let name = text.quoted(), text.take(":"), let value = text.value() else { return nil }
        fields.append(Field(name: name, value: value))
      } while text.take(",")
      guard text.take("}") else { return nil }
    }
    guard text.isAtEnd else { return nil }
  }
}

private struct Scanner {
  var rest: Substring.UnicodeScalarView

  private mutating func skipBlanks() { rest = rest.drop { $0 == " " || $0 == "\t" || $0 == "\r" || $0 == "\n" } }

  var isAtEnd: Bool {
    mutating get {
      skipBlanks()
      return rest.isEmpty
    }
  }

  mutating func take(_ scalar: Unicode.Scalar) -> Bool {
    skipBlanks()
    guard rest.first == scalar else { return false }
    rest.removeFirst()
    return true
  }

  mutating func value() -> FlatValue? {
    skipBlanks()
    if rest.first == "\"" { return quoted().map(FlatValue.text) }
    let word = String(rest.prefix { $0 == "-" || ("0"..."9").contains($0) || ("a"..."z").contains($0) })
    rest = rest.dropFirst(word.unicodeScalars.count)
    switch word {
    case "true": return .flag(true)
    case "false": return .flag(false)
    default: return Int64(word).map(FlatValue.number)
    }
  }

  mutating func quoted() -> String? {
    guard take("\"") else { return nil }
    var text = ""
    while let scalar = rest.popFirst() {
      if scalar == "\"" { return text }
      guard scalar == "\\" else {
        text.unicodeScalars.append(scalar)
        continue
      }
      switch rest.popFirst() {
      case "\"": text += "\""
      case "\\": text += "\\"
      case "u":
        guard let code = UInt32(String(rest.prefix(4)), radix: 16), let scalar = Unicode.Scalar(code) else {
          return nil
        }
        rest = rest.dropFirst(4)
        text.unicodeScalars.append(scalar)
      default: return nil
      }
    }
    return nil
  }
}
