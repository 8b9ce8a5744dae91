import DequeModule
import Wire

/// The latest answers to statements that may be sent again, after a lost turn or by the successor of a map-server.
///
/// The script gets the same answers, so it takes the same path, and home runs only the writes that were cut off.
final class Receipts {
  fileprivate struct Key: Hashable {
    let source: UInt64
    let isLog: Bool
    let statement: UInt64
  }

  /// A statement with a `RunMark`.
  struct Claim {
    fileprivate let digest: StatementDigest
    fileprivate let key: Key
    fileprivate let isWrite: Bool
    fileprivate var mark: RunMark
    fileprivate var shard: ShardID
    fileprivate var isTrusted: Bool

    init?(_ request: HomeRequest, _ kind: StatementKind, isTrusted: Bool) {
      guard let mark = request.mark, [.harmless, .rows, .write].contains(kind) else { return nil }
      (self.mark, shard, self.isTrusted, isWrite) = (mark, request.shard, isTrusted, kind != .harmless)
      digest = StatementDigest(request.statement, sentAt: mark.time / 1_000_000)
      key = Key(source: mark.source, isLog: request.isLog, statement: digest.hash)
    }

    /// As a table of a write that names none, it makes a repetition wait until the first run has its receipt.
    var name: String { "\(key.source) \(key.statement)" }

    fileprivate var ticketKey: Ticket.Key? {
      mark.isTicket ? Ticket.Key(source: key.source, statement: key.statement, isOfVolunteer: !isTrusted) : nil
    }
  }

  /// A turn's answers that are not receipts yet. They become so with a write that no transaction can take back.
  struct Drafts {
    fileprivate var receipts: [Receipt] = []
    fileprivate var copies: [ReceiptCopy] = []
    /// The reads with a ticket that the database does not have yet, by whether they are of the log database.
    fileprivate var unstored: [Bool: [Receipt]] = [:]
    fileprivate var size: Int = 0
    fileprivate var hasWrite: Bool = false
    fileprivate var isInTransaction: Bool = false
    fileprivate var temporaryTables: Set<String> = []

    /// The claim of a statement that gets a receipt. A new session would lack the rows of a temporary table.
    fileprivate func claim(of pending: Turn.Pending) -> Claim? {
      let isTemporary: Bool = pending.outline.tables.first.map(temporaryTables.contains) == true
      return pending.claim.flatMap { $0.mark.needsReceipt && !($0.isWrite && isTemporary) ? $0 : nil }
    }

    /// For a statement that is about to go to the database.
    mutating func takeTicket(for pending: Turn.Pending) -> Ticket? {
      guard let claim = claim(of: pending), let key = claim.ticketKey else { return nil }
      var ticket = Ticket(
        key: key, isWrite: claim.isWrite, isRepeated: claim.mark.restoredTime != 0,
        trustsBothClasses: !claim.isTrusted || claim.isWrite)
      guard claim.isWrite else { return ticket }
      var room: Int = Ticket.sizeLimit
      for read in unstored.removeValue(forKey: claim.key.isLog) ?? [] where read.size <= room {
        room -= read.size
        if let key = read.claim.ticketKey { ticket.earlier[key] = read.outcome }
      }
      return ticket
    }
  }

  /// One host's receipts, oldest first.
  struct Shelf {
    fileprivate var receipts: Deque<Receipt> = Deque()
    fileprivate var size: Int = 0
  }

  fileprivate final class Receipt {
    /// Of the last statement that got this answer.
    var claim: Claim
    let outcome: SQLOutcome
    let size: Int
    private let isOfVolunteer: Bool

    init(_ claim: Claim, _ outcome: SQLOutcome) {
      (self.claim, self.outcome, isOfVolunteer) = (claim, outcome, !claim.isTrusted)
      let answerSize =
        switch outcome {
        case .done(let result): result.columns.reduce(result.cells.count) { $0 + 32 + $1.count }
        case .error(_, let message): message.count
        case .unreachable, .lost, .refused: 0
        }
      size = 256 + 8 * claim.digest.times.count + answerSize
    }

    /// Whether the asker's state lacks the effects of the run that got this answer.
    func isLost(for asker: Claim) -> Bool {
      let (old, new) = (claim.mark, asker.mark)
      guard old.author != new.author else { return false }
      // The first attempt of a crashed map-server can arrive after that of its successor.
      if new.isTicket { return true }
      if new.minute != 0, old.minute != new.minute { return false }
      if claim.isTrusted, new.minute != 0 { return true }
      if claim.isTrusted, new.doubtsRecords { return false }
      return claim.shard == asker.shard && new.restoredTime != 0 && old.time > new.restoredTime
    }

    /// A volunteer could leave outdated answers on purpose. For class 0, only its own real changes count, and only
    /// in events that its records could have suppressed anyway.
    func isCredible(to asker: Claim) -> Bool {
      if claim.isTrusted || !asker.isTrusted { return true }
      guard asker.mark.doubtsRecords, asker.mark.minute == 0 else { return false }
      guard isOfVolunteer, claim.isWrite, case .done(let result) = outcome else { return false }
      return result.affectedRows > 0
    }
  }

  /// Oldest first.
  private var receipts: [Key: [Receipt]] = [:]
  private var copies: Shelf = Shelf()

  /// In bytes.
  private static func sizeLimit(isTrusted: Bool) -> Int { isTrusted ? 4 << 20 : 1 << 20 }

  /// The answer that an earlier attempt got for this statement. The receipt passes to the asker, who may crash too.
  func redeem(_ claim: Claim) -> SQLOutcome? {
    guard claim.mark.isTicket || claim.mark.restoredTime != 0 || claim.mark.minute != 0,
      let receipt = receipts[claim.key]?
        .first(where: { $0.isLost(for: claim) && $0.isCredible(to: claim) && $0.claim.digest.matches(claim.digest) })
    else { return nil }
    if claim.mark.isTicket { return receipt.outcome }
    let wasTrusted = receipt.claim.isTrusted
    receipt.claim = claim
    receipt.claim.isTrusted = wasTrusted && claim.isTrusted
    return receipt.outcome
  }

  /// Call for each statement that was sent to the database. A write that fails may have changed some rows, and counts.
  func note(_ outcome: SQLOutcome, of pending: Turn.Pending, in turn: Turn) {
    switch outcome {
    case .done(let result): turn.drafts.isInTransaction = result.isInTransaction
    case .error: if outcome == .broken { turn.drafts.isInTransaction = false }
    case .unreachable, .lost, .refused: return
    }
    let (outline, limit) = (pending.outline, Receipts.sizeLimit(isTrusted: turn.host.isTrusted))
    if outline.kind == .temporary { turn.drafts.temporaryTables.formUnion(outline.tables.prefix(1)) }
    if let claim = turn.drafts.claim(of: pending) {
      let receipt = Receipt(claim, outcome)
      let isCopied = turn.host.copyReceipt != nil
      let size = receipt.size + (isCopied ? pending.request.statement.size : 0)
      // Answers to reads must leave room for those to writes.
      if turn.drafts.size + size <= (claim.isWrite ? limit : limit / 4) {
        turn.drafts.receipts.append(receipt)
        turn.drafts.size += size
        if claim.mark.isTicket, !claim.isWrite { turn.drafts.unstored[claim.key.isLog, default: []].append(receipt) }
        if isCopied { turn.drafts.copies.append(ReceiptCopy(pending.request, outcome)) }
        turn.drafts.hasWrite = turn.drafts.hasWrite || claim.isWrite
      }
    }
    guard !turn.drafts.isInTransaction, turn.drafts.hasWrite else { return }
    for receipt in turn.drafts.receipts { keep(receipt, on: &turn.host.shelf, limit: limit) }
    for copy in turn.drafts.copies { turn.host.copyReceipt?(copy) }
    turn.drafts = Drafts(unstored: turn.drafts.unstored, temporaryTables: turn.drafts.temporaryTables)
  }

  /// For the case that this host becomes home.
  func adopt(_ copy: ReceiptCopy) {
    guard let claim = Claim(copy.request, StatementOutline(copy.request.statement).kind, isTrusted: true) else {
      return
    }
    keep(Receipt(claim, copy.outcome), on: &copies, limit: Receipts.sizeLimit(isTrusted: true))
  }

  private func keep(_ receipt: Receipt, on shelf: inout Shelf, limit: Int) {
    receipts[receipt.claim.key, default: []].append(receipt)
    shelf.receipts.append(receipt)
    shelf.size += receipt.size
    while shelf.size > limit, let oldest = shelf.receipts.popFirst() {
      shelf.size -= oldest.size
      let key = oldest.claim.key
      if let index = receipts[key]?.firstIndex(where: { $0 === oldest }) { receipts[key]?.remove(at: index) }
      if receipts[key]?.isEmpty == true { receipts[key] = nil }
    }
  }
}
