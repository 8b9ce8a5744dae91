import Configuration
import Control
import Glibc
import Hashing
import KeyStore
import RathenaProtocol
import RathenaTree
import SystemPackage

/// The files of a host's private MariaDB server, and the commands that work on them. All methods block.
///
/// ```
/// data/database/    0700
///   data/           MariaDB's files and its socket
///   schema          exists once the tables are complete
///   dump            the hash of the dump that was loaded last
///   server.log
/// ```
struct DatabaseFolder {
  private static let commandTime: Duration = .seconds(600)
  /// Relative paths keep the socket's name short, and the folder's name out of MariaDB's shell script.
  private static let options: [String] =
    ["--no-defaults", "--innodb-buffer-pool-size=32M", "--innodb-log-file-size=8M", "--skip-name-resolve"]
    + (geteuid() == 0 ? ["--user=root"] : [])
  private static let client: [String] = [
    PrivateTables.clientProgram, "--no-defaults", "--socket=data/socket", "--batch", "--binary-mode",
    "--local-infile=0",
  ]

  let path: String
  let port: UInt16

  init(_ settings: Settings) {
    (path, port) = (settings.node.dataDirectory + "/database", UInt16(settings.supervisor.databasePort))
  }

  var hasSchema: Bool { PrivateFile.exists(path + "/schema") }
  private var log: String { path + "/server.log" }
  private var administrator: String { Account.current.name }

  /// Creates the system tables if they are missing.
  func create() throws(Fault) {
    try PrivateFile.makeFolder(path + "/tmp")
    guard !PrivateFile.exists(path + "/data") else { return }
    try run(["rm", "-rf", "new", "schema", "dump"])
    try run(
      [PrivateTables.installProgram] + DatabaseFolder.options + [
        "--datadir=./new", "--tmpdir=.", "--skip-test-db", "--auth-root-socket-user=\(administrator)",
      ])
    try run(["mv", "new", "data"])
  }

  /// Without a zone, the server has the node's.
  func startServer(in zone: GameTimeZone?) throws(Fault) -> Subprocess {
    rename(log, log + ".1")
    try create()
    // The signal stops the server in order even if the node is killed.
    let clock = try zone.map { zone throws(Fault) in ["env", try HomeFiles.variable(for: zone, in: path)] } ?? []
    let launcher: [String] = clock + ["setpriv", "--pdeathsig", "TERM", PrivateTables.serverProgram]
    let words =
      launcher + DatabaseFolder.options + [
        "--datadir=./data", "--tmpdir=../tmp", "--socket=./socket", "--pid-file=server.pid", "--bind-address=127.0.0.1",
        "--port=\(port)", "--local-infile=0", "--myisam-recover-options=FORCE", "--max-connections=500",
        // The operator's database may accept text that is too long or invalid, so this one must not drop such rows.
        "--sql-mode=NO_ENGINE_SUBSTITUTION",
      ]
    return try Subprocess(words, in: path, output: .log(log), isDetached: true)
  }

  var isAnswering: Bool {
    let words = DatabaseFolder.client + ["--user=\(administrator)", "--execute=DO 1"]
    return (try? Subprocess(words, in: path, output: .log("/dev/null")).finish(within: .seconds(10))) != nil
  }

  /// Loads what is missing. The map-servers' account comes last, so that none of them sees a partial database.
  func provision(_ tables: PrivateTables, _ text: PrivateText, password: String) throws(Fault) {
    let account = "'\(PrivateTables.user)'@'127.0.0.1'"
    if !hasSchema {
      try administer("DROP USER IF EXISTS \(account); CREATE OR REPLACE DATABASE \(PrivateTables.database);")
      try load(tables.schemaFiles)
      try PrivateFile.replace(path + "/schema", with: [])
    }
    if let dump = tables.dump { try load(dump: dump, after: "DROP USER IF EXISTS \(account);") }
    try administer(text.conversion)
    try administer(
      """
      EXECUTE IMMEDIATE CONCAT("CREATE OR REPLACE USER \(account) IDENTIFIED BY PASSWORD '",
        PASSWORD(\(Quoting.sqlBytes(password.utf8))), "'");
      GRANT ALL ON \(PrivateTables.database).* TO \(account);
      """)
  }

  /// Does nothing if the file is missing, or was the last to be loaded.
  func load(dump: String, after preparation: String = "") throws(Fault) {
    guard case .found(_, let bytes) = SystemFiles().read(dump, limit: 1 << 30) else { return }
    let hash = bytes.withUnsafeBytes { Digest(of: $0) }.withBytes { Array($0) }
    guard try PrivateFile.read(path + "/dump", limit: hash.count, { Array($0) }) != hash else { return }
    // After a failure, the earlier dump must be loaded again too.
    unlink(path + "/dump")
    try administer(preparation)
    try load([dump])
    try PrivateFile.replace(path + "/dump", with: hash)
  }

  /// The files come from the operator, so they run with rights on the game's database only.
  private func load(_ files: [String]) throws(Fault) {
    let loader = "'mesh-loader'@'localhost'"
    try administer("CREATE OR REPLACE USER \(loader); GRANT ALL ON \(PrivateTables.database).* TO \(loader);")
    for file in files { try run(DatabaseFolder.client + ["--user=mesh-loader", PrivateTables.database], input: file) }
    try administer("DROP USER \(loader);")
  }

  private func administer(_ statements: String) throws(Fault) {
    let file = path + "/statements.sql"
    try PrivateFile.replace(file, with: Array(statements.utf8))
    defer { unlink(file) }
    try run(DatabaseFolder.client + ["--user=\(administrator)"], input: file)
  }

  private func run(_ words: [String], input: String = "/dev/null") throws(Fault) {
    let file: FileDescriptor
    do { file = try .open(input, .readOnly, options: .closeOnExec) } catch { throw .unreadable(input, error) }
    defer { try? file.close() }
    try Subprocess(words, in: path, input: file.rawValue, output: .log(log)).finish(within: DatabaseFolder.commandTime)
  }
}
