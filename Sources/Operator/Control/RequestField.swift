import Wire

/// A field of a request whose `Rule` supplies its default, checks it and converts it from and to JSON.
@propertyWrapper
package struct RequestField<Rule: FieldRule>: Codable, Hashable, Sendable {
  package var wrappedValue: Rule.Value

  package init(wrappedValue: Rule.Value) { self.wrappedValue = wrappedValue }

  package init(from decoder: any Decoder) throws {
    let json: Rule.JSON = try decoder.singleValueContainer().decode(Rule.JSON.self)
    wrappedValue = try Rule.value(of: json, named: decoder.codingPath.last?.stringValue ?? "")
  }

  package func encode(to encoder: any Encoder) throws { try Rule.json(of: wrappedValue).encode(to: encoder) }
}

// Synthesised conformances prefer these overloads, which let a field be absent.
extension KeyedDecodingContainer {
  func decode<Rule: FieldRule>(_ type: RequestField<Rule>.Type, forKey key: Key) throws -> RequestField<Rule> {
    if let field = try decodeIfPresent(type, forKey: key) { return field }
    return RequestField<Rule>(wrappedValue: try Rule.value(of: nil, named: key.stringValue))
  }
}

extension KeyedEncodingContainer {
  mutating func encode<Rule: FieldRule>(_ field: RequestField<Rule>, forKey key: Key) throws {
    try encodeIfPresent(Rule.json(of: field.wrappedValue), forKey: key)
  }
}

package protocol FieldRule: Sendable {
  associatedtype Value: Hashable & Sendable
  associatedtype JSON: Codable

  /// `json` is nil if the field is absent or null.
  static func value(of json: JSON?, named name: String) throws(Fault) -> Value
  /// Nil leaves the field out.
  static func json(of value: Value) -> JSON?
}

extension FieldRule where JSON == Value {
  package static func json(of value: Value) -> JSON? { value }
}

extension Fault {
  /// A bad request, for what is wrong with one field.
  init(field name: String, _ problem: String) { self.init(.badRequest, ["reason": "`\(name)` \(problem)"]) }
}

/// Null counts as missing.
package enum RequiredRule<Value: Codable & Hashable & Sendable>: FieldRule {
  package typealias JSON = Value

  package static func value(of json: Value?, named name: String) throws(Fault) -> Value {
    guard let json else { throw Fault(field: name, "is missing") }
    return json
  }
}

/// Applies `Rule` only if the field is present.
package enum OptionalRule<Rule: FieldRule>: FieldRule {
  package typealias Value = Rule.Value?
  package typealias JSON = Rule.JSON

  package static func value(of json: JSON?, named name: String) throws(Fault) -> Value {
    guard let json else { return nil }
    return try Rule.value(of: json, named: name)
  }

  package static func json(of value: Value) -> JSON? { value.flatMap { Rule.json(of: $0) } }
}

/// Leaves out a field that has the default of `Rule`.
package enum SparseRule<Rule: FieldRule>: FieldRule {
  package typealias Value = Rule.Value
  package typealias JSON = Rule.JSON

  package static func value(of json: JSON?, named name: String) throws(Fault) -> Value {
    try Rule.value(of: json, named: name)
  }

  package static func json(of value: Value) -> JSON? {
    value == (try? Rule.value(of: nil, named: "")) ? nil : Rule.json(of: value)
  }
}

/// False by default.
package enum FlagRule: FieldRule {
  package static func value(of json: Bool?, named name: String) throws(Fault) -> Bool { json ?? false }
}

/// Zero by default.
package enum ZeroRule<Value: BinaryInteger & Codable & Sendable>: FieldRule {
  package typealias JSON = Value

  package static func value(of json: Value?, named name: String) throws(Fault) -> Value { json ?? 0 }
}

/// The required name of a map, shard, host, player or plan.
package enum NameRule: FieldRule {
  /// In bytes.
  static let lengths: ClosedRange<Int> = 1...256

  package static func value(of json: String?, named name: String) throws(Fault) -> String {
    guard let json, lengths.contains(json.utf8.count) else { throw Fault(field: name, "is missing or too long") }
    return json
  }
}

/// Empty by default, and never longer than `ControlRequest.listLimit`.
package enum ListRule: FieldRule {
  package static func value(of json: [String]?, named name: String) throws(Fault) -> [String] {
    let list: [String] = json ?? []
    guard list.count <= ControlRequest.listLimit else {
      throw Fault(.badRequest, ["reason": "a list has more than \(ControlRequest.listLimit) entries"])
    }
    return list
  }
}

/// Words for the audit log: empty by default, made printable and cut to `ControlRequest.reasonLimit`.
package enum ReasonRule: FieldRule {
  package static func value(of json: String?, named name: String) throws(Fault) -> String {
    (json ?? "").printable(limit: ControlRequest.reasonLimit)
  }
}

/// Required bytes, in base64url without padding.
package enum Base64Rule: FieldRule {
  package static func value(of json: String?, named name: String) throws(Fault) -> [UInt8] {
    guard let json, let bytes = Base64URL.bytes(of: json.utf8) else {
      throw Fault(field: name, "is missing or is not base64url")
    }
    return bytes
  }

  package static func json(of value: [UInt8]) -> String? { Base64URL.text(of: value) }
}
