import DequeModule
import RathenaProtocol
import Wire

/// The mail that a replicated database had when the present link began, or when the bridge last stopped serving on it.
///
/// A mail without an answer is sent again on the next link, like a save. This type leaves it out if it has arrived before.
struct StoredMail {
  /// As many as are read from the database.
  private static let limit: Int = 4_096

  /// Read from the database or sent since, oldest first.
  private var stamps: Deque<MailStamp> = []
  private var counts: [MailStamp: Int] = [:]
  private var readAt: UInt64 = 0

  init() {}

  init(_ newestFirst: [MailStamp], at wall: UInt64) {
    (stamps, readAt) = (Deque(newestFirst.reversed()), wall)
    recount()
  }

  mutating func noteSent(_ frame: Frame, layout: MailLayout) {
    guard let stamp = MailStamp(frame, layout: layout) else { return }
    if stamps.count >= StoredMail.limit { stamps.removeFirst() }
    stamps.append(stamp)
  }

  /// After a pause of the bridge, hosts hand in their unacknowledged mail on the same link.
  mutating func recount() { counts = Dictionary(stamps.map { ($0, 1) }, uniquingKeysWith: +) }

  /// The mark after which the database no longer puts this 384a back into its mail. Nil for another frame.
  static func endOfEscrow(for answer: Frame, of player: PlayerKey) -> [UInt8]? {
    guard answer.command == Command.attachment, let mail = try? answer.u32(at: 8), let zeny = try? answer.u32(at: 12)
    else { return nil }
    let hasItems = answer.bytes.dropFirst(16).contains { $0 != 0 }
    return VariableMark.mail.frame(for: player, index: mail, value: (zeny > 0 ? 5 : 4) + (hasItems ? 2 : 0))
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
