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
    try lock(table, on: session)
    defer { _ = try? session.run("UNLOCK TABLES") }
    // Another program's wait for a lock may have killed the table's INSERT DELAYED thread, and left half-read triggers in
    // MariaDB's cache. A change would then damage their file. 1227: only an administrator may have them read again.
    // A failing CREATE TRIGGER would do that too, but then a trigger with a decimal number fails every write.
    try session.run("FLUSH LOCAL TABLES \(table.sql)", tolerating: [1_227])
    for statement in statements { try session.run(statement) }
  }

  /// A lock that waits kills the table's INSERT DELAYED thread, and one that is just starting then refuses its row.
  private static func lock(_ table: ObjectName, on session: MoveSession) throws(Fault) {
    let statement = "LOCK TABLES \(table.sql) WRITE"
    if try session.runInGap(statement, attempts: 100) { return }
    let (schema, name) = (ObjectName.literal(table.schema), ObjectName.literal(table.name))
    // With a trigger, each row starts a thread that ends at once. Otherwise the thread stays until it is killed.
    let startsThreads = try session.finds(
      """
      SELECT 1 FROM information_schema.tables, information_schema.triggers
      WHERE table_schema = \(schema) AND table_name = \(name) AND engine <> 'InnoDB'
      AND event_object_schema = \(schema) AND event_object_table = \(name)
      """)
    guard startsThreads else { return try session.runPatiently(statement) }
    guard try session.runInGap(statement, attempts: 20_000) else { throw MoveSession.locked }
  }

  func creation(_ moment: String, body: String) -> String {
    "CREATE TRIGGER \(name.sql) \(moment) ON \(table.sql) FOR EACH ROW BEGIN\n\(body)\nEND"
  }
}
