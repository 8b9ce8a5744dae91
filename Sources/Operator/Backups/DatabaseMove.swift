package import Control
import Database
import Glibc
package import HomeHost
import KeyStore
package import RathenaTree

/// Copies the game's databases from the operator's MariaDB server into a home host's, and back. All methods block.
package struct DatabaseMove {
  package struct Facts {
    package var bytes: UInt64 = 0
    /// Tables that are not InnoDB yet.
    package var converted: Int = 0
    package var serverOptions: [String] = []
    package var runsEvents: Bool = false
  }

  /// Added to the names of the key tables that stay behind, so that no website goes on with old rows.
  package static let oldSuffix: String = "_before_failover"
  /// In the `HomeFolder`: the option file for the operator's own server, which the tree no longer names.
  private static let ownServerFile: String = "operator.cnf"
  private static let importAdvice: [String] = [
    "Replication needs a MariaDB server that the node runs. To bring the game there:",
    "1. Install mariadb-server on this machine, and stop the game.",
    #"2. mysqldump --no-tablespaces --routines --databases NAME | sed 's/utf8mb4_0900_ai_ci/utf8mb4_unicode_ci/' >game.sql"#,
    "3. mariadb <game.sql, create rAthena's account, and name that server in conf/import/inter_conf.txt.",
    "4. Start the game, and repeat this command.",
  ]
  private static let dumpOptions: [String] =
    DatabaseDump.commonOptions + ["--routines", "--events", "--lock-tables", "--databases", "--"]

  /// Those on this machine that can be reached.
  package let databases: [GameDatabase]
  /// Optional ones on other machines, which all home hosts go on using.
  package let staying: [GameDatabase]
  private let game: HomeGame

  package init(root: String) throws(Fault) {
    let all = try GameDatabase.all(of: root)
    if let far = all.first(where: { !$0.isOnThisMachine && !$0.isOptional }) {
      let reason =
        "the database \(far.server.database.printable()) is on another machine, \(far.server.host.printable())"
      throw Fault(.failoverBlocked, ["reason": reason], notes: DatabaseMove.importAdvice)
    }
    staying = all.filter { !$0.isOnThisMachine }
    databases = all.filter { $0.isOnThisMachine && (!$0.isOptional || (try? $0.logins[0].connect().close()) != nil) }
    game = try HomeGame(root: root, ports: nil)
    guard Set(databases.map(\.server.database)).count == databases.count else {
      throw Fault(.failoverBlocked, ["reason": "two of the game's databases on different servers have the same name"])
    }
  }

  /// Points rAthena to the replicated database.
  package func pointTree(_ root: String, to port: UInt16) throws(Fault) {
    try DatabaseMove.edit(
      root, databases.flatMap(\.users).flatMap { [($0 + "_ip", "127.0.0.1"), ($0 + "_port", "\(port)")] })
  }

  /// Points rAthena to the operator's own server again.
  package static func restoreTree(_ root: String) throws(Fault) {
    try edit(root, GameDatabase.prefixes.flatMap { [($0 + "_ip", nil), ($0 + "_port", nil)] })
  }

  private static func edit(_ root: String, _ lines: [(key: String, value: String?)]) throws(Fault) {
    var wishes = ImportPlan.Wishes()
    wishes.interSettings = lines
    try ImportPlan(wishes, root: root).write()
  }

  /// Refuses any other server than MariaDB.
  package func facts() throws(Fault) -> Facts {
    var facts = Facts()
    for database in databases {
      let version = try rows("SELECT VERSION()", in: database)[0][0]
      guard version.contains("MariaDB") else {
        let reason =
          "the database server is MySQL \(version.printable(limit: 40)), whose replication differs from MariaDB's"
        throw Fault(.failoverBlocked, ["reason": reason], notes: DatabaseMove.importAdvice)
      }
      let query = """
        SELECT data_length + index_length, engine FROM information_schema.tables
        WHERE table_schema = DATABASE() AND engine IS NOT NULL
        """
      for table in try rows(query, in: database) {
        facts.bytes += UInt64(table[0]) ?? 0
        if table[1] != "InnoDB" { facts.converted += 1 }
      }
    }
    for name in ReplicaServer.copiedVariables {
      var value = try rows("SELECT @@GLOBAL.\(name.trimmingPrefix("default_"))", in: databases[0])[0][0]
      // A script's MyISAM table is to become InnoDB instead of failing.
      if name == "sql_mode" {
        value = value.split(separator: ",").filter { $0 != "NO_ENGINE_SUBSTITUTION" }.joined(separator: ",")
      }
      // A named zone needs tables that the new server lacks. It gets the game's zone instead.
      if name != "default_time_zone" || value.first == "+" || value.first == "-" {
        facts.serverOptions.append("--\(name)=\(value)")
      }
    }
    facts.runsEvents = try rows("SELECT @@event_scheduler", in: databases[0])[0][0] == "ON"
    return facts
  }

  /// Creates the replicated database. The operator's own stays as it is.
  package func copy(into server: ReplicaServer, progress: (String) -> Void) throws(Fault) {
    let accounts = try accountStatements()
    try PrivateFile.replace(
      "\(server.folder.path)/\(DatabaseMove.ownServerFile)",
      with: DatabaseDump.options(for: databases[0].logins[0], including: nil))
    try server.create { () throws(Fault) in
      for database in databases {
        progress("copying the database \(database.server.database.printable()) ...")
        try pipe(database, from: "game.cnf", to: "own.cnf", through: "cat", in: server.folder)
        try compareCounts(of: database, with: server)
      }
      try administer(server) { connection throws(DatabaseFailure) in
        for statement in ["SET sql_mode = ''"] + accounts { try connection.execute(statement) }
      }
    }
  }

  /// Renames the key tables of the operator's own database, or gives them their names back.
  package func setRetired(_ isRetired: Bool) throws(Fault) {
    for (database, table, old) in keyTables {
      let (from, to) = isRetired ? (table, old) : (old, table)
      try use(database) { connection throws(DatabaseFailure) in
        guard (try? connection.rows("SELECT 1 FROM \(from) LIMIT 0")) != nil else { return }
        try connection.execute("DROP TABLE IF EXISTS \(to)")
        try connection.execute("RENAME TABLE \(from) TO \(to)")
      }
    }
  }

  /// Before anything is stopped for `copyBack`.
  package static func requireOwnServer(_ folder: HomeFolder) throws(Fault) {
    do throws(Fault) {
      try folder.run("mariadb --defaults-file=\(ownServerFile) --connect-timeout=10 --execute='DO 1'")
    } catch {
      throw Fault(
        .failoverBlocked, ["reason": "your own MariaDB server does not accept rAthena's account"],
        evidence: error.evidence.suffix(1), notes: ["Start that server, and repeat the command."])
    }
  }

  /// Replaces the tables of the operator's own database with the replicated ones. The tree must name the operator's.
  package func copyBack(from server: ReplicaServer, progress: (String) -> Void) throws(Fault) {
    try server.runAlone { () throws(Fault) in
      try administer(server) { connection throws(DatabaseFailure) in
        _ = try GameTables(game, on: connection).reconcileMail()
        try GameTables(game, on: connection).removeEscrow()
      }
      for database in databases {
        progress("copying the database \(database.server.database.printable()) back ...")
        // rAthena's account may not create an object for another one.
        let filter = #"LC_ALL=C sed -E '/^(\/\*!|CREATE )/s/DEFINER=`[^`]*`@`[^`]*`//; /^CREATE DATABASE /d'"#
        try pipe(database, from: "own.cnf", to: "game.cnf", through: filter, in: server.folder)
        try compareCounts(of: database, with: server)
      }
    }
    for (database, _, old) in keyTables {
      try use(database) { connection throws(DatabaseFailure) in
        try connection.execute("DROP TABLE IF EXISTS \(old)")
      }
    }
    try removeTraces()
  }

  /// Makes a copy of the replicated database fit for a game without failover, whose map-servers write logs with
  /// `INSERT DELAYED`.
  package func removeTraces() throws(Fault) {
    for database in databases {
      let tables = try rows("SHOW TABLES", in: database).map { $0[0] }.filter(database.logTables.contains)
      try use(database) { connection throws(DatabaseFailure) in
        if database.users.contains("char_server") { try GameTables(game, on: connection).removeEscrow() }
        for table in tables { try connection.execute("ALTER TABLE \(Quoting.sqlName(table)) ENGINE = MyISAM") }
      }
    }
  }

  /// With their quoted names, and the names that they have during failover.
  private var keyTables: [(database: GameDatabase, table: String, old: String)] {
    zip(game.keyTables, ["login_server", "char_server"]).compactMap { table, prefix in
      databases.first { $0.users.contains(prefix) }.map { ($0, table, "\(table.dropLast())\(DatabaseMove.oldSuffix)`") }
    }
  }

  /// - Parameters source, target: option files. `game.cnf` names the operator's server.
  private func pipe(
    _ database: GameDatabase, from source: String, to target: String, through filter: String, in folder: HomeFolder
  )
    throws(Fault)
  {
    let file = folder.path + "/game.cnf"
    try PrivateFile.replace(file, with: DatabaseDump.options(for: database.logins[0], including: nil))
    defer { unlink(file) }
    try folder.run(
      #"mariadb-dump --defaults-file=\#(source) "$@" | \#(filter) | "#
        + "mariadb --defaults-file=\(target) --binary-mode --max-allowed-packet=1G",
      DatabaseMove.dumpOptions + [database.server.database])
  }

  /// A difference means that a website has written meanwhile.
  private func compareCounts(of database: GameDatabase, with server: ReplicaServer) throws(Fault) {
    let name = Quoting.sqlName(database.server.database)
    var counts: [(query: String, count: String)] = []
    try administer(server) { connection throws(DatabaseFailure) in
      for row in try connection.rows("SHOW FULL TABLES FROM \(name) WHERE Table_type = 'BASE TABLE'") {
        let query = "SELECT COUNT(*) FROM \(name).\(Quoting.sqlName(row[0] ?? ""))"
        counts.append((query, try connection.rows(query)[0][0] ?? ""))
      }
    }
    for (query, count) in counts where try rows(query, in: database) != [[count]] {
      throw Fault(
        .failoverBlocked, ["reason": "the database has changed during the copy"],
        evidence: [query.printable(limit: 200)],
        notes: ["Stop your websites and other programs that write to it, and repeat the command."])
    }
  }

  /// Gives rAthena's accounts their present rights. One with rights on the whole server gets them on the game's databases
  /// only, because it could otherwise write to a replica.
  private func accountStatements() throws(Fault) -> [String] {
    var statements: [String] = []
    for (database, login) in databases.flatMap({ database in database.logins.map { (database, $0) } }) {
      guard let account = try? DatabaseDump.account(of: login) else { continue }
      // Views and triggers name the earlier host as their definer.
      for host in Set(["127.0.0.1", account.host]).sorted() {
        let name = Quoting.sqlName(account.user) + "@" + Quoting.sqlName(host)
        let creation = Quoting.sqlBytes("CREATE USER IF NOT EXISTS \(name) IDENTIFIED BY ".utf8)
        statements.append("EXECUTE IMMEDIATE CONCAT(\(creation), QUOTE(\(Quoting.sqlBytes(login.password))))")
        for grant in account.grants where !grant.hasPrefix("GRANT USAGE ") {
          guard let end = grant.ranges(of: " TO ").last?.lowerBound else { continue }
          let isLimited = grant[..<end].contains(" ON ") && !grant[..<end].hasSuffix(" ON *.*")
          let right = isLimited ? String(grant[..<end]) : "GRANT ALL ON \(Quoting.sqlName(database.server.database)).*"
          statements.append("\(right) TO \(name)")
        }
      }
    }
    return statements
  }

  private func rows(_ query: String, in database: GameDatabase) throws(Fault) -> [[String]] {
    try use(database) { connection throws(DatabaseFailure) in try connection.rows(query).map { $0.map { $0 ?? "" } } }
  }

  private func use<Value>(_ database: GameDatabase, _ body: (MariaDBConnection) throws(DatabaseFailure) -> Value)
    throws(Fault) -> Value
  {
    try session({ () throws(DatabaseFailure) in try database.logins[0].connect(answerSeconds: 3_600) }, body)
  }

  private func administer(_ server: ReplicaServer, _ body: (MariaDBConnection) throws(DatabaseFailure) -> Void)
    throws(Fault)
  {
    try session({ () throws(DatabaseFailure) in try server.connect(within: 3_600) }, body)
  }

  private func session<Value>(
    _ connect: () throws(DatabaseFailure) -> MariaDBConnection,
    _ body: (MariaDBConnection) throws(DatabaseFailure) -> Value
  ) throws(Fault) -> Value {
    do throws(DatabaseFailure) {
      let connection = try connect()
      defer { connection.close() }
      return try body(connection)
    } catch {
      throw Fault(
        .failoverBlocked, ["reason": "a statement has failed"], evidence: [error.description.printable(limit: 400)])
    }
  }
}
