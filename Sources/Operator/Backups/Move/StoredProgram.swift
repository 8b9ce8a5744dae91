import Control
import HomeHost
import RathenaTree

/// A view, routine, trigger or event. All methods block.
struct StoredProgram: Hashable {
  /// The account lacks a right to read the definition.
  private static let deniedCodes: Set<UInt16> = [1_044, 1_142, 1_143, 1_227, 1_305, 1_345]

  /// As in SQL, such as `VIEW`.
  let kind: String
  let name: ObjectName
  let definer: AccountName
  /// A view whose tables or columns are gone. No server would create it.
  let isBroken: Bool
  /// In the character set in which it was written. Empty if it cannot be read.
  private(set) var definition: [UInt8] = []
  /// The session's settings when it was created.
  private var settings: [String] = []

  var isEvent: Bool { kind == "EVENT" }
  var isRoutine: Bool { kind != "VIEW" && !writesByItself }
  var isEscrow: Bool { kind == "TRIGGER" && GameTables.triggers.contains(name.name) }
  private var identity: String { "\(kind) \(name.sql)" }

  /// In an order in which all but the views can be created.
  static func all(in schemas: [String], on session: MoveSession) throws(Fault) -> [StoredProgram] {
    var programs: [StoredProgram] = []
    for schema in schemas {
      let (catalog, name) = ("information_schema", ObjectName.literal(schema))
      // A view's definition omits the current database.
      try session.run("USE \(Quoting.sqlName(schema))")
      for query in [
        "SELECT routine_type, routine_name, definer FROM \(catalog).routines WHERE routine_schema = \(name) ORDER BY 1",
        "SELECT 'VIEW', table_name, definer FROM \(catalog).views WHERE table_schema = \(name)",
        """
        SELECT 'TRIGGER', trigger_name, definer FROM \(catalog).triggers WHERE event_object_schema = \(name)
        AND trigger_name NOT RLIKE '^\(ObjectName.ownPrefix)' ORDER BY action_order
        """,
        "SELECT 'EVENT', event_name, definer FROM \(catalog).events WHERE event_schema = \(name)",
      ] {
        for row in try session.rows(query) { programs.append(try StoredProgram(row, in: schema, on: session)) }
      }
    }
    return programs.filter { !$0.isEvent } + programs.filter(\.isEvent)
  }

  private init(_ row: [String], in schema: String, on session: MoveSession) throws(Fault) {
    (kind, name, definer) = (row[0], ObjectName(schema, row[1]), AccountName(row[2]))
    let cells = try session.cells("SHOW CREATE \(kind) \(name.sql)", tolerating: StoredProgram.deniedCodes)
    isBroken = kind == "VIEW" ? try session.rows("SHOW WARNINGS").contains { $0[1] == "1356" } : false
    guard !cells.isEmpty else { return }
    let leading = kind == "VIEW" ? [] : isEvent ? ["sql_mode", "time_zone"] : ["sql_mode"]
    var values = Array(cells.dropFirst())
    definition = values.remove(at: leading.count)
    settings = zip(leading + ["character_set_client", "collation_connection"], values).map { "\($0) = '\($1.text)'" }
  }

  var obstacle: Fault? {
    guard definition.isEmpty else { return nil }
    return .blocked("the \(kind.lowercased()) \(name) of \(definer) cannot be read", DatabaseAdministrator.advice)
  }

  /// Triggers and events would change the rows that are copied.
  var writesByItself: Bool { kind == "TRIGGER" || isEvent }

  func drop(on session: MoveSession) throws(Fault) { try session.run("DROP \(kind) IF EXISTS \(name.sql)") }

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
        let codes: Set<UInt16> = program.kind == "VIEW" && !isStuck ? [1_054, 1_146, 1_305, 1_356, 1_630] : []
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
    try session.run("SET " + settings.joined(separator: ", "))
    let isCreated = try session.run(statement, tolerating: codes)
    try session.reset()
    return isCreated
  }
}
