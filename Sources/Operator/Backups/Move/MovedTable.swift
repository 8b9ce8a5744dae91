import Control
import Hashing
import RathenaTree

/// What a move or a backup must know of a table or a sequence.
struct MovedTable {
  /// The others keep their rows in other tables or servers.
  private static let engines: Set<String> = ["InnoDB", "MyISAM", "Aria", "MEMORY", "CSV", "ARCHIVE"]
  private static let innoDBColumnLimit: Int = 1_017
  private static let columnsEnd: String = "\n) ENGINE="

  let name: ObjectName
  let engine: String
  let bytes: UInt64
  /// The next `AUTO_INCREMENT` value, or empty.
  let counter: String
  let isSequence: Bool
  let hasHistory: Bool
  /// The server's reason if the table cannot be read.
  let defect: MoveSession.Refusal?
  /// The columns that say when a row was current. Empty unless a server of this version can insert past rows.
  private(set) var period: [TableColumn] = []
  /// Columns whose members or default may have lost characters or digits.
  private(set) var doubtfulColumns: [String] = []
  /// Those that can be written, without the `period`.
  private(set) var columns: [TableColumn] = []
  /// From the primary key, or from another index.
  private(set) var locator: Locator?
  /// Why the table cannot be replicated.
  private(set) var obstacle: Fault?
  /// Triggers see each change of a row.
  private(set) var isTraceable: Bool
  /// Changes when the table is altered, renamed or created again.
  let fingerprint: String
  /// The end of the definition, behind the columns and keys.
  private let options: [UInt8]
  /// The rest, as the server shows it, and with its exact values.
  private let shownStart: [UInt8]
  private var exactStart: [UInt8]

  var definition: [UInt8] { exactStart + options }

  /// Sequences come first, because tables may name them.
  static func all(in schemas: [String], on session: MoveSession) throws(Fault) -> [MovedTable] {
    var tables: [MovedTable] = []
    for schema in schemas {
      func read(_ columns: String, _ view: String, _ rest: String, key: String = "table_schema") throws(Fault)
        -> [String: [[String]]]
      {
        let query = """
          SELECT \(columns), table_name FROM information_schema.\(view) WHERE \(key) = \(ObjectName.literal(schema))
          AND table_name NOT RLIKE '^\(ObjectName.ownPrefix)' \(rest)
          """
        return Dictionary(grouping: try session.rows(query)) { $0[$0.count - 1] }
      }
      let found = try read(
        "engine, data_length + index_length, auto_increment, table_type, create_time, create_options", "tables",
        "AND table_type <> 'VIEW'")
      let columns = try read(
        """
        column_name, data_type, CONCAT_WS(' COLLATE ', column_type, collation_name), character_set_name,
        character_octet_length, generation_expression, extra, is_nullable
        """, "columns", "ORDER BY ordinal_position")
      let indexes = try read(
        "column_name, index_type = 'BTREE' AND sub_part IS NULL, seq_in_index, index_name, non_unique", "statistics",
        "ORDER BY index_name <> 'PRIMARY', non_unique, index_name, seq_in_index")
      let cascades = try read(
        "1", "referential_constraints", "AND CONCAT(update_rule, delete_rule) RLIKE 'CASCADE|SET'",
        key: "constraint_schema")
      for (name, rows) in found.sorted(by: { $0.key < $1.key }) {
        var table = try MovedTable(ObjectName(schema, name), rows[0], on: session)
        try table.add(columns[name] ?? [], indexes: indexes[name] ?? [], on: session)
        if cascades[name] != nil { table.isTraceable = false }
        tables.append(table)
      }
    }
    return tables.filter(\.isSequence) + tables.filter { !$0.isSequence }
  }

  /// The server answers this without its storage engines.
  static func names(in schemas: [String], withSequences: Bool = true, on session: MoveSession) throws(Fault)
    -> [ObjectName]
  {
    var names: [ObjectName] = []
    for schema in schemas {
      let query = """
        SELECT table_name FROM information_schema.tables WHERE table_schema = \(ObjectName.literal(schema))
        AND table_type NOT IN ('VIEW'\(withSequences ? "" : ", 'SEQUENCE'")) AND table_name NOT RLIKE '^\(ObjectName.ownPrefix)'
        """
      names += try session.values(query).sorted().map { ObjectName(schema, $0) }
    }
    return names
  }

  /// The names and counters alone, which are quicker to read.
  static func counters(in schemas: [String], on session: MoveSession) throws(Fault) -> [ObjectName: String] {
    var counters: [ObjectName: String] = [:]
    for schema in schemas {
      let query = """
        SELECT table_name, auto_increment FROM information_schema.tables WHERE table_type <> 'VIEW'
        AND table_schema = \(ObjectName.literal(schema)) AND table_name NOT RLIKE '^\(ObjectName.ownPrefix)'
        """
      for row in try session.rows(query) { counters[ObjectName(schema, row[0])] = row[1] }
    }
    return counters
  }

  private init(_ name: ObjectName, _ row: [String], on session: MoveSession) throws(Fault) {
    (self.name, engine, bytes, counter) = (name, row[0], UInt64(row[1]) ?? 0, row[2])
    (isSequence, hasHistory) = (row[3] == "SEQUENCE", row[3] == "SYSTEM VERSIONED")
    isTraceable = !isSequence && !hasHistory && !row[5].contains("partitioned")
    var cells: [[UInt8]] = []
    let refusal = try session.refusal(of: "SHOW CREATE TABLE \(name.sql)") { cells.append($0.map(Array.init) ?? []) }
    defect = refusal == nil ? try session.refusal(of: "SELECT * FROM \(name.sql) LIMIT 0") : refusal
    (shownStart, options) = MovedTable.parts(of: cells.dropFirst().first ?? [])
    exactStart = shownStart
    let steady = options.split(separator: UInt8(ascii: " ")).filter { !$0.starts(with: "AUTO_INCREMENT=".utf8) }
    let identity = Array((name.sql + row[4]).utf8) + shownStart + steady.joined()
    fingerprint = String(identity.withUnsafeBytes { Digest(of: $0).low }, radix: 16)
  }

  private static func parts(of definition: [UInt8]) -> (start: [UInt8], options: [UInt8]) {
    let end: Int = definition.firstRange(of: Array(columnsEnd.utf8))?.lowerBound ?? 0
    return (Array(definition[..<end]), Array(definition[end...]))
  }

  /// With the present `AUTO_INCREMENT` value. `nil` if the columns or keys have changed since this was read.
  func presentDefinition(on session: MoveSession) throws(Fault) -> [UInt8]? {
    let present = MovedTable.parts(of: try session.cells("SHOW CREATE TABLE \(name.sql)")[1])
    return present.start == shownStart ? exactStart + present.options : nil
  }

  private mutating func add(_ rows: [[String]], indexes: [[String]], on session: MoveSession) throws(Fault) {
    func found(_ expressions: String...) -> [TableColumn] {
      expressions.flatMap { expression in rows.filter { $0[5] == expression } }.map {
        TableColumn(
          name: $0[0], type: $0[1], declaration: $0[2], characterSet: $0[3], width: Int($0[4]) ?? 0,
          isNullable: $0[7] == "YES")
      }
    }
    columns = found("")
    if hasHistory, try session.refusal(of: "SELECT @@system_versioning_insert_history") == nil {
      period = found("ROW START", "ROW END")
      if period.isEmpty { period = ["row_start", "row_end"].map { TableColumn(name: $0, type: "timestamp") } }
      // The numbers of transactions mean nothing to another server.
      if period[0].type != "timestamp" { period = [] }
    }
    if defect == nil {
      let exact = try ExactDefinition(shownStart, of: name, columns: columns, on: session)
      (exactStart, doubtfulColumns) = (exact.bytes, exact.doubtful)
    }
    let starts = indexes.filter { $0[2] == "1" }
    for start in starts where locator == nil && !hasHistory {
      let parts = indexes.filter { $0[3] == start[3] }.map { part in
        columns.first { part[1] == "1" && $0.name == part[0] }
      }
      locator = Locator(index: parts, isUnique: start[4] == "0", among: columns)
    }
    let counted = rows.first { $0[6].contains("auto_increment") }?[0]
    if let defect {
      let cure: String = defect.isDenial ? DatabaseAdministrator.advice : "Drop it, or run:  REPAIR TABLE \(name.sql)"
      obstacle = .blocked("the table \(name) \(defect.isDenial ? "cannot be read" : "is damaged")", cure)
      obstacle?.evidence = [defect.message]
    } else if hasHistory, period.isEmpty {
      obstacle = .blocked(
        "the history of the table \(name) cannot be copied, which needs MariaDB 10.11 and a period of timestamps",
        "To delete that history, run:  ALTER TABLE \(name.sql) DROP SYSTEM VERSIONING")
    } else if let column = doubtfulColumns.first {
      obstacle = .blocked(
        "the definition of \(name).\(column) cannot be read exactly without the right CREATE TEMPORARY TABLES",
        DatabaseAdministrator.advice)
    } else if !MovedTable.engines.contains(engine) {
      obstacle = .blocked(
        "the table \(name) has the engine \(engine), which cannot be replicated",
        "Drop it, or run:  ALTER TABLE \(name.sql) ENGINE = InnoDB")
    } else if let counted, !starts.contains(where: { $0[0] == counted }) {
      obstacle = .blocked(
        "the table \(name) has AUTO_INCREMENT in a later column of its key, which InnoDB refuses",
        "To number its new rows across the whole table, run:  ALTER TABLE \(name.sql) ADD KEY (\(Quoting.sqlName(counted)))"
      )
    } else if rows.count > MovedTable.innoDBColumnLimit {
      obstacle = .blocked(
        "the table \(name) has more than InnoDB's \(MovedTable.innoDBColumnLimit) columns", "Split the table.")
    } else if options.text.contains(" DATA DIRECTORY") {
      obstacle = .blocked("the table \(name) has a folder of its own", "Create it again without DATA DIRECTORY.")
    }
  }

  /// Replaces the table on another server with an empty one.
  func create(on session: MoveSession, engine new: String, as other: ObjectName? = nil) throws(Fault) {
    if let obstacle { throw obstacle }
    var statement = exactStart.replacingFirst("CREATE", with: "CREATE OR REPLACE")
    if let other { statement = statement.replacingFirst(Quoting.sqlName(name.name), with: other.sql) }
    statement += options.replacingFirst(engine, with: new)
      .replacing(Array(" ENGINE = \(engine)".utf8), with: Array(" ENGINE = \(new)".utf8))
    try session.run("USE \(Quoting.sqlName(name.schema))")
    try session.run(statement)
  }
}
