extension ServiceContract {
  /// The placement of shards.
  static let shards: ServiceContract = ServiceContract(
    requests: [
      RingRequest.self, MapsRequest.self, PlacementRequest.self, MapStateRequest.self, DrainPlanRequest.self,
      DrainRequest.self, UndrainRequest.self, PinRequest.self, UnpinRequest.self,
    ])
}

/// A request about shards or their state. A node without a world refuses it.
package protocol ShardRequest: ServiceRequest {}

/// Hosts with weight, share, load, shards and copies. Answered by `RingReply`.
package struct RingRequest: ShardRequest {
  package static let verb: String = "ring"

  package init() {}
}

/// Every map with its shard and owner. Answered by `MapsReply`.
package struct MapsRequest: ShardRequest {
  package static let verb: String = "maps"

  package init() {}
}

/// Why a map is where it is. Answered by `PlacementReply`.
package struct PlacementRequest: ShardRequest {
  package static let verb: String = "explain"

  @RequestField<NameRule> package var map: String

  package init(map: String) { self.map = map }
}

/// Answered by `MapStateReply`.
package struct MapStateRequest: ShardRequest {
  package static let verb: String = "map.state"

  @RequestField<NameRule> package var map: String

  package init(map: String) { self.map = map }
}

/// What draining a host would change. Answered by `DrainPlanReply`.
package struct DrainPlanRequest: ShardRequest {
  package static let verb: String = "drain.plan"

  /// Nil for this host.
  package var host: String?

  package init(host: String?) { self.host = host }
}

/// Moves everything away from a host and keeps it empty. Answered by a `DrainReply` for each step.
package struct DrainRequest: ShardRequest {
  package static let verb: String = "drain"
  package static let changesSomething: Bool = true

  /// Nil for this host.
  package var host: String?

  package init(host: String?) { self.host = host }
}

/// Answered by `DrainReply`.
package struct UndrainRequest: ShardRequest {
  package static let verb: String = "undrain"
  package static let changesSomething: Bool = true

  /// Nil for this host.
  package var host: String?

  package init(host: String?) { self.host = host }
}

/// Keeps the shard of a map on a host, as long as that host can own it. Answered by `PinReply`.
package struct PinRequest: ShardRequest {
  package static let verb: String = "pin"
  package static let changesSomething: Bool = true

  @RequestField<NameRule> package var map: String
  @RequestField<NameRule> package var host: String

  package init(map: String, host: String) {
    self.map = map
    self.host = host
  }
}

/// Answered by `PinReply`.
package struct UnpinRequest: ShardRequest {
  package static let verb: String = "unpin"
  package static let changesSomething: Bool = true

  @RequestField<NameRule> package var map: String

  package init(map: String) { self.map = map }
}
