package import Database
package import RathenaTree

/// Writes all shards' shops to the operator's tables. Each shard numbers its shops from 1, so here a shop has its
/// character's id, which also lasts through a move.
package final class ShopSink {
  /// Returns `nil` if the configuration names no database.
  package typealias Open = () throws(DatabaseFailure) -> (database: any DatabaseConnection, tables: ShopTables)?

  /// Keeps a statement far below the server's packet limit.
  private static let rowsPerStatement: Int = 2_000

  private let open: Open
  private var connection: (database: any DatabaseConnection, tables: ShopTables)?
  private var stored: Set<Shop.Key> = []

  package init(open: @escaping Open) { self.open = open }

  deinit { connection?.database.close() }

  /// After a problem, the series must start again. A later step without shops checks that none has been deleted or added.
  package func store(_ changes: ShopChanges) -> ShopReport {
    do throws(DatabaseFailure) {
      if changes.step == 0 {
        connection.take()?.database.close()
        (connection, stored) = (try open(), [])
        try connection?.database.execute("SET SESSION sql_mode = '', autocommit = 1")
      }
      guard let (database, tables) = connection else {
        return changes.step == 0 ? ShopReport(isOff: true) : ShopReport(problem: "mesh-logs has restarted")
      }
      if changes.step > 0, changes.shops.isEmpty {
        try verify(database, tables)
      } else {
        for kind in Shop.Kind.allCases { try write(kind, changes, database, kind.tables(of: tables)) }
      }
      return ShopReport()
    } catch {
      connection.take()?.database.close()
      return ShopReport(problem: error.description)
    }
  }

  private func verify(_ database: any DatabaseConnection, _ tables: ShopTables) throws(DatabaseFailure) {
    let counts = [tables.vendings, tables.buyingStores].map { "(SELECT COUNT(*) FROM \(Quoting.sqlName($0)))" }
    guard try database.integer("SELECT " + counts.joined(separator: " + ")) == stored.count else {
      throw DatabaseFailure("another program has changed the shop tables")
    }
  }

  /// A shop's own row stays while it changes, because MyISAM shows readers every statement's result.
  private func write(
    _ kind: Shop.Kind, _ changes: ShopChanges, _ database: any DatabaseConnection,
    _ tables: (shops: String, items: String)
  ) throws(DatabaseFailure) {
    func delete(_ keys: [Shop.Key], from table: String, by column: String) throws(DatabaseFailure) {
      guard changes.step == 0 || !keys.isEmpty else { return }
      let condition = " WHERE \(column) IN " + SQL.tuples([keys.map { "\($0.character)" }])
      try database.execute("DELETE FROM \(Quoting.sqlName(table))" + (changes.step == 0 ? "" : condition))
    }
    let changed = changes.shops.filter { $0.key.kind == kind }
    // A malformed shop counts as closed.
    let open = changed.compactMapValues { try? Shop($0) }
    try delete(changed.keys.filter { open[$0] == nil }, from: tables.shops, by: "id")
    try delete(Array(changed.keys), from: tables.items, by: kind.link)
    try insert(open.map { ($1.items, $1.codePage, [kind.link: $0.character]) }, into: tables.items, database)
    try insert(
      open.map { ($1.head, $1.codePage, ["id": $0.character, "char_id": $0.character, "account_id": $0.account]) },
      into: tables.shops, database)
    stored.subtract(changed.keys)
    stored.formUnion(open.keys)
  }

  /// Only the table's own column names reach the statement, and `fixed` overrules what a host has sent.
  private func insert(
    _ parts: [(rows: Shop.Rows, codePage: CodePage, fixed: [String: UInt32])], into table: String,
    _ database: any DatabaseConnection
  ) throws(DatabaseFailure) {
    guard !parts.isEmpty else { return }
    let names = try database.columns(of: table).map(\.name)
    let literals = parts.flatMap { rows, codePage, fixed in
      rows.cells.map { row in
        names.map { name -> String in
          if let number = fixed[name] { return "\(number)" }
          return rows.columns.firstIndex(of: name).flatMap { row[$0] }.map { SQL.text($0, in: codePage) } ?? "DEFAULT"
        }
      }
    }
    let updates = names.map(Quoting.sqlName).map { "\($0) = VALUES(\($0))" }.joined(separator: ", ")
    for start in stride(from: 0, to: literals.count, by: ShopSink.rowsPerStatement) {
      let values = SQL.tuples(Array(literals[start...].prefix(ShopSink.rowsPerStatement)))
      try database.execute(
        "INSERT IGNORE INTO \(Quoting.sqlName(table)) (\(SQL.names(names))) VALUES \(values) ON DUPLICATE KEY UPDATE \(updates)"
      )
    }
  }
}
