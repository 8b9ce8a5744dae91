extension ServiceContract {
  /// The keys and values of a shard. The field `shard` may also name one of its maps.
  static let state: ServiceContract = ServiceContract(
    requests: [
      StateGetRequest.self, StatePutRequest.self, StateDeleteRequest.self, StateListRequest.self,
      StateWatchRequest.self, StateHistoryRequest.self, StateRestoreRequest.self,
    ])
}

/// What an acknowledgement means (`docs/design/mesh.md`).
package enum StateDurability: String, Codable, Sendable, CaseIterable {
  case critical, normal, volatile
}

/// A change of one key. Answered by `StateWriteReply`, once it is acknowledged in its class.
package protocol StateWriteRequest: ShardRequest {
  var shard: String { get }
  var key: [UInt8] { get }
  var durability: StateDurability { get set }
  /// The sequence that the key must have now (0: it must not be there); `nil`: whatever.
  var expected: UInt64? { get set }
  /// Names who asks, so that a repetition after a failover is applied once; 0: nobody who repeats.
  var client: UInt64 { get set }
  /// Rises with each write of that client.
  var clientSequence: UInt64 { get set }
}

extension StateWriteRequest {
  package static var changesSomething: Bool { true }
  /// The shard's log records writes.
  package static var isAudited: Bool { false }
}

/// Only the shard's owner answers, with `StateReply`.
package struct StateGetRequest: ShardRequest {
  package static let verb: String = "state.get"

  @RequestField<NameRule> package var shard: String
  @RequestField<BytesRule> package var key: [UInt8]

  package init(shard: String, key: [UInt8]) {
    self.shard = shard
    self.key = key
  }
}

/// Sets a key.
package struct StatePutRequest: StateWriteRequest {
  package static let verb: String = "state.put"

  @RequestField<NameRule> package var shard: String
  @RequestField<BytesRule> package var key: [UInt8]
  @RequestField<BytesRule> package var value: [UInt8]
  @RequestField<DurabilityRule> package var durability: StateDurability
  package var expected: UInt64?
  @RequestField<ZeroRule<UInt64>> package var client: UInt64
  @RequestField<ZeroRule<UInt64>> package var clientSequence: UInt64

  package init(
    shard: String, key: [UInt8], value: [UInt8], durability: StateDurability = .critical, expected: UInt64? = nil,
    client: UInt64 = 0, clientSequence: UInt64 = 0
  ) {
    self.shard = shard
    self.key = key
    self.value = value
    self.durability = durability
    self.expected = expected
    self.client = client
    self.clientSequence = clientSequence
  }

  private enum CodingKeys: String, CodingKey {
    case shard, key, value, durability, expected, client
    case clientSequence = "client_sequence"
  }
}

/// Deletes a key.
package struct StateDeleteRequest: StateWriteRequest {
  package static let verb: String = "state.delete"

  @RequestField<NameRule> package var shard: String
  @RequestField<BytesRule> package var key: [UInt8]
  @RequestField<DurabilityRule> package var durability: StateDurability
  package var expected: UInt64?
  @RequestField<ZeroRule<UInt64>> package var client: UInt64
  @RequestField<ZeroRule<UInt64>> package var clientSequence: UInt64

  package init(
    shard: String, key: [UInt8], durability: StateDurability = .critical, expected: UInt64? = nil, client: UInt64 = 0,
    clientSequence: UInt64 = 0
  ) {
    self.shard = shard
    self.key = key
    self.durability = durability
    self.expected = expected
    self.client = client
    self.clientSequence = clientSequence
  }

  private enum CodingKeys: String, CodingKey {
    case shard, key, durability, expected, client
    case clientSequence = "client_sequence"
  }
}

/// Keys in their order. Answered by `StateListReply`.
package struct StateListRequest: ShardRequest {
  package static let verb: String = "state.list"
  /// Most keys of one answer.
  package static let limitMaximum: Int = 1_000

  @RequestField<NameRule> package var shard: String
  @RequestField<PrefixRule> package var prefix: [UInt8]
  @RequestField<OptionalRule<BytesRule>> package var after: [UInt8]?
  @RequestField<KeyLimitRule> package var limit: Int

  package init(shard: String, prefix: [UInt8], after: [UInt8]?, limit: Int) {
    self.shard = shard
    self.prefix = prefix
    self.after = after
    self.limit = limit
  }
}

/// Answered by a `StateChangeReply` for each later committed change under the prefix.
package struct StateWatchRequest: ShardRequest {
  package static let verb: String = "state.watch"

  @RequestField<NameRule> package var shard: String
  @RequestField<PrefixRule> package var prefix: [UInt8]

  package init(shard: String, prefix: [UInt8]) {
    self.shard = shard
    self.prefix = prefix
  }
}

/// The snapshots that this host has of a shard. Answered by `StateHistoryReply`.
package struct StateHistoryRequest: ShardRequest {
  package static let verb: String = "state.history"

  @RequestField<NameRule> package var shard: String

  package init(shard: String) { self.shard = shard }
}

/// Returns a shard to an earlier state. Only its owner answers, with `StateRestoreReply`.
package struct StateRestoreRequest: ShardRequest {
  package static let verb: String = "state.restore"

  /// Its number on the owner's host.
  @RequestField<RequiredRule<UInt64>> package var snapshot: UInt64
  @RequestField<NameRule> package var shard: String
  /// The plan to carry out, as the node named it. Without one, the node only describes the change.
  @RequestField<OptionalRule<NameRule>> package var plan: String?
  @RequestField<SparseRule<ReasonRule>> package var reason: String

  package init(shard: String, snapshot: UInt64, plan: String? = nil, reason: String = "") {
    self.snapshot = snapshot
    self.shard = shard
    self.plan = plan
    self.reason = reason
  }

  package var changesSomething: Bool { plan != nil }
  package var target: String? { "\(shard) to snapshot \(snapshot)" }
  package var auditReason: String? { reason.isEmpty ? nil : reason }
}

/// Required bytes, in the form of `StateBytes`.
package enum BytesRule: FieldRule {
  package static func value(of json: StateBytes?, named name: String) throws(Fault) -> [UInt8] {
    guard let bytes = try RequiredRule<StateBytes>.value(of: json, named: name).bytes else {
      throw Fault(field: name, "needs `text` or `base64url`")
    }
    return bytes
  }

  package static func json(of value: [UInt8]) -> StateBytes? { StateBytes(value) }
}

/// Bytes that are empty by default.
package enum PrefixRule: FieldRule {
  package static func value(of json: StateBytes?, named name: String) throws(Fault) -> [UInt8] {
    try BytesRule.value(of: json ?? StateBytes([]), named: name)
  }

  package static func json(of value: [UInt8]) -> StateBytes? { StateBytes(value) }
}

package enum DurabilityRule: FieldRule {
  package static func value(of json: StateDurability?, named name: String) throws(Fault) -> StateDurability {
    json ?? .critical
  }
}

package enum KeyLimitRule: FieldRule {
  package static func value(of json: Int?, named name: String) throws(Fault) -> Int {
    min(max(json ?? .max, 1), StateListRequest.limitMaximum)
  }
}
