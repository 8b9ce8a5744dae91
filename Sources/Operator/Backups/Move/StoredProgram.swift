import Control
import HomeHost
import RathenaTree

/// A view, routine, trigger or event. All methods block.
struct StoredProgram: Hashable {
  /// A definition names a column, table, view or function that does not exist.
  static let missingObjectCodes: Set<UInt16> = [1_054, 1_146, 1_305, 1_356, 1_630]

  /// As in SQL, such as `VIEW`.
  let kind: String
  let name: ObjectName
  let definer: AccountName
  /// Of a trigger.
  let table: String
  /// A view whose tables or columns are gone. No server would create it.
  let isBroken: Bool
  /// Why the definition cannot be read.
  let defect: MoveSession.Refusal?
  /// In the character set in which it was written. Empty if it cannot be read.
  private(set) var definition: [UInt8] = []
  /// The session's settings when it was created.
  private(set) var settings: [String] = []
  /// The database's at that time. Parameters and variables without a character set have taken it.
  private var databaseCollation: String?

  var isEvent: Bool { kind == "EVENT" }
  var isRoutine: Bool { kind != "VIEW" && !writesByItself }
  var isEscrow: Bool { kind == "TRIGGER" && GameTables.triggers.contains(name.name) }
  var description: String { "the \(kind.lowercased()) \(name)" }
  /// Packages exist only in Oracle mode.
  var removalSettings: String { "SET NAMES utf8mb4, sql_mode = '\(kind.hasPrefix("PACKAGE") ? "ORACLE" : "")'" }
  var removal: String { "DROP \(kind) IF EXISTS \(name.sql)" }
  private var identity: String { "\(kind) \(name.sql)" }

  /// In an order in which all but the views can be created.
  ///
  /// - Parameter unlisted: is told of each kind that the server refuses to list. Without it, that is an error.
  static func all(
    in schemas: [String], on session: MoveSession, unlisted: ((String, MoveSession.Refusal) -> Void)? = nil
  ) throws(Fault) -> [StoredProgram] {
    var programs: [StoredProgram] = []
    for schema in schemas {
      let (catalog, name) = ("information_schema", ObjectName.literal(schema))
      // A view's definition omits the current database.
      try session.run("USE \(Quoting.sqlName(schema))")
      let queries: KeyValuePairs<String, String> = [
        "routines": """
        SELECT routine_type, routine_name, definer, '' FROM \(catalog).routines WHERE routine_schema = \(name) ORDER BY 1
        """,
        "views": "SELECT 'VIEW', table_name, definer, '' FROM \(catalog).views WHERE table_schema = \(name)",
        "triggers": """
        SELECT 'TRIGGER', trigger_name, definer, event_object_table FROM \(catalog).triggers
        WHERE event_object_schema = \(name) AND trigger_name NOT RLIKE '^\(ObjectName.ownPrefix)' ORDER BY action_order
        """,
        "events": "SELECT 'EVENT', event_name, definer, '' FROM \(catalog).events WHERE event_schema = \(name)",
      ]
      for (kind, query) in queries {
        // The catalog hides events from an account that may not read them.
        if let unlisted, let refusal = try session.refusal(of: kind == "events" ? "SHOW EVENTS" : query) {
          unlisted(kind, refusal)
          continue
        }
        for row in try session.rows(query) { programs.append(try StoredProgram(row, in: schema, on: session)) }
      }
    }
    return programs.filter { !$0.isEvent } + programs.filter(\.isEvent)
  }

  private init(_ row: [String], in schema: String, on session: MoveSession) throws(Fault) {
    (kind, name, definer, table) = (row[0], ObjectName(schema, row[1]), AccountName(row[2]), row[3])
    var cells: [[UInt8]] = []
    defect = try session.refusal(of: "SHOW CREATE \(kind) \(name.sql)") { cells.append($0.map(Array.init) ?? []) }
    isBroken = kind == "VIEW" ? try session.rows("SHOW WARNINGS").contains { $0[1] == "1356" } : false
    guard !cells.isEmpty else { return }
    let leading = kind == "VIEW" ? [] : isEvent ? ["sql_mode", "time_zone"] : ["sql_mode"]
    var values = Array(cells.dropFirst())
    definition = values.remove(at: leading.count)
    settings = zip(leading + ["character_set_client", "collation_connection"], values).map { "\($0) = '\($1.text)'" }
    if kind != "VIEW" { databaseCollation = values[settings.count].text }
  }

  var obstacle: Fault? {
    guard definition.isEmpty else { return nil }
    var fault: Fault = .blocked(
      "\(description) of \(definer) cannot be read",
      defect?.isDenial == false ? "Drop it, or create it again." : DatabaseAdministrator.advice)
    fault.evidence = defect.map { [$0.message] } ?? []
    return fault
  }

  /// The statements to run before and after the creation, in a database that now has this collation.
  func collationChange(from present: String) -> (before: [String], after: [String]) {
    guard let databaseCollation, databaseCollation != present else { return ([], []) }
    let start: String = "ALTER DATABASE COLLATE "
    return ([start + Quoting.sqlName(databaseCollation)], [start + Quoting.sqlName(present)])
  }

  /// Triggers and events would change the rows that are copied.
  var writesByItself: Bool { kind == "TRIGGER" || isEvent }

  func drop(on session: MoveSession) throws(Fault) {
    try session.run(removalSettings)
    try session.run(removal)
    try session.reset()
  }

  /// Drops the triggers and events, and the views whose names are needed for tables.
  static func makeWay(for tables: [MovedTable], in schemas: [String], on session: MoveSession) throws(Fault) {
    let names = Set(tables.map(\.name))
    for old in try all(in: schemas, on: session)
    where old.writesByItself || old.kind == "VIEW" && names.contains(old.name) {
      try old.drop(on: session)
    }
  }

  /// Makes these the programs of the databases. Broken views are neither created nor dropped.
  ///
  /// - Parameter definer: gives the definer on this server; `nil` for the session's account.
  static func install(
    _ programs: [StoredProgram], in schemas: [String], on session: MoveSession,
    definer: (AccountName) -> AccountName? = { $0 }
  ) throws(Fault) {
    let (present, wanted) = (Set(try all(in: schemas, on: session)), Set(programs.map(\.identity)))
    for old in present where !old.isBroken && !wanted.contains(old.identity) { try old.drop(on: session) }
    var waiting = programs.filter { !$0.isBroken && !$0.isEscrow && !present.contains($0) }
    var isStuck = false
    while !waiting.isEmpty {
      var later: [StoredProgram] = []
      for program in waiting {
        // A view may need a column, view or function that comes later.
        let codes: Set<UInt16> = program.kind == "VIEW" && !isStuck ? missingObjectCodes : []
        if try !program.create(as: definer(program.definer), on: session, tolerating: codes) { later.append(program) }
      }
      (isStuck, waiting) = (later.count == waiting.count, later)
    }
  }

  /// Unlike dropping, replacing keeps the rights on a routine.
  private func create(as new: AccountName?, on session: MoveSession, tolerating codes: Set<UInt16>) throws(Fault)
    -> Bool
  {
    if let obstacle { throw obstacle }
    var statement = writesByItself ? definition : definition.replacingFirst("CREATE", with: "CREATE OR REPLACE")
    for old in [definer.sql, definer.sql.replacing("`", with: "\"")] where new != definer {
      statement = statement.replacingFirst("DEFINER=\(old)", with: "DEFINER=\(new?.sql ?? "CURRENT_USER")")
    }
    try session.run("USE \(Quoting.sqlName(name.schema))")
    let change = collationChange(from: try session.value("SELECT @@collation_database"))
    for step in change.before + ["SET " + settings.joined(separator: ", ")] { try session.run(step) }
    let isCreated = try session.run(statement, tolerating: codes)
    try session.reset()
    for step in change.after { try session.run(step) }
    return isCreated
  }
}
