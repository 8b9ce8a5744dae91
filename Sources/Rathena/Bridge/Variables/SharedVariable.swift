import RathenaProtocol
package import Wire

/// The latest value of something that all shards share, such as a `$` variable.
package struct SharedVariable: Hashable, Sendable {
  static let keyLimit: Int = 200

  package let key: [UInt8]
  package let version: UInt32
  let topic: UInt8
  /// Of the host that wrote the value.
  let trustClass: UInt8
  /// A page does not keep it.
  let writer: ShardID?
  /// Empty for a variable that is erased.
  let value: [UInt8]

  init(_ message: RelayMessage, version: UInt32, writer: ShardID?) {
    (key, topic, trustClass, value) = (message.target, message.topic, message.trustClass, message.body)
    (self.version, self.writer) = (version, writer)
  }

  package init(key: [UInt8], from reader: inout Reader) throws(WireError) {
    self.key = key
    (version, topic, trustClass, writer) = try (reader.u32(), reader.u8(), reader.u8(), reader.shardID())
    value = [UInt8](try reader.take(reader.remaining))
    guard key.count <= SharedVariable.keyLimit, value.count <= RelayMessage.bodyLimit else { throw .invalid }
  }

  package var encoded: [UInt8] {
    written(14 + value.count) {
      $0.u32(version)
      $0.u8(topic)
      $0.u8(trustClass)
      $0.u64(writer?.rawValue ?? 0)
      $0.append(value)
    }
  }

  /// Nil unless this is a `$` variable.
  package func permanent() throws(WireError) -> PermanentVariable? { try PermanentVariable(key: key, body: value) }

  var message: RelayMessage {
    var message = RelayMessage(topic: topic, .variable, target: key, body: value)
    (message.request, message.trustClass) = (version, trustClass)
    return message
  }

  var size: Int { key.count + value.count }

  var isScriptVariable: Bool { key.first == UInt8(ascii: "$") || key.first == UInt8(ascii: ".") }

  /// Only scripts' variables go into pages. A volunteer's `.` variable is checked for each receiver.
  var fitsPages: Bool { isScriptVariable && (trustClass == 0 || key.first == UInt8(ascii: "$")) }
}
