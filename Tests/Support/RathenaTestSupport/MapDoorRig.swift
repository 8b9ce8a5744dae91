import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

/// A player's connection at a map door with all that came out of it.
struct MapDoorRig {
  static let reign = Made.reign(1, host: 1)
  static let next = Made.reign(1, host: 2, epoch: 2)
  static let player = DoorPlayer(key: PlayerKey(account: 2_000_000, character: 150_000), loginID1: 0x2e1c_06ed)

  var door: MapDoor
  var now: UInt64 = 1_000_000_000_000
  var toClient: [UInt8] = []
  var toServer: [UInt8] = []
  var reports: [DoorReport] = []
  var opened: [Reign] = []
  var serverCloses = 0
  var end: MapDoorEnd?
  var events: [MapDoorEvent] = []
  private var deadlines: [Deadline] = []
  private var effects = MapDoorEffects(buffer: MessageBuffer())

  init(
    packets: FrameTable? = FrameTable.client(date: 2021_11_03), _ change: (inout MapDoorSettings) -> Void = { _ in }
  ) {
    var settings = MapDoorSettings()
    change(&settings)
    door = MapDoor(id: Made.doorID(7), packets: packets, settings: settings)
  }

  mutating func handle(_ input: MapDoorInput) {
    door.handle(input, now: Now(monotonic: now, wall: 0), into: &effects)
    for message in effects.toClient { toClient += [UInt8](effects.buffer.bytes(of: message)) }
    for message in effects.toServer { toServer += [UInt8](effects.buffer.bytes(of: message)) }
    reports += effects.reports
    if effects.closesServer { serverCloses += 1 }
    if let reign = effects.opensServer { opened.append(reign) }
    if let closes = effects.closesClient { end = closes }
    events += effects.events
    deadlines += effects.deadlines
    effects.removeAll()
  }

  mutating func client(_ bytes: [UInt8]) { bytes.withUnsafeBytes { handle(.client($0)) } }
  mutating func client(_ hex: String) { client([UInt8](hex: hex)) }
  mutating func server(_ bytes: [UInt8]) { bytes.withUnsafeBytes { handle(.server($0)) } }
  mutating func server(_ hex: String) { server([UInt8](hex: hex)) }

  /// Time passes, and what is due happens.
  mutating func pass(_ span: UInt64) {
    let end = now + span
    while let next = deadlines.enumerated().min(by: { $0.element.at < $1.element.at }), next.element.at <= end {
      deadlines.remove(at: next.offset)
      now = max(now, next.element.at)
      handle(.deadline(next.element.timer))
    }
    now = end
  }

  mutating func forget() {
    toClient = []
    toServer = []
    reports = []
    opened = []
    serverCloses = 0
    events = []
  }

  // MARK: packets

  static let first = [UInt8](hex: "3604 80841e00 f0490200 ed061c2e ad04cb02 00000000 01")
  static let accountID = [UInt8](hex: "8302 80841e00")
  static let inventorySize = [UInt8](hex: "180b 0000")
  /// At 116, 73.
  static let accepted = [UInt8](hex: "eb02 7e8c3a00 1d0490 0505 0000")
  static let loadEnd = [UInt8](hex: "7d00")
  static let askTick = [UInt8](hex: "6003 01020304")

  static func mapChange(_ map: String, _ x: UInt16, _ y: UInt16) -> [UInt8] {
    written(22) {
      $0.command(0x0091)
      $0.linkText(map + ".gat", size: 16)
      $0.u16(x)
      $0.u16(y)
    }
  }

  static func tick(_ value: UInt32) -> [UInt8] {
    written(6) {
      $0.command(0x007f)
      $0.u32(value)
    }
  }

  static func death(of account: UInt32) -> [UInt8] {
    written(7) {
      $0.command(0x0080)
      $0.u32(account)
      $0.u8(1)
    }
  }

  /// 0ac7 as map-servers write it.
  static func otherServer(_ map: String, _ x: UInt16, _ y: UInt16) -> [UInt8] {
    [0xc7, 0x0a] + mapChange(map, x, y)[2...] + [UInt8](hex: "7f000001 ca14") + [UInt8](repeating: 0, count: 128)
  }

  // MARK: scenes

  /// A client that plays on prontera, 116, 73.
  static func playing(_ change: (inout MapDoorSettings) -> Void = { _ in }) -> MapDoorRig {
    var rig = MapDoorRig(change)
    rig.client(first)
    rig.handle(.verdict(.route(reign, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    rig.server(accountID + inventorySize + accepted + mapChange("prontera", 116, 73))
    rig.client(loadEnd)
    rig.forget()
    return rig
  }

  /// The bridge has found another map-server, and that lets him in.
  mutating func reenter(at reign: Reign = next, map: String = "prontera") {
    handle(.verdict(.route(reign, map: Made.map(map))))
    handle(.serverOpened)
    server(MapDoorRig.accountID + MapDoorRig.inventorySize + MapDoorRig.accepted)
  }

  static func question(
    _ cause: LimboCause, _ map: String = "prontera", _ x: UInt16 = 116, _ y: UInt16 = 73, isDead: Bool = false,
    from: Reign = reign
  ) -> DoorReport {
    .reenter(player, from: from, place: DoorPlace(map: Made.map(map), x: x, y: y), isDead: isDead, cause: cause)
  }
}
