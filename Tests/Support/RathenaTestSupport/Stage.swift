import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

/// A bridge that is linked, with some map-servers that are let in: shard n of host n, maps "mapn" and "inn".
extension Rig {
  static func shardMaps(_ number: UInt64) -> [String] { ["map\(number)", "in\(number)"] }

  static func reign(_ number: UInt64, epoch: UInt64 = 1) -> Reign { Made.reign(number, host: number, epoch: epoch) }

  /// The world has `shards` shards; the map-servers of the first `serving` are in.
  static func stage(
    serving: UInt64, shards: UInt64 = 3, _ change: (inout MultiplexerSettings) -> Void = { _ in }
  ) -> Rig {
    var rig = Rig(change)
    rig.handle(
      .world(
        (1...shards).map {
          ServedShard(shard: ShardID(rawValue: $0), maps: shardMaps($0).map(Made.map))
        }))
    rig.handle(.active(true))
    rig.connect()
    if serving > 0 { for number in 1...serving { rig.start(number) } }
    return rig
  }

  /// The char-server takes the link.
  mutating func connect() {
    handle(.upstreamOpened)
    down([UInt8](hex: "f92a 00") + Made.storageTable)
    down(Made.welcome + Made.fameLists)
  }

  /// The map-server of shard and host `number` begins, as stream `number` unless said otherwise.
  mutating func start(_ number: UInt64, stream: StreamID? = nil, owner: Bool = true, epoch: UInt64 = 1) {
    let stream = stream ?? StreamID(number)
    let reign = Rig.reign(number, epoch: epoch)
    if owner { handle(.owner(reign.shard, reign)) }
    handle(.streamOpened(stream, reign, process: ProcessNumber(stream.rawValue), door: Made.door(UInt32(number))))
    up(stream, reign, Made.login(LinkAddress(ipv4: 0x7f00_0001, port: UInt16(17_000 + number))))
    up(stream, reign, Made.mapList(Rig.shardMaps(number)))
  }

  /// A player enters through the char-server.
  mutating func enter(_ player: PlayerKey, at number: UInt64, stream: StreamID? = nil, reign: Reign? = nil) {
    up(stream ?? StreamID(number), reign ?? Rig.reign(number), Made.authRequest(player))
    down(Made.authAccepted(player))
  }

  /// After a granted crossing, the player's door asks for the next map-server, and the char-server agrees.
  mutating func follow(_ player: PlayerKey, from: UInt64, to: UInt64, door: DoorID = Made.doorID(1)) {
    let (held, place) = (DoorPlayer(key: player, loginID1: 77), DoorPlace(map: Made.map("map\(to)"), x: 10, y: 20))
    let sent = upstream.count
    handle(.door(door, .holds(held)))
    handle(.door(door, .reenter(held, from: Rig.reign(from), place: place, isDead: false, cause: .crossing)))
    if let asked = upstream[sent...].last(where: { $0.command == Command.changeServer }) { down(Made.changeAnswer(asked)) }
  }

  /// The players whose logout the bridge has taken over.
  var ended: [PlayerKey] { multiplexer.lateLogouts }

  func row(_ player: PlayerKey) -> PresenceRow? { multiplexer.presence.row(account: player.account) }
}

extension Made {
  /// The first bytes of a map-server's link to its host.
  static func hostLogin(announcing announcement: [UInt8] = ExtensionState.announcement) -> [UInt8] {
    var frame = login(.virtual)
    frame.replaceSubrange(ExtensionState.place, with: announcement)
    return frame
  }

  /// Char-link bytes, as the extension sends them to its host.
  static func batch(_ bytes: [UInt8]) -> [UInt8] {
    bytes.withUnsafeBytes { ExtensionMessage.link($0).encoded() } + ExtensionMessage.commit(replacesAll: false).encoded()
  }
}
