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

  /// It waits for the transactions that have used the table, so none of their writes follows unseen.
  func create(_ moment: String, body: String, on session: MoveSession) throws(Fault) {
    try session.runPatiently("CREATE TRIGGER \(name.sql) \(moment) ON \(table.sql) FOR EACH ROW BEGIN\n\(body)\nEND")
  }
}
