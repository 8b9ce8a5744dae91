import DequeModule
import RathenaProtocol
import Wire

/// The mail that the database had when the present link began, or when the bridge last stopped serving on it.
///
/// A mail without an answer is sent again on the next link, like a save. This type leaves it out if it has arrived before.
struct StoredMail {
  enum Verdict { case missing, arrived, unknown }

  /// As many as are read from the database.
  private static let limit: Int = 4_096

  private let isReplicated: Bool
  /// Whether this host reads the database's mail before each link.
  private(set) var isChecked: Bool
  /// Read from the database or sent since, oldest first. Nil if the last read has failed.
  private var stamps: Deque<MailStamp>? = []
  private var counts: [MailStamp: Int] = [:]
  private var readAt: UInt64 = 0
  /// A refunded or deleted mail is not in the database, and its proof can come much later than its answer.
  private var answered: NewestEntries<MailStamp, Bool> = NewestEntries(atLeast: StoredMail.limit)
  /// Counts finished mails across bridges, so that a new one replaces the oldest in the bridge's state.
  private var lastSerial: UInt64 = 0

  init(isReplicated: Bool) { (self.isReplicated, isChecked) = (isReplicated, isReplicated) }

  /// Another bridge's link could still deliver the mail, and an older host leaves a refunded mail in the log.
  /// Only a link shows a host's release, so an absent author counts as older while any linked host is.
  static func mayCheck(mailOf author: HostID, from sender: MeshHost, _ mesh: any MeshView) -> Bool {
    let authors = author == mesh.ownHost || mesh.isLinked(to: author) ? [author] : mesh.linkedHosts
    return mesh.otherBridges.isEmpty && ([sender] + authors.map(mesh.host)).allSatisfy { $0.revision >= .keptSaves }
  }

  mutating func noteRead(_ newestFirst: [MailStamp]?, at wall: UInt64) {
    (isChecked, stamps, readAt) = (true, newestFirst.map { Deque($0.reversed()) }, wall)
    recount()
  }

  mutating func noteSent(_ frame: Frame, layout: MailLayout) {
    guard let stamp = MailStamp(frame, layout: layout) else { return }
    if stamps?.count == StoredMail.limit { stamps?.removeFirst() }
    stamps?.append(stamp)
  }

  mutating func note(answer: Frame, _ step: inout Step) {
    guard let stamp = MailStamp(answer: answer.bytes, layout: step.dialect.mail) else { return }
    answered.set(true, for: stamp)
    if !UnstoredRefunds.isRefund(answer) { finish(stamp, &step) }
  }

  /// Ignores answers that are not about a mail.
  mutating func note(given answer: KeptAnswer, _ step: inout Step) {
    let layout: MailLayout = step.dialect.mail
    if let stamp = answer.frame.withUnsafeBytes({ MailStamp(answer: $0, layout: layout) }) { finish(stamp, &step) }
  }

  /// A shard's log can keep a mail for longer than the database keeps the mail, or the bridge its refund.
  private mutating func finish(_ stamp: MailStamp, _ step: inout Step) {
    guard stamp.isUnique else { return }
    lastSerial &+= 1
    step.effects.finishedMail.append((lastSerial, stamp))
  }

  mutating func restore(finished stamp: MailStamp, serial: UInt64) {
    answered.set(true, for: stamp)
    lastSerial = max(lastSerial, serial)
  }

  /// After a pause of the bridge, hosts hand in their unacknowledged mail on the same link.
  mutating func recount() { counts = Dictionary((stamps ?? []).map { ($0, 1) }, uniquingKeysWith: +) }

  /// The mark after which the database no longer puts this 384a back into its mail. Nil for another frame.
  static func endOfEscrow(for answer: Frame, of player: PlayerKey) -> [UInt8]? {
    guard answer.command == Command.attachment, let mail = try? answer.u32(at: 8), let zeny = try? answer.u32(at: 12)
    else { return nil }
    let hasItems = answer.bytes.dropFirst(16).contains { $0 != 0 }
    return VariableMark.mail.frame(for: player, index: mail, value: (zeny > 0 ? 5 : 4) + (hasItems ? 2 : 0))
  }

  /// For a mail that is recovered, or that this bridge has sent on an earlier link.
  mutating func judge(_ mail: Frame, wasSent: Bool, madeAt wall: UInt64, layout: MailLayout) -> Verdict {
    // `PaidRequests.mayRecover` admits a mail that cannot be checked only if no other bridge has had it.
    let unchecked: Verdict = wasSent ? .unknown : .missing
    guard let stamp = MailStamp(mail, layout: layout) else { return unchecked }
    if ReturnedAttachment.receiver(of: mail, layout: layout) != nil {
      // It has no date. A replicated database has put that attachment back into its first mail.
      return !isReplicated ? unchecked : wall < readAt ? .arrived : .missing
    }
    if answered[stamp] != nil { return .arrived }
    guard isChecked else { return unchecked }
    guard let count = counts[stamp] else { return stamps == nil ? .unknown : .missing }
    counts[stamp] = count > 1 ? count - 1 : nil
    return .arrived
  }
}
