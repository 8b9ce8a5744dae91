import Wire

/// The char-server deletes what is taken out of a mail before it hands it over (384a), and only the map-server that has asked can
/// use the answer. When its player has left meanwhile, he gets it in a new mail.
///
/// Source: `mail_message` of rAthena's `mmo.hpp`, for clients from 2015-05-13 on. A char-server with another one ignores it.
enum ReturnedAttachment {
  private static let sender = "Post office"
  private static let header = 8
  private static let timeOffset = header + 624

  /// 304d of nobody, without a date.
  static func mail(with attachment: Frame) -> [UInt8]? {
    guard attachment.count > 16, let character = try? attachment.u32(at: 4),
      let zenyAndItems = try? attachment.bytes(at: 12, count: attachment.count - 12)
    else { return nil }
    let size = (timeOffset + 8 + zenyAndItems.count + 7) / 8 * 8
    guard size <= FrameTable.largest else { return nil }
    return written(size) {
      $0.command(Command.sendMail)
      $0.u16(UInt16(size))
      $0.zeros(12)
      $0.linkText(sender, size: 24)
      $0.u32(character)
      $0.zeros(24)
      $0.linkText("Your attachment", size: 40)
      $0.linkText("You had left when this was handed over.", size: 500)
      $0.zeros(timeOffset + 8 - $0.count)
      $0.append(zenyAndItems)
      $0.zeros(size - $0.count)
    }
  }

  /// Writes any 304d; one without a date gets this one, or it would be deleted as expired.
  static func write(_ mail: Frame, wall: UInt64, into writer: inout Writer) {
    guard (try? mail.bytes(at: timeOffset, count: 8))?.allSatisfy({ $0 == 0 }) == true,
      (try? mail.bytes(at: header + 8, count: sender.utf8.count))?.elementsEqual(sender.utf8) == true
    else { return writer.append(mail.bytes) }
    writer.append(UnsafeRawBufferPointer(rebasing: mail.bytes.prefix(timeOffset)))
    writer.u64(wall / Nanoseconds.seconds(1))
    writer.append(UnsafeRawBufferPointer(rebasing: mail.bytes.dropFirst(timeOffset + 8)))
  }
}
