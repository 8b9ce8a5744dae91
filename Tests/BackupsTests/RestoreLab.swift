import Backups
import Control
import Database
import Foundation
import MeshLab
import RathenaTree
import Testing

/// A MariaDB or MySQL server with an empty database `game`, which it backs up and restores.
final class RestoreLab {
  /// The folder with MySQL's programs. Debian has no such package.
  static let mySQLFolder: String? = ProcessInfo.processInfo.environment["MESH_MYSQL"]

  let bench: BackupBench
  let port: UInt16
  let client: SQLClient
  /// What the last backup has said.
  private(set) var notes: [String] = []
  private let server: LabProcess?

  init(isMySQL: Bool = false) throws {
    bench = try BackupBench()
    try bench.shell("mkdir sql; touch tree/conf/login_athena.conf tree/conf/char_athena.conf")
    let folder: String = bench.folder + "/sql"
    let start: String = "CREATE DATABASE IF NOT EXISTS game CHARACTER SET latin1;\n"
    if isMySQL {
      port = try Lab.freePorts(1)[0]
      server = try RestoreLab.startMySQL(in: folder, port: port, statements: start)
    } else {
      let database = try LabDatabase(folder: folder, statements: start)
      (port, server) = (database.port, database.process)
    }
    let (user, password) = (LabDatabase.user, LabDatabase.password)
    _ = LabClock.wait(upTo: 120) { [port] in (try? SQLClient(port: port, user: user, password: password)) != nil }
    client = try SQLClient(port: port, user: user, password: password)
    let settings: [String] = ["ip: 127.0.0.1", "port: \(port)", "id: \(user)", "pw: \(password)", "db: game"]
    try LabFiles.write(settings.map { "char_server_\($0)\n" }.joined(), to: bench.tree + "/conf/inter_athena.conf")
    try LabFiles.write("[client]\nhost=127.0.0.1\nport=\(port)\nuser=\(user)\npassword=\(password)\n", to: options)
  }

  deinit { server?.kill() }

  var options: String { bench.folder + "/admin.cnf" }

  private static func startMySQL(in folder: String, port: UInt16, statements: String) throws -> LabProcess {
    let program: String = try #require(mySQLFolder) + "/mysqld"
    let common: [String] =
      [
        "--no-defaults", "--datadir=\(folder)/data", "--tmpdir=\(folder)", "--skip-log-bin", "--performance-schema=off",
        "--innodb-redo-log-capacity=16M", "--innodb-flush-log-at-trx-commit=2",
      ] + (geteuid() == 0 ? ["--user=root"] : [])
    let installation = try LabProcess(
      name: "mysqld", executable: program, arguments: common + ["--initialize-insecure"],
      logPath: folder + "/install.log")
    try #require(installation.waitForEnding(within: 300) == .exited(0), "\(installation.logTail())")
    let account: String = "'\(LabDatabase.user)'@'%'"
    try LabFiles.write(
      statements + "CREATE USER \(account) IDENTIFIED BY '\(LabDatabase.password)';\n"
        + "GRANT ALL ON *.* TO \(account) WITH GRANT OPTION;\n", to: folder + "/start.sql")
    return try LabProcess(
      name: "mysqld", executable: program,
      arguments: common + [
        "--bind-address=127.0.0.1", "--port=\(port)", "--socket=\(folder)/socket", "--mysqlx=off",
        "--init-file=\(folder)/start.sql",
      ], logPath: folder + "/server.log")
  }

  func backUp() throws -> Backup {
    try bench.makeBackup { [self] draft in
      let databases: [GameDatabase] = try GameDatabase.all(of: bench.tree)
      for dump in try DatabaseSurvey(databases, clientOptions: options, replica: nil, into: draft).dumps {
        try dump.start()
        try dump.awaitGameTables()
        try dump.finish(withLogRows: true)
        notes = dump.omissions + dump.warnings
      }
    }
  }

  /// With the dump of release 0.5.0.
  func backUpAsBefore() throws -> Backup {
    let folder: String = try backUp().folder
    try bench.shell(
      """
      cd \(Quoting.shell(folder)); sed -i 's/"contents"/"unknown"/' manifest.json
      mariadb-dump --defaults-file=\(Quoting.shell(options)) --loose-skip-ssl-verify-server-cert \
      --default-character-set=binary --hex-blob --no-tablespaces --lock-tables --databases game >database-1.sql
      gzip -f database-1.sql
      """)
    return try Backup(at: folder)
  }

  /// Replaces the database. Returns what the restore has said.
  func restore(_ backup: Backup) throws -> [String] {
    try client.run("DROP DATABASE game")
    let load = try DatabaseLoad(backup.manifest.databases[0], of: backup, clientOptions: options)
    let notes: [String] =
      try load.omissions + load.loadTables() + DatabaseLoad.open([load], for: GameDatabase.all(of: bench.tree))
    try load.startEvents()
    try load.flush()
    try client.run("USE game")
    return notes
  }
}

extension Trait where Self == ConditionTrait {
  static var needsMySQL: Self {
    .enabled(if: RestoreLab.mySQLFolder != nil, "needs MESH_MYSQL, the folder of MySQL's mysqld")
  }
}
