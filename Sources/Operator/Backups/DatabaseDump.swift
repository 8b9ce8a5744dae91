package import Control
import Database
import Glibc
import KeyStore
import RathenaTree
import SystemPackage

/// Copies one of the game's databases with `mariadb-dump`. All methods block.
///
/// The game's tables are read at one moment: in a transaction if all are InnoDB, and otherwise under a lock. Log tables
/// are large and independent of the game, so they follow without either.
package final class DatabaseDump {
  /// With `--verbose`, the program prints this once it has its locks or its transaction.
  private static let firstTableLine: [UInt8] = Array("Retrieving table structure".utf8)
  static let commonOptions: [String] = [
    // Names are often in another encoding than their column claims.
    "--default-character-set=binary", "--hex-blob", "--no-tablespaces", "--max-allowed-packet=1G",
  ]

  package let locksTables: Bool
  private var entry: BackupManifest.Database
  private let draft: BackupDraft
  private let program: String
  private let logTables: [String]
  /// Of this database's files.
  private let stem: String
  private let administrator: DatabaseAdministrator
  private var process: ClientProcess?

  init(
    _ entry: BackupManifest.Database, number: Int, logTables: [String], locksTables: Bool,
    as administrator: DatabaseAdministrator, into draft: BackupDraft
  ) throws(Fault) {
    guard let program = Tool.find(["mariadb-dump", "mysqldump"]) else {
      throw Fault(.backupFailed, ["reason": "mariadb-dump is missing; install the package mariadb-client"])
    }
    (self.entry, self.logTables, self.locksTables) = (entry, logTables, locksTables)
    (self.administrator, self.draft, self.program, stem) = (administrator, draft, program, "database-\(number)")
  }

  private var log: String { "\(draft.scratch)/\(stem).log" }

  /// Starts to copy the game's tables.
  package func start() throws(Fault) {
    let options =
      [locksTables ? "--lock-tables" : "--single-transaction", "--verbose", "--routines", "--events", "--databases"]
      + logTables.map { "--ignore-table=\(entry.name).\($0)" }
    process = try dump(options, to: stem + ".sql")
  }

  /// Whether later writes stay out of the copy.
  package func hasFixedItsView() throws(Fault) -> Bool {
    guard process?.hasEnded == true else {
      return try process?.messages().firstRange(of: DatabaseDump.firstTableLine) != nil
    }
    try awaitProcess()
    return true
  }

  package func cancel() { process = nil }

  /// The locks have ended when this returns.
  package func awaitGameTables() throws(Fault) { try awaitProcess() }

  /// Copies the log tables, and adds the database to the draft.
  package func finish(withLogRows hasLogRows: Bool) throws(Fault) {
    var names = [stem + ".sql"]
    if !logTables.isEmpty {
      names.append(stem + "-logs.sql")
      process = try dump(["--skip-lock-tables"] + (hasLogRows ? [] : ["--no-data"]), tables: logTables, to: names[1])
      try awaitProcess()
    }
    for name in names {
      try Tool.start(["nice", "gzip", "-1", name], in: draft.folder, log: log).finish(within: Tool.timeLimit)
      try draft.record(name + ".gz")
      entry.files.append(name + ".gz")
    }
    draft.manifest.databases.append(entry)
  }

  private func dump(_ options: [String], tables: [String] = [], to name: String) throws(Fault) -> ClientProcess {
    let path = "\(draft.folder)/\(name)"
    let output: FileDescriptor
    do { output = try .creating(path, .writeOnly, .truncate) } catch { throw .unwritable(path, error) }
    defer { try? output.close() }
    return try administrator.start(
      program, DatabaseDump.commonOptions + options + ["--", entry.name] + tables, stream: .output(output.rawValue))
  }

  private func awaitProcess() throws(Fault) {
    do throws(Fault) {
      try process?.finish()
    } catch {
      guard error.evidence.contains(where: { $0.contains(" privileges to ") || $0.contains(" denied ") }) else {
        throw error
      }
      let reason = "may not read all of the database \(entry.name.printable()) with \(administrator)"
      var fault = Fault(.programFailed, ["program": program, "reason": reason], evidence: error.evidence)
      (fault.help, fault.notes) = (nil, [DatabaseAdministrator.advice])
      throw fault
    }
  }

  /// A file keeps the password out of the list of processes.
  static func options(for login: GameDatabase.Login) -> [UInt8] {
    let server = login.server
    // rAthena accepts any certificate, and reaches `localhost` through the socket whatever the port is.
    let header = "[client]\nloose-skip-ssl-verify-server-cert\nport=\(server.port)\n"
    // MySQL's program would otherwise write replication positions, which another server refuses.
    let footer = "[mysqldump]\nloose-set-gtid-purged=OFF\n"
    let socket = server.host == "localhost" ? "protocol=socket\n" : ""
    return Array((header + socket).utf8) + option("host", server.host.utf8) + option("user", server.user.utf8)
      + option("password", login.password) + Array(footer.utf8)
  }

  static func option(_ key: String, _ value: some Sequence<UInt8>) -> [UInt8] {
    let escaped = value.flatMap { byte -> [UInt8] in
      if byte == UInt8(ascii: "\n") { return Array(#"\n"#.utf8) }
      return #"\""#.utf8.contains(byte) ? [UInt8(ascii: "\\"), byte] : [byte]
    }
    return Array("\(key)=\"".utf8) + escaped + Array("\"\n".utf8)
  }

  /// Fails for settings that the game does not use.
  static func account(of login: GameDatabase.Login) throws(DatabaseFailure) -> BackupManifest.Account {
    let connection = try login.connect()
    defer { connection.close() }
    let name = try connection.rows("SELECT CURRENT_USER()").first?[0] ?? ""
    let grants = try connection.rows("SHOW GRANTS FOR CURRENT_USER").compactMap { $0[0] }.map { grant in
      grant.firstRange(of: " IDENTIFIED ").map { String(grant[..<$0.lowerBound]) } ?? grant
    }
    return BackupManifest.Account(
      user: login.server.user, host: name.split(separator: "@").last.map(String.init) ?? "localhost",
      grants: grants.filter { $0.hasPrefix("GRANT ") && !$0.hasPrefix("GRANT PROXY ") && !$0.hasSuffix(" TO PUBLIC") })
  }
}
