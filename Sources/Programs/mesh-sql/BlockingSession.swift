import Control
import Database
import GameSQL
import RathenaTree

struct HostTree: Sendable {
  let root: String
  let interConfiguration: String
  /// For a port of the tree, the one to use instead.
  var detours: [UInt16: UInt16] = [:]

  /// Reads the configuration each time, so a changed password needs no restart.
  func databases() throws(Fault) -> MapServerDatabases {
    try MapServerDatabases(of: root, interConfiguration: interConfiguration)
  }
}

/// A connection that is opened when a job needs it, with that job's settings. It never runs a statement twice.
final class BlockingSession {
  /// Of latin1, utf8mb3 and utf8mb4.
  private static let defaultCollations: [UInt8] = [8, 33, 45]
  /// The errors for a table that does not exist. `DROP` has its own.
  private static let missingTable: [UInt16] = [1_146, 1_051]
  private static let preventedByOption: UInt16 = 1_290

  private let tree: HostTree
  private let isLog: Bool
  private var connection: MariaDBConnection?
  private var applied: SessionSettings = SessionSettings()
  private var characterSet: String = "binary"

  init(_ tree: HostTree, isLog: Bool) { (self.tree, self.isLog) = (tree, isLog) }

  func close() { connection.take()?.close() }

  func run(_ job: SQLJob) -> SQLOutcome {
    if connection?.raw.isClosedByServer == true || job.settings.collation != applied.collation { close() }
    guard connection != nil || !job.continues else {
      return .unreachable("the database has closed the script's session")
    }
    do throws(DatabaseFailure) {
      let session = try prepare(job.settings)
      if let ticket = job.ticket, let connection { return run(job, with: ticket, on: connection) }
      let outcome = execute(job.statement, in: session)
      guard case .error(let code, _) = outcome, BlockingSession.missingTable.contains(code),
        StatementOutline(job.statement).tables == [MapServerDatabases.marketCopy]
      else { return outcome }
      try copyMarkets()
      return execute(job.statement, in: session)
    } catch {
      close()
      return .unreachable(error.description)
    }
  }

  private func run(_ job: SQLJob, with ticket: Ticket, on connection: MariaDBConnection) -> SQLOutcome {
    let table = ReceiptTable(
      name: Quoting.sqlName(connection.server.database) + "." + Ticket.table, session: connection.raw,
      characterSet: characterSet, loss: loss, execute: { [self] in execute($0, in: connection.raw) },
      connect: { [self] () throws(DatabaseFailure) in try connect(collation: job.settings.collation) })
    do throws(ReceiptTable.Interruption) {
      return try table.run(job.statement, with: ticket)
    } catch {
      close()
      return error.outcome
    }
  }

  /// With failover, the connection leads to mesh-home, which closes it when this host stops being home.
  private func loss(_ reason: String) -> SQLOutcome { tree.detours.isEmpty ? .lost(reason) : .homeLost }

  /// A map-server loads from a temporary copy of the markets, which a restart of the database or the proxy drops.
  private func copyMarkets() throws(DatabaseFailure) {
    let (copy, table) = (MapServerDatabases.marketCopy, try databases().marketTable.replacing("`", with: "``"))
    // After a power loss, reading makes the database repair the table, and `LIKE` does not.
    try connection?.execute("DO (SELECT 1 FROM `\(table)` LIMIT 1)")
    try connection?.execute("CREATE TEMPORARY TABLE `\(copy)` LIKE `\(table)`")
    try connection?.execute("INSERT INTO `\(copy)` SELECT * FROM `\(table)`")
  }

  private func prepare(_ settings: SessionSettings) throws(DatabaseFailure) -> RawSession {
    let isNew = connection == nil
    let open = if let connection { connection } else { try connect(collation: settings.collation) }
    connection = open
    if isNew { try choose(collation: settings.collation, in: open) }
    if isNew || settings != applied {
      for statement in settings.statements {
        guard case .done = open.raw.run(statement, take: { _ in }) else {
          throw DatabaseFailure("the database refuses a SET statement of the map-server")
        }
      }
      guard let name = try open.rows("SELECT @@character_set_client").first?.first ?? nil else {
        throw DatabaseFailure("the database names no character set")
      }
      (applied, characterSet) = (settings, name)
    }
    // Behind the proxy, `escape_sql` always uses backslashes.
    if open.raw.ignoresBackslashes {
      try open.execute("SET sql_mode = REPLACE(@@sql_mode, 'NO_BACKSLASH_ESCAPES', '')")
    }
    return open.raw
  }

  private func connect(collation: UInt8) throws(DatabaseFailure) -> MariaDBConnection {
    try databases().connect(isLog: isLog, collation: collation, detours: tree.detours)
  }

  private func databases() throws(DatabaseFailure) -> MapServerDatabases {
    do throws(Fault) { return try tree.databases() } catch { throw DatabaseFailure(error.sentence) }
  }

  /// The handshake has set only the character set. MySQL's client library also asks for a collation that is not its default.
  private func choose(collation: UInt8, in connection: MariaDBConnection) throws(DatabaseFailure) {
    guard !BlockingSession.defaultCollations.contains(collation) else { return }
    try connection.execute(
      """
      SET collation_connection = COALESCE((SELECT collation_name FROM information_schema.collations
      WHERE id = \(collation) AND character_set_name = @@character_set_connection), @@collation_connection)
      """)
  }

  private func execute(_ statement: SQLStatement, in session: RawSession) -> SQLOutcome {
    var (result, size) = (SQLResult(), 0)
    let ending = session.run(statement.bytes(characterSet: characterSet)) { cell in
      size += 4 + (cell?.count ?? 0)
      if size <= SQLResult.sizeLimit { result.append(cell) }
    }
    switch ending {
    case .done(let columns, let affectedRows, let insertID):
      guard size <= SQLResult.sizeLimit else { return .refused("a result may have at most 63 MiB") }
      (result.columns, result.affectedRows, result.insertID) = (columns, affectedRows, insertID)
      result.isInTransaction = session.isInTransaction
      return .done(result)
    case .refused(let code, let message):
      let text = String(decoding: message, as: UTF8.self)
      // With failover, the database of a former home is read-only.
      guard code == BlockingSession.preventedByOption, !tree.detours.isEmpty, text.contains("read-only") else {
        return .error(code: code, message: message)
      }
      close()
      return .unreachable(text)
    case .dismissed(let reason):
      close()
      return .unreachable(reason)
    case .connectionLost(let reason):
      close()
      return loss(reason)
    }
  }
}
