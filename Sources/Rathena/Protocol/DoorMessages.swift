package import Wire

// What a map door and the bridge say to each other.

/// One client's stay at a map door, as its host numbers it; never used twice.
package struct DoorID: Hashable, Sendable, CustomStringConvertible {
  package let host: HostID
  package let number: UInt64

  package init(host: HostID, number: UInt64) {
    self.host = host
    self.number = number
  }

  package var description: String { "\(host)/\(number)" }
}

/// Whom a client says he is, by the first packet that he sends to a map-server.
package struct DoorPlayer: Hashable, Sendable {
  package let key: PlayerKey
  /// A random number of that login. Who does not know it is not the player.
  package let loginID1: UInt32

  package init(key: PlayerKey, loginID1: UInt32) {
    self.key = key
    self.loginID1 = loginID1
  }
}

package struct DoorPlace: Hashable, Sendable {
  package var map: LinkMapName
  package var x: UInt16
  package var y: UInt16

  package init(map: LinkMapName, x: UInt16, y: UInt16) {
    self.map = map
    self.x = x
    self.y = y
  }
}

/// Why a player has no map-server.
package enum LimboCause: UInt8, Hashable, Sendable {
  /// Its side was closed, or could not be reached.
  case lost = 1
  /// The door closed it, because the shard moves to another host.
  case moved
  /// The map-server sent him to another one (0ac7).
  case crossing
  /// It sent him away (0081): for a reason of his own, or because it stops.
  case dismissed
}

/// A map door to the bridge. `enter` and `reenter` are questions; a door has one open at most.
package enum DoorReport: Hashable, Sendable {
  /// A client wants to begin to play.
  case enter(DoorPlayer)
  /// A player needs a map-server again: he was served by `from` and stood at `place`.
  case reenter(DoorPlayer, from: Reign, place: DoorPlace, isDead: Bool, cause: LimboCause)
  /// The door has this player's socket. Said to each new bridge.
  case holds(DoorPlayer)
  /// The client is gone.
  case closed
  /// What the client has asked its map-server for.
  case intent(ClientIntent)
  /// The client can be sent to another door that works from this side.
  case movable(PlayerSide)
  /// A question: the client has a ticket of this other door, and its stream is gone.
  case claim(DoorPlayer, from: DoorID)
  /// Like `holds`, for a session that began at another door.
  case tookOver(DoorPlayer)
}

extension DoorReport {
  /// Who served him before.
  package var from: Reign? {
    if case .reenter(_, let from, _, _, _) = self { from } else { nil }
  }
}

/// The bridge to a map door.
package enum DoorVerdict: Hashable, Sendable {
  /// The map-server of this reign expects him; he will stand on this map.
  case route(Reign, map: LinkMapName)
  /// Nobody serves his map, and the bridge has waited long enough. The door may ask again.
  case notYet
  /// The char-server is away, and the bridge knows too little of him to do without it. The door asks again, however long that
  /// takes.
  case outage
  /// He is not let in: the client is to be closed, also where nothing was asked.
  case refused
  /// The player is to leave the map-server and ask again, because this door is closing. Only for a `movable` client.
  case leave(atOnce: Bool)
  /// Answers `reenter`: the client is to connect to this door, and will stand at this place. Only for a `movable` client.
  case redirect(LinkAddress, DoorPlace)
  /// Precedes the answer to `enter`: the client comes from another door, and a failed entry is repeated as this re-entry.
  case resume(from: Reign, DoorPlace, isDead: Bool)
  /// Answers `claim`. `notYet` means that the other door still has the session.
  case granted
}

package struct DoorAnswer: Hashable, Sendable {
  package let door: DoorID
  package let verdict: DoorVerdict

  package init(door: DoorID, verdict: DoorVerdict) {
    self.door = door
    self.verdict = verdict
  }
}

// As they travel between hosts.
extension DoorReport {
  /// Of the longest: an intent, or kind, player, reign, place, dead, cause.
  package static let sizeLimit = max(1 + ClientIntent.sizeLimit, 1 + 12 + 24 + 20 + 2)

  package func write(into writer: inout Writer) {
    switch self {
    case .enter(let player):
      writer.u8(1)
      writer.doorPlayer(player)
    case .reenter(let player, let from, let place, let isDead, let cause):
      writer.u8(2)
      writer.doorPlayer(player)
      writer.reign(from)
      writer.doorPlace(place)
      writer.u8(isDead ? 1 : 0)
      writer.u8(cause.rawValue)
    case .holds(let player):
      writer.u8(3)
      writer.doorPlayer(player)
    case .closed: writer.u8(4)
    case .intent(let intent):
      writer.u8(5)
      intent.write(into: &writer)
    case .movable(.unknown): writer.u8(6)
    case .movable(.internet): writer.u8(7)
    case .movable(.lan(let address)):
      writer.u8(8)
      writer.u32(address)
    case .claim(let player, let door):
      writer.u8(9)
      writer.doorPlayer(player)
      writer.hostID(door.host)
      writer.u64(door.number)
    case .tookOver(let player):
      writer.u8(10)
      writer.doorPlayer(player)
    }
  }

  /// - Throws: `trailing` when more follows.
  package init(from reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 1: self = .enter(try reader.doorPlayer())
    case 2:
      let (player, from) = (try reader.doorPlayer(), try reader.reign())
      let place = try reader.doorPlace()
      let dead = try reader.u8()
      guard dead <= 1, let cause = LimboCause(rawValue: try reader.u8()) else { throw .invalid }
      self = .reenter(player, from: from, place: place, isDead: dead == 1, cause: cause)
    case 3: self = .holds(try reader.doorPlayer())
    case 4: self = .closed
    case 5: self = .intent(try ClientIntent(from: &reader))
    case 6: self = .movable(.unknown)
    case 7: self = .movable(.internet)
    case 8: self = .movable(.lan(try reader.u32()))
    case 9: self = try .claim(reader.doorPlayer(), from: DoorID(host: reader.hostID(), number: reader.u64()))
    case 10: self = .tookOver(try reader.doorPlayer())
    default: throw .invalid
    }
    guard reader.isAtEnd else { throw .trailing }
  }
}

extension DoorVerdict {
  /// Of the longest: kind, reign, place.
  package static let sizeLimit = 1 + 24 + 20

  package func write(into writer: inout Writer) {
    switch self {
    case .route(let reign, let map):
      writer.u8(1)
      writer.reign(reign)
      writer.linkMapName(map)
    case .notYet: writer.u8(2)
    case .refused: writer.u8(3)
    case .outage: writer.u8(4)
    case .granted: writer.u8(10)
    case .leave(let atOnce): writer.u8(atOnce ? 6 : 5)
    case .redirect(let address, let place):
      writer.u8(7)
      writer.linkAddress(address)
      writer.doorPlace(place)
    case .resume(let from, let place, let isDead):
      writer.u8(isDead ? 9 : 8)
      writer.reign(from)
      writer.doorPlace(place)
    }
  }

  /// - Throws: `trailing` when more follows.
  package init(from reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 1: self = .route(try reader.reign(), map: try reader.linkMapName())
    case 2: self = .notYet
    case 3: self = .refused
    case 4: self = .outage
    case 10: self = .granted
    case 5: self = .leave(atOnce: false)
    case 6: self = .leave(atOnce: true)
    case 7: self = .redirect(try reader.linkAddress(), try reader.doorPlace())
    case let kind where kind == 8 || kind == 9:
      self = .resume(from: try reader.reign(), try reader.doorPlace(), isDead: kind == 9)
    default: throw .invalid
    }
    guard reader.isAtEnd else { throw .trailing }
  }
}

extension Reader {
  package mutating func doorPlace() throws(WireError) -> DoorPlace {
    DoorPlace(map: try linkMapName(), x: try u16(), y: try u16())
  }

  package mutating func doorPlayer() throws(WireError) -> DoorPlayer {
    let key = PlayerKey(account: try u32(), character: try u32())
    return DoorPlayer(key: key, loginID1: try u32())
  }

  package mutating func reign() throws(WireError) -> Reign {
    Reign(shard: ShardID(rawValue: try u64()), host: HostID(rawValue: try u64()), epoch: Epoch(try u64()))
  }
}

extension Writer {
  package mutating func doorPlace(_ place: DoorPlace) {
    linkMapName(place.map)
    u16(place.x)
    u16(place.y)
  }

  package mutating func doorPlayer(_ player: DoorPlayer) {
    u32(player.key.account)
    u32(player.key.character)
    u32(player.loginID1)
  }

  package mutating func reign(_ reign: Reign) {
    u64(reign.shard.rawValue)
    u64(reign.host.rawValue)
    u64(reign.epoch.rawValue)
  }
}
