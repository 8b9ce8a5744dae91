import RathenaProtocol
import Wire

/// The mail that a replicated database had when the present link began.
///
/// A mail without an answer is sent again on the next link, like a save. This type leaves it out if it has arrived before.
struct StoredMail {
  /// A 3004 after its ids and count: the length and name of the variable.
  private static let escrowVariable: [UInt8] = [10] + Array("mesh_mail".utf8) + [0]

  private var counts: [MailStamp: Int] = [:]
  private var readAt: UInt64 = 0

  init() {}

  init(_ stamps: [MailStamp], at wall: UInt64) {
    (counts, readAt) = (Dictionary(stamps.map { ($0, 1) }, uniquingKeysWith: +), wall)
  }

  /// The extension announces and acknowledges each attachment with such a frame. Only a replicated database reads them.
  static func isEscrowMark(_ frame: Frame) -> Bool {
    frame.command == Command.saveRegistry && frame.bytes.dropFirst(14).starts(with: escrowVariable)
  }

  /// True if the database has this mail's content, so that the frame must not be sent.
  mutating func takes(_ frame: Frame, madeAt wall: UInt64, layout: MailLayout) -> Bool {
    guard let stamp = MailStamp(frame, layout: layout) else { return false }
    // The database has put that attachment back into its first mail.
    if ReturnedAttachment.receiver(of: frame, layout: layout) != nil { return wall < readAt }
    guard let count = counts[stamp] else { return false }
    counts[stamp] = count > 1 ? count - 1 : nil
    return true
  }
}
