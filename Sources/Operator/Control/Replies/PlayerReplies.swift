package enum PlayerState: String, Codable, Hashable, Sendable, CaseIterable {
  case playing
  /// On his way to another map-server.
  case crossing
  /// No map-server has him; a door keeps his socket until one does.
  case limbo
  /// His last save is on its way to the char-server.
  case leaving
  /// Not in the game.
  case away
}

/// One player, as far as the host that answers knows him.
package struct PlayerReport: Codable, Hashable, Sendable {
  package var account: UInt32
  /// His character's number.
  package var character: UInt32
  /// `nil` until data of his character have passed.
  package var name: String?
  package var state: PlayerState
  package var shard: String?
  package var epoch: UInt64?
  /// Whose map-server has him.
  package var host: HostName?
  /// Which host has his socket.
  package var door: HostName?
  /// Some seconds old at the bridge.
  package var map: String?
  /// Since when he is in the game.
  package var since: Timestamp?

  package init(
    account: UInt32, character: UInt32, name: String? = nil, state: PlayerState, shard: String? = nil,
    epoch: UInt64? = nil, host: HostName? = nil, door: HostName? = nil, map: String? = nil, since: Timestamp? = nil
  ) {
    self.account = account
    self.character = character
    self.name = name
    self.state = state
    self.shard = shard
    self.epoch = epoch
    self.host = host
    self.door = door
    self.map = map
    self.since = since
  }

  /// Text from outside: the name, or the account without one.
  package var shown: String { name?.printable(limit: 24) ?? "account \(account)" }
}

/// `mesh-ctl players` and `mesh-ctl who`. The bridge knows all players, other hosts those at their doors.
package struct PlayersReply: Reply, Hashable {
  package static let schemaName = "mesh.players/1"
  package var schema = PlayersReply.schemaName
  package var at: Timestamp
  package var view: BridgeView
  /// Of all that the host that answers knows, whatever was asked for.
  package var total: Int
  /// What was asked for: a map, and the shard that has it; or a shard alone.
  package var map: String?
  package var shard: String?
  /// Players of that shard who are on other maps.
  package var elsewhere: Int
  /// By account.
  package var players: [PlayerReport]
  /// More follow: ask again with the last account.
  package var more: Bool

  package init(
    at: Timestamp, view: BridgeView, total: Int, map: String? = nil, shard: String? = nil, elsewhere: Int = 0,
    players: [PlayerReport], more: Bool = false
  ) {
    self.at = at
    self.view = view
    self.total = total
    self.map = map
    self.shard = shard
    self.elsewhere = elsewhere
    self.players = players
    self.more = more
  }
}

/// `mesh-ctl player`
package struct PlayerReply: Reply, Hashable {
  /// What has happened to him last, at most.
  package static let eventsLimit = 20
  package static let schemaName = "mesh.player/1"
  package var schema = PlayerReply.schemaName
  package var at: Timestamp
  package var view: BridgeView
  package var player: PlayerReport
  /// Where he stands on his map; only the host of his door knows.
  package var x: Int?
  package var y: Int?
  /// What has lately happened to him, oldest first.
  package var events: [Event]

  package struct Event: Codable, Hashable, Sendable {
    package enum Kind: String, Codable, Hashable, Sendable, CaseIterable {
      /// Into the game.
      case entered
      /// He lost his map-server and kept his socket.
      case limbo
      /// A map-server has him again.
      case served
      /// He logged in anew while a map-server had him.
      case takenOver = "taken_over"
      case left
    }

    /// Why he lost his map-server.
    package enum Cause: String, Codable, Hashable, Sendable, CaseIterable {
      case lost, moved, crossing, dismissed
    }

    package var at: Timestamp
    package var kind: Kind
    package var shard: String?
    /// Of that map-server.
    package var host: HostName?
    package var cause: Cause?

    package init(at: Timestamp, kind: Kind, shard: String? = nil, host: HostName? = nil, cause: Cause? = nil) {
      self.at = at
      self.kind = kind
      self.shard = shard
      self.host = host
      self.cause = cause
    }
  }

  package init(
    at: Timestamp, view: BridgeView, player: PlayerReport, x: Int? = nil, y: Int? = nil, events: [Event]
  ) {
    self.at = at
    self.view = view
    self.player = player
    self.x = x
    self.y = y
    self.events = events
  }
}
