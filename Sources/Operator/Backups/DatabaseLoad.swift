package import Control
import Database
import Glibc
import KeyStore
package import RathenaTree

/// Loads a backup's databases as the server's administrator, and creates rAthena's accounts. All methods block.
package struct DatabaseLoad {
  private let backup: Backup
  private let client: [String]
  private let hasOptions: Bool

  /// - Parameter clientOptions: an option file with the administrator's account. Without one, the client logs in as
  ///   this process's user, which for root works on Debian's MariaDB.
  package init(_ backup: Backup, clientOptions: String?) throws(Fault) {
    guard let program = Tool.find(["mariadb", "mysql"]) else {
      throw Fault(.restoreBlocked, ["reason": "the program mariadb is missing; install the package mariadb-client"])
    }
    (self.backup, hasOptions) = (backup, clientOptions != nil)
    client =
      [program] + (clientOptions.map { ["--defaults-extra-file=" + $0] } ?? [])
      + ["--batch", "--skip-column-names", "--binary-mode", "--max-allowed-packet=1G", "--connect-timeout=10"]
  }

  /// Fails unless each database is missing or empty.
  package func requireEmpty() throws(Fault) {
    for database in backup.manifest.databases {
      guard database.wasOnThisMachine || hasOptions else {
        throw Fault(
          .restoreBlocked, ["reason": "the database \(database.name.printable()) is on \(database.host.printable())"],
          notes: ["Name that server's administrator account with --client-options FILE."])
      }
      let name = Quoting.sqlBytes(database.name.utf8)
      let count: String
      do throws(Fault) {
        count = try administer(
          "SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = CONVERT(\(name) USING utf8)",
          at: database)
      } catch {
        throw Fault(
          .restoreBlocked, ["reason": "the database server cannot be used"], evidence: error.evidence,
          notes: ["Start it and use sudo, or name an administrator account with --client-options FILE."])
      }
      guard count.split(separator: "\n").last == "0" else { throw DatabaseLoad.occupied(database.name) }
    }
  }

  /// The tree's settings may lead to another server than the administrator's do.
  package func requireUnused(by databases: [GameDatabase]) throws(Fault) {
    for database in databases where entry(for: database) != nil && (try? tableCount(database.logins[0])) ?? 0 > 0 {
      throw DatabaseLoad.occupied(database.server.database)
    }
  }

  /// Can be repeated.
  package func load(for databases: [GameDatabase]) throws(Fault) {
    for database in backup.manifest.databases {
      // The first file creates the database.
      for (index, name) in database.files.enumerated() {
        let words = client(at: database) + (index == 0 ? [] : ["--database=" + database.name])
        _ = try run(["sh", "-c", #"gzip --decompress | "$@""#, "sh"] + words) { _ throws(Fault) in try backup.open(name)
        }
      }
    }
    for database in databases {
      guard let entry = entry(for: database) else { continue }
      for login in database.logins {
        guard let account = entry.accounts.first(where: { $0.user == login.server.user }) else { continue }
        try admit(login, as: account, at: entry)
      }
    }
  }

  private func admit(
    _ login: GameDatabase.Login, as account: BackupManifest.Account, at database: BackupManifest.Database
  )
    throws(Fault)
  {
    guard (try? tableCount(login)) ?? 0 == 0 else { return }
    let name = Quoting.sqlName(account.user) + "@" + Quoting.sqlName(account.host)
    let creation = Array("CREATE USER IF NOT EXISTS \(name) IDENTIFIED BY ".utf8)
    // This statement takes no hexadecimal password, so the server quotes it.
    let statements = [
      "SET NAMES utf8mb4, sql_mode = ''",
      "SET @text = CONCAT(\(Quoting.sqlBytes(creation)), QUOTE(\(Quoting.sqlBytes(login.password))))",
      "PREPARE creation FROM @text", "EXECUTE creation",
    ]
    _ = try administer((statements + account.grants).joined(separator: ";\n"), at: database)
    var reason = "it sees no tables there"
    do throws(DatabaseFailure) {
      if try tableCount(login) > 0 { return }
    } catch {
      reason = error.description.printable(limit: 300)
    }
    throw Fault(
      .restoreBlocked, ["reason": "rAthena's account \(account.user.printable()) cannot use the restored database"],
      evidence: [reason], notes: ["Correct the account, or the server's port, and repeat the command."])
  }

  private func entry(for database: GameDatabase) -> BackupManifest.Database? {
    let server = database.server
    let namesakes = backup.manifest.databases.filter { $0.name == server.database }
    // With failover of home, the backup comes from the mesh's own server.
    return namesakes.first { ($0.host, $0.port) == (server.host, server.port) }
      ?? namesakes.first { backup.manifest.hasFailover && $0.wasOnThisMachine && database.isOnThisMachine }
  }

  private func tableCount(_ login: GameDatabase.Login) throws(DatabaseFailure) -> Int {
    let connection = try login.connect()
    defer { connection.close() }
    return try connection.rows("SHOW TABLES").count
  }

  private static func occupied(_ name: String) -> Fault {
    Fault(
      .restoreBlocked, ["reason": "the database \(name.printable()) has tables"],
      notes: ["If you no longer need them, drop that database."])
  }

  private func client(at database: BackupManifest.Database) -> [String] {
    client + (database.wasOnThisMachine ? [] : ["--host=" + database.host, "--port=\(database.port)"])
  }

  private func administer(_ statements: String, at database: BackupManifest.Database) throws(Fault) -> String {
    try run(client(at: database)) { scratch throws(Fault) in
      try PrivateFile.replace(scratch + "/statements.sql", with: Array((statements + ";\n").utf8))
      return try BackupManifest.File.open(scratch + "/statements.sql")
    }
  }

  /// Returns the output.
  ///
  /// - Parameter openInput: gets a private folder, and returns a descriptor.
  private func run(_ words: [String], openInput: (String) throws(Fault) -> Int32) throws(Fault) -> String {
    try Account.root.run { () throws(Fault) in
      let scratch = try TemporaryFolder()
      let input = try openInput(scratch.path)
      defer { withExtendedLifetime(scratch) { _ = close(input) } }
      try Tool.start(words, input: input, log: scratch.path + "/log").finish(within: Tool.timeLimit)
      return String(decoding: try TreePath.content("log", in: scratch.path, limit: 1 << 20) ?? [], as: UTF8.self)
    }
  }
}
