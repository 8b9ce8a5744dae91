package import Wire

/// The char-server deletes what is taken out of a mail before it hands it over (384a), and only the map-server that has asked can
/// use the answer. When its player has left meanwhile, he gets it in a new mail.
///
/// Source: `mail_message` of rAthena's `mmo.hpp`.
package enum ReturnedAttachment {
  private static let sender = "Post office"
  private static let header = 8

  /// 304d of nobody, without a date.
  package static func mail(with attachment: Frame, layout: MailLayout) -> [UInt8]? {
    guard attachment.count > 16, let character = try? attachment.u32(at: 4),
      let zenyAndItems = try? attachment.bytes(at: 12, count: attachment.count - 12)
    else { return nil }
    let size = (header + layout.zeny + zenyAndItems.count + 7) / 8 * 8
    guard size <= FrameTable.largest else { return nil }
    var mail = [UInt8](repeating: 0, count: size)
    mail.overwrite(at: 0) {
      $0.command(Command.sendMail)
      $0.u16(UInt16(size))
    }
    mail.overwrite(at: header + layout.senderName) { $0.append(Array(sender.utf8)) }
    mail.overwrite(at: header + layout.receiver) { $0.u32(character) }
    mail.overwrite(at: header + layout.title) { $0.append(Array("Your attachment".utf8)) }
    mail.overwrite(at: header + layout.body) { $0.append(Array("You had left when this was handed over.".utf8)) }
    mail.overwrite(at: header + layout.zeny) { $0.append(zenyAndItems) }
    return mail
  }

  /// Nil for a 304d that returns no attachment.
  package static func receiver(of mail: Frame, layout: MailLayout) -> UInt32? {
    (try? mail.name(at: header + layout.senderName)) == Array(sender.utf8)
      ? try? mail.u32(at: header + layout.receiver) : nil
  }

  /// Writes any 304d; one without a date gets this one, or it would be deleted as expired.
  package static func write(_ mail: Frame, wall: UInt64, layout: MailLayout, into writer: inout Writer) {
    let timeOffset = header + layout.timestamp
    guard (try? mail.bytes(at: timeOffset, count: 8))?.allSatisfy({ $0 == 0 }) == true,
      (try? mail.bytes(at: header + layout.senderName, count: sender.utf8.count))?.elementsEqual(sender.utf8) == true
    else { return writer.append(mail.bytes) }
    writer.append(UnsafeRawBufferPointer(rebasing: mail.bytes.prefix(timeOffset)))
    writer.u64(wall / Nanoseconds.seconds(1))
    writer.append(UnsafeRawBufferPointer(rebasing: mail.bytes.dropFirst(timeOffset + 8)))
  }
}
