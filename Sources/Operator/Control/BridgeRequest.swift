/// What may be asked about the bridge to the char-server and about players. The verb stands in the `request` field.
package enum BridgeRequest: Hashable, Sendable {
  /// -> `BridgeReply`
  case status
  /// -> `BridgeFramesReply`
  case frames
  /// -> `BridgeQueueReply`
  case queue
  /// -> `GameLogsReply`
  case logs
  /// -> `CallsReply`
  case calls
  /// Players by account, at most `playersLimit` of them, behind the account `after`. With `map` only those who are on that
  /// map, or on the shard of that name. -> `PlayersReply`
  case players(on: String?, after: UInt32)
  /// A character's name, an account or a character's number. -> `PlayerReply`
  case player(String)
  /// Kills the map-server of a shard, to see that its players go on; without a name the node chooses the shard. ->
  /// `DrillReply`, when all play again or a minute is over
  case drill(shard: String?)
  /// -> `DrillsReply`
  case drills
  /// Every day at this minute of the day by the bridge's clock; `nil`: no more. -> `DrillsReply`
  case scheduleDrill(minute: Int?)
  /// Of the whole mesh, or about one account id or address. -> `ClientsReply`
  case clients(about: String?)
  /// -> `ClientsReply` about the account id or address
  case blockClient(String, seconds: Int)
  /// -> `ClientsReply` about the account id or address
  case unblockClient(String)
  /// Disconnects all players and admits nobody until this node ends. Other hosts stop their map-servers. -> `BridgeReply`
  case close

  /// Most players of one answer: a node must not stand still for its screens.
  package static let playersLimit = 500
  package static let blockSeconds: ClosedRange<Int> = 1...86_400

  package var changesSomething: Bool {
    switch self {
    case .drill, .scheduleDrill, .blockClient, .unblockClient, .close: true
    case .status, .frames, .queue, .logs, .calls, .players, .player, .drills, .clients: false
    }
  }

  package var verb: String {
    switch self {
    case .status: "bridge.status"
    case .frames: "bridge.frames"
    case .queue: "bridge.queue"
    case .logs: "bridge.logs"
    case .calls: "bridge.calls"
    case .players: "players"
    case .player: "player"
    case .drill: "drill.run"
    case .drills: "drill.history"
    case .scheduleDrill: "drill.schedule"
    case .clients: "clients"
    case .blockClient: "clients.block"
    case .unblockClient: "clients.unblock"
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
    var minute: Int?
    var seconds: Int?
  }

  var form: Form {
    switch self {
    case .status, .frames, .queue, .logs, .calls, .drills, .close: Form()
    case .drill(let shard): Form(name: shard)
    case .scheduleDrill(let minute): Form(minute: minute)
    case .players(let map, let after): Form(map: map, after: after == 0 ? nil : after)
    case .player(let name), .unblockClient(let name): Form(name: name)
    case .clients(let name): Form(name: name)
    case .blockClient(let name, let seconds): Form(name: name, seconds: seconds)
    }
  }

  static let verbs: Set = [
    "bridge.status", "bridge.frames", "bridge.queue", "players", "player", "drill.run", "drill.history",
    "drill.schedule", "bridge.logs", "bridge.calls", "clients", "clients.block", "clients.unblock", "bridge.close",
  ]

  /// `nil` when the verb is none of these.
  init?(verb: String, _ form: Form) throws(Fault) {
    switch verb {
    case "bridge.status": self = .status
    case "bridge.frames": self = .frames
    case "bridge.queue": self = .queue
    case "bridge.logs": self = .logs
    case "bridge.calls": self = .calls
    case "bridge.close": self = .close
    case "players":
      self = .players(on: try form.map.map { map throws(Fault) in try Self.word(map, "map") }, after: form.after ?? 0)
    case "player": self = .player(try Self.word(form.name, "name"))
    case "drill.run":
      self = .drill(shard: try form.name.map { name throws(Fault) in try Self.word(name, "name") })
    case "drill.history": self = .drills
    case "drill.schedule":
      guard form.minute.map({ (0..<1_440).contains($0) }) ?? true else {
        throw Fault(.badRequest, ["reason": "`minute` is no minute of a day"])
      }
      self = .scheduleDrill(minute: form.minute)
    case "clients": self = .clients(about: try form.name.map { name throws(Fault) in try Self.word(name, "name") })
    case "clients.block":
      guard let seconds = form.seconds, Self.blockSeconds.contains(seconds) else {
        throw Fault(.badRequest, ["reason": "`seconds` is missing or not from 1 to 86400"])
      }
      self = .blockClient(try Self.word(form.name, "name"), seconds: seconds)
    case "clients.unblock": self = .unblockClient(try Self.word(form.name, "name"))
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
