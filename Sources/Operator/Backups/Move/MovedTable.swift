import Control
import Hashing
import RathenaTree

/// What a move must know of a table or a sequence.
struct MovedTable {
  struct Column {
    private static let numberTypes: Set<String> = ["tinyint", "smallint", "mediumint", "int", "bigint", "decimal"]
    private static let byteTypes: Set<String> = [
      "binary", "varbinary", "tinyblob", "blob", "mediumblob", "longblob", "geometry", "point", "linestring", "polygon",
      "multipoint", "multilinestring", "multipolygon", "geometrycollection",
    ]
    /// Their text can be ambiguous.
    private static let countedTypes: Set<String> = ["bit", "enum", "set"]
    /// Their values compare alike in every session.
    private static let locatingTypes: Set<String> = numberTypes.union([
      "char", "varchar", "binary", "varbinary", "date", "datetime", "uuid", "inet4", "inet6",
    ])

    let name: String
    let type: String
    /// The type with its length and collation.
    var declaration: String = ""
    var characterSet: String = ""
    /// In bytes; 0 unless it is a string.
    var width: Int = 0
    var isNullable: Bool = false

    var sql: String { Quoting.sqlName(name) }
    var canLocate: Bool { Column.locatingTypes.contains(type) }
    var isNumber: Bool { Column.numberTypes.contains(type) || Column.countedTypes.contains(type) }
    var hasBytes: Bool { !characterSet.isEmpty || Column.byteTypes.contains(type) }

    /// An expression on the table `t` that gives the value as an SQL literal.
    var literalExpression: String {
      let value = "t." + sql
      // The server prints only six digits of a `FLOAT`.
      var text = "QUOTE(CAST(\(type == "float" ? "CAST(\(value) AS DOUBLE)" : value) AS CHAR))"
      if isNumber {
        text = Column.countedTypes.contains(type) ? "CAST(\(value) AS UNSIGNED)" : value
      } else if hasBytes {
        // QUOTE would double the size of zero bytes, and a statement must fit into a packet.
        text = #"CONCAT("_binary'", REPLACE(REPLACE(BINARY \#(value), '\\', '\\\\'), "'", "''"), "'")"#
      }
      return isNullable ? "IF(\(value) IS NULL, 'NULL', \(text))" : text
    }
  }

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
  let definition: [UInt8]
  /// Those that can be written.
  private(set) var columns: [Column] = []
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
        table.add(columns[name] ?? [], indexes: indexes[name] ?? [])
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
    definition = engine.isEmpty ? [] : try session.cells("SHOW CREATE TABLE \(name.sql)")[1]
    options = Array(definition[(definition.firstRange(of: Array(MovedTable.columnsEnd.utf8))?.lowerBound ?? 0)...])
    let steady = options.split(separator: UInt8(ascii: " ")).filter { !$0.starts(with: "AUTO_INCREMENT=".utf8) }
    let identity = Array((name.sql + row[4]).utf8) + definition.dropLast(options.count) + steady.joined()
    fingerprint = String(identity.withUnsafeBytes { Digest(of: $0).low }, radix: 16)
  }

  private mutating func add(_ rows: [[String]], indexes: [[String]]) {
    columns = rows.filter { ["", "ROW START", "ROW END"].contains($0[5]) }.map {
      Column(
        name: $0[0], type: $0[1], declaration: $0[2], characterSet: $0[3], width: Int($0[4]) ?? 0,
        isNullable: $0[7] == "YES")
    }
    if hasHistory, !rows.contains(where: { $0[5] == "ROW START" }) {
      columns += ["row_start", "row_end"].map { Column(name: $0, type: "timestamp") }
    }
    let starts = indexes.filter { $0[2] == "1" }
    for start in starts where locator == nil && !hasHistory {
      let parts = indexes.filter { $0[3] == start[3] }.map { part in
        columns.first { part[1] == "1" && $0.name == part[0] }
      }
      locator = Locator(index: parts, isUnique: start[4] == "0", among: columns)
    }
    let counted = rows.first { $0[6].contains("auto_increment") }?[0]
    if engine.isEmpty {
      obstacle = .blocked("the table \(name) is damaged", "Drop it, or run:  REPAIR TABLE \(name.sql)")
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
    var statement = Array(definition.dropLast(options.count)).replacingFirst("CREATE", with: "CREATE OR REPLACE")
    if let other { statement = statement.replacingFirst(Quoting.sqlName(name.name), with: other.sql) }
    statement += options.replacingFirst(engine, with: new)
      .replacing(Array(" ENGINE = \(engine)".utf8), with: Array(" ENGINE = \(new)".utf8))
    try session.run("USE \(Quoting.sqlName(name.schema))")
    try session.run(statement)
  }
}
