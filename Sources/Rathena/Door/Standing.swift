import RathenaProtocol
import Wire

/// What a door knows of its player from the packets that pass: where he stands, whether he lives, and what time it is there.
struct Standing {
  var map: LinkMapName?
  var x: UInt16 = 0
  var y: UInt16 = 0
  var isDead = false
  /// Last time stamp of the map-server (its own milliseconds), and when it came.
  private var tick: UInt32 = 0
  private var tickHeard: UInt64 = 0
  /// When he last struck or was struck.
  private(set) var lastFight: UInt64?

  var place: DoorPlace? { map.map { DoorPlace(map: $0, x: x, y: y) } }

  /// The map-server's time now.
  func tick(_ now: Now) -> UInt32 {
    tick &+ UInt32(truncatingIfNeeded: (now.monotonic &- tickHeard) / Nanoseconds.milliseconds(1))
  }

  mutating func restore(_ session: ResumedSession, now: Now) {
    let place = session.checkpoint.place
    (map, x, y, isDead) = (place.map, place.x, place.y, session.checkpoint.isDead)
    note(tick: session.tick, now)
  }

  /// A packet towards the client.
  mutating func note(_ packet: Frame, account: UInt32, now: Now) throws(WireError) {
    switch packet.command {
    case ClientPacket.accepted:
      note(tick: try packet.u32(at: 2), now)
      (x, y) = try packet.packedPlace(at: 6)
      isDead = false
    case ClientPacket.tick: note(tick: try packet.u32(at: 2), now)
    case ClientPacket.walks:
      note(tick: try packet.u32(at: 2), now)
      (x, y) = try packet.packedWalkEnd(at: 6)
    case ClientPacket.stops, ClientPacket.jumps, ClientPacket.slides:
      guard try packet.u32(at: 2) == account else { return }
      (x, y) = (try packet.u16(at: 6), try packet.u16(at: 8))
    case ClientPacket.mapChange:
      map = try packet.clientMapName(at: 2)
      (x, y) = (try packet.u16(at: 18), try packet.u16(at: 20))
      isDead = false
    case ClientPacket.vanished:
      // 1: died; others went out of sight.
      let (id, kind) = (try packet.u32(at: 2), try packet.u8(at: 6))
      if id == account, kind == 1 { isDead = true }
    case ClientPacket.resurrected:
      if try packet.u32(at: 2) == account { isDead = false }
    case ClientPacket.damage:
      let both = (try packet.u32(at: 2), try packet.u32(at: 6))
      if both.0 == account || both.1 == account { lastFight = now.monotonic }
    case ClientPacket.skillDamage:
      let both = (try packet.u32(at: 4), try packet.u32(at: 8))
      if both.0 == account || both.1 == account { lastFight = now.monotonic }
    default: break
    }
  }

  /// A packet of the client.
  mutating func noteOfClient(_ command: UInt16, now: Now) {
    if command == ClientPacket.useSkill || command == ClientPacket.useSkillAt { lastFight = now.monotonic }
  }

  private mutating func note(tick: UInt32, _ now: Now) {
    self.tick = tick
    tickHeard = now.monotonic
  }
}
