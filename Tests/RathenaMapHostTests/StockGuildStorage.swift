import RathenaMapHost
import RathenaProtocol
import Wire

@testable import RathenaTestSupport

extension Made {
  static let guild: UInt32 = 5

  static func askGuildStorage(_ account: UInt32) -> [UInt8] {
    written(10) {
      $0.command(Command.askGuildStorage)
      $0.u32(account)
      $0.u32(guild)
    }
  }

  /// Its last number stands for the items.
  static func saveGuildStorage(_ account: UInt32, items: UInt32) -> [UInt8] {
    numbers(Command.saveGuildStorage, account, guild, 0, 0, guild, 4, 600, items)
  }

  static func guildStorage(_ account: UInt32, items: UInt32) -> [UInt8] {
    let save = saveGuildStorage(account, items: items)
    return [UInt8](hex: "1838 2500") + Array(save[4..<12]) + [1] + Array(save[12...])
  }
}

/// What a stock map-server does with the storage of one guild.
struct StockGuildStorage {
  struct Copy {
    var items: UInt32
    var isDirty: Bool
    var isLocked: Bool
    var hasCapacity: Bool
  }

  /// `OFFICIAL_GUILD_STORAGE`.
  var checksCapacity = true
  var players: Set<UInt32> = []
  var copy: Copy?
  var opener: UInt32?
  var said: [[UInt8]] = []

  mutating func open(_ player: UInt32) {
    guard players.contains(player), opener != player else { return }
    guard let copy, copy.hasCapacity || !checksCapacity else {
      return said.append(Made.askGuildStorage(Made.player(player).account))
    }
    if opener == nil, !copy.isLocked { opener = player }
  }

  /// False when nobody has it open.
  mutating func putIn() -> Bool {
    guard let opener, players.contains(opener) else { return false }
    copy?.items += 1
    copy?.isDirty = true
    return true
  }

  mutating func save(_ player: UInt32, final: Bool = false) {
    guard players.contains(player) else { return }
    if opener == player, let copy, copy.isDirty {
      said.append(Made.saveGuildStorage(Made.player(player).account, items: copy.items))
    }
    said.append(Made.save(Made.player(player), final: final))
  }

  mutating func close() {
    guard let player = opener, players.contains(player) else { return }
    save(player)
    opener = nil
  }

  mutating func leave(_ player: UInt32, byTeleport: Bool) {
    if opener == player, !byTeleport { close() }
    save(player, final: true)
    players.remove(player)
  }

  mutating func read(_ bytes: [UInt8]) throws {
    var frames: [[UInt8]] = []
    var cutter = FrameCutter(table: .toMapServer)
    try bytes.withUnsafeBytes { try cutter.cut($0) { frames.append(Array($0)) } }
    for frame in frames { try frame.withUnsafeBytes { try read(Frame($0, table: .toMapServer)) } }
  }

  private mutating func read(_ frame: Frame) throws {
    switch frame.command {
    case Command.worldCount: said.append([UInt8](hex: "232b"))
    case Command.authAccepted: players.insert(try frame.u32(at: 4) - Made.player(0).account)
    case Command.boundItems: opener = nil
    case Command.guildStorageSaved: if opener == nil { copy?.isDirty = false }
    case Command.guildStorage:
      let (player, opens) = (try frame.u32(at: 4) &- Made.player(0).account, try frame.u32(at: 12) != 0)
      guard !opens || players.contains(player), opener == nil, copy?.isDirty != true else { return }
      copy = try Copy(
        items: frame.u32(at: 33), isDirty: frame.u8(at: 13) != 0, isLocked: frame.u8(at: 17) != 0,
        hasCapacity: frame.u16(at: 29) != 0)
      if opens { open(player) }
    default: break
    }
  }
}
