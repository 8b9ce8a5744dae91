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
  private var answered: NewestEntries<MailIdentity, Bool> = NewestEntries(atLeast: StoredMail.limit)
  /// For a script's stamp, the shards whose mail this bridge has sent, and `.bridge` for each earlier row.
  private var origins: NewestEntries<MailStamp, [ShardID]> = NewestEntries(atLeast: StoredMail.limit)
  /// Scripts' mails since the last count. A log of an earlier release can give several mails one identity.
  private var leftOut: NewestEntries<MailIdentity, Bool> = NewestEntries(atLeast: StoredMail.limit)
  /// Counts finished mails across bridges, so that a new one replaces the oldest in the bridge's state. By `isUnique`.
  private var lastSerials: [Bool: UInt64] = [:]

  init(isReplicated: Bool) { (self.isReplicated, isChecked) = (isReplicated, isReplicated) }

  mutating func noteRead(_ newestFirst: [MailStamp]?, at wall: UInt64) {
    (isChecked, stamps, readAt) = (true, newestFirst.map { Deque($0.reversed()) }, wall)
    recount()
  }

  mutating func noteSent(_ frame: Frame, from shard: ShardID, layout: MailLayout) {
    guard let stamp = MailStamp(frame, layout: layout) else { return }
    if stamps?.count == StoredMail.limit { stamps?.removeFirst() }
    stamps?.append(stamp)
    guard !stamp.isUnique else { return }
    let shards: [ShardID] = origins[stamp] ?? [ShardID](repeating: ShardID.bridge, count: counts[stamp] ?? 0)
    if !shards.contains(shard) { origins.set(shards + [shard], for: stamp) }
  }

  /// Only the answer to a script's mail needs `reign`.
  mutating func note(answer: Frame, askedIn reign: Reign? = nil, _ step: inout Step) {
    guard let stamp = MailStamp(answer: answer.bytes, layout: step.dialect.mail) else { return }
    let mail: MailIdentity = MailIdentity(stamp, from: reign?.shard ?? ShardID.bridge)
    answered.set(true, for: mail)
    if !answer.isMailRefund { finish(mail, &step) }
  }

  /// Ignores answers that are not about a mail.
  mutating func note(given answer: KeptAnswer, _ step: inout Step) {
    let layout: MailLayout = step.dialect.mail
    guard let stamp = answer.frame.withUnsafeBytes({ MailStamp(answer: $0, layout: layout) }) else { return }
    finish(MailIdentity(stamp, from: ShardID.bridge), &step)
  }

  /// A shard's log can keep a mail for longer than the database keeps the mail, or the bridge its refund.
  private mutating func finish(_ mail: MailIdentity, _ step: inout Step) {
    let serial: UInt64 = (lastSerials[mail.stamp.isUnique] ?? 0) &+ 1
    lastSerials[mail.stamp.isUnique] = serial
    step.effects.entries.append(.finishedMail(mail, serial: serial))
    if let label = mail.stamp.label { step.effects.succeeded.append(label) }
  }

  mutating func restore(finished mail: MailIdentity, serial: UInt64) {
    answered.set(true, for: mail)
    lastSerials[mail.stamp.isUnique] = max(lastSerials[mail.stamp.isUnique] ?? 0, serial)
  }

  /// After a pause of the bridge, hosts hand in their unacknowledged mail on the same link.
  mutating func recount() {
    counts = Dictionary((stamps ?? []).map { ($0, 1) }, uniquingKeysWith: +)
    leftOut.removeAll()
  }

  /// The mark after which the database no longer puts this 384a back into its mail. Nil for another frame.
  static func endOfEscrow(for answer: Frame, of player: PlayerKey) -> [UInt8]? {
    AttachmentClaim.content(of: answer).map {
      VariableMark.mail.frame(for: player, index: $0.mail, value: 4 + UInt64($0.parts))
    }
  }

  /// Whether the frame is a player's mail that is known to be delivered or refunded.
  func hasArrived(_ frame: Frame, layout: MailLayout) -> Bool {
    guard let stamp = MailStamp(frame, layout: layout), stamp.isUnique else { return false }
    return answered[MailIdentity(stamp, from: ShardID.bridge)] != nil
  }

  /// For a mail that is recovered, or that this bridge has sent on an earlier link.
  mutating func judge(_ mail: Frame, from shard: ShardID, wasSent: Bool, madeAt wall: UInt64, layout: MailLayout)
    -> Verdict
  {
    // `PaidRequests.mayRecover` admits a mail that cannot be checked only if no other bridge has had it.
    let unchecked: Verdict = wasSent ? .unknown : .missing
    guard let stamp = MailStamp(mail, layout: layout) else { return unchecked }
    if ReturnedAttachment.receiver(of: mail, layout: layout) != nil {
      // It has no date. A replicated database has put that attachment back into its first mail.
      return !isReplicated ? unchecked : wall < readAt ? .arrived : .missing
    }
    let identity: MailIdentity = MailIdentity(stamp, from: shard)
    if answered[identity] != nil { return stamp.isUnique ? .arrived : leaveOutOnce(identity) }
    guard isChecked else { return unchecked }
    guard let count = counts[stamp] else { return stamps == nil ? .unknown : .missing }
    guard stamp.isUnique else {
      // A row does not name its shard, so it proves nothing unless every mail with its stamp has one.
      guard let shards = origins[stamp], shards.contains(shard), count >= shards.count else { return .unknown }
      return leaveOutOnce(identity)
    }
    counts[stamp] = count > 1 ? count - 1 : nil
    return .arrived
  }

  private mutating func leaveOutOnce(_ mail: MailIdentity) -> Verdict {
    guard leftOut[mail] == nil else { return .unknown }
    leftOut.set(true, for: mail)
    return .arrived
  }
}
