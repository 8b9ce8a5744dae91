import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

/// A host's link with everything that it has sent.
struct HostLinkRig {
  static let login: [UInt8] = Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_001))
  static let maps: [UInt8] = Made.mapList(Rig.shardMaps(1))

  var link: HostLink
  var toBridge: [Numbered] = []
  var saves: [Kept] = []
  var toMapServer: [[UInt8]] = []
  var events: [HostLinkEvent] = []
  var abandoned: [UInt32] = []
  var closes = 0
  var asks = 0
  /// A bridge that answers the handshake at once, and an outbox that has nothing.
  var answers = false
  private let effects = HostLinkEffects(buffer: MessageBuffer())

  struct Numbered: Equatable {
    var bytes: [UInt8]
    var sequence: UInt64
  }

  struct Kept: Equatable {
    var bytes: [UInt8]
    var sequence: UInt64
    var isSent: Bool
  }

  init(_ link: HostLink = HostLink(reign: Rig.reign(1))) { self.link = link }

  mutating func handle(_ input: HostLinkInput) {
    var effects = effects
    effects.removeAll()
    link.handle(input, into: &effects)
    func bytes(_ message: MessageRange) -> [UInt8] { [UInt8](effects.buffer.bytes(of: message)) }
    let sent = effects.toBridge.map { Numbered(bytes: bytes($0.message), sequence: $0.sequence) }
    toBridge += sent
    saves += effects.saves.map { Kept(bytes: bytes($0.message), sequence: $0.sequence, isSent: $0.isSent) }
    toMapServer += effects.toMapServer.map(bytes)
    events += effects.events
    abandoned += effects.abandoned
    if effects.closesMapServer { closes += 1 }
    let asksForSaves = effects.asksForSaves
    if asksForSaves { asks += 1 }
    guard answers else { return }
    if asksForSaves { handle(.resent) }
    for frame in sent {
      switch frame.bytes.command {
      case Command.login:
        down([UInt8](hex: "f92a 00"))
        down(Made.storageTable)
      case Command.mapList:
        down(Made.welcome)
        down(Made.fameLists)
      default: break
      }
    }
  }

  mutating func up(_ bytes: [UInt8]) { bytes.withUnsafeBytes { handle(.mapServer($0)) } }

  mutating func down(_ frame: [UInt8]) { frame.withUnsafeBytes { handle(.bridge($0)) } }

  mutating func forget() {
    (toBridge, saves, toMapServer, events) = ([], [], [], [])
    (closes, asks) = (0, 0)
  }

  /// A map-server that plays, at a bridge that is there.
  static func serving() -> HostLinkRig {
    var rig = HostLinkRig()
    rig.answers = true
    rig.handle(.bridgeOpened)
    rig.up(HostLinkRig.login)
    rig.up(HostLinkRig.maps)
    rig.forget()
    return rig
  }
}
