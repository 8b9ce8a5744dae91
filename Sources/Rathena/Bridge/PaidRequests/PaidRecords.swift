import RathenaProtocol
import Wire

/// All open requests with value, and the changes of their states. See "Paid requests" in `docs/design/bridge.md`.
struct PaidRecords {
  /// Beyond these, an answer goes only to the map-server that has its player at that moment.
  private static let (limitPerPlayer, byteLimit): (Int, Int) = (64, 16 << 20)
  /// Keeps the number of entries in the bridge's state at 16,384.
  private static let leastCost: Int = 1 << 10
  /// Of announcements, and of attachments without a number. Beyond it, the oldest is forgotten.
  private static let unkeptLimit: Int = 16_384

  private let settings: MultiplexerSettings
  /// Oldest first. A sent request also waits for its proof in `Upstream`, whose limits therefore apply.
  private var records: [PaidRecord] = []
  /// The characters of stored answers that only their writer can give. A receipt must erase those too.
  private var unverified: [UInt64: UInt32] = [:]
  private var lastNumber: UInt64 = 0

  init(settings: MultiplexerSettings) { self.settings = settings }

  /// By number.
  var kept: [KeptAnswer] { records.compactMap(\.kept).sorted { $0.number < $1.number } }
  var owedCharacters: [UInt32] { Set(kept.map(\.player.character)).union(unverified.values).sorted() }
  var hasUnrepeatable: Bool { records.contains(where: isUnrepeatable) }
  /// Of the newest attachment that only the escrow is sure to have.
  var escrowTicket: UInt64? { records.lazy.filter { $0.command == Command.attachment }.compactMap(\.ticket).max() }

  subscript(number: UInt64) -> PaidRecord? { index(of: number).map { records[$0] } }
  func contains(where isMatch: (PaidRecord) -> Bool) -> Bool { records.contains(where: isMatch) }

  func kept(for character: UInt32) -> [KeptAnswer] {
    records.compactMap { $0.player.character == character ? $0.kept : nil }.sorted { $0.number < $1.number }
  }

  private func index(of number: UInt64) -> Int? { records.firstIndex { $0.kept?.number == number } }
  private func isUnrepeatable(_ record: PaidRecord) -> Bool {
    record.isSent && Recovery(record.request, settings) == .record
  }

  // MARK: Requested

  mutating func announce(_ command: UInt16, for player: PlayerKey) {
    guard FrameCatalogue.beneficiary(of: command) != nil else { return }
    append(PaidRecord(player: player, command: command), among: \.isAnnouncement)
  }

  private mutating func append(_ record: PaidRecord, among isAlike: (PaidRecord) -> Bool) {
    let alike: [Int] = records.indices.filter { isAlike(records[$0]) }
    let own: [Int] = alike.filter { records[$0].player == record.player }
    if own.count >= Self.limitPerPlayer || alike.count >= Self.unkeptLimit { records.remove(at: own.first ?? alike[0]) }
    records.append(record)
  }

  mutating func takeAnnouncement(of command: UInt16, for ids: PlayerIDs) -> PaidRecord? {
    take { $0.isAnnouncement && $0.command == command && ids.names($0.player) }
  }

  private mutating func take(where isMatch: (PaidRecord) -> Bool) -> PaidRecord? {
    records.firstIndex(where: isMatch).map { records.remove(at: $0) }
  }

  /// The char-server has let the account in, so it will not answer earlier requests. An entry's loads use the same frames.
  mutating func forgetAnnouncements(of account: UInt32) {
    records.removeAll { $0.isAnnouncement && $0.player.account == account }
  }

  mutating func restore(_ kept: KeptAnswer) {
    lastNumber = max(lastNumber, kept.number)
    guard index(of: kept.number) == nil else { return }
    // The request may still be under way from before a receipt, or from this bridge's last term.
    if let sent = records.firstIndex(where: { $0.erasedNumber == kept.number && $0.frame == kept.frame }) {
      (records[sent].kept, records[sent].erasedNumber) = (kept, nil)
    } else {
      let (command, state): (UInt16, PaidRecord.State) =
        kept.isRequest ? (Command.mirrored(kept.command), .requested) : (kept.command, .given)
      records.append(PaidRecord(player: kept.player, command: command, state: state, kept: kept))
    }
  }

  mutating func noteUnverified(_ number: UInt64, of character: UInt32) { unverified[number] = character }

  /// Stores a request, a claim or an answer, by default under a new number. Nil without room.
  mutating func keep(_ frame: [UInt8], for player: PlayerKey, as number: UInt64? = nil, _ step: inout Step)
    -> KeptAnswer?
  {
    let cost: Int = records.reduce(0) { $0 + ($1.kept.map { max($0.frame.count, Self.leastCost) } ?? 0) }
    guard cost < Self.byteLimit, kept(for: player.character).count < Self.limitPerPlayer,
      frame.count <= KeptAnswer.frameLimit
    else {
      step.hitLimit(.keptAnswers)
      return nil
    }
    // A map-server remembers the numbers of earlier bridges too.
    let kept = KeptAnswer(number: number ?? max(lastNumber + 1, step.now.wall), player: player, frame: frame)
    restore(kept)
    storeAgain(kept.number, &step)
    return kept
  }

  /// Repeats the entry's last write, which may be its erasure.
  func storeAgain(_ number: UInt64, _ step: inout Step) {
    let entry: StateEntry = .answer(number: number, self[number]?.kept)
    if step.effects.entries.last != entry { step.effects.entries.append(entry) }
  }

  // MARK: Sent

  /// The requests for companions that this link has not had, and that `maySend` admits. They now count as sent.
  mutating func takeUnsent(where maySend: (KeptAnswer) -> Bool) -> [KeptAnswer] {
    let due: [KeptAnswer] = records.compactMap { $0.state == .requested ? $0.kept : nil }
      .filter { Recovery($0.command, settings) == .askAgain && maySend($0) }.sorted { $0.number < $1.number }
    for request in due {
      guard var record = take(where: { $0.kept == request }) else { continue }
      (record.state, record.frame) = (.sent(proof: .max), request.frame)
      records.append(record)
    }
    return due
  }

  /// For any other frame of a map-server.
  mutating func noteSent(_ frame: Frame, stream: StreamID?, reign: Reign, proof: UInt64) {
    let (command, recovery) = (Command.mirrored(frame.command), Recovery(frame.command, settings))
    guard let recovery, recovery != .askAgain, let ids = try? frame.subject() else { return }
    let player = PlayerKey(account: 0, character: ids.character ?? 0)
    let unannounced = recovery == .record ? PaidRecord(player: player, command: command, isAnnounced: false) : nil
    guard var record = takeAnnouncement(of: command, for: ids) ?? unannounced else { return }
    (record.state, record.frame, record.stream, record.reign) = (.sent(proof: proof), Array(frame.bytes), stream, reign)
    records.append(record)
  }

  /// The char-server says nothing about a mail that has no attachment, for example.
  mutating func end(provenBy settled: UInt64) {
    records.removeAll { if case .sent(let proof) = $0.state { proof <= settled } else { false } }
  }

  /// The next link repeats what it may. The other requests stay sent, because the link may still be drained.
  mutating func charServerLost() {
    records = records.compactMap { record in
      guard record.isSent, !isUnrepeatable(record) else { return record }
      guard record.erasedNumber == nil else { return nil }
      return PaidRecord(player: record.player, command: record.command, kept: record.kept)
    }
  }

  /// No answer can come any more, so only the operator can find out what has become of these requests.
  mutating func giveUpUnrepeatable(_ step: inout Step) {
    while let record = take(where: { [self] in isUnrepeatable($0) }) { step.record(unanswered: record) }
  }

  /// Keeps the companions that are under way, because an answer that nobody expects would go to the player.
  mutating func stopServing(_ step: inout Step) {
    giveUpUnrepeatable(&step)
    // Their writes may be lost. They cannot be repeated later, because another bridge may have given the refund by then.
    for record in records where record.ticket != nil && record.command != Command.attachment {
      step.record(unanswered: record)
    }
    records.removeAll { !$0.isSent || Recovery($0.request, settings) != .askAgain }
    for index in records.indices where records[index].kept != nil {
      records[index].erasedNumber = records[index].kept.take()?.number
    }
    (unverified, lastNumber) = ([:], 0)
  }

  // MARK: Answered

  /// - Parameter stream: the map-server that has asked, if the link shows it. Its own loads have the same answers.
  func request(answeredBy frame: Frame, of stream: StreamID? = nil) -> PaidRecord? {
    index(answeredBy: frame, of: stream).map { records[$0] }
  }

  /// The caller keeps the answer, or passes it on.
  mutating func takeRequest(answeredBy frame: Frame, of stream: StreamID? = nil) -> PaidRecord? {
    index(answeredBy: frame, of: stream).map { records.remove(at: $0) }
  }

  private func index(answeredBy frame: Frame, of stream: StreamID?) -> Int? {
    guard !records.isEmpty, let ids = frame.beneficiary else { return nil }
    return records.firstIndex {
      $0.isSent && (stream == nil || $0.stream == stream) && $0.isAnswered(by: frame, of: ids)
    }
  }

  /// Puts the answer in the place of its stored request, under the same number.
  mutating func complete(_ request: KeptAnswer, with frame: [UInt8], _ step: inout Step) -> KeptAnswer {
    let answer = KeptAnswer(number: request.number, player: request.player, frame: frame)
    records.removeAll { $0.kept == request }
    restore(answer)
    storeAgain(answer.number, &step)
    return answer
  }

  mutating func hold(_ answer: KeptAnswer, askedIn reign: Reign?, until ticket: UInt64) {
    guard let index = index(of: answer.number) else { return }
    (records[index].state, records[index].reign) = (.answered(ticket: ticket), reign)
  }

  /// The answers that are committed by now. An attachment also waits for a link, on which its escrow can end.
  mutating func release(through ticket: UInt64, isLinked: Bool) -> [PaidRecord] {
    let due: [Int] = records.indices.filter {
      records[$0].ticket ?? .max <= ticket && (isLinked || records[$0].command != Command.attachment)
    }
    for index in due { records[index].state = .given }
    return due.map { records[$0] }
  }

  // MARK: Given

  mutating func noteGiven(_ answer: KeptAnswer, to host: HostID, _ step: inout Step) {
    guard let index = index(of: answer.number) else { return }
    records[index].kept?.host = host
    storeAgain(answer.number, &step)
  }

  /// For a receipt, and for a request that gets no answer. False if the entry is erased already.
  @discardableResult
  mutating func erase(_ number: UInt64, of character: UInt32, _ step: inout Step) -> Bool {
    let index: Int? = records.firstIndex { $0.kept?.number == number && $0.player.character == character }
    guard index != nil || unverified[number] == character else { return false }
    if let index, records[index].isSent {
      (records[index].kept, records[index].erasedNumber) = (nil, number)
    } else if let index {
      records.remove(at: index)
    }
    unverified[number] = nil
    storeAgain(number, &step)
    return true
  }

  /// For an attachment that is not kept. The extension saves it in its next batch, so a character who enters again
  /// before any save has lost it in a crash, and `mail` returns it.
  mutating func noteUnsaved(_ mail: [UInt8], of player: PlayerKey, in reign: Reign) {
    let record = PaidRecord(player: player, command: Command.attachment, state: .given, frame: mail, reign: reign)
    append(record, among: \.isUnsavedAttachment)
  }

  /// Nil: of all characters.
  @discardableResult
  mutating func takeUnsaved(of character: UInt32?) -> [PaidRecord] {
    func isMatch(_ record: PaidRecord) -> Bool {
      record.isUnsavedAttachment && (character == nil || record.player.character == character)
    }
    defer { records.removeAll(where: isMatch) }
    return records.filter(isMatch)
  }
}
