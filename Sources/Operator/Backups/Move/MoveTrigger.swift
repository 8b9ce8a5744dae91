import Control

/// A trigger of the fence or of a journal.
struct MoveTrigger: Hashable {
  static let events: [String] = ["INSERT", "UPDATE", "DELETE"]

  let name: ObjectName
  let table: ObjectName

  /// Those that use tables in these databases. Another game on the same server has its own.
  static func all(using schemas: [String], on session: MoveSession) throws(Fault) -> [MoveTrigger] {
    let uses = schemas.map { schema in
      let start = String(ObjectName(schema, ObjectName.ownPrefix).sql.dropLast())
      return "LOCATE(\(ObjectName.literal(start)), BINARY action_statement)"
    }
    let query = """
      SELECT trigger_schema, trigger_name, event_object_table FROM information_schema.triggers
      WHERE trigger_name RLIKE '^\(ObjectName.ownPrefix)' AND (\(uses.joined(separator: " OR ")))
      """
    return try session.rows(query).map { MoveTrigger(name: ObjectName($0[0], $0[1]), table: ObjectName($0[0], $0[2])) }
  }

  /// Runs statements that create or drop triggers of a table. It waits for the transactions that have used the table, so
  /// none of their writes follows unseen.
  static func change(_ table: ObjectName, with statements: [String], on session: MoveSession) throws(Fault) {
    guard !statements.isEmpty else { return }
    try session.runPatiently("LOCK TABLES \(table.sql) WRITE")
    defer { _ = try? session.run("UNLOCK TABLES") }
    // The wait kills the table's INSERT DELAYED thread, which may leave half-read triggers in MariaDB's cache. A change
    // would then damage their file. This statement always fails, and makes the server read them again.
    let probe = MoveTrigger(name: ObjectName(table.schema, ObjectName.ownPrefix + "probe"), table: table)
    try session.run(probe.creation("AFTER INSERT", body: "DO NEW.\(probe.name.name);"), tolerating: [1_054, 1_064])
    for statement in statements { try session.run(statement) }
  }

  func creation(_ moment: String, body: String) -> String {
    "CREATE TRIGGER \(name.sql) \(moment) ON \(table.sql) FOR EACH ROW BEGIN\n\(body)\nEND"
  }
}
