/// A host whose statements home runs.
final class TurnHost {
  let isTrusted: Bool
  let sessions: SessionPool
  var reply: (FromHome) -> Void = { _ in }
  /// Set for home's own map-servers, if home has failover.
  var copyReceipt: ((ReceiptCopy) -> Void)?
  /// Grows by the time that this host's turns take. The host with the lowest value is served first.
  var share: UInt64 = 0
  /// One of its turns has expired. It gets no other until it is heard again.
  var isSuspect: Bool = false
  /// By their numbers.
  var turns: [UInt64: Turn] = [:]
  var shelf: Receipts.Shelf = Receipts.Shelf()

  init(_ machine: any SQLMachine, isTrusted: Bool) {
    (self.isTrusted, sessions) = (isTrusted, SessionPool(machine, limit: isTrusted ? 64 : 4))
  }

  /// A connection error names the operator's server and user, which a volunteer must not learn.
  func outage(_ reason: String) -> SQLOutcome {
    .unreachable(isTrusted ? reason : "the operator's database is not available")
  }
}

/// The statements of one uninterrupted run of a script.
final class Turn {
  struct Pending {
    let request: HomeRequest
    let outline: StatementOutline
    let claim: Receipts.Claim?
    let tables: [String]
    let arrivedAt: UInt64

    init(_ request: HomeRequest, of host: TurnHost, at now: UInt64) {
      (self.request, outline, arrivedAt) = (request, StatementOutline(request.statement), now)
      claim = Receipts.Claim(request, outline.kind, isTrusted: host.isTrusted)
      tables = if let claim, outline.tables.isEmpty, outline.kind == .write { [claim.name] } else { outline.tables }
    }

    var isQuery: Bool { outline.starts(with: "select") }
    var isWrite: Bool { !outline.kind.isHarmless }
  }

  enum State {
    case waiting(Pending)
    case running
    /// The script is working on the last answer.
    case idle(since: UInt64)
  }

  let host: TurnHost
  let number: UInt64
  let server: UInt64
  let isDistant: Bool
  var state: State = .running
  /// `nil` while the first statement waits.
  var startedAt: UInt64?
  /// No other turn may use them.
  var tables: Set<String> = []
  var sessions: [SessionPool.Entry] = []
  var reads: TurnReads = TurnReads()
  var drafts: Receipts.Drafts = Receipts.Drafts()

  init(_ request: HomeRequest, of host: TurnHost) {
    (self.host, number, server, isDistant) = (host, request.turn, request.server, request.isDistant)
  }

  var pending: Pending? { if case .waiting(let pending) = state { pending } else { nil } }

  /// False for a released turn, whose last statement may still be running.
  var isOpen: Bool { host.turns[number] === self }

  func sharesServer(with other: Turn) -> Bool { host === other.host && server == other.server }
}
