package import Control
import Database
import HomeHost
package import RathenaTree

/// Finds the databases of a backup, with their servers' accounts and settings. It blocks.
package struct DatabaseSurvey {
  /// The mesh's own MariaDB server, with failover of home.
  package typealias Replica = (port: UInt16, clientOptions: String)

  private static let systemDatabases: Set<String> = [
    "mysql", "sys", "information_schema", "performance_schema", ReplicaServer.schema,
  ]

  package private(set) var dumps: [DatabaseDump] = []
  /// What the backup will lack.
  package private(set) var notes: [String] = []

  /// - Parameter clientOptions: an option file whose settings replace the tree's account on other servers than `replica`.
  package init(_ databases: [GameDatabase], clientOptions: String?, replica: Replica?, into draft: BackupDraft)
    throws(Fault)
  {
    var servers: [[GameDatabase]] = []
    for database in databases where try isReachable(database) {
      if let index = servers.firstIndex(where: { $0[0].address == database.address }) {
        servers[index].append(database)
      } else {
        servers.append([database])
      }
    }
    for group in servers {
      let isReplica = group[0].isOnThisMachine && replica?.port == group[0].server.port
      try add(
        group, clientOptions: isReplica ? replica?.clientOptions : clientOptions, withOthers: isReplica, into: draft)
    }
    guard !dumps.isEmpty else { throw Fault(.backupFailed, ["reason": "conf/inter_athena.conf names no database"]) }
  }

  private mutating func isReachable(_ database: GameDatabase) throws(Fault) -> Bool {
    do throws(DatabaseFailure) {
      try database.logins[0].connect().close()
      return true
    } catch {
      guard database.isOptional else { throw DatabaseSurvey.unreadable(error) }
      notes.append("warning: left out the database \(error.description.printable(limit: 300))")
      return false
    }
  }

  /// - Parameter group: the game's databases on one server.
  private mutating func add(_ group: [GameDatabase], clientOptions: String?, withOthers: Bool, into draft: BackupDraft)
    throws(Fault)
  {
    let administrators = try group.map { database throws(Fault) in
      try DatabaseAdministrator(of: database.logins[0], clientOptions: clientOptions)
    }
    var names = group.map(\.server.database)
    let (accounts, settings) = try read(as: administrators[0]) { connection throws(DatabaseFailure) in
      if withOthers {
        let all = Set(try connection.rows("SHOW DATABASES").compactMap { $0[0] })
        names += all.subtracting(names).subtracting(DatabaseSurvey.systemDatabases).sorted()
      }
      let accounts = try ServerAccounts(of: names, logins: group.flatMap(\.logins), on: connection)
      return (accounts, ServerSettings(try connection.rows(ServerSettings.query)[0].map { $0 ?? "" }))
    }
    if !accounts.isComplete {
      notes.append(
        "note: \(administrators[0]) may not read other accounts, so the backup lacks them. "
          + DatabaseAdministrator.advice)
    }
    for (index, name) in names.enumerated() {
      let database = group.dropFirst(index).first
      let (server, administrator) = ((database ?? group[0]).server, administrators[database == nil ? 0 : index])
      let entry = BackupManifest.Database(
        host: server.host, port: server.port, name: name, wasOnThisMachine: group[0].isOnThisMachine,
        accounts: database?.logins.compactMap { try? DatabaseSurvey.account(of: $0) } ?? [], serverAccounts: accounts,
        serverSettings: settings)
      dumps.append(
        DatabaseDump(
          entry, number: dumps.count + 1, logTables: database?.logTables ?? [], as: administrator, into: draft))
    }
  }

  private func read<Value>(
    as administrator: DatabaseAdministrator, _ body: (MariaDBConnection) throws(DatabaseFailure) -> Value
  ) throws(Fault) -> Value {
    do throws(DatabaseFailure) {
      let connection = try administrator.connect(answerSeconds: 60)
      defer { connection.close() }
      return try body(connection)
    } catch {
      throw DatabaseSurvey.unreadable(error)
    }
  }

  /// Fails for settings that the game does not use.
  private static func account(of login: GameDatabase.Login) throws(DatabaseFailure) -> BackupManifest.Account {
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

  private static func unreadable(_ failure: DatabaseFailure) -> Fault {
    Fault(.backupFailed, ["reason": "cannot read the database \(failure.description.printable(limit: 300))"])
  }
}

extension GameDatabase {
  fileprivate var address: (String, UInt16) { (isOnThisMachine ? "" : server.host, server.port) }
}
