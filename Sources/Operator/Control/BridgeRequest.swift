/// What may be asked about the bridge to the char-server and about players. The verb stands in the `request` field.
package enum BridgeRequest: Hashable, Sendable {
  /// -> `BridgeReply`
  case status
  /// -> `BridgeFramesReply`
  case frames
  /// -> `BridgeQueueReply`
  case queue
  /// Players by account, at most `playersLimit` of them, behind the account `after`. With `map` only those who are on that
  /// map, or on the shard of that name. -> `PlayersReply`
  case players(on: String?, after: UInt32)
  /// A character's name, an account or a character's number. -> `PlayerReply`
  case player(String)
  /// Disconnects all players and admits nobody until this node ends. Other hosts stop their map-servers. -> `BridgeReply`
  case close

  /// Most players of one answer: a node must not stand still for its screens.
  package static let playersLimit = 500

  package var changesSomething: Bool {
    switch self {
    case .close: true
    case .status, .frames, .queue, .players, .player: false
    }
  }

  package var verb: String {
    switch self {
    case .status: "bridge.status"
    case .frames: "bridge.frames"
    case .queue: "bridge.queue"
    case .players: "players"
    case .player: "player"
    case .close: "bridge.close"
    }
  }
}

extension BridgeRequest {
  /// The fields that these verbs read beside `control` and `request`.
  struct Form: Codable {
    var map: String?
    var after: UInt32?
    var name: String?
  }

  var form: Form {
    switch self {
    case .status, .frames, .queue, .close: Form()
    case .players(let map, let after): Form(map: map, after: after == 0 ? nil : after)
    case .player(let name): Form(name: name)
    }
  }

  static let verbs: Set = ["bridge.status", "bridge.frames", "bridge.queue", "players", "player", "bridge.close"]

  /// `nil` when the verb is none of these.
  init?(verb: String, _ form: Form) throws(Fault) {
    switch verb {
    case "bridge.status": self = .status
    case "bridge.frames": self = .frames
    case "bridge.queue": self = .queue
    case "bridge.close": self = .close
    case "players":
      self = .players(on: try form.map.map { map throws(Fault) in try Self.word(map, "map") }, after: form.after ?? 0)
    case "player": self = .player(try Self.word(form.name, "name"))
    default: return nil
    }
  }

  private static func word(_ text: String?, _ name: String) throws(Fault) -> String {
    guard let text, !text.isEmpty, text.utf8.count <= 256 else {
      throw Fault(.badRequest, ["reason": "`\(name)` is missing or too long"])
    }
    return text
  }
}
