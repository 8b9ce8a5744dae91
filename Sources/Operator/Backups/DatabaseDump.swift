package import Control
import Database
import KeyStore
import RathenaTree

/// Copies one of the game's databases. A broken object is left out, and named. All methods block.
///
/// The game's tables are read at one moment: in a transaction if all are InnoDB, and otherwise under a lock. Log tables
/// are large and independent of the game, so they follow without either.
package final class DatabaseDump {
  /// Saves wait meanwhile, and the node gives its cut up after this time.
  private static let lockSeconds: Int = 8

  /// Sentences about objects that are broken, but whole in the backup.
  package private(set) var warnings: [String] = []
  private var contents: DumpContents = DumpContents()
  private var entry: BackupManifest.Database
  private let draft: BackupDraft
  private let logTables: Set<String>
  /// Of this database's files.
  private let stem: String
  private let administrator: DatabaseAdministrator
  /// From `prepare` until the game's tables are read.
  private var session: MoveSession?
  private var gameTables: [MovedTable] = []
  private var logs: [MovedTable] = []
  /// The file of the game's tables, once they are in it.
  private var file: DumpFile?

  init(
    _ entry: BackupManifest.Database, number: Int, logTables: Set<String>, as administrator: DatabaseAdministrator,
    into draft: BackupDraft
  ) {
    (self.entry, self.logTables, self.administrator) = (entry, logTables, administrator)
    (self.draft, stem) = (draft, "database-\(number)")
  }

  /// Known after `prepare`.
  package var locksTables: Bool { gameTables.contains { DumpFile.holdsRows(of: $0) && $0.engine != "InnoDB" } }
  package var bytes: UInt64 { gameTables.reduce(0) { $0 + $1.bytes } }

  /// Each completes the sentence "the backup lacks …".
  package var omissions: [String] { contents.omissions }

  /// Does what needs no lock, and forgets an earlier attempt.
  package func prepare() throws(Fault) {
    try translating { () throws(Fault) in
      cancel()
      let session: MoveSession = try connect()
      let tables: [MovedTable] = try MovedTable.all(in: [entry.name], on: session)
      for table in tables { noteOmissions(of: table) }
      let readable: [MovedTable] = tables.filter { $0.defect == nil }
      gameTables = readable.filter { !logTables.contains($0.name.name) }
      logs = readable.filter { logTables.contains($0.name.name) }
      self.session = session
    }
  }

  /// Later writes stay out of the copy.
  package func start() throws(Fault) {
    if session == nil { try prepare() }
    guard let session else { preconditionFailure("`prepare` has connected") }
    try translating { () throws(Fault) in
      try session.limitLockWaits(to: DatabaseDump.lockSeconds)
      guard locksTables else {
        try session.run("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        try session.run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        return
      }
      let locks: [String] = gameTables.filter(DumpFile.holdsRows).map { $0.name.sql + " READ LOCAL" }
      guard let refusal = try session.refusal(of: "LOCK TABLES " + locks.joined(separator: ", ")) else { return }
      let reason: String = "cannot lock the tables of \(entry.name.printable()) with \(administrator)"
      throw Fault(
        .backupFailed, ["reason": reason], evidence: [refusal.message],
        notes: refusal.isDenial ? [DatabaseAdministrator.advice] : [])
    }
  }

  package func cancel() { (session, file, contents) = (nil, nil, DumpContents()) }

  /// After `start`. The locks have ended when this returns, and a second call does nothing.
  package func awaitGameTables() throws(Fault) {
    guard let session else { return }
    defer { self.session = nil }
    try translating { () throws(Fault) in
      let (file, name) = (try DumpFile("\(draft.folder)/\(stem).sql"), Quoting.sqlName(entry.name))
      try file.write(session.cells("SHOW CREATE DATABASE IF NOT EXISTS \(name)")[1])
      try file.write("USE \(name)")
      try add(gameTables.filter(DumpFile.holdsRows), withRows: true, from: session, to: file)
      try session.run(locksTables ? "UNLOCK TABLES" : "COMMIT")
      try add(gameTables.filter { !DumpFile.holdsRows(of: $0) }, withRows: false, from: session, to: file)
      self.file = file
    }
  }

  /// Copies the stored programs and the log tables, and adds the database to the draft.
  package func finish(withLogRows hasLogRows: Bool) throws(Fault) {
    guard let file else { preconditionFailure("the game's tables come first") }
    var names: [String] = [stem + ".sql"]
    try translating { () throws(Fault) in
      let session: MoveSession = try connect()
      let programs: [StoredProgram] = try readablePrograms(on: session)
      let logNames: [String] = logs.map(\.name.name)
      try file.add(programs.filter { !logNames.contains($0.table) }, from: session)
      try noteInexactDocuments(in: gameTables + (hasLogRows ? logs : []), on: session)
      guard !logs.isEmpty else { return }
      names.append(stem + "-logs.sql")
      let logFile = try DumpFile("\(draft.folder)/\(names[1])")
      try add(logs, withRows: hasLogRows, from: session, to: logFile)
      try logFile.add(programs.filter { logNames.contains($0.table) }, from: session)
    }
    self.file = nil
    for name in names {
      try Tool.start(["nice", "gzip", "-1", name], in: draft.folder, log: "\(draft.scratch)/\(stem).log")
        .finish(within: Tool.timeLimit)
      try draft.record(name + ".gz")
      entry.files.append(name + ".gz")
    }
    try PrivateFile.replace("\(draft.folder)/\(stem).json", with: JSONLine.encode(contents, pretty: true))
    try draft.record(stem + ".json")
    entry.contents = stem + ".json"
    draft.manifest.databases.append(entry)
  }

  private func connect() throws(Fault) -> MoveSession {
    let session = try MoveSession { () throws(DatabaseFailure) in try administrator.connect() }
    try session.run("USE \(Quoting.sqlName(entry.name))")
    return session
  }

  private func add(_ tables: [MovedTable], withRows: Bool, from session: MoveSession, to file: DumpFile) throws(Fault) {
    for table in tables {
      guard let refusal = try file.add(table, withRows: withRows, from: session, to: &contents) else { continue }
      omit("rows of the table \(table.name)", refusal)
    }
  }

  private func readablePrograms(on session: MoveSession) throws(Fault) -> [StoredProgram] {
    let all: [StoredProgram] = try StoredProgram.all(in: [entry.name], on: session) { [self] kind, refusal in
      omit("any \(kind) of \(entry.name)", refusal)
    }
    for program in all where program.definition.isEmpty { omit(program.description, program.defect) }
    let readable: [StoredProgram] = all.filter { !$0.definition.isEmpty }
    warnings = readable.filter(\.isBroken).map {
      "\($0.description.printable()) is broken: it names a table, column or function that is gone or forbidden to it"
    }
    return readable
  }

  private func noteOmissions(of table: MovedTable) {
    if let defect = table.defect { return omit("the table \(table.name)", defect) }
    if table.hasHistory, table.period.isEmpty {
      contents.omissions.append("the history of the table \(table.name), which no server could load".printable())
    }
    for column in table.doubtfulColumns { omit("the exact members or default of \(table.name).\(column)", nil) }
  }

  /// MySQL's documents can hold dates, bytes and long decimals, which their text cannot.
  private func noteInexactDocuments(in tables: [MovedTable], on session: MoveSession) throws(Fault) {
    for table in tables where DumpFile.holdsRows(of: table) {
      for column in table.columns where column.isJSON {
        var isInexact: Bool = false
        let test: String = "\(column.sql) <> \(RowFormat.reread(json: column.sql))"
        _ = try session.refusal(of: "SELECT 1 FROM \(table.name.sql) WHERE \(test) LIMIT 1") { _ in isInexact = true }
        guard isInexact else { continue }
        warnings.append(
          "\(table.name).\(column.name) has values that JSON lacks, such as dates, which return as their text"
            .printable())
      }
    }
  }

  /// - Parameter refusal: `nil` if the server hides the object without an error.
  private func omit(_ object: String, _ refusal: MoveSession.Refusal?) {
    let cause: String =
      if let refusal, !refusal.isDenial {
        " (\(refusal.message))"
      } else {
        ", which \(administrator) may not read (use sudo, or --client-options FILE)"
      }
    contents.omissions.append(object.printable() + cause)
  }

  /// The session reports its failures as those of a move.
  private func translating(_ body: () throws(Fault) -> Void) throws(Fault) {
    do throws(Fault) {
      try body()
    } catch {
      guard error.code == ErrorCode.failoverBlocked.rawValue else { throw error }
      throw Fault(
        .backupFailed, ["reason": "cannot read the database \(entry.name.printable())"],
        evidence: error.evidence.reversed(), notes: error.notes)
    }
  }
}
