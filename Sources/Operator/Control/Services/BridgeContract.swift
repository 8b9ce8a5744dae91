extension ServiceContract {
  /// The bridge to the char-server, and players.
  static let bridge: ServiceContract = ServiceContract(
    requests: [
      BridgeStatusRequest.self, BridgeFramesRequest.self, BridgeQueueRequest.self, CloseGameRequest.self,
      PlayersRequest.self, PlayerRequest.self,
    ])
}

/// Answered by `BridgeReply`.
package struct BridgeStatusRequest: ServiceRequest {
  package static let verb: String = "bridge.status"

  package init() {}
}

/// Answered by `BridgeFramesReply`.
package struct BridgeFramesRequest: ServiceRequest {
  package static let verb: String = "bridge.frames"

  package init() {}
}

/// Answered by `BridgeQueueReply`.
package struct BridgeQueueRequest: ServiceRequest {
  package static let verb: String = "bridge.queue"

  package init() {}
}

/// Disconnects all players and admits nobody until this node ends. Other hosts stop their map-servers.
/// Answered by `BridgeReply`.
package struct CloseGameRequest: ServiceRequest {
  package static let verb: String = "bridge.close"
  package static let changesSomething: Bool = true

  package init() {}
}

/// A page of players, in the order of their accounts. Answered by `PlayersReply`.
package struct PlayersRequest: ServiceRequest {
  package static let verb: String = "players"
  /// Most players of one answer: a node must not stand still for its screens.
  package static let pageLimit: Int = 500

  /// Only those on this map, or on the shard of this name.
  @RequestField<OptionalRule<NameRule>> package var map: String?
  /// The last account of the previous page.
  @RequestField<SparseRule<ZeroRule<UInt32>>> package var after: UInt32

  package init(map: String? = nil, after: UInt32 = 0) {
    self.map = map
    self.after = after
  }
}

/// Answered by `PlayerReply`.
package struct PlayerRequest: ServiceRequest {
  package static let verb: String = "player"

  /// A character's name, an account or a character's number.
  @RequestField<NameRule> package var name: String

  package init(name: String) { self.name = name }
}
