import Wire

/// A fork's own frame in which the char-server hands out a character, as for a bot. It is recognised by its content: a
/// whole `mmo_charstatus` with a player's account and a last map.
package struct CustomEntry {
  /// `START_ACCOUNT_NUM` and `END_ACCOUNT_NUM` of rAthena.
  private static let accounts: ClosedRange<UInt32> = 2_000_000...100_000_000
  /// The most bytes that may surround the character.
  private static let extraLimit: Int = 256

  package let player: PlayerKey
  package let lastMap: LinkMapName
  private let bytes: [UInt8]
  private let status: Range<Int>

  /// Nil for any other frame of the char-server.
  package init?(_ frame: Frame, _ dialect: LinkDialect) {
    guard FrameCatalogue.route(of: frame.command) == nil, let size = dialect.measured["mmo_charstatus"],
      (FrameTable.smallest...CustomEntry.extraLimit).contains(frame.count - size),
      (8...FrameTable.largest - EntryLayout.headerSize).contains(size)
    else { return nil }
    for start in (FrameTable.smallest...frame.count - size).reversed() {
      guard let found = CharStatus(frame, from: start).verified(dialect.character), let account = try? found.account,
        CustomEntry.accounts.contains(account), let character = try? found.character, character != 0,
        let place = found.lastPoint
      else { continue }
      (player, lastMap) = (PlayerKey(account: account, character: character), place.map)
      (bytes, status) = ([UInt8](frame.bytes), start..<start + size)
      return
    }
    return nil
  }

  /// The 2afd that has the same meaning. Like a shop's, it has no login.
  package var stockFrame: [UInt8] {
    written(EntryLayout.headerSize) {
      $0.command(Command.authAccepted)
      $0.u16(UInt16(EntryLayout.headerSize + status.count))
      $0.u32(player.account)
      $0.zeros(EntryLayout.headerSize - 8)
    } + bytes[status]
  }

  /// The fork's frame with the character of an edited `stockFrame`.
  package func frame(withCharacterOf stockFrame: [UInt8]) -> [UInt8] {
    var edited = bytes
    edited.replaceSubrange(status, with: stockFrame.suffix(status.count))
    return edited
  }
}
