import Database
import GameSQL
import RathenaTree

/// Runs a statement with a `Ticket`. A write and its receipt are one transaction, whose first step takes the ticket's key.
/// So another attempt waits for this one, and then finds its answer. All methods block.
struct ReceiptTable {
  /// The session must not be used again.
  struct Interruption: Error {
    let outcome: SQLOutcome
  }

  private enum Attempt {
    case ran(SQLOutcome)
    /// The table has refused a step before the write.
    case notBegun(code: UInt16, message: [UInt8])
  }

  private static let columns: String = """
    source BIGINT UNSIGNED NOT NULL, statement BIGINT UNSIGNED NOT NULL, volunteer TINYINT NOT NULL, answer MEDIUMBLOB,
    stored_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP, PRIMARY KEY (source, statement, volunteer), KEY (stored_at)
    """
  /// The bytes of a `FromHome` for the last statement, which has returned no rows.
  private static let lastOutcome: String =
    "CONCAT(X'000000000000000001', "
    + ["ROW_COUNT()", "LAST_INSERT_ID()"].map { "REVERSE(UNHEX(LPAD(HEX(\($0)), 16, '0'))), " }.joined() + "X'0000')"
  /// Of a statement in a block, which doubles its size.
  private static let blockLimit: Int = 64 << 10
  // The database's errors.
  private static let duplicateKey: UInt16 = 1_062
  private static let tableNotLocked: UInt16 = 1_100
  private static let missingTable: UInt16 = 1_146
  private static let deadlock: UInt16 = 1_213
  /// Also a timeout of a lock, `KILL QUERY`, and MariaDB's and MySQL's limits of time.
  private static let passingErrors: Set<UInt16> = [deadlock, 1_205, 1_317, 1_969, 3_024]

  /// Quoted, and with the database, because a script may `USE` another one.
  let name: String
  let session: RawSession
  let characterSet: String
  let loss: (String) -> SQLOutcome
  let execute: (SQLStatement) -> SQLOutcome
  let connect: () throws(DatabaseFailure) -> MariaDBConnection

  func run(_ statement: SQLStatement, with ticket: Ticket) throws(Interruption) -> SQLOutcome {
    // The look-up would change `FOUND_ROWS()`.
    let looksUp: Bool = ticket.isRepeated && (ticket.isWrite || !statement.mentions("found_rows"))
    if looksUp, let known = try answerAgain(statement, ticket) { return known }
    let outline = StatementOutline(statement)
    // These cannot run inside a transaction.
    guard ticket.isWrite, !outline.starts(with: "xa"), !outline.starts(with: "flush") else { return execute(statement) }
    var attempt: Attempt = try write(statement, outline, ticket)
    var problem: String?
    if case .notBegun(ReceiptTable.missingTable, _) = attempt {
      problem = create()
      guard problem != nil || session.commitsAtOnce else {
        throw Interruption(outcome: .unreachable("the script's transaction is older than the table of receipts"))
      }
      attempt = try write(statement, outline, ticket)
    }
    switch attempt {
    case .ran(let outcome): return inThisSession(outcome)
    case .notBegun(ReceiptTable.duplicateKey, _):
      return try answerAgain(statement, ticket) ?? .unreachable("the write's receipt cannot be read")
    case .notBegun(let code, let message):
      let outcome: SQLOutcome = execute(statement)
      // After the script's own `LOCK TABLES`, the session can use no other table.
      guard case .done(var result) = outcome, code != ReceiptTable.tableNotLocked else { return outcome }
      result.receiptProblem = problem ?? String(decoding: message, as: UTF8.self)
      return .done(result)
    }
  }

  /// Returns the reason of a failure. In the script's own session, it would commit an open transaction.
  private func create() -> String? {
    do throws(DatabaseFailure) {
      let other: MariaDBConnection = try connect()
      defer { other.close() }
      try other.execute("CREATE TABLE IF NOT EXISTS \(name) (\(ReceiptTable.columns)) ENGINE=InnoDB")
      return nil
    } catch {
      return error.description
    }
  }

  private func answerAgain(_ statement: SQLStatement, _ ticket: Ticket) throws(Interruption) -> SQLOutcome? {
    let rows: String = ReceiptTable.condition(ticket.key, inBothClasses: ticket.trustsBothClasses)
    let found: SQLOutcome = try prepare("SELECT answer FROM \(name) WHERE \(rows) LIMIT 1 LOCK IN SHARE MODE")
    guard case .done(let result) = found, result.rowCount > 0 else { return nil }
    // A statement that commits by itself, such as `TRUNCATE`, can leave a receipt without an answer.
    let outcome: SQLOutcome = ReceiptTable.answer(in: result) ?? .broken
    _ = try prepare(ticket.isWrite ? outcome.echo : statement)
    return inThisSession(outcome)
  }

  private func write(_ statement: SQLStatement, _ outline: StatementOutline, _ ticket: Ticket) throws(Interruption)
    -> Attempt
  {
    let commits: Bool = session.commitsAtOnce
    // The first step fails before `START TRANSACTION` could end the script's `LOCK TABLES`.
    var opening: [String] = commits ? ["DO (SELECT 1 FROM \(name) WHERE 0)", "START TRANSACTION"] : []
    opening.append(insertion("INSERT", [(ticket.key, nil)]))
    if !ticket.earlier.isEmpty { opening.append(insertion("INSERT IGNORE", ticket.earlier.map { ($0, $1) })) }
    func closing(_ answer: String) -> [String] {
      ["UPDATE \(name) SET answer = \(answer) WHERE \(ReceiptTable.condition(ticket.key))"]
        + (commits ? ["COMMIT"] : [])
    }
    func giveUp(_ code: UInt16, _ message: [UInt8]) throws(Interruption) -> Attempt {
      try ReceiptTable.interrupt(ifPassing: .error(code: code, message: message))
      if commits { _ = try prepare("ROLLBACK") }
      return .notBegun(code: code, message: message)
    }

    let text: [UInt8] = statement.bytes(characterSet: characterSet)
    let outcome: SQLOutcome
    if session.runsBlocks, outline.kind == .rows, text.count <= ReceiptTable.blockLimit,
      !statement.mentions("returning")
    {
      // The server finishes a block without its client, which keeps a MyISAM write and its receipt together.
      let middle: [String] = [
        "SET @mesh_answer = ''", "EXECUTE IMMEDIATE \(Quoting.sqlBytes(text))",
        "SET @mesh_answer = \(ReceiptTable.lastOutcome)",
      ]
      let steps: [String] = ["SET @mesh_answer = NULL"] + opening + middle + closing("@mesh_answer")
      outcome = try answered(
        SQLStatement("BEGIN NOT ATOMIC \(steps.joined(separator: "; ")); SELECT @mesh_answer; END".utf8))
      if case .done(let result) = outcome { return .ran(ReceiptTable.answer(in: result) ?? .broken) }
      if case .error(let code, let message) = outcome,
        try conclude("SELECT 1 FROM DUAL WHERE @mesh_answer IS NULL").rowCount > 0
      {
        return try giveUp(code, message)
      }
    } else {
      for step in opening {
        if case .error(let code, let message) = try prepare(step) { return try giveUp(code, message) }
      }
      outcome = try answered(statement)
    }
    // Holding the receipt's table, the write can deadlock with a dump's `LOCK TABLES`. It has been rolled back.
    if commits, case .error(ReceiptTable.deadlock, _) = outcome { try ReceiptTable.interrupt(ifPassing: outcome) }
    for step in closing(ReceiptTable.literal(outcome)) { _ = try conclude(step) }
    return .ran(outcome)
  }

  // MARK: Steps

  /// Returns a result or the database's error.
  private func answered(_ statement: SQLStatement) throws(Interruption) -> SQLOutcome {
    let outcome: SQLOutcome = execute(statement)
    switch outcome {
    case .done, .error: return outcome
    case .unreachable, .lost, .refused: throw Interruption(outcome: outcome)
    }
  }

  private func prepare(_ step: String) throws(Interruption) -> SQLOutcome { try prepare(SQLStatement(step.utf8)) }

  /// A step that leaves nothing behind if its answer is lost.
  private func prepare(_ step: SQLStatement) throws(Interruption) -> SQLOutcome {
    let outcome: SQLOutcome = execute(step)
    switch outcome {
    case .done, .error: try ReceiptTable.interrupt(ifPassing: outcome)
    case .unreachable(let reason), .lost(let reason): throw Interruption(outcome: .unreachable(reason))
    case .refused: throw Interruption(outcome: outcome)
    }
    return outcome
  }

  /// A step after the write.
  private func conclude(_ step: String) throws(Interruption) -> SQLResult {
    let outcome: SQLOutcome = execute(SQLStatement(step.utf8))
    guard case .done(let result) = outcome else { throw Interruption(outcome: loss(outcome.problem ?? "")) }
    return result
  }

  private static func interrupt(ifPassing outcome: SQLOutcome) throws(Interruption) {
    guard case .error(let code, let message) = outcome, passingErrors.contains(code) else { return }
    throw Interruption(outcome: .unreachable(String(decoding: message, as: UTF8.self)))
  }

  private func inThisSession(_ outcome: SQLOutcome) -> SQLOutcome {
    guard case .done(var result) = outcome else { return outcome }
    result.isInTransaction = session.isInTransaction
    return .done(result)
  }

  // MARK: Rows

  private func insertion(_ verb: String, _ receipts: [(key: Ticket.Key, outcome: SQLOutcome?)]) -> String {
    let rows: [String] = receipts.map { key, outcome in
      "(\(key.source), \(key.statement), \(key.isOfVolunteer), \(outcome.map(ReceiptTable.literal) ?? "NULL"))"
    }
    return "\(verb) INTO \(name) (source, statement, volunteer, answer) VALUES " + rows.joined(separator: ", ")
  }

  private static func condition(_ key: Ticket.Key, inBothClasses: Bool = false) -> String {
    "source = \(key.source) AND statement = \(key.statement)"
      + (inBothClasses ? "" : " AND volunteer = \(key.isOfVolunteer)")
  }

  private static func literal(_ outcome: SQLOutcome) -> String {
    let bytes: [UInt8] = FromHome(id: 0, outcome).bytes
    return bytes.count <= Ticket.sizeLimit ? Quoting.sqlBytes(bytes) : "NULL"
  }

  private static func answer(in result: SQLResult) -> SQLOutcome? {
    var outcome: SQLOutcome?
    result.forEachRow { cells in outcome = cells[0].flatMap { try? FromHome(Array($0)).outcome } }
    return outcome
  }
}
