import RathenaFirewall
import RathenaProtocol
import Wire

struct Item: Hashable {
  var id: UInt32
  var amount: Int16 = 1
  var unique: UInt64 = 0
}

/// A character as a map-server has it, in upstream's layout.
struct Player {
  let key: PlayerKey
  var zeny: Int32 = 0
  var bank: Int64 = 0
  var cash: Int64 = 0
  var level: UInt32 = 1
  var job: UInt16 = 0
  var experience: UInt64 = 0
  var x: UInt16 = 100
  var itemCounter: UInt32 = 0
  var inventory: [Item] = []
  var cart: [Item] = []
  var storage: [Item] = []

  init(_ number: UInt32, zeny: Int32 = 0) {
    key = PlayerKey(account: 2_000_000 + number, character: 150_000 + number)
    self.zeny = zeny
  }

  var status: [UInt8] {
    var bytes = [UInt8](repeating: 0, count: 8_856)
    bytes.put(key.character, at: 0)
    bytes.put(key.account, at: 4)
    bytes.put(experience, at: 24)
    bytes.put(zeny, at: 40)
    bytes.put(job, at: 44)
    bytes.replaceSubrange(169..<172, with: "Ann".utf8)
    bytes.put(level, at: 196)
    bytes.replaceSubrange(238..<246, with: "prontera".utf8)
    bytes.put(x, at: 254)
    bytes.put(itemCounter, at: 8_832)
    return bytes
  }

  var state: CharacterState {
    var state = CharacterState(player: key)
    state.status = PackedStruct(status)
    state.storages = [
      .inventory: PackedStruct(box(inventory)), .cart: PackedStruct(box(cart)), .storage: PackedStruct(box(storage)),
    ]
    (state.balances[.bank], state.balances[.cash], state.balances[.kafra]) = (bank, cash, 0)
    return state
  }

  var ids: [UInt8] { bytes(key.account) + bytes(key.character) }
  var accepted: [UInt8] { frame(0x2afd, bytes(key.account) + [UInt8](repeating: 0, count: 17) + status) }

  /// The answers to a map-server's requests for variables and storages.
  var parts: [[UInt8]] {
    let variables = [("#BANKVAULT", bank), ("#CASHPOINTS", cash)].flatMap { name($0.0) + bytes($0.1) }
    return [frame(0x3804, ids + [2, 0, 2, 0] + variables)]
      + [inventory, cart, storage].enumerated().map {
        frame(0x388a, [UInt8($0 + 1)] + bytes(key.account) + [1] + box($1))
      }
  }

  func statusSave(isFinal: Bool = false) -> [UInt8] { frame(0x2b01, ids + [isFinal ? 1 : 0] + status) }
  func storageSave(_ table: UInt8, _ items: [Item]) -> [UInt8] { frame(0x308b, [table] + ids + box(items)) }
  func variableSave(_ values: [(String, Int64)]) -> [UInt8] {
    frame(0x3004, ids + bytes(UInt16(values.count)) + values.flatMap { name($0.0) + [0] + bytes($0.1) })
  }

  /// In rAthena's order.
  func saves(isFinal: Bool = false) -> [[UInt8]] {
    [
      storageSave(3, storage), storageSave(1, inventory), storageSave(2, cart),
      variableSave([("#BANKVAULT", bank), ("#CASHPOINTS", cash)]), statusSave(isFinal: isFinal),
    ]
  }

  private func name(_ text: String) -> [UInt8] { [UInt8(text.utf8.count + 1)] + text.utf8 + [0, 0, 0, 0, 0] }
}

func bytes(_ value: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: value.littleEndian, Array.init) }
func frame(_ command: UInt16, _ body: [UInt8]) -> [UInt8] { bytes(command) + bytes(UInt16(4 + body.count)) + body }

func slots(_ items: [Item], count: Int) -> [UInt8] {
  var all = [UInt8](repeating: 0, count: count * 77)
  for (index, item) in items.enumerated() {
    all.put(item.id, at: index * 77 + 4)
    all.put(item.amount, at: index * 77 + 8)
    all.put(item.unique, at: index * 77 + 64)
  }
  return all
}

/// An `s_storage` with few slots, which keeps the tests quick.
func box(_ items: [Item]) -> [UInt8] { [UInt8](repeating: 0, count: 24) + slots(items, count: 24) }

func message(to receiver: UInt32, zeny: UInt32, items: [Item] = []) -> [UInt8] {
  var head = [UInt8](repeating: 0, count: 636)
  head.put(receiver, at: 32)
  head.put(zeny, at: 632)
  return head + slots(items, count: 5) + [0, 0, 0]
}

/// From account 0 for a script.
func mail(from account: UInt32, to receiver: UInt32, zeny: UInt32, items: [Item] = []) -> [UInt8] {
  frame(0x304d, bytes(account) + message(to: receiver, zeny: zeny, items: items))
}

func attachment(for player: Player, zeny: UInt32, items: [Item] = []) -> [UInt8] {
  frame(0x384a, bytes(player.key.character) + bytes(UInt32(7)) + bytes(zeny) + slots(items, count: 5))
}

extension [UInt8] {
  mutating func put(_ value: some FixedWidthInteger, at offset: Int) {
    replaceSubrange(offset..<offset + value.bitWidth / 8, with: RathenaFirewallTests.bytes(value))
  }

  func withFrame<Value>(_ table: FrameTable, _ body: (Frame) throws -> Value) throws -> Value {
    try withUnsafeBytes { try body(try Frame($0, table: table)) }
  }
}

/// A firewall with the default limits and responses of `security_level: high`.
struct Rig {
  static let host: HostID = HostID(rawValue: 1)
  static let other: HostID = HostID(rawValue: 2)

  var firewall: Firewall = Firewall()
  var effects: [FirewallEffect] = []
  var isTrusted: Bool = false
  var isRelayed: Bool = false
  var nearBudgets: [HostID: String] = [:]
  private var seconds: UInt64 = 1_000

  init(_ response: Response = .quarantine) {
    firewall.settings.hardResponse = response
    firewall.settings.duplicateResponse = .hold
    firewall.settings.hardLimits = [.zeny: 500_000_000, .cash: 1_000_000]
  }

  var now: Now { Now(monotonic: Nanoseconds.seconds(seconds), wall: Nanoseconds.seconds(1_800_000_000 + seconds)) }
  var findings: [FirewallFinding] { effects.compactMap { if case .finding(let finding) = $0 { finding } else { nil } } }
  var versions: [CharacterVersion] {
    effects.compactMap { if case .version(let version) = $0 { version } else { nil } }
  }
  var isQuarantined: Bool { firewall.quarantined[Rig.host] != nil }

  /// The last form of each, oldest first.
  var held: [HeldSave] {
    var saves: [UInt64: HeldSave] = [:]
    for case .hold(let save, let key, _) in effects { saves[key] = save }
    return saves.sorted { $0.key < $1.key }.map(\.value)
  }

  static func reign(_ host: HostID) -> Reign {
    Reign(shard: ShardID(rawValue: host.rawValue), host: host, epoch: Epoch(1))
  }

  func created(_ asset: Asset) -> Int64 {
    firewall.figures(now: now).flatMap(\.lines).filter { $0.asset == asset }.reduce(0) { $0 + $1.total }
  }

  mutating func handOut(_ bytes: [UInt8], to host: HostID = Rig.host) throws {
    try bytes.withFrame(.toMapServer) { try firewall.handOut($0, to: host, now: now, into: &effects) }
  }

  mutating func enter(_ players: Player..., at host: HostID = Rig.host) throws {
    for player in players {
      try send(bytes(UInt16(0x2b26)) + player.ids + [UInt8](repeating: 0, count: 10), from: host)
      for answer in [player.accepted] + player.parts { try handOut(answer, to: host) }
    }
  }

  @discardableResult
  mutating func send(_ bytes: [UInt8], from host: HostID = Rig.host, mayBeRepeated: Bool = false) throws
    -> FirewallVerdict
  {
    let origin = Origin(Rig.reign(host), isTrusted: isTrusted, isRelayed: isRelayed, mayBeRepeated: mayBeRepeated)
    return try bytes.withFrame(.toCharServer) { try firewall.inspect($0, from: origin, now: now, into: &effects) }
  }

  /// Returns the frames that reach the char-server.
  @discardableResult
  mutating func save(_ player: Player, isFinal: Bool = false, from host: HostID = Rig.host) throws -> [[UInt8]] {
    try player.saves(isFinal: isFinal).compactMap { bytes in
      switch try send(bytes, from: host) {
      case .pass: bytes
      case .replace(let other): other
      case .withhold, .refund, .noRoom: nil
      }
    }
  }

  mutating func end(_ player: Player) { firewall.end(account: player.key.account, now: now, into: &effects) }

  mutating func wait(_ time: UInt64) {
    for step in stride(from: 0, to: time, by: 5) {
      seconds += min(5, time - step)
      firewall.tick(now: now, nearBudgets: nearBudgets, into: &effects)
    }
  }
}
