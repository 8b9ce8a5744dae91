import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

/// What a map-server asks about a player who enters, and the answers.
extension Made {
  static func askRegistry(_ player: PlayerKey) -> [UInt8] {
    written(13) {
      $0.command(Command.askRegistry)
      $0.u32(player.account)
      $0.u32(player.character)
      for _ in 0..<3 { $0.u8(1) }
    }
  }

  static func askStorage(_ player: PlayerKey, table: UInt8) -> [UInt8] {
    written(13) {
      $0.command(Command.askStorage)
      $0.u8(table)
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u8(0)
      $0.u8(3)
    }
  }

  /// A struct `s_storage` of one item.
  static func storage(item: UInt32, flags: UInt8 = 0, mode: UInt8 = 3) -> [UInt8] {
    written(60) {
      for _ in 0..<2 { $0.u8(flags) }
      $0.u16(1)
      $0.u32(UInt32(flags))
      $0.zeros(12)
      $0.u32(UInt32(mode))
      $0.u32(item)
      $0.zeros(32)
    }
  }

  static func storageAnswer(_ player: PlayerKey, table: UInt8, item: UInt32) -> [UInt8] {
    written(70) {
      $0.command(Command.storage)
      $0.u16(70)
      $0.u8(table)
      $0.u32(player.account)
      $0.u8(1)
      $0.append(storage(item: item))
    }
  }

  /// As a map-server has it while the storage is open and changed.
  static func saveStorage(_ player: PlayerKey, table: UInt8, item: UInt32) -> [UInt8] {
    written(73) {
      $0.command(Command.saveStorage)
      $0.u16(73)
      $0.u8(table)
      $0.u32(player.account)
      $0.u32(player.character)
      $0.append(storage(item: item, flags: 1))
    }
  }

  static func name(_ text: String) -> [UInt8] { [UInt8(text.utf8.count + 1)] + text.utf8 + [0] }

  /// 3804 with one number or text, or none.
  static func registry(
    _ player: PlayerKey, scope: UInt8, isText: Bool, _ entry: (name: String, value: [UInt8])? = nil
  ) -> [UInt8] {
    let entries = entry.map { name($0.name) + [0, 0, 0, 0] + $0.value } ?? []
    return written(16 + entries.count) {
      $0.command(Command.registry)
      $0.u16(UInt16(16 + entries.count))
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u8(scope)
      $0.u8(isText ? 1 : 0)
      $0.u16(entry == nil ? 0 : 1)
      $0.append(entries)
    }
  }

  static func number(_ value: UInt64) -> [UInt8] { withUnsafeBytes(of: value.littleEndian) { Array($0) } }

  /// A frame with a length, of 32-bit numbers.
  static func numbers(_ command: UInt16, _ numbers: UInt32...) -> [UInt8] {
    written(4 + 4 * numbers.count) {
      $0.command(command)
      $0.u16(UInt16(4 + 4 * numbers.count))
      for number in numbers { $0.u32(number) }
    }
  }

  static func askList(_ command: UInt16, _ player: PlayerKey) -> [UInt8] {
    written(6) {
      $0.command(command)
      $0.u32(player.character)
    }
  }

  /// 2afd of player 1, last seen on `map1` at 30, 40.
  static func entry(changing: Bool, saveMap: String = "map2", saveOffset: Int = 264, size: Int = 8_816) -> [UInt8] {
    var frame = authAccepted(player(1), changing: changing, size: size)
    frame.replaceSubrange(25 + 238..<25 + 258, with: point("map1", 30, 40))
    frame.replaceSubrange(25 + saveOffset..<25 + saveOffset + 20, with: point(saveMap, 7, 8))
    return frame
  }

  static func point(_ map: String, _ x: UInt16, _ y: UInt16) -> [UInt8] {
    written(20) {
      $0.linkText(map, size: 16)
      $0.u16(x)
      $0.u16(y)
    }
  }
}
