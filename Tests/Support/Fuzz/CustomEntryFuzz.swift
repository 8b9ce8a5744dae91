import RathenaProtocol
import Wire

/// The body of a fork's own answer, which may contain a character.
enum CustomEntryFuzz {
  private static let size: Int = 300
  private static let dialect: LinkDialect = LinkDialect(toMapServer: [0x5005: -1], layout: ["mmo_charstatus": size])

  static var seeds: [[UInt8]] {
    let body = written(5 + size) {
      $0.zeros(5)
      $0.u32(FuzzPlayers.player.key.character)
      $0.u32(FuzzPlayers.player.key.account)
      $0.zeros(dialect.character.lastPoint - 8)
      $0.linkMapName(FuzzPlayers.map)
      $0.zeros(5 + size - $0.count)
    }
    return [body]
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    let header = written(4) {
      $0.command(0x5005)
      $0.u16(UInt16(clamping: 4 + input.count))
    }
    let bytes: [UInt8] = header + input
    let entry = bytes.withUnsafeBytes {
      (try? Frame($0, table: dialect.toMapServer)).flatMap { CustomEntry($0, dialect) }
    }
    guard let entry else { return }
    let player = entry.stockFrame.withUnsafeBytes { try? AuthAcceptedFrame(Frame($0, table: .toMapServer)).player }
    precondition(player == entry.player && entry.frame(withCharacterOf: entry.stockFrame) == bytes)
  }
}
