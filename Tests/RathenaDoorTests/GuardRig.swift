import RathenaBridge
import RathenaDoor
import RathenaProtocol
import Wire

@testable import RathenaTestSupport

/// A door with client checks, its bridge's ledger, and a map-server on host 2 that lets everybody in.
struct GuardRig {
  struct Client {
    let id: PlainConnectionID
    var stream: UInt64?
    var isOpen = true
    var isPaused = false
    var pauses = 0
    /// Sent while the door did not read.
    var unread: [UInt8] = []
    var toServer: [UInt8] = []
    var toClient: [UInt8] = []
  }

  static let owner = HostID(rawValue: 2)
  static let cafe = "198.51.100.7"
  static let walk: [UInt8] = [0x5f, 0x03, 1, 2, 3]
  static let skill: [UInt8] = [0x38, 0x04] + Array(repeating: 1, count: 8)

  var mesh = FakeMesh()
  var door = Door()
  var ledger = ClientLedger()
  var clients: [Client] = []
  /// The bridge's answer to a new player; nil for none.
  var verdict: DoorVerdict? = .route(Made.reign(1, host: 2), map: Made.map("prontera"))
  /// What the map-server answers to a login.
  var welcome = MapDoorRig.accountID + MapDoorRig.accepted
  var charServerConnections = 0
  var isTakingOver: Bool = false
  var toCharServer: [UInt8] = []
  private var charServer: PlainConnectionID?
  private var effects = RathenaEffects()
  private var deadlines: [Deadline] = []
  private var nextTick: UInt64
  private var current = 0

  init(
    isReadable: Bool = true, isMeasured: Bool = true, doorClass: UInt8 = 0, ownerClass: UInt8 = 0,
    _ change: (inout ClientRules) -> Void = { _ in }
  ) {
    var rules = ClientRules()
    change(&rules)
    nextTick = mesh.now.monotonic
    mesh.admit(1, .door, class: doorClass)
    mesh.admit(2, .host, class: ownerClass)
    door.settings.playerLimit = 10_000
    door.settings.packets = isReadable ? FrameTable.client(date: 2021_11_03).map { ($0, $0) } : nil
    handle(.clientRules(rules, isTableMeasured: isMeasured))
    handle(.bridgeOpened)
  }

  static func tick(_ value: UInt32) -> [UInt8] { [0x60, 0x03] + written(4) { $0.u32(value) } }

  static func chat(_ text: [UInt8]) -> [UInt8] {
    [0xf3, 0] + written(2) { $0.u16(UInt16(4 + text.count)) } + text
  }

  var now: UInt64 { mesh.now.monotonic }
  var milliseconds: UInt32 { UInt32(truncatingIfNeeded: now / 1_000_000) }
  var blocks: [BlockSubject] { ledger.blocks(at: now).map(\.block.subject) }

  /// Oldest first, after time for a report.
  mutating func findings() -> [ClientFinding] {
    pass(milliseconds: 6_100)
    return ledger.findings.reversed().map(\.finding)
  }

  mutating func outcomes() -> [String] { findings().map { "\($0.check) \($0.response)" } }
  func count(_ check: ClientCheck) -> UInt64 { ledger.counts[Int(check.rawValue)] }

  mutating func handle(_ input: DoorInput) {
    door.handle(input, in: mesh, into: &effects)
    settle()
  }

  @discardableResult
  mutating func connect(from address: String = cafe, to port: ClientPort = .map, isRelay: Bool = false) -> Int {
    let id = PlainConnectionID(PlainConnectionID.acceptedBit | UInt64(clients.count))
    clients.append(Client(id: id))
    if door.admits(id, to: port, from: Endpoint(address: address, port: 1), isRelay: isRelay, in: mesh, into: &effects)
    {
      let input: DoorInput = port == .map ? .player(id, from: nil) : .charClient(id, from: nil, waits: isTakingOver)
      door.handle(input, in: mesh, into: &effects)
    }
    settle()
    return clients.count - 1
  }

  /// Connects and sends the first packet. At the map door, the client is then in the game.
  @discardableResult
  mutating func logIn(_ account: UInt32 = 2_000_000, from address: String = cafe, to port: ClientPort = .map) -> Int {
    let (index, id) = (connect(from: address, to: port), written(4) { $0.u32(account) })
    guard port == .map else {
      send([0x65, 0] + id + Array(repeating: 0, count: 11), from: index)
      return index
    }
    send(MapDoorRig.first[..<2] + id + MapDoorRig.first[6...], from: index)
    serve(welcome, to: index)
    send(MapDoorRig.loadEnd, from: index)
    (clients[index].toServer, clients[index].toClient) = ([], [])
    return index
  }

  mutating func send(_ bytes: [UInt8], times: Int = 1, from index: Int = 0) {
    let all = times == 1 ? bytes : Array(repeatElement(bytes, count: times).joined())
    guard clients[index].isOpen else { return }
    guard !clients[index].isPaused else { return clients[index].unread += all }
    current = index
    _ = all.withUnsafeBytes { door.handle(.received($0), on: clients[index].id, in: mesh, into: &effects) }
    settle()
  }

  /// The char-server accepts the door's latest connection.
  mutating func acceptAtCharServer() {
    guard let charServer else { return }
    _ = door.handle(.opened, on: charServer, in: mesh, into: &effects)
    settle()
  }

  mutating func serve(_ bytes: [UInt8], to index: Int = 0) {
    guard let stream = clients[index].stream else { return }
    bytes.withUnsafeBytes { handle(.stream(.toClient(stream, $0), from: GuardRig.owner)) }
  }

  mutating func close(_ index: Int) {
    guard clients[index].isOpen else { return }
    clients[index].isOpen = false
    _ = door.handle(.closed, on: clients[index].id, in: mesh, into: &effects)
    settle()
  }

  mutating func pass(milliseconds: UInt64) {
    let end = now + Nanoseconds.milliseconds(milliseconds)
    while case let next = min(nextTick, deadlines.map(\.at).min() ?? .max), next <= end {
      mesh.now.monotonic = max(now, next)
      if let index = deadlines.firstIndex(where: { $0.at == next }) {
        handle(.deadline(deadlines.remove(at: index).timer))
      } else {
        nextTick += Nanoseconds.seconds(1)
        ledger.distribute(mesh, &effects)
        handle(.tick(canReport: true))
      }
    }
    mesh.now.monotonic = end
  }

  private mutating func settle() {
    var inputs: [DoorInput] = []
    var (closed, resumed): ([Int], [Int]) = ([], [])
    func index(_ id: PlainConnectionID) -> Int? {
      id.rawValue & PlainConnectionID.acceptedBit == 0 ? nil : Int(id.rawValue & ~PlainConnectionID.acceptedBit)
    }
    for action in effects.actions {
      switch action {
      case .write(let id, let message):
        if let index = index(id) { clients[index].toClient += effects.bytes(of: message) }
        if id == charServer { toCharServer += effects.bytes(of: message) }
      case .close(let id), .reset(let id): if let index = index(id) { closed.append(index) }
      case .open(let id, _):
        charServerConnections += 1
        charServer = id
      case .read(let id, let isWanted):
        guard let index = index(id) else { break }
        clients[index].isPaused = !isWanted
        if isWanted { resumed.append(index) } else { clients[index].pauses += 1 }
      default: break
      }
    }
    for bytes in effects.takeToBridge() {
      switch bytes.withUnsafeBytes({ try? CharLinkMessage.FromHost($0) }) {
      case .door(let number, .enter)?: if let verdict { inputs.append(.verdict(door: number, verdict)) }
      case .clients(let report)?: ledger.note(report, of: mesh.host(mesh.ownHost), now: mesh.now)
      default: break
      }
    }
    for bytes in effects.takeToHosts() {
      if case .blocks(let list)? = bytes.withUnsafeBytes({ try? CharLinkMessage.FromBridge($0) }) {
        inputs.append(.blocks(list))
      }
    }
    for bytes in effects.takeToPlayerLinks() {
      bytes.withUnsafeBytes {
        switch try? PlayerMessage($0) {
        case .open(let stream, _, _)?:
          clients[current].stream = stream
          inputs.append(.stream(.opened(stream), from: GuardRig.owner))
        case .toServer(_, let packets)?: clients[current].toServer += packets
        default: break
        }
      }
    }
    deadlines += effects.deadlines
    effects.deadlines = []
    effects.removeAll()
    for input in inputs { handle(input) }
    for index in closed { close(index) }
    for index in resumed where !clients[index].unread.isEmpty {
      let unread = clients[index].unread
      clients[index].unread = []
      send(unread, from: index)
    }
  }
}
