import Database
package import RathenaTree

/// Reads the definitions of the operator's tables.
package enum TableSource {
  package static func report(of databases: [CopiedTables]) -> TableReport {
    TableReport(visiting: databases) { copied, database, existing, report in
      for name in copied.names where existing.contains(name) {
        do throws(DatabaseFailure) {
          let table = try TableReport.Table(
            name: name, isLog: copied.isLog, definition: TableDefinition.text(of: Quoting.sqlName(name), in: database),
            rows: name == copied.roulette ? database.tuples(of: name) : nil)
          guard report.tables.reduce(table.size, { $0 + $1.size }) <= TableReport.tablesLimit else {
            throw DatabaseFailure("the tables exceed \(TableReport.tablesLimit >> 10) KiB")
          }
          report.tables.append(table)
        } catch {
          report.problem = "\(name) cannot be read: \(error)"
        }
      }
    }
  }
}

extension TableReport {
  /// Calls `visit` for each database that answers, with the names of its tables.
  init(
    visiting databases: [CopiedTables], _ visit: (CopiedTables, MariaDBConnection, [String], inout TableReport) -> Void
  ) {
    self.init()
    for copied in databases {
      do throws(DatabaseFailure) {
        let database = try copied.connect()
        defer { database.close() }
        visit(copied, database, try database.rows("SHOW TABLES").compactMap { $0[0] }, &self)
      } catch {
        isIncomplete = true
      }
    }
  }
}

extension DatabaseConnection {
  /// All rows, as the values of an `INSERT`.
  func tuples(of table: String) throws(DatabaseFailure) -> String {
    let values = try columns(of: table).map { "QUOTE(\(Quoting.sqlName($0.name)))" }.joined(separator: ", ")
    let rows = try rows("SELECT \(values) FROM \(Quoting.sqlName(table))").map { $0.map { $0 ?? "NULL" } }
    return SQL.tuples(rows.sorted { $0.lexicographicallyPrecedes($1) })
  }
}
