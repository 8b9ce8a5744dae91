import Control
import RathenaTree
import SystemPackage

/// Writes SQL that the `mariadb` client can load, in the layout of `mariadb-dump`, which `DumpReader` knows. It blocks.
///
/// That program cannot be used itself. It rounds each `FLOAT`, changes either UUIDs or text in another encoding than its
/// column's, stops at a broken object, and cannot share its snapshot with the query for a checksum.
final class DumpFile {
  /// These keep their rows in other tables or servers.
  private static let borrowingEngines: Set<String> = [
    "MRG_MYISAM", "FEDERATED", "CONNECT", "SPIDER", "OQGRAPH", "SPHINX", "VP",
  ]
  /// What a present row has as its end, before and since MariaDB 11.5.
  private static let endsOfTime: String = "('2038-01-19 03:14:07.999999', '2106-02-07 06:28:15.999999')"

  private let path: String
  private let file: FileDescriptor

  init(_ path: String) throws(Fault) {
    self.path = path
    do { file = try .creating(path, .writeOnly, .truncate) } catch { throw .unwritable(path, error) }
    try write("SET NAMES utf8mb4, unique_checks = 0, \(MoveSession.exactSettings)")
  }

  deinit { try? file.close() }

  static func holdsRows(of table: MovedTable) -> Bool { !borrowingEngines.contains(table.engine.uppercased()) }

  func write(_ statement: String) throws(Fault) { try write(Array(statement.utf8)) }

  func write(_ statement: [UInt8]) throws(Fault) { try append(statement + ";\n".utf8) }

  /// Returns the server's reason if rows are missing. Those that could be read are in the file, and in the checksums.
  func add(_ table: MovedTable, withRows: Bool, from session: MoveSession, to contents: inout DumpContents)
    throws(Fault) -> MoveSession.Refusal?
  {
    let name: String = Quoting.sqlName(table.name.name)
    guard let definition = try table.presentDefinition(on: session) else {
      throw Fault(.backupFailed, ["reason": "the table \(table.name.description.printable()) was altered meanwhile"])
    }
    // A restore hides only what `CREATE TABLE` makes, and columns' defaults need a sequence under its name.
    if !table.isSequence { try write("DROP TABLE IF EXISTS \(name)") }
    try write(table.isSequence ? definition.replacingFirst("CREATE", with: "CREATE OR REPLACE") : definition)
    guard withRows, DumpFile.holdsRows(of: table) else { return nil }

    var sets: [(columns: [TableColumn], clause: String)] = [(table.columns + table.period.prefix(1), "")]
    if let end = table.period.last {
      sets.append((table.columns + table.period, " FOR SYSTEM_TIME ALL WHERE \(end.sql) NOT IN \(DumpFile.endsOfTime)"))
    }
    let sortsKeysLater: Bool = !table.isSequence && ["MyISAM", "Aria"].contains(table.engine)
    if sortsKeysLater { try write("/*!40000 ALTER TABLE \(name) DISABLE KEYS */") }
    var refusal: MoveSession.Refusal?
    for (columns, clause) in sets {
      let format = RowFormat(columns)
      let writer = InsertWriter(format, start: "INSERT INTO \(name)") { [self] statement throws(Fault) in
        try write(statement)
      }
      let query: String = format.query(from: table.name.sql + clause, isBuffered: false)
      refusal = try session.refusal(of: query, take: writer.add) ?? refusal
      try writer.flush()
      contents.tables.append(
        .init(name: table.name.name, clause: clause, expression: format.checksumExpression, checksum: writer.checksum))
    }
    if sortsKeysLater { try write("/*!40000 ALTER TABLE \(name) ENABLE KEYS */") }
    return refusal
  }

  /// - Parameter session: its present database is that of the programs.
  func add(_ programs: [StoredProgram], from session: MoveSession) throws(Fault) {
    let collation: String = try session.value("SELECT @@collation_database")
    let views: [StoredProgram] = programs.filter { $0.kind == "VIEW" }
    // With these, the views can name each other in any order.
    for view in views where !view.isBroken {
      let name: String = Quoting.sqlName(view.name.name)
      let columns: [String] = try session.values(
        """
        SELECT column_name FROM information_schema.columns WHERE table_schema = \(ObjectName.literal(view.name.schema))
        AND table_name = \(ObjectName.literal(view.name.name)) ORDER BY ordinal_position
        """
      ).map { "NULL AS " + Quoting.sqlName($0) }
      guard !columns.isEmpty else { continue }
      try write("/*!50001 CREATE OR REPLACE VIEW \(name) AS SELECT \(columns.joined(separator: ", ")) */")
    }
    for program in programs where program.kind != "VIEW" && !program.isEvent { try add(program, collation: collation) }
    try write("/*!50106 SET @save_time_zone = @@time_zone */")
    for event in programs where event.isEvent { try add(event, collation: collation) }
    try write("/*!50106 SET TIME_ZONE = @save_time_zone */")
    guard let schema = views.first?.name.schema else { return }
    try write("USE \(Quoting.sqlName(schema))")
    for view in views { try add(view, collation: collation) }
  }

  private func add(_ program: StoredProgram, collation: String) throws(Fault) {
    var delimiter: String = ";;"
    while program.definition.firstRange(of: Array(delimiter.utf8)) != nil { delimiter += "$;;" }
    let change = program.collationChange(from: collation)
    let removal: String = "DROP \(program.kind) IF EXISTS \(Quoting.sqlName(program.name.name))"
    let before: [String] =
      [program.removalSettings, removal] + change.before + program.settings.map { "/*!50003 SET \($0) */" }
    var text: [UInt8] = Array("DELIMITER \(delimiter)\n".utf8)
    text += before.flatMap { "\($0) \(delimiter)\n".utf8 }
    // The definition may end with a comment.
    text += program.definition + "\n\(delimiter)\n".utf8
    text += (["SET NAMES utf8mb4"] + change.after).flatMap { "\($0) \(delimiter)\n".utf8 }
    text += "DELIMITER ;\n".utf8
    guard program.isBroken else { return try append(text) }
    let lines = text.dropLast().split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    try append(lines.flatMap { Array(DumpReader.brokenMark.utf8) + $0 + [UInt8(ascii: "\n")] })
  }

  private func append(_ bytes: [UInt8]) throws(Fault) {
    do { try file.writeAll(bytes) } catch { throw .unwritable(path, error) }
  }
}
