/// One connection's statements for the host's own database.
///
/// A write that takes long is confirmed early and stays in the queue, so a locked log table does not freeze the game.
final class LocalSession {
  private struct Call {
    let number: UInt64
    let isWrite: Bool
    let deadline: UInt64
    let done: (SQLOutcome) -> Void
  }

  private static let writePatience: UInt64 = 500
  private static let backlogLimit: Int = 64 << 20

  private unowned let machine: any SQLMachine
  private let isLog: Bool
  private let lostWrite: (String) -> Void
  private var session: (any SQLSession)?
  private var calls: [Call] = []
  private var lastNumber: UInt64 = 0
  private var backlog: Int = 0

  init(_ machine: any SQLMachine, isLog: Bool, lostWrite: @escaping (String) -> Void) {
    (self.machine, self.isLog, self.lostWrite) = (machine, isLog, lostWrite)
  }

  /// - Parameter patience: for a statement that is no write, in milliseconds.
  func run(_ job: SQLJob, _ outline: StatementOutline, patience: UInt64?, done: @escaping (SQLOutcome) -> Void) {
    let (size, isWrite) = (job.statement.size + 256, outline.kind == .rows)
    guard backlog + size <= LocalSession.backlogLimit else {
      return done(.unreachable("64 MiB of writes are waiting for the database"))
    }
    let (session, confirmsNow) = (self.session ?? machine.openSession(isLog: isLog), isWrite && backlog > 0)
    (self.session, lastNumber, backlog) = (session, lastNumber + 1, backlog + size)
    session.run(job) { [self, number = lastNumber] outcome in
      backlog -= size
      if let index = calls.firstIndex(where: { $0.number == number }) { return calls.remove(at: index).done(outcome) }
      if isWrite, let problem = outcome.problem { lostWrite("a delayed \(outline.summary) has failed: \(problem)") }
    }
    guard !confirmsNow else { return done(.done(SQLResult())) }
    let deadline = (isWrite ? LocalSession.writePatience : patience).map { machine.now + $0 } ?? .max
    calls.append(Call(number: lastNumber, isWrite: isWrite, deadline: deadline, done: done))
  }

  func tick() {
    while let index = calls.firstIndex(where: { $0.deadline <= machine.now }) {
      let call = calls.remove(at: index)
      call.done(call.isWrite ? .done(SQLResult()) : .late)
    }
  }

  /// The next statement connects again.
  func close() { session.take()?.close() }
}

extension SQLOutcome {
  package var problem: String? {
    switch self {
    case .done: nil
    case .error(_, let message): String(decoding: message, as: UTF8.self)
    case .unreachable(let reason), .lost(let reason), .refused(let reason): reason
    }
  }
}
