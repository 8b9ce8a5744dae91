import FoundationEssentials
import Synchronization

/// A value of a flat JSON object.
package enum FlatValue: Hashable, Sendable, ExpressibleByStringLiteral, ExpressibleByIntegerLiteral {
  case text(String)
  case number(Int64)
  case flag(Bool)

  package init(stringLiteral value: String) { self = .text(value) }
  package init(integerLiteral value: Int64) { self = .number(value) }

  static func number(_ value: some BinaryInteger) -> FlatValue { .number(Int64(clamping: value)) }
}

/// A JSON object of texts, whole numbers and flags on one line: what stand-ins report and keep.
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

  /// Without a line feed. The fields keep their order, which `JSONEncoder` does not do for a whole object.
  package var line: String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .withoutEscapingSlashes
    func json(_ value: FlatValue) -> String {
      guard let data = try? encoder.encode(value) else { preconditionFailure("JSON expresses every flat value") }
      return String(decoding: data, as: UTF8.self)
    }
    return "{" + fields.map { "\(json(.text($0.name))):\(json($0.value))" }.joined(separator: ",") + "}"
  }

  /// Reads what `line` writes, with or without blanks. Nil for anything else, nested values among it.
  package init?(line: some StringProtocol) {
    let decoder = JSONDecoder()
    let count = Atomic<Int>(0)
    decoder.keyDecodingStrategy = .custom { path in
      Key(stringValue: "\(count.add(1, ordering: .relaxed).oldValue) \(path.last?.stringValue ?? "")")
    }
    // `JSONDecoder` allows a comma after the last field.
    guard !line.reversed().lazy.filter({ !$0.isWhitespace }).starts(with: "},"),
      let object = try? decoder.decode(FlatObject.self, from: Data(line.utf8))
    else { return nil }
    self = object
  }
}

extension FlatObject: Decodable {
  /// A field's position, a space and its name: `JSONDecoder` would otherwise forget the order.
  private struct Key: CodingKey {
    let stringValue: String
    var intValue: Int? { Int(stringValue.prefix { $0 != " " }) }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
  }

  package init(from decoder: any Decoder) throws {
    let object = try decoder.container(keyedBy: Key.self)
    fields = try object.allKeys.sorted { $0.intValue ?? 0 < $1.intValue ?? 0 }.map { key in
      let name = key.stringValue.drop { $0 != " " }.dropFirst()
      return Field(name: String(name), value: try object.decode(FlatValue.self, forKey: key))
    }
  }
}

extension FlatValue: Codable {
  package init(from decoder: any Decoder) throws {
    let value = try decoder.singleValueContainer()
    self =
      try (try? value.decode(Int64.self)).map(FlatValue.number) ?? (try? value.decode(Bool.self)).map(FlatValue.flag)
      ?? .text(value.decode(String.self))
  }

  package func encode(to encoder: any Encoder) throws {
    switch self {
    case .text(let text): try text.encode(to: encoder)
    case .number(let number): try number.encode(to: encoder)
    case .flag(let flag): try flag.encode(to: encoder)
    }
  }
}
