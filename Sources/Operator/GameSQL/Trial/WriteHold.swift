/// Keeps a map-server on trial from changing anything in a database, except temporary tables of its own.
///
/// The session is read-only, so the database itself refuses the writes that a statement's text does not show, such as
/// those of a stored function.
final class WriteHold {
  typealias Answer = (SQLOutcome) -> Void
  /// Runs a statement under a setting of the session.
  typealias Session = (_ statement: SQLStatement, _ setting: [UInt8], _ answer: @escaping Answer) -> Void

  private static let tableLimit: Int = 1_024
  private static let definitionSizeLimit: Int = 64 << 10
  private static let missingTable: UInt16 = 1_146
  /// Servers before MySQL 5.6.5 skip these.
  private static let readOnly: [UInt8] = Array("/*!50605 SET SESSION TRANSACTION READ ONLY */".utf8)
  private static let readWrite: [UInt8] = Array("/*!50605 SET SESSION TRANSACTION READ WRITE */".utf8)

  private var temporaryTables: Set<String> = []
  /// For each table whose creation was held back, the statement that makes a temporary one instead.
  private var substitutes: [String: [UInt8]] = [:]

  /// - Parameter noteWrite: is called for a write that is held back.
  func run(
    _ statement: SQLStatement, _ outline: StatementOutline, in session: @escaping Session, noteWrite: () -> Void,
    answer: @escaping Answer
  ) {
    let (table, text) = (outline.tables.first ?? "", TrialText(statement.bytes(characterSet: "binary")))
    let isSet = outline.starts(with: "set")
    switch outline.kind {
    case _ where text.writesFile || isSet && text.mentions("global", "persist", "persist_only"): noteWrite()
    // A transaction could be writable, and would keep its locks, because `COMMIT` is held back.
    case .harmless where isSet && text.controlsTransactions, .setting where text.controlsTransactions: break
    case _ where outline.starts(with: "create", "table"):
      if substitutes.count < WriteHold.tableLimit, statement.size <= WriteHold.definitionSizeLimit {
        substitutes[table] = text.asTemporary
      }
      if outline.kind != .harmless { noteWrite() }
    case .temporary where temporaryTables.count < WriteHold.tableLimit:
      temporaryTables.insert(table)
      return create(statement, in: session, using: substitutes, answer)
    case .session where outline.starts(with: "drop", "temporary"):
      temporaryTables.remove(table)
      return session(statement, WriteHold.readWrite, answer)
    case .session: break
    case .rows where temporaryTables.contains(table), .write where outline.starts(with: "do"), .harmless, .setting:
      let harmless = text.withoutLocks.map { SQLStatement($0) } ?? statement
      return run(harmless, under: WriteHold.readOnly, in: session, using: substitutes, answer)
    default: noteWrite()
    }
    answer(.done(SQLResult()))
  }

  /// Even a temporary table needs a writable session, so its query must first pass in the read-only one.
  private func create(
    _ statement: SQLStatement, in session: @escaping Session, using unused: [String: [UInt8]],
    _ answer: @escaping Answer
  ) {
    let proceed = { self.run(statement, under: WriteHold.readWrite, in: session, using: unused, answer) }
    guard let query = TrialText(statement.bytes(characterSet: "binary")).query else { return proceed() }
    run(SQLStatement(query), under: WriteHold.readOnly, in: session, using: unused) { outcome in
      if case .done = outcome { proceed() } else { answer(outcome) }
    }
  }

  /// A substitute is made only for a table that turns out to be missing, because it would hide an existing one.
  private func run(
    _ statement: SQLStatement, under setting: [UInt8], in session: @escaping Session, using unused: [String: [UInt8]],
    _ answer: @escaping Answer
  ) {
    session(statement, setting) { [self] outcome in
      guard case .error(WriteHold.missingTable, _) = outcome, let message = outcome.problem?.lowercased(),
        let (table, definition) = unused.first(where: { message.contains(".\($0.key)'") })
      else { return answer(outcome) }
      let rest = unused.filter { $0.key != table }
      create(SQLStatement(definition), in: session, using: rest) { [self] outcome in
        // A temporary table cannot have foreign keys, for example. The new table would have no rows.
        guard case .done = outcome else { return answer(.done(SQLResult())) }
        run(statement, under: setting, in: session, using: rest, answer)
      }
    }
  }
}

extension SQLResult {
  /// It has no rows, and a column such as `map` or `last_map`.
  var isEmptyListOfMaps: Bool {
    rowCount == 0 && columns.contains { String(decoding: $0, as: UTF8.self).lowercased().contains("map") }
  }
}
