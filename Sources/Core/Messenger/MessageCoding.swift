import FoundationEssentials
public import Wire

/// The bodies of messages and answers.
enum MessageCoding {
  /// Nil for a value that JSON cannot express, such as an infinite number.
  static func encode(_ value: some Encodable) -> [UInt8]? {
    let encoder: JSONEncoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return (try? encoder.encode(value)).map { [UInt8]($0) }
  }

  static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) -> Value? {
    try? JSONDecoder().decode(type, from: Data(bytes))
  }
}

extension HostID: Codable {
  public init(from decoder: any Decoder) throws { self.init(rawValue: try UInt64(from: decoder)) }
  public func encode(to encoder: any Encoder) throws { try rawValue.encode(to: encoder) }
}

extension ShardID: Codable {
  public init(from decoder: any Decoder) throws { self.init(rawValue: try UInt64(from: decoder)) }
  public func encode(to encoder: any Encoder) throws { try rawValue.encode(to: encoder) }
}
