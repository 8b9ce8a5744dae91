import Database
package import RathenaTree

/// Makes the tables of a host's database like the operator's. Outside a private database it changes only the shards' shop
/// tables, because the others are not the mesh's own.
package struct TableSink {
  private let copied: CopiedTables
  private let database: MariaDBConnection
  private let isPrivate: Bool
  private var problems: [String] = []
  /// What is left to an administrator.
  private var statements: [String] = []

  package static func follow(_ wanted: TableReport, in databases: [CopiedTables], isPrivate: Bool) -> TableReport {
    TableReport(visiting: databases) { copied, database, existing, report in
      var sink = TableSink(copied: copied, database: database, isPrivate: isPrivate)
      // A private database gets a renamed table before the settings that name it.
      for table in wanted.tables where table.isLog == copied.isLog && (isPrivate || copied.names.contains(table.name)) {
        sink.follow(table, exists: existing.contains(table.name))
      }
      // A starting map-server may have made its tables meanwhile.
      let tables = (try? database.rows("SHOW TABLES").compactMap { $0[0] }) ?? existing
      for name in tables {
        if let template = copied.template(of: name), tables.contains(template) { sink.follow(template, with: name) }
      }
      if let problem = sink.problems.first { (report.problem, report.command) = (problem, sink.command) }
    }
  }

  private init(copied: CopiedTables, database: MariaDBConnection, isPrivate: Bool) {
    (self.copied, self.database, self.isPrivate) = (copied, database, isPrivate)
  }

  /// With as many statements as fit. The next report has the others.
  private var command: String {
    let commands = statements.indices.lazy.map {
      copied.command(running: statements[...$0].joined(separator: "; "), asRoot: !isPrivate)
    }
    return Array(commands.prefix { $0.utf8.count <= TableReport.commandLimit }).last ?? ""
  }

  private mutating func follow(_ table: TableReport.Table, exists: Bool) {
    let (name, wanted) = (Quoting.sqlName(table.name), TableDefinition(table.definition).using(copied.characterSet))
    // A log row that loses a column has another digest, and would be forwarded again.
    let keepsColumns = !isPrivate || table.isLog || table.name == copied.guildLog
    do throws(DatabaseFailure) {
      let old = exists ? try TableDefinition(of: name, in: database).using(copied.characterSet) : nil
      let change =
        old.map { wanted.change(of: name, from: $0, keepsColumns: keepsColumns) } ?? wanted.creation(of: name)
      try run(change.map { [$0] } ?? [], isAllowed: isPrivate)
      guard let rows = table.rows, try database.tuples(of: table.name) != rows else { return }
      let columns = try database.columns(of: table.name).map(\.name)
      let insertion = "INSERT INTO \(name) (\(SQL.names(columns))) VALUES \(rows)"
      try run(["DELETE FROM \(name)"] + (rows.isEmpty ? [] : [insertion]), isAllowed: isPrivate)
    } catch {
      problems.append("\(table.name): \(error)")
    }
  }

  private mutating func follow(_ template: String, with table: String) {
    do throws(DatabaseFailure) {
      let change = try definition(of: template).change(of: Quoting.sqlName(table), from: definition(of: table))
      try run(change.map { [$0] } ?? [], isAllowed: true)
    } catch {
      problems.append("\(table): \(error)")
    }
  }

  private func definition(of table: String) throws(DatabaseFailure) -> TableDefinition {
    let definition = try TableDefinition(of: Quoting.sqlName(table), in: database)
    return isPrivate ? definition.using(copied.characterSet) : definition
  }

  private mutating func run(_ changes: [String], isAllowed: Bool) throws(DatabaseFailure) {
    do throws(DatabaseFailure) {
      guard isAllowed || changes.isEmpty else { throw DatabaseFailure("the node does not manage this database") }
      for change in changes { try database.execute(change) }
    } catch {
      statements += changes
      throw error
    }
  }
}
