import Control
package import Database
package import RathenaTree

/// The accounts and roles that use some databases, and the statements that create them on another server.
///
/// Only rights on these databases are carried over, so that nobody can override a replica's `read_only`.
package struct ServerAccounts: Codable, Hashable, Sendable {
  package enum Target {
    case ordinary
    /// The mesh's server, where all clients arrive from 127.0.0.1.
    case replicated
  }

  private struct Entry: Codable, Hashable, Sendable {
    var name: AccountName
    /// What follows the name in `CREATE USER`; `nil` if it needs a plugin.
    var authentication: String?
    /// Statements that lack only the name.
    var grants: [String]
    var hasOtherRights: Bool = false
    var isOfGame: Bool = false
    /// Nil unless the server has an `init_connect` that it does not run for this account.
    var skipsInitConnect: Bool?
  }

  /// Each server has its own.
  private static let systemUsers: Set<String> = [
    "", "mysql", "mariadb.sys", "debian-sys-maint", "mysql.sys", "mysql.session", "mysql.infoschema", "mesh-home",
    "mesh-admin",
  ]
  private static let root: AccountName = AccountName("root@localhost")
  /// In the order in which MariaDB tries them for a local client.
  private static let localHosts: [String] = ["localhost", "127.0.0.1", "%"]
  /// No password has this hash, so unlocking alone admits nobody.
  private static let noPassword: String = "'*\(String(repeating: "0", count: 40))'"
  /// MariaDB reads only the first comment, and MySQL only the second.
  private static let locked: String =
    "/*M! IDENTIFIED BY PASSWORD \(noPassword) */ /*!80018 IDENTIFIED BY RANDOM PASSWORD */ ACCOUNT LOCK"
  /// For `existing`. It leaves out the stand-ins, which an interrupted run may have left without rights.
  package static let existingQuery: String =
    "SELECT CONCAT(user, '@', host) FROM mysql.user WHERE NOT BINARY authentication_string <=> \(noPassword)"

  /// Of views, routines, triggers and events.
  package var definers: [AccountName] = []
  /// False if only rAthena's accounts could be read.
  package private(set) var isComplete: Bool = false
  private let databases: [String]
  private var entries: [Entry] = []

  /// - Parameter logins: rAthena's on this server. Those that do not work are passed over.
  package init(of databases: [String], logins: [GameDatabase.Login], on connection: MariaDBConnection)
    throws(DatabaseFailure)
  {
    self.databases = databases
    // The server may be unable to list one kind of object. Whoever copies those reports it.
    let rows: [[String?]] = ServerAccounts.definerQueries(databases).flatMap { (try? connection.rows($0)) ?? [] }
    definers = Set(rows.map { AccountName($0[0] ?? "") }).sorted()
    var lines: [String] = []
    var ofGame: Set<AccountName> = []
    for login in logins {
      guard let own = try? login.connect() else { continue }
      defer { own.close() }
      ofGame.insert(AccountName(try own.rows("SELECT CURRENT_USER()")[0][0] ?? ""))
      lines += try own.rows("SHOW GRANTS").compactMap { $0[0] }
    }
    var creations: [AccountName: String] = [:]
    let names = (try? connection.rows("SELECT CONCAT(user, '@', host) FROM mysql.user")) ?? []
    isComplete = !names.isEmpty
    for name in names.map({ AccountName($0[0] ?? "") })
    where name != ServerAccounts.root && !ServerAccounts.systemUsers.contains(name.user) {
      do throws(DatabaseFailure) {
        lines += try connection.rows("SHOW GRANTS FOR \(name.sql)").compactMap { $0[0] }
        if !name.isRole { creations[name] = try connection.rows("SHOW CREATE USER \(name.sql)")[0][0] }
      } catch {
        // 1141: the server itself ignores this row, as it does host names with `skip_name_resolve`.
        if connection.errorCode != 1_141 { isComplete = false }
      }
    }
    // This also fails for a lost connection, which must not pass for missing rights.
    let columns = try ServerAccounts.columns(of: databases, on: connection)
    // Without an administrator's rights, a table may only seem to be gone.
    let grants = Set(lines).sorted().compactMap(Grant.init).flatMap { $0.withoutDropped(isComplete ? columns : [:]) }
    addEntries(grants, creations: creations, ofGame: ofGame)
    guard try connection.rows("SELECT @@init_connect != ''")[0][0] == "1" else { return }
    let exempt = Set(grants.filter(\.skipsInitConnect).map(\.grantee))
    for index in entries.indices where exempt.contains(entries[index].name) { entries[index].skipsInitConnect = true }
  }

  /// For a backup that knows only rAthena's accounts.
  init(of databases: [String], accounts: [BackupManifest.Account]) {
    self.databases = databases
    let names = accounts.map { AccountName(user: $0.user, host: $0.host) }
    addEntries(accounts.flatMap(\.grants).compactMap(Grant.init), creations: [:], ofGame: Set(names))
  }

  private mutating func addEntries(_ grants: [Grant], creations: [AccountName: String], ofGame: Set<AccountName>) {
    var users = ofGame.union(definers.filter { creations[$0] != nil })
    func texts(_ grant: Grant) -> [String] {
      grant.role.map(users.contains) == true ? [grant.text] : databases.compactMap(grant.text(on:))
    }
    while let next = grants.first(where: { !users.contains($0.grantee) && !texts($0).isEmpty }) {
      users.insert(next.grantee)
    }
    entries = users.sorted().map { name in
      let own = grants.filter { $0.grantee == name }
      return Entry(
        name: name, authentication: creations[name].flatMap(ServerAccounts.authentication), grants: own.flatMap(texts),
        hasOtherRights: own.contains { !($0.role.map(users.contains) ?? $0.isLimited(to: databases)) },
        isOfGame: ofGame.contains(name))
    }
  }

  private static func authentication(in creation: String) -> String? {
    let words = creation.splitOutsideQuotes(at: " ").dropFirst(3)
    let plugins = zip(words, words.dropFirst()).filter {
      $0 == "VIA" || $0 == "OR" || ($0, $1) == ("IDENTIFIED", "WITH")
    }
    return plugins.allSatisfy { $1 == "mysql_native_password" || $1 == "unix_socket" }
      ? words.joined(separator: " ") : nil
  }

  static func columns(of databases: [String], on connection: MariaDBConnection) throws(DatabaseFailure)
    -> [String: [String: Set<String>]]
  {
    var columns: [String: [String: Set<String>]] = [:]
    for database in databases {
      let schema = "CONVERT(\(Quoting.sqlBytes(database.utf8)) USING utf8)"
      let rows = try connection.rows(
        "SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = \(schema)")
      columns[database] = rows.reduce(into: [:]) { $0[$1[0] ?? "", default: []].insert($1[1]?.lowercased() ?? "") }
    }
    return columns
  }

  private static func definerQueries(_ databases: [String]) -> [String] {
    let names = databases.map { Quoting.sqlBytes($0.utf8) }.joined(separator: ", ")
    return [("views", "table"), ("routines", "routine"), ("triggers", "trigger"), ("events", "event")].map {
      "SELECT BINARY definer FROM information_schema.\($0) WHERE BINARY \($1)_schema IN (\(names))"
    }
  }

  /// The accounts and roles whose rights are known.
  package var names: [AccountName] { entries.map(\.name) }

  /// Leaves out these users, on whichever host.
  mutating func remove(users: Set<String>) {
    entries.removeAll { users.contains($0.name.user) }
    definers.removeAll { users.contains($0.user) }
  }

  /// To be run in one session once the tables and routines exist. They can be repeated. An account that exists keeps its
  /// password and rights, and gains those on the databases.
  ///
  /// - Parameters:
  ///   - logins: rAthena's, for their passwords.
  ///   - existing: accounts of the target, which need no stand-in.
  package func statements(for target: Target, logins: [GameDatabase.Login], existing: Set<AccountName> = []) -> [String]
  {
    var all = entries + unknownDefiners(besides: existing).map(standIn)
    let replacesRoot = target == .replicated && hasRootAsGame
    if replacesRoot, !names.contains(ServerAccounts.root) { all.append(standIn(for: ServerAccounts.root)) }
    if target == .replicated {
      // These come first, so that a namesake with another password cannot hide them.
      all = localEntries(besides: all.map(\.name)) + all
    }
    let grants = all.filter { replacesRoot || $0.name != ServerAccounts.root }.flatMap { entry -> [String] in
      // Unlike SUPER, this right does not override `read_only`.
      let isExempt = target == .replicated && entry.skipsInitConnect == true
      return (entry.grants + (isExempt ? ["GRANT CONNECTION ADMIN ON *.* TO"] : [])).map { "\($0) \(entry.name.sql)" }
    }
    return ["SET NAMES utf8mb4, sql_mode = ''"] + all.flatMap { creation(of: $0, logins) } + grants
  }

  /// For a new replicated server. Its installer has made accounts for root and for the Unix user, which would hide these.
  var namesakeRemovals: [String] {
    Set(names.filter { !$0.isRole && ($0.user != ServerAccounts.root.user || hasRootAsGame) }.map(\.user)).sorted().map
    {
      "DROP USER IF EXISTS \(AccountName(user: $0, host: "localhost").sql)"
    }
  }

  private var hasRootAsGame: Bool { preferred(ServerAccounts.root.user)?.isOfGame == true }

  /// Sentences for the operator.
  package func leftBehind(for target: Target, existing: Set<AccountName> = []) -> [String] {
    func sentence(_ text: String, _ some: [Entry]) -> [String] {
      some.isEmpty ? [] : ["\(text): \(some.map(\.name.description).joined(separator: ", "))"]
    }
    let others = (entries + unknownDefiners(besides: existing).map(standIn)).filter {
      !$0.isOfGame && !$0.name.isRole && !ServerAccounts.systemUsers.contains($0.name.user)
    }
    var lines = isComplete ? [] : ["Accounts that could not be read, such as a website's, must be created again"]
    lines += sentence(
      "These accounts are locked until you run ALTER USER name IDENTIFIED BY 'password' ACCOUNT UNLOCK",
      others.filter { $0.authentication == nil && !existing.contains($0.name) })
    lines += sentence(
      "These accounts get only their rights on the copied databases",
      entries.filter { $0.hasOtherRights && (target == .replicated || !$0.isOfGame) })
    guard target == .replicated else { return lines }
    return lines
      + sentence(
        "These accounts cannot log in as before, because each name gets one password, without TLS or a socket",
        others.filter { entry in
          guard let text = entry.authentication else { return false }
          return text != preferred(entry.name.user)?.authentication || text.contains("REQUIRE ")
            || text.contains("unix_socket") || entry.name.user == "root"
        })
  }

  private func unknownDefiners(besides existing: Set<AccountName>) -> [AccountName] {
    definers.filter { $0 != ServerAccounts.root && !$0.user.isEmpty && !existing.contains($0) && !names.contains($0) }
  }

  /// A locked account could hide rAthena's from the server, so a namesake of that one gets its password.
  private func standIn(for name: AccountName) -> Entry {
    Entry(
      name: name, grants: databases.map { "GRANT ALL ON \(Quoting.sqlName($0)).* TO" },
      isOfGame: preferred(name.user)?.isOfGame ?? false)
  }

  private func preferred(_ user: String) -> Entry? {
    func rank(_ entry: Entry) -> Int {
      entry.isOfGame ? -1 : ServerAccounts.localHosts.firstIndex(of: entry.name.host) ?? .max
    }
    return entries.filter { $0.name.user == user && !$0.name.isRole }.min { rank($0) < rank($1) }
  }

  private func localEntries(besides others: [AccountName]) -> [Entry] {
    let local = Set(
      names.map { AccountName(user: $0.user, host: "127.0.0.1") } + others.filter { $0.host == "localhost" })
    return local.sorted().compactMap { name in
      var entry = preferred(name.user)
      entry?.name = name
      return entry
    }
  }

  private func creation(of entry: Entry, _ logins: [GameDatabase.Login]) -> [String] {
    guard !entry.name.isRole else {
      return entry.name == .everybody ? [] : ["CREATE ROLE IF NOT EXISTS \(entry.name.sql)"]
    }
    let start = "CREATE USER IF NOT EXISTS \(entry.name.sql) "
    guard entry.isOfGame, let login = logins.first(where: { $0.server.user == entry.name.user }) else {
      return [start + (entry.authentication ?? ServerAccounts.locked)]
    }
    // The statement takes no hexadecimal password, so the server quotes it.
    let text = "\(Quoting.sqlBytes((start + "IDENTIFIED BY ").utf8)), QUOTE(\(Quoting.sqlBytes(login.password)))"
    return ["SET @text = CONCAT(\(text))", "PREPARE creation FROM @text", "EXECUTE creation"]
  }
}
