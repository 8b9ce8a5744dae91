import RathenaProtocol
import Wire

/// The fake char-server's only guild. Its storage receives the guild-bound items of former members.
///
/// Source of the behaviour: `int_storage.cpp` of rAthena.
package struct FakeGuild: Sendable {
  static let id: UInt32 = 1
  private static let (table, capacity): (UInt32, UInt32) = (4, 600)

  package private(set) var storedItems: UInt16 = 0

  package init() {}

  /// 3834.
  static func writeDeparture(of player: PlayerKey, into writer: inout Writer) {
    writer.command(Command.guildLeft)
    writer.u32(FakeGuild.id)
    writer.u32(player.account)
    writer.u32(player.character)
    writer.zeros(writer.room)
  }

  /// 3056. The items are deleted before the answer leaves, whether or not their owner is online.
  static func takeBoundItems(from member: inout GameCharacter, on link: ConnectionID, into effects: inout PartEffects) {
    let (account, amount): (UInt32, UInt16) = (member.player.account, member.boundItems)
    member.boundItems = 0
    guard amount > 0 else {
      return effects.send(link, 8) {
        $0.command(Command.boundItemsRemoved)
        $0.u32(account)
        $0.u16(UInt16(FakeGuild.id))
      }
    }
    effects.report("bound items taken", ["account": .number(account)])
    let size: Int = 8 + Int(StorageKind.inventory.capacity) * StorageKind.itemSize
    effects.send(link, size) {
      $0.command(Command.boundItems)
      $0.u16(UInt16(size))
      $0.u16(1)
      $0.u16(UInt16(FakeGuild.id))
      $0.item(GameCharacter.boundItem, amount: amount)
      $0.zeros($0.room)
    }
  }

  /// 3018.
  func loadStorage(_ frame: Frame, on link: ConnectionID, into effects: inout PartEffects) throws(WireError) {
    let account: UInt32 = try frame.u32(at: 2)
    let size: Int = GuildStorageFrames.loadHeader + StorageKind.size
    effects.send(link, size) {
      $0.command(Command.guildStorage)
      $0.u16(UInt16(size))
      $0.u32(account)
      $0.u32(FakeGuild.id)
      $0.u8(1)
      $0.storage(of: FakeGuild.id, table: FakeGuild.table, capacity: FakeGuild.capacity, bound: storedItems)
    }
  }

  /// 3019.
  mutating func saveStorage(_ frame: Frame, on link: ConnectionID, into effects: inout PartEffects) throws(WireError) {
    storedItems = try StorageKind.content(of: frame, at: GuildStorageFrames.saveHeader).bound
    effects.report("guild storage saved", ["items": .number(storedItems)])
    effects.steps.append(.send(link, GuildStorageFrames.saved(FakeGuild.id)))
  }
}
