import RathenaProtocol
package import Wire

/// The latest value of a `$` or `$@` variable, as the bridge stores it.
package struct SharedVariable: Hashable, Sendable {
  package let key: [UInt8]
  package let version: UInt32
  let topic: UInt8
  /// Of the host that wrote the value.
  let trustClass: UInt8
  let writer: ShardID
  /// Empty for a variable that is erased.
  let value: [UInt8]

  init(_ message: RelayMessage, version: UInt32, writer: ShardID) {
    (key, topic, trustClass, value) = (message.target, message.topic, message.trustClass, message.body)
    (self.version, self.writer) = (version, writer)
  }

  package init(key: [UInt8], from reader: inout Reader) throws(WireError) {
    self.key = key
    (version, topic, trustClass, writer) = try (reader.u32(), reader.u8(), reader.u8(), reader.shardID())
    value = [UInt8](try reader.take(reader.remaining))
    guard key.count <= SharedVariables.keyLimit, (1...RelayMessage.bodyLimit).contains(value.count) else {
      throw .invalid
    }
  }

  /// Nil for a variable that is erased.
  package var encoded: [UInt8]? {
    guard !value.isEmpty else { return nil }
    return written(14 + value.count) {
      $0.u32(version)
      $0.u8(topic)
      $0.u8(trustClass)
      $0.shardID(writer)
      $0.append(value)
    }
  }

  /// Nil unless this is a `$` variable that a script has changed during play.
  package func permanent() throws(WireError) -> PermanentVariable? { try PermanentVariable(key: key, body: value) }

  var message: RelayMessage {
    var message = RelayMessage(topic: topic, .variable, target: key, body: value)
    (message.request, message.trustClass) = (version, trustClass)
    return message
  }

  fileprivate var size: Int { value.isEmpty ? 0 : key.count + value.count }
}

/// The one order of the variables that all shards share.
struct SharedVariables {
  static let keyLimit: Int = 200
  /// Each admitted map-server gets all variables at once.
  static let countLimit: Int = 30_000
  static let bytesLimit: Int = 2 << 20
  static let topics: ClosedRange<UInt8> = RelayTopic.variable.rawValue...conditionalTopic
  private static let conditionalTopic: UInt8 = RelayTopic.initialVariable.rawValue
  private static let conflictLimit: Int = 256

  private var variables: [[UInt8]: SharedVariable] = [:]
  private var lastVersion: UInt32 = 0
  private(set) var bytes: Int = 0
  /// By key: writes that replaced another shard's write which their script had not seen.
  private(set) var conflicts: [[UInt8]: UInt64] = [:]

  /// The last variable that found no room, until another new one does.
  private(set) var refused: [UInt8]?

  var count: Int { variables.count }
  /// Of the limit that is nearer.
  var percentUsed: Int { max(100 * count / SharedVariables.countLimit, 100 * bytes / SharedVariables.bytesLimit) }

  subscript(key: [UInt8]) -> SharedVariable? { variables[key] }

  /// In the order of their writes.
  func written(after version: UInt32) -> [SharedVariable] {
    guard version != lastVersion else { return [] }
    return variables.values.filter { $0.version > version }.sorted {
      $0.version != $1.version ? $0.version < $1.version : $0.key.lexicographicallyPrecedes($1.key)
    }
  }

  /// False for a conditional write whose version is outdated. Starting map-servers offer their initial values that way.
  func isWanted(_ message: RelayMessage) -> Bool {
    message.topic != SharedVariables.conditionalTopic
      || variables[message.target].map { $0.version == message.request } ?? !message.body.isEmpty
  }

  /// Nil when there is no room.
  mutating func write(_ message: RelayMessage, from shard: ShardID) -> SharedVariable? {
    let (old, new) = (
      variables[message.target], SharedVariable(message, version: max(lastVersion &+ 1, 1), writer: shard)
    )
    // The last tenth is for class 0.
    let isCrowded =
      old == nil && count >= Self.countLimit / 10 * 9 || bytes + new.size - (old?.size ?? 0) > Self.bytesLimit / 10 * 9
    guard new.trustClass == 0 || new.size <= old?.size ?? 0 || !isCrowded, store(new) else {
      refused = new.key
      return nil
    }
    if old == nil || refused == new.key { refused = nil }
    lastVersion = new.version
    if let old, old.writer != shard, old.version != message.request, old.value != new.value,
      conflicts.count < SharedVariables.conflictLimit || conflicts[new.key] != nil
    {
      conflicts[new.key, default: 0] += 1
    }
    return new
  }

  mutating func restore(_ variable: SharedVariable) {
    if store(variable) { lastVersion = max(lastVersion, variable.version) }
  }

  private mutating func store(_ variable: SharedVariable) -> Bool {
    let old = variables[variable.key]
    let total = bytes - (old?.size ?? 0) + variable.size
    guard variable.key.count <= SharedVariables.keyLimit, total <= SharedVariables.bytesLimit,
      variable.value.isEmpty || old != nil || variables.count < SharedVariables.countLimit
    else { return false }
    variables[variable.key] = variable.value.isEmpty ? nil : variable
    bytes = total
    return true
  }
}
