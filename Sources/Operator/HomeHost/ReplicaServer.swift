package import Configuration
package import Control
package import Database
import Glibc
import HostSetup
import KeyStore
import RathenaTree
package import Wire

/// How a home host's MariaDB server is made, started and reached. Paths count from the `HomeFolder`.
package struct ReplicaServer: Sendable {
  /// The mesh's own tables.
  package static let schema: String = "mesh_home"
  static let user: String = "mesh-home"
  /// The operator's account. Unlike the mesh's own, its sessions end with each term.
  static let adminUser: String = "mesh-admin"
  /// A game may depend on these, so they are taken from the operator's server.
  package static let copiedVariables: [String] = [
    "sql_mode", "character_set_server", "collation_server", "lower_case_table_names", "max_allowed_packet",
    "innodb_buffer_pool_size", "default_time_zone", "init_connect",
  ]
  /// Likewise, but no variable.
  package static let forcedCharacterSet: String = "--skip-character-set-client-handshake"
  /// The programs that a home host needs, with their Debian packages.
  private static let programs: KeyValuePairs<String, String> = [
    PrivateTables.serverProgram: "mariadb-server-core", "/usr/bin/mariadb-dump": "mariadb-client",
    "/usr/bin/mariadb-backup": "mariadb-backup", "/usr/bin/mbstream": "mariadb-backup", "/usr/bin/rsync": "rsync",
  ]

  package let folder: HomeFolder
  package let charter: HomeCharter
  package let ports: HomePorts
  /// MariaDB's `server_id`.
  package let id: UInt32

  package init(_ folder: HomeFolder, _ charter: HomeCharter, ports: HomePorts, host: HostID) {
    (self.folder, self.charter, self.ports) = (folder, charter, ports)
    id = ReplicaServer.id(of: host)
  }

  /// Where websites reach the primary.
  package var clientPort: UInt16 { ports.sqlDoor }

  /// Never MariaDB's default. A replica silently skips the writes of a server with its own id.
  static func id(of host: HostID) -> UInt32 { UInt32(truncatingIfNeeded: host.rawValue) | 1 << 31 }

  /// Loaded into the login-server and the web-server; see `Sources/Programs/mesh-sockets`.
  package static var socketLibrary: String { ProgramFolder.path + "/mesh-sockets.so" }
  /// Loaded into the login-server and the char-server.
  package static var errorLibrary: String { SQLErrorLibrary.path }

  /// What this machine has and lacks. It blocks.
  package static func survey(dataFolder: String) -> HomeSurveyReply {
    var reply = HomeSurveyReply()
    let packages = Set(programs.filter { !PrivateFile.exists($0.key) }.map(\.value)).sorted()
    if !packages.isEmpty { reply.problems.append("needs:  apt-get install \(packages.joined(separator: " "))") }
    for path in [ProgramFolder.path + "/mesh-home", socketLibrary, errorLibrary] where !PrivateFile.exists(path) {
      reply.problems.append("lacks \(path); install the mesh again")
    }
    let home = HomeFolder(dataFolder: (try? PrivateFile.whole(dataFolder)) ?? dataFolder)
    if let profile = DatabaseProfile(blocking: home.path) {
      reply.problems.append("confines MariaDB with AppArmor. \(profile.advice)")
    }
    if let disk = try? DiskSpace(of: dataFolder) { reply.freeBytes = disk.free }
    reply.mariadb = packages.isEmpty ? try? series()?.description : nil
    return reply
  }

  /// Of the installed server. It blocks.
  package static func series() throws(Fault) -> DatabaseSeries? {
    let scratch = try TemporaryFolder()
    try Subprocess(
      [PrivateTables.serverProgram, "--no-defaults", "--version"], output: .log(scratch.path + "/version")
    )
    .finish(within: .seconds(10))
    let text = String(decoding: try TreePath.content("version", in: scratch.path, limit: 4_096) ?? [], as: UTF8.self)
    return text.split(separator: " ").drop { $0 != "Ver" }.dropFirst().first.flatMap { DatabaseSeries($0) }
  }

  private var commonOptions: [String] {
    let own = folder.path + "/server.cnf"
    return [PrivateFile.exists(own) ? "--defaults-file=server.cnf" : "--no-defaults"]
      + (geteuid() == 0 ? ["--user=root"] : [])
      // The command line would override the operator's file.
      + charter.serverOptions.filter { !PrivateFile.exists(own) || !$0.hasPrefix("--innodb_buffer_pool_size=") }
  }

  /// The command line of the server. A replicating one always starts read-only, and without a source.
  package func words(replicates: Bool) -> [String] {
    let replication = [
      "--read-only", "--skip-slave-start", "--server-id=\(id)", "--log-bin=binlog", "--relay-log=relay",
      "--log-slave-updates", "--gtid-strict-mode", "--binlog-format=ROW", "--binlog-row-image=MINIMAL",
      "--binlog-annotate-row-events=0", "--sync-binlog=0", "--binlog-expire-logs-seconds=21600",
      "--max-binlog-size=128M", "--log-bin-trust-function-creators", "--slave-net-timeout=10",
    ]
    return [PrivateTables.serverProgram] + commonOptions + [
      "--datadir=./database", "--tmpdir=../tmp", "--socket=./socket", "--pid-file=server.pid",
      "--bind-address=127.0.0.1", "--port=\(ports.database)", "--local-infile=0", "--max-connections=1000",
      // Only InnoDB keeps a replica's tables and its position together in a crash.
      "--enforce-storage-engine=InnoDB", "--innodb-strict-mode=0", "--innodb-flush-log-at-trx-commit=2",
      // rAthena repeats no statement, and with MyISAM none fails for a lock.
      "--transaction-isolation=READ-COMMITTED", "--innodb-lock-wait-timeout=86400",
      "--idle-write-transaction-timeout=60", "--loose-innodb-snapshot-isolation=0",
      // `INSERT DELAYED` then runs as a plain `INSERT`. Only a primary starts its events.
      "--max-delayed-threads=0", "--event-scheduler=OFF",
    ] + (replicates ? replication : [])
  }

  /// - Parameter seconds: for each answer.
  package func connect(within seconds: UInt32) throws(DatabaseFailure) -> MariaDBConnection {
    let server = MariaDBServer(
      host: "127.0.0.1", port: ports.database, database: ReplicaServer.schema, user: ReplicaServer.user)
    let connection = try Array(charter.password.utf8).withUnsafeBytes { password in
      Result { () throws(DatabaseFailure) in try MariaDBConnection(server, password: password, answerSeconds: seconds) }
    }.get()
    // The charter or `server.cnf` may force another character set.
    do throws(DatabaseFailure) {
      try connection.execute("SET NAMES utf8mb4")
    } catch {
      connection.close()
      throw error
    }
    return connection
  }

  /// `own.cnf` for the mesh's tools, and the operator's file.
  package func writeClientOptions() throws(Fault) {
    for (file, user, port) in [
      (folder.path + "/own.cnf", ReplicaServer.user, ports.database),
      (folder.adminOptionsFile, ReplicaServer.adminUser, ports.sqlDoor),
    ] {
      let text = "[client]\nhost=127.0.0.1\nport=\(port)\nuser=\(user)\npassword=\(charter.password)\nloose-skip-ssl\n"
      try PrivateFile.replace(file, with: Array(text.utf8))
    }
    try PrivateFile.makeFolder(folder.path + "/tmp")
  }

  /// Makes an empty database with the mesh's accounts and tables, and runs `body` while its server does not replicate.
  package func create(_ body: () throws(Fault) -> Void) throws(Fault) {
    try folder.setDatabaseAside()
    // A named zone needs tables that `body` has yet to fill.
    let zone = "--default_time_zone=SYSTEM"
    let options = ["--datadir=./database", "--tmpdir=.", "--skip-test-db", zone]
    // The installer is a script that splits its arguments at spaces.
    let common = commonOptions.filter { !$0.hasPrefix("--init_connect=") }
    try folder.run(#""$@""#, [PrivateTables.installProgram] + common + options)
    let accounts = [ReplicaServer.user, ReplicaServer.adminUser].map {
      "GRANT ALL ON *.* TO '\($0)'@'127.0.0.1' IDENTIFIED BY '\(charter.password)' WITH GRANT OPTION;"
    }
    let tables = ["CREATE DATABASE \(ReplicaServer.schema);"] + ReplicaSession.tables.map { $0 + ";" }
    let file = folder.path + "/first.sql"
    try PrivateFile.replace(file, with: Array((accounts + tables + [""]).joined(separator: "\n").utf8))
    defer { unlink(file) }
    try runAlone(options: ["--init-file=../first.sql", zone], body)
  }

  /// For the last primary, after its node has stopped. The replicas get the writes of `body` in the next term.
  package func extendLastTerm(_ body: () throws(Fault) -> Void) throws(Fault) {
    func steer(_ task: (ReplicaSession) throws(DatabaseFailure) -> Void) throws(Fault) {
      do throws(DatabaseFailure) {
        let session = try ReplicaSession(self, answerSeconds: 300)
        defer { session.connection.close() }
        try task(session)
      } catch {
        throw Fault(.failoverBlocked, ["reason": error.description.printable(limit: 300)], at: folder.databaseLog)
      }
    }
    try runAlone(replicates: true) { () throws(Fault) in
      try steer { session throws(DatabaseFailure) in try session.extendLastTerm() }
      try body()
      try steer { session throws(DatabaseFailure) in _ = try session.seal(hasServed: true) }
    }
  }

  /// Runs `body` while the server runs without the node.
  package func runAlone(replicates: Bool = false, options: [String] = [], _ body: () throws(Fault) -> Void)
    throws(Fault)
  {
    try writeClientOptions()
    // MariaDB 11.4 and later would spend a second on a new certificate.
    let server = try Subprocess(
      ["setpriv", "--pdeathsig", "TERM"] + words(replicates: replicates) + ["--skip-ssl"] + options, in: folder.path,
      output: .log(folder.databaseLog), isDetached: true)
    defer { server.stop(within: .seconds(600)) }
    let hasAnswered = Polling.wait(upTo: .seconds(600), every: .milliseconds(100)) {
      server.status != nil || (try? connect(within: 5).close()) != nil
    }
    guard hasAnswered, server.status == nil else { throw server.failure(hasAnswered ? nil : "does not answer") }
    try body()
  }
}
