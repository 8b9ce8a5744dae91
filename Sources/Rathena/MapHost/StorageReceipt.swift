import RathenaProtocol
import Wire

/// The answer to the save of a storage makes a map-server take it for unchanged. So its host answers, at once, when the outbox
/// has the save. The char-server's answer may come minutes later, when it would hide newer changes.
///
/// Source: `intif_parse_StorageSaved` of rAthena.
enum StorageReceipt {
  /// Of 308b and 388b; the others are inventory and cart.
  private static let storageTable: UInt8 = 3

  /// Nil for other saves, and while a load is open: rAthena ignores an outdated load only if the storage counts as changed.
  static func answer(to save: Frame, _ questions: EntryQuestions<Void>) -> [UInt8]? {
    guard save.command == Command.saveStorage, (try? save.u8(at: 4)) == storageTable,
      let account = try? save.u32(at: 5), !questions.isOpen(Command.askStorage, of: account),
      let number = try? save.u8(at: SaveKind.storageNumberOffset)
    else { return nil }
    return written(9) {
      $0.command(Command.storageSaved)
      $0.u32(account)
      $0.append([1, storageTable, number])
    }
  }

  /// Whether this frame of the char-server says what the host has said already. A failure is news, for the map-server's log.
  static func isRepeated(by answer: Frame) -> Bool {
    answer.command == Command.storageSaved && (try? answer.u8(at: 6)) == 1
      && (try? answer.u8(at: 7)) == storageTable
  }
}
