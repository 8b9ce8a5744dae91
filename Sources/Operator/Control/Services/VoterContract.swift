extension ServiceContract {
  /// The voters, and shards that the rules alone would not bring back.
  static let voters: ServiceContract = ServiceContract(
    requests: [
      VotersRequest.self, AdoptVotersRequest.self, TakeoverRequest.self, UncleanTakeoverRequest.self,
    ])
}

/// The set of voters, and how far it is in force. Answered by `VotersReply`.
package struct VotersRequest: ServiceRequest {
  package static let verb: String = "voters"

  package init() {}
}

/// The next set of voters, signed by the operator. Answered by `VotersReply`.
package struct AdoptVotersRequest: ServiceRequest {
  package static let verb: String = "voters-adopt"
  package static let changesSomething: Bool = true

  @RequestField<Base64Rule> package var signed: [UInt8]
  @RequestField<ReasonRule> package var reason: String

  package init(signed: [UInt8], reason: String) {
    self.signed = signed
    self.reason = reason
  }

  package var auditReason: String? { reason.isEmpty ? nil : reason }
}

/// What every host within reach has of the shard of a map. Answered by `TakeoverReply`, after about a second.
package struct TakeoverRequest: ServiceRequest {
  package static let verb: String = "takeover"

  @RequestField<NameRule> package var map: String

  package init(map: String) { self.map = map }
}

/// The operator's signed order that a host takes the shard, whatever is lost. Answered by `TakeoverReply` when it has.
package struct UncleanTakeoverRequest: ServiceRequest {
  package static let verb: String = "takeover-unclean"
  package static let changesSomething: Bool = true

  @RequestField<NameRule> package var map: String
  @RequestField<Base64Rule> package var signed: [UInt8]
  @RequestField<ReasonRule> package var reason: String

  package init(map: String, signed: [UInt8], reason: String) {
    self.map = map
    self.signed = signed
    self.reason = reason
  }

  package var target: String? { map.printable(limit: 32) }
  package var auditReason: String? { reason.isEmpty ? nil : reason }
}
