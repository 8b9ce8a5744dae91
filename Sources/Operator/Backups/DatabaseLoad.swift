package import Control
import Database
import KeyStore
package import RathenaTree

/// Brings one of a backup's databases onto a server. All methods block, and can be repeated.
///
/// The steps are `loadTables`, `open` and `startEvents`. Only the first writes rows, and no client sees them before the second.
package struct DatabaseLoad {
  /// The tables that may exist already, and then stay as they are.
  package enum KeptTables {
    case all
    case named([String])

    fileprivate func cover(_ tables: [String]) -> Bool {
      guard case .named(let names) = self else { return true }
      return tables.allSatisfy(names.contains)
    }
  }

  private let kept: KeptTables
  private let entry: BackupManifest.Database
  private let manifest: BackupManifest
  private let client: LoadClient
  private let dumps: [DumpOutline]
  /// `nil` for a backup of an earlier release.
  private let contents: DumpContents?
  private let accounts: ServerAccounts
  private let settings: ServerSettings?
  /// The server's accounts; `nil` if ours has rights only on databases, as at a hosting company.
  private let existing: Set<AccountName>?

  /// - Parameter clientOptions: an option file with the administrator's account.
  package init(
    _ entry: BackupManifest.Database, of backup: Backup, clientOptions: String?, keeping kept: KeptTables = .named([])
  ) throws(Fault) {
    (self.entry, manifest, self.kept) = (entry, backup.manifest, kept)
    let client = try LoadClient(for: entry, clientOptions: clientOptions)
    do throws(Fault) {
      settings = try client.rows(ServerSettings.query).first.flatMap(ServerSettings.init)
    } catch {
      throw Fault(
        .restoreBlocked, ["reason": "the database server cannot be used"], evidence: error.evidence,
        notes: ["Start it. " + DatabaseAdministrator.advice])
    }
    existing = (try? client.rows(ServerAccounts.existingQuery)).map { Set($0.map { AccountName($0[0]) }) }
    contents = try entry.contents.map { name throws(Fault) in try DumpContents(name, of: backup) }
    dumps = try entry.files.enumerated().map { file throws(Fault) in
      try DumpOutline(file.element, number: file.offset, isOfEarlierRelease: entry.contents == nil, of: backup)
    }
    let group = backup.manifest.databases.filter(entry.sharesServer)
    var accounts = entry.serverAccounts ?? ServerAccounts(of: group.map(\.name), accounts: group.flatMap(\.accounts))
    accounts.definers = Set(accounts.definers + dumps.flatMap(\.definers)).sorted()
    (self.client, self.accounts) = (client, accounts)
  }

  // MARK: Plan

  package var accountNames: [AccountName] { existing == nil ? [] : accounts.names }

  /// What the restore leaves to the operator.
  package var advice: [String] {
    let lines =
      existing.map { accounts.leftBehind(for: .ordinary, existing: $0) }
      ?? ["Create the database's accounts yourself, because the given account may not"]
    guard let settings else { return lines }
    if let earlier = entry.serverSettings { return lines + earlier.advice(for: settings) }
    let hasIdleEvents = !settings.runsEvents && dumps.contains { !$0.timeZones.isEmpty }
    return lines + [
      "Compare the database server's sql_mode and time zone with the earlier ones, which this backup lacks"
    ]
      + (hasIdleEvents
        ? ["The database server runs no events. " + ServerSettings.advice(adding: ["event_scheduler=ON"])] : [])
  }

  /// What the backup could not keep. Each completes the sentence "the backup lacks …".
  package var omissions: [String] {
    contents?.omissions ?? dumps.flatMap { $0.earlier?.omissions ?? [] }.map { "\($0) of \(entry.name.printable())" }
  }

  /// Fails unless the database is missing, or has only tables that are kept.
  package func requireEmpty() throws(Fault) {
    guard try kept.cover(names(of: "table")) else { throw occupied }
  }

  package func requireTimeZones() throws(Fault) {
    for zone in Set(dumps.flatMap(\.timeZones)).sorted()
    where try client.rows("SELECT CONVERT_TZ(NOW(), '+00:00', \(Quoting.sqlBytes(zone.utf8))) IS NULL") == [["1"]] {
      throw Fault(
        .restoreBlocked, ["reason": "an event needs the time zone \(zone.printable())"],
        notes: [ServerSettings.zoneAdvice])
    }
  }

  /// The tree's settings may lead to another server than the administrator's do.
  package func requireUnused(by databases: [GameDatabase]) throws(Fault) {
    if logins(in: databases).contains(where: { !kept.cover((try? tables($0)) ?? []) }) { throw occupied }
  }

  // MARK: Steps

  /// Loads the rows, and compares them with the backup's checksums. Must not be repeated once `open` has begun.
  ///
  /// A backup of an earlier release has no checksums. For that, it returns a sentence for each column whose values the
  /// server has changed.
  @discardableResult
  package func loadTables() throws(Fault) -> [String] {
    var changes: [String] = []
    for (index, dump) in dumps.enumerated() {
      // The first file creates the database.
      let (database, options) = (index == 0 ? nil : entry.name, contents == nil ? ["--show-warnings"] : [])
      let output: [UInt8] = try client.run(in: database, options: options) { write throws(Fault) in
        try dump.writeTables(to: write)
      }
      changes += EarlierDump.changedValues(in: output).map {
        "the server has changed values of \(entry.name.printable()): \(dump.revealing($0))"
      }
    }
    try compareChecksums()
    return changes
  }

  private func compareChecksums() throws(Fault) {
    guard let tables = contents?.tables else { return }
    let queries: [String] = tables.map { table in
      let name: String = Quoting.sqlName(table.name)
      return table.query(of: dumps.first { $0.tables.contains(name) }?.nameWhileLoading(name) ?? name)
    }
    let found: [[String]] = try client.rows(queries, in: entry.name, settings: MoveSession.exactSettings)
    let differences: [String] = tables.enumerated().compactMap { index, table in
      let cells: [String] = found.dropFirst(index).first ?? []
      guard cells != table.checksum.cells else { return nil }
      return "\(table.name.printable()): \(table.checksum.rows) rows in the backup, \(cells.first ?? "no") loaded"
    }
    guard !differences.isEmpty else { return }
    throw Fault(
      .restoreBlocked, ["reason": "loaded tables of \(entry.name.printable()) differ from the backup's checksums"],
      evidence: differences,
      notes: ["Use the earlier server's program and version, with at least its max_allowed_packet, and repeat this."])
  }

  /// Gives the tables their names, and creates triggers, routines, accounts and views. Each of these can need the earlier
  /// ones of another database.
  ///
  /// Returns a sentence for each view or trigger that names something missing, and so cannot be created.
  @discardableResult
  package static func open(_ loads: [DatabaseLoad], for databases: [GameDatabase]) throws(Fault) -> [String] {
    var failures: [String] = []
    for load in loads {
      try load.revealTables()
      failures += try load.run(.definitions)
    }
    for load in loads {
      try load.createAccounts(
        logins: loads.filter { $0.entry.sharesServer(with: load.entry) }.flatMap { $0.logins(in: databases) })
    }
    for load in loads { failures += try load.run(.views) }
    for load in loads { for login in load.logins(in: databases) { try load.requireAccess(login) } }
    return failures
  }

  package func startEvents() throws(Fault) { _ = try run(.events, tolerating: []) }

  /// Writes the tables to the disk. MyISAM would mark a table that is still open as crashed after a power loss.
  package func flush() throws(Fault) {
    do throws(Fault) {
      try client.execute(["FLUSH LOCAL TABLES", "FLUSH LOCAL ENGINE LOGS"])
    } catch {
      // An account without the right RELOAD must rely on the server's own settings.
      guard error.evidence.contains(where: { $0.hasPrefix("ERROR 1227 ") }) else { throw error }
    }
    // MyISAM never waits for the disk, and no statement makes it. Only root can read the server's folder.
    guard entry.wasOnThisMachine, Account.startedAsRoot, let data = try client.rows("SELECT @@datadir").first?.first
    else { return }
    try Account.root.run { () throws(Fault) in
      // The server encodes an unusual name.
      guard let folder = [data + entry.name, data].first(where: PrivateFile.exists) else { return }
      try DurableFiles.sync([folder], named: "*.MY[DI]")
    }
  }

  private func revealTables() throws(Fault) {
    let present = Set(try names(of: "table"))
    let hidden = dumps.flatMap { dump in dump.tables.enumerated().map { (dump.hiddenName(ofTable: $0), $1) } }
      .filter { present.contains($0.0) }
    let staying = Set(present.filter { kept.cover([$0]) }.map { Quoting.sqlName($0) })
    let renamings = hidden.filter { !staying.contains($0.1) }.map { "\($0) TO \($1)" }
    // A dump replaces everything else by itself.
    var statements = try names(of: "trigger").map { "DROP TRIGGER \(Quoting.sqlName($0))" }
    statements += hidden.filter { staying.contains($0.1) }.map { "DROP TABLE \($0.0)" }
    if !renamings.isEmpty {
      statements += ["SET foreign_key_checks = 0", "RENAME TABLE " + renamings.joined(separator: ", ")]
    }
    try client.execute(statements, in: entry.name)
  }

  private func createAccounts(logins: [GameDatabase.Login]) throws(Fault) {
    guard let existing else { return }
    // Scripts may use databases that the operator restores separately.
    let wide = entry.accounts.flatMap(\.grants).compactMap(Grant.init).filter {
      $0.coversDatabases && accounts.names.contains($0.grantee) && !existing.contains($0.grantee)
    }
    try client.execute(
      accounts.statements(for: .ordinary, logins: logins, existing: existing)
        + wide.map { "\($0.text) \($0.grantee.sql)" })
  }

  private func requireAccess(_ login: GameDatabase.Login) throws(Fault) {
    var reason = "it sees no tables there"
    do throws(DatabaseFailure) {
      if try !tables(login).isEmpty { return }
    } catch {
      reason = error.description.printable(limit: 300)
    }
    throw Fault(
      .restoreBlocked,
      ["reason": "rAthena's account \(login.server.user.printable()) cannot use the restored database"],
      evidence: [reason], notes: ["Correct the account, or the server's port, and repeat the command."])
  }

  private func run(_ part: DumpReader.Part, tolerating codes: Set<UInt16> = StoredProgram.missingObjectCodes)
    throws(Fault) -> [String]
  {
    let script: [UInt8] = dumps.flatMap { $0.script(part) }
    return try client.run(script, in: entry.name, tolerating: codes).map {
      "\(DumpOutline.object(atLine: $0.line, of: script)) of \(entry.name.printable()) is broken, and was not created: "
        + $0.message
    }
  }

  /// Those that worked when the backup was made.
  private func logins(in databases: [GameDatabase]) -> [GameDatabase.Login] {
    let own = databases.filter { database in
      // With failover of home, the backup comes from the mesh's own server.
      let hasMoved = manifest.hasFailover && entry.wasOnThisMachine && database.isOnThisMachine
      let server = database.server
      return server.database == entry.name && (hasMoved || (server.host, server.port) == (entry.host, entry.port))
    }
    return own.flatMap(\.logins).filter { entry.accounts.map(\.user).contains($0.server.user) }
  }

  private func names(of kind: String) throws(Fault) -> [String] {
    let schema = "CONVERT(\(Quoting.sqlBytes(entry.name.utf8)) USING utf8)"
    return try client.rows("SELECT \(kind)_name FROM information_schema.\(kind)s WHERE \(kind)_schema = \(schema)").map
    { $0[0] }
  }

  private func tables(_ login: GameDatabase.Login) throws(DatabaseFailure) -> [String] {
    let connection = try login.connect()
    defer { connection.close() }
    return try connection.rows("SHOW TABLES").compactMap { $0[0] }
  }

  private var occupied: Fault {
    var advice = "If you no longer need them, drop that database. If other games use its accounts, see --keep-accounts."
    if case .named(let names) = kept, !names.isEmpty {
      advice = "Other games use its accounts. Drop all its tables except \(names.joined(separator: ", ").printable())."
    }
    return Fault(
      .restoreBlocked, ["reason": "the database \(entry.name.printable()) has tables"],
      notes: [advice])
  }
}

extension BackupManifest.Database {
  /// After the restore.
  fileprivate func sharesServer(with other: Self) -> Bool {
    wasOnThisMachine ? other.wasOnThisMachine : (host, port) == (other.host, other.port)
  }
}
