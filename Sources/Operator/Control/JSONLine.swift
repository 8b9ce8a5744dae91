import FoundationEssentials

/// JSON as the control socket and `--json` write it: one object on one line, snake_case, keys sorted.
package enum JSONLine {
  /// The value as one line, line feed included.
  package static func encode(_ value: some Encodable) -> [UInt8] { encode(value, pretty: false) }

  /// `pretty` is for people's eyes: several lines.
  package static func encode(_ value: some Encodable, pretty: Bool) -> [UInt8] {
    let encoder = JSONEncoder()
    encoder.keyEncodingStrategy = .convertToSnakeCase
    encoder.outputFormatting =
      pretty ? [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted] : [.sortedKeys, .withoutEscapingSlashes]
    encoder.nonConformingFloatEncodingStrategy = .convertToString(
      positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
    // Encoding our own value types cannot fail: every one is made of strings, numbers, lists and such types.
    guard let data = try? encoder.encode(value) else { preconditionFailure("a reply that JSON cannot express") }
    return [UInt8](data) + [0x0a]
  }

  /// A property's name as it stands in JSON: `rttSeconds` is `rtt_seconds`.
  static func fieldName(_ property: String) -> String {
    var name = ""
    for character in property {
      if character.isUppercase, !name.isEmpty { name += "_" }
      name += character.lowercased()
    }
    return name
  }

  /// `nil` when the line is not such an object.
  package static func decode<Value: Decodable>(_ type: Value.Type, from line: some Collection<UInt8>) -> Value? {
    let decoder = JSONDecoder()
    decoder.keyDecodingStrategy = .convertFromSnakeCase
    decoder.nonConformingFloatDecodingStrategy = .convertFromString(
      positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
    return try? decoder.decode(type, from: Data(line))
  }
}

extension String {
  /// The text with control characters shown as `\x1b`, so that a name from outside cannot steer a terminal, and cut to
  /// `limit` characters.
  package func printable(limit: Int = .max) -> String {
    var result = ""
    var count = 0
    for scalar in unicodeScalars {
      let isControl = scalar.value < 0x20 || (0x7f...0x9f).contains(scalar.value)
      // Bidirectional overrides reorder what a person reads.
      let isOverride = (0x202a...0x202e).contains(scalar.value) || (0x2066...0x2069).contains(scalar.value)
      if isControl || isOverride {
        let escape = "\\x" + String(scalar.value, radix: 16)
        result += escape
        count += escape.count
      } else {
        result.unicodeScalars.append(scalar)
        count += 1
      }
      guard count <= limit else { return String(result.unicodeScalars.prefix(max(0, limit))) + "…" }
    }
    return result
  }
}
