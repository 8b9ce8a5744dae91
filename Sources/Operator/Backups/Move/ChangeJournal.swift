import Control

/// Records in the operator's server which rows change, in a table for each table. All methods block.
struct ChangeJournal {
  enum Change {
    case nothing
    /// Those that match a row of the list, and a condition on the table's columns.
    case rows(locator: Locator, list: ObjectName, filter: String)
    case allRows
    /// Also the definition may differ.
    case unknown
  }

  static let prefix: String = ObjectName.ownPrefix + "journal"
  /// A journal that is left behind stops growing after this time.
  private static let hours: Int = 24
  /// For each journal in memory. A table whose journal is full is copied whole.
  private static let byteLimit: Int = 64 << 20
  /// More than MariaDB needs for a value and its index entry, besides the bytes of a string.
  private static let valueOverhead: Int = 64

  /// Has the time at which recording ends. A restart of the server empties it.
  private let deadline: ObjectName
  private let session: MoveSession

  init(in schema: String, on session: MoveSession) {
    (deadline, self.session) = (ObjectName(schema, ChangeJournal.prefix), session)
  }

  private var recording: String { "SELECT 1 FROM \(deadline.sql) WHERE ends_at > UNIX_TIMESTAMP()" }

  func start(_ tables: [MovedTable]) throws(Fault) {
    try session.run(
      """
      CREATE TABLE \(deadline.sql) (ends_at BIGINT PRIMARY KEY) ENGINE = MEMORY MAX_ROWS = 1
      SELECT UNIX_TIMESTAMP() + \(ChangeJournal.hours * 3_600) ends_at
      """)
    // The triggers keep the limit, because the server's own would make the game's write fail.
    try session.run("SET max_heap_table_size = \(2 * ChangeJournal.byteLimit)")
    for table in tables where table.isTraceable { try start(table) }
  }

  /// A journal rolls back exactly if its table does. InnoDB's has no unique key, for which transactions would wait.
  private func start(_ table: MovedTable) throws(Fault) {
    let (list, isInMemory) = (list(of: table).sql, table.engine != "InnoDB")
    let columns = table.locator?.recorded.map { ($0.name, $0.column.declaration) } ?? [("k0", "INT")]
    let key = columns.map(\.0).joined(separator: ", ")
    let rest = isInMemory ? "UNIQUE USING BTREE (\(key))) ENGINE = MEMORY" : "KEY (\(key))) ENGINE = InnoDB"
    try session.run("CREATE TABLE \(list) (\(columns.map { "\($0) \($1) NULL, " }.joined())\(rest)")
    let hasRoom = isInMemory ? "(SELECT COUNT(*) FROM \(list)) < \(rowLimit(of: table))" : "TRUE"
    var statements: [String] = []
    for (event, rows) in zip(MoveTrigger.events, [["NEW"], ["OLD", "NEW"], ["OLD"]]) {
      let values = rows.map { row in table.locator?.recorded.map { "\(row).\($0.column.sql)" } ?? ["0"] }
      let keys = values.map { "(\($0.joined(separator: ", ")))" }
      // Writes must go on when the column has been renamed (1054) or the journal is missing (1146).
      let body = """
        DECLARE EXIT HANDLER FOR 1054, 1146 BEGIN END;
        IF EXISTS (\(recording)) AND \(hasRoom) THEN INSERT IGNORE INTO \(list) VALUES \(keys.joined(separator: ", "));
        END IF;
        """
      statements.append(trigger(of: table, event).creation("AFTER \(event)", body: body))
    }
    try MoveTrigger.change(table.name, with: statements, on: session)
  }

  func requireUnbroken() throws(Fault) {
    guard try session.cells(recording, tolerating: [1_146]).isEmpty else { return }
    throw .blocked(
      "your MariaDB server has restarted during the copy, or the copy is more than \(ChangeJournal.hours) hours old",
      "Repeat the command.")
  }

  /// One for each table, once the fence is closed.
  func changes(of tables: [MovedTable]) throws(Fault) -> [Change] {
    let triggers = Set(try MoveTrigger.all(using: [deadline.schema], on: session))
    return try tables.map { table throws(Fault) in
      MoveTrigger.events.allSatisfy { triggers.contains(trigger(of: table, $0)) } ? try change(of: table) : .unknown
    }
  }

  private func change(of table: MovedTable) throws(Fault) -> Change {
    let list = list(of: table)
    let count = Int(try session.value("SELECT COUNT(*) FROM \(list.sql)")) ?? 0
    if table.engine != "InnoDB", count >= rowLimit(of: table) { return .allRows }
    // TRUNCATE fires no trigger, but leaves no row that the journal lacks.
    let rows = "SELECT 1 FROM \(table.name.sql) t"
    guard count > 0 else { return try session.finds(rows) ? .nothing : .allRows }
    guard let locator = table.locator else { return .allRows }
    var filter = "TRUE"
    if let time = locator.time {
      filter = "\(time.sql) >= '\(try session.value("SELECT MIN(moment) FROM \(list.sql)"))'"
    }
    let isListed = "\(filter) AND EXISTS (SELECT 1 FROM \(list.sql) j WHERE \(locator.match))"
    return try session.finds("\(rows) WHERE NOT (\(isListed))")
      ? .rows(locator: locator, list: list, filter: filter) : .allRows
  }

  /// The index repeats the strings.
  private func rowLimit(of table: MovedTable) -> Int {
    let widths = table.locator?.recorded.map(\.column.width) ?? [0]
    return ChangeJournal.byteLimit / widths.reduce(0) { $0 + 2 * $1 + ChangeJournal.valueOverhead }
  }

  private func list(of table: MovedTable) -> ObjectName {
    ObjectName(deadline.schema, "\(ChangeJournal.prefix)_\(table.fingerprint)")
  }

  private func trigger(of table: MovedTable, _ event: String) -> MoveTrigger {
    MoveTrigger(name: ObjectName(table.name.schema, "\(list(of: table).name)_\(event.lowercased())"), table: table.name)
  }
}
