import CSQLite
package import Database

/// A database in a file.
package final class SQLiteConnection: DatabaseConnection {
  /// How long a statement waits for others who write to the file.
  private static let patience: Int32 = 5_000

  package let dialect = Dialect.sqlite
  private let path: String
  private let database: OpaquePointer
  private var prepared: [String: OpaquePointer] = [:]

  package init(path: String) throws(DatabaseFailure) {
    self.path = path
    var opened: OpaquePointer?
    let result = sqlite3_open_v2(path, &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nil)
    guard result == SQLITE_OK, let opened else {
      let reason = opened.map { String(cString: sqlite3_errmsg($0)) } ?? String(cString: sqlite3_errstr(result))
      sqlite3_close_v2(opened)
      throw DatabaseFailure("\(path): \(reason)")
    }
    database = opened
    sqlite3_busy_timeout(database, SQLiteConnection.patience)
    do throws(DatabaseFailure) {
      // Who looks at the file does not keep us from writing, nor we him.
      _ = try rows("PRAGMA journal_mode = WAL")
      // A power loss may take the last seconds; the file stays whole.
      try execute("PRAGMA synchronous = NORMAL")
    } catch {
      close()
      throw error
    }
  }

  private var failure: DatabaseFailure { DatabaseFailure("\(path): \(String(cString: sqlite3_errmsg(database)))") }

  package func begin() throws(DatabaseFailure) {
    // A file that somebody has removed would be written to for ever, and nobody could read it.
    var hasMoved: Int32 = 0
    sqlite3_file_control(database, "main", SQLITE_FCNTL_HAS_MOVED, &hasMoved)
    guard hasMoved == 0 else { throw DatabaseFailure("\(path): the file was moved or removed") }
    try execute("BEGIN IMMEDIATE")
  }

  package func execute(_ statement: String) throws(DatabaseFailure) {
    guard sqlite3_exec(database, statement, nil, nil, nil) == SQLITE_OK else { throw failure }
  }

  package func execute(_ statement: String, _ values: [String?]) throws(DatabaseFailure) {
    let prepared = try prepare(statement)
    defer {
      sqlite3_reset(prepared)
      sqlite3_clear_bindings(prepared)
    }
    for (index, value) in values.enumerated() {
      guard let value else { continue }
      // -1 is SQLITE_TRANSIENT: the text is copied.
      let copied = unsafeBitCast(-1, to: sqlite3_destructor_type.self)
      let result = sqlite3_bind_text(prepared, Int32(index + 1), value, -1, copied)
      guard result == SQLITE_OK else { throw failure }
    }
    guard sqlite3_step(prepared) == SQLITE_DONE else { throw failure }
  }

  package func rows(_ query: String) throws(DatabaseFailure) -> [[String?]] {
    let prepared = try prepare(query)
    defer { sqlite3_reset(prepared) }
    var rows: [[String?]] = []
    while true {
      switch sqlite3_step(prepared) {
      case SQLITE_ROW:
        rows.append(
          (0..<sqlite3_column_count(prepared)).map { column in
            sqlite3_column_text(prepared, column).map { String(cString: $0) }
          })
      case SQLITE_DONE: return rows
      default: throw failure
      }
    }
  }

  private func prepare(_ statement: String) throws(DatabaseFailure) -> OpaquePointer {
    if let known = prepared[statement] { return known }
    var made: OpaquePointer?
    guard sqlite3_prepare_v3(database, statement, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &made, nil) == SQLITE_OK,
      let made
    else { throw failure }
    prepared[statement] = made
    return made
  }

  package func close() {
    for statement in prepared.values { sqlite3_finalize(statement) }
    prepared = [:]
    sqlite3_close_v2(database)
  }
}
