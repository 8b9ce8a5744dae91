import Control

/// Makes the operator's server refuse every account's writes to the moved tables. All methods block.
///
/// Each write takes a shared lock on the row `closed` of an InnoDB table, so an update of that row waits for all writes
/// in flight. A refused transaction keeps its lock, so `lift` changes another row, which is read without one.
/// Aria would break `SAVEPOINT`, and MyISAM is not crash-safe. Triggers do not stop DDL, `TRUNCATE` or `NEXTVAL`.
struct WriteFence {
  /// A session that sets this variable may write.
  static let pass: String = "@mesh_move_pass"
  /// The port follows.
  static let refusal: String = "this database has moved to port "
  private static let prefix: String = ObjectName.ownPrefix + "fence"

  private let state: ObjectName
  private let session: MoveSession

  init(in schema: String, on session: MoveSession) {
    (state, self.session) = (ObjectName(schema, WriteFence.prefix), session)
  }

  /// Adds the triggers that the tables of these databases lack.
  func cover(_ schemas: [String], except skipped: [ObjectName] = []) throws(Fault) {
    try session.run(
      """
      CREATE TABLE IF NOT EXISTS \(state.sql) (step CHAR(6) PRIMARY KEY, times INT NOT NULL, port INT) ENGINE = InnoDB
      SELECT 'closed' step, 0 times, 0 port UNION SELECT 'lifted', 0, 0
      """)
    let known = Dictionary(grouping: try MoveTrigger.all(using: [state.schema], on: session), by: \.table)
    for table in try MovedTable.names(in: schemas, withSequences: false, on: session) where !skipped.contains(table) {
      try addTriggers(to: table, besides: known[table] ?? [])
    }
  }

  /// Copies a table, which appears whole and fenced. An update of a row that is still missing would fire no trigger.
  func load(_ table: MovedTable, engine: String, from source: MoveSession) throws(Fault) {
    let hidden = ObjectName(table.name.schema, ObjectName.ownPrefix + "loading")
    try table.create(on: session, engine: engine, as: hidden)
    try RowCopy(table, from: source, to: session, as: hidden).copyAll()
    if !table.isSequence { try addTriggers(to: hidden, besides: []) }
    try session.runPatiently("DROP VIEW IF EXISTS \(table.name.sql)")
    try session.runPatiently("RENAME TABLE \(hidden.sql) TO \(table.name.sql)")
  }

  func close(naming port: UInt16) throws(Fault) {
    guard try closing() == nil else { return }
    // The statement of a process that is killed while it waits must not take effect later.
    try session.run("SET autocommit = 0")
    try session.runPatiently(
      "UPDATE \(state.sql) SET times = times + 1, port = \(port) WHERE step = 'closed'", attempts: 2)
    try session.run("SET autocommit = 1")
    // InnoDB flushes its log before it deletes a file, whatever `innodb_flush_log_at_trx_commit` says.
    let scratch = ObjectName(state.schema, ObjectName.ownPrefix + "flush")
    try session.run("CREATE OR REPLACE TABLE \(scratch.sql) (id INT PRIMARY KEY) ENGINE = InnoDB")
    try session.run("DROP TABLE \(scratch.sql)")
  }

  func lift() throws(Fault) {
    guard let times = try closing() else { return }
    try session.runPatiently("UPDATE \(state.sql) SET times = \(times) WHERE step = 'lifted'")
  }

  /// The number of the closing that is in force.
  func closing() throws(Fault) -> Int? {
    // The plan sees to it that a database which its account cannot read has no such table.
    let times = try session.cells("SELECT times FROM \(state.sql) ORDER BY step", tolerating: [1_142, 1_146])
    return times.first == times.last ? nil : Int(times[0].text)
  }

  /// `nil` while the fence is open.
  func namedPort() throws(Fault) -> UInt16? {
    guard try closing() != nil else { return nil }
    return UInt16(try session.value("SELECT port FROM \(state.sql) WHERE step = 'closed'"))
  }

  private func addTriggers(to table: ObjectName, besides known: [MoveTrigger]) throws(Fault) {
    // Without its table the fence is open, as for a dump that is loaded elsewhere.
    let body = """
      DECLARE closings, liftings INT DEFAULT 0;
      DECLARE message VARCHAR(64);
      DECLARE EXIT HANDLER FOR 1146 BEGIN END;
      IF \(WriteFence.pass) IS NULL THEN
        SELECT times, CONCAT('\(WriteFence.refusal)', port) INTO closings, message
          FROM \(state.sql) WHERE step = 'closed' LOCK IN SHARE MODE;
        IF closings > 0 THEN SELECT times INTO liftings FROM \(state.sql) WHERE step = 'lifted'; END IF;
        IF closings > liftings THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = message; END IF;
      END IF;
      """
    var statements: [String] = []
    for event in MoveTrigger.events {
      let stem = "\(WriteFence.prefix)_\(event.lowercased())_"
      guard !known.contains(where: { $0.name.name.hasPrefix(stem) }) else { continue }
      // A renamed table keeps its triggers, so their names cannot follow from the table's.
      let name = ObjectName(table.schema, stem + String(UInt64.random(in: 0 ... .max), radix: 16))
      statements.append(MoveTrigger(name: name, table: table).creation("BEFORE \(event)", body: body))
    }
    try MoveTrigger.change(table, with: statements, on: session)
  }
}
