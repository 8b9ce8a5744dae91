import RathenaProtocol
import Wire

/// How a bridge learns what has become of a request whose answer was lost with a link or a bridge.
enum Recovery {
  /// A repetition does no harm, so the request is stored and sent until it has an answer.
  case askAgain
  /// See `StoredMail`.
  case lookUp
  /// The database puts the attachment back into its mail.
  case escrow
  /// Nothing shows whether the request has arrived, so the operator gets it. `AttachmentClaims` avoids most such cases.
  case record

  init?(_ command: UInt16, _ settings: MultiplexerSettings) {
    switch PaidRequest(command) {
    case .creation, .load: self = .askAgain
    case .mail: self = .lookUp
    case .attachment: self = settings.isDatabaseReplicated ? .escrow : .record
    case .auction: self = .record
    case nil: return nil
    }
  }
}

/// One request with value, from its announcement or its frame until a map-server has saved what it has brought.
struct PaidRecord {
  enum State: Equatable {
    /// The extension has announced the request, or the bridge has stored it.
    case requested
    /// The answer to the request with this number shows that the char-server has handled it.
    case sent(proof: UInt64)
    /// The answer waits until the replicas of `@bridge` have it.
    case answered(ticket: UInt64)
    /// Each of the player's map-servers gets the answer, until one sends a receipt or, without a number, a save.
    case given
  }

  /// The account is 0 if only the request's frame has named the player.
  let player: PlayerKey
  /// Of the answer.
  let command: UInt16
  var state: State = .requested
  /// The extension gives this answer once, so the bridge keeps it.
  var isAnnounced: Bool = true
  /// The entry in `@bridge`: a request for a companion, a claim, or the answer.
  var kept: KeptAnswer?
  /// Of a request for a companion whose entry was erased while the request was under way.
  var erasedNumber: UInt64?
  /// The request once it is sent. For an attachment that is given without a number, the mail that returns it.
  var frame: [UInt8] = []
  var stream: StreamID?
  /// Whose log has the request.
  var reign: Reign?

  var isSent: Bool { if case .sent = state { true } else { false } }
  var ticket: UInt64? { if case .answered(let ticket) = state { ticket } else { nil } }
  var isAnnouncement: Bool { state == .requested && kept == nil }
  var isUnsavedAttachment: Bool { state == .given && kept == nil }
  var request: UInt16 { frame.withUnsafeBytes(Command.of) }

  func isAnswered(by answer: Frame, of ids: PlayerIDs) -> Bool {
    guard command == answer.command, ids.names(player) else { return false }
    if request == Command.takeAttachment { return answer.bytes.dropFirst(8).starts(with: frame[6..<10]) }
    // An entry loads the pet that the player already has. A failure names no pet.
    guard request == PaidRequest.loadPet, let pet = try? answer.u32(at: 17), pet != 0 else { return true }
    return answer.bytes.dropFirst(17).starts(with: frame[10..<14])
  }
}

extension Step {
  /// Hands the operator a request that will get no answer, or a refund that may be lost.
  mutating func record(unanswered paid: PaidRecord) {
    guard let reign = paid.reign else { return invariant(false, "such a record names the log that has its request") }
    let table: FrameTable = paid.isSent ? dialect.toCharServer : dialect.toMapServer
    (paid.kept?.frame ?? paid.frame).asFrame(table) { record(unanswered: $0, of: reign) }
  }
}
