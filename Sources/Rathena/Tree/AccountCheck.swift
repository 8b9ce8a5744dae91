import Configuration
import Control
import Database

/// Whether the database accounts of home's map-servers can read players' passwords. Scripts run SQL with these accounts.
struct AccountCheck {
  private static let narrowUser: String = "ragnarok_map"
  /// Keys of the inter configuration, with the stock names.
  private static let mapTables: [String: String] = [
    "barter_table": "barter", "mapreg_table": "mapreg", "market_table": "market", "sales_table": "sales",
    "partybookings_table": "party_bookings", "guild_storage_log": "guild_storage_log",
  ]

  let check: TreeCheck
  let inter: ServerConfiguration

  func finding() throws(Fault) -> Finding {
    let readOnly = try StaticTables(of: check.root, inter: inter).names + ["p2p_hosts", "p2p_maps", "p2p_player_hours"]
    let logs = try LogDatabase(of: check.root, interConfiguration: check.settings.supervisor.interConfiguration)
    do throws(DatabaseFailure) {
      let database = try MariaDBConnection(inter)
      defer { database.close() }
      let account = try database.rows("SELECT CURRENT_USER()").first?.first.flatMap(\.self) ?? ""
      let host = String(account.split(separator: "@").last ?? "%")
      let tables = try existingTables(of: "map_server")
      let usesLogs = logs?.isUsedByMapServers ?? false
      guard let prefix = (usesLogs ? ["map_server", "log_db"] : ["map_server"]).first(where: readsLogins) else {
        return shopAccess(tables, database, grantee(MariaDBServer(inter).user, host))
      }
      let user = grantee(AccountCheck.narrowUser, host)
      let logNames = Set(MapServerDatabases.logTables.map { logs?.tableName($0) ?? $1 })
      let logTables = usesLogs ? try existingTables(of: "log_db").filter(logNames.contains) : []
      let writable = Set(
        AccountCheck.mapTables.map { inter[$0]?.value ?? $1 } + ShopTables(inter).all + ["p2p_hours_paid"])
      var lines = [
        "Scripts can run any SQL as this user. As a database administrator, create a narrow one:",
        "CREATE USER \(user) IDENTIFIED BY 'PASSWORD';",
        "GRANT CREATE, CREATE TEMPORARY TABLES ON \(Quoting.sqlName(MariaDBServer(inter).database)).* TO \(user);",
      ]
      lines += tables.filter { writable.contains($0) || AccountCheck.isCreatedAtStart($0) }.map {
        grant(on: $0, to: user)
      }
      // With CREATE, a grant may name a table that does not exist yet.
      lines.append(grant("SELECT, INSERT, UPDATE, DELETE, CREATE", on: "p2p_receipts", to: user))
      lines += tables.filter(readOnly.contains).map { grant("SELECT", on: $0, to: user) }
      lines += logTables.map { grant("INSERT", on: $0, of: "log_db", to: user) }
      lines.append(
        "Add the tables that your scripts query. Then point supervisor.inter_config to a file with `import: "
          + "conf/inter_athena.conf` and this user as map_server_id, map_server_pw, log_db_id and log_db_pw. Repeat this "
          + "check after a world with new shards has started.")
      return Finding(
        .account, .warn,
        "map-servers use the database user `\(MariaDBServer(inter, prefix: prefix).user)`, which can read the `login` table",
        evidence: lines, check: check)
    } catch {
      return Finding(.account, .skip, "cannot query the database; see the `shops` check", check: check)
    }
  }

  private func existingTables(of prefix: String) throws(DatabaseFailure) -> [String] {
    let database = try MariaDBConnection(inter, prefix: prefix)
    defer { database.close() }
    return try database.rows("SHOW TABLES").compactMap { $0.first ?? nil }
  }

  private func readsLogins(as prefix: String) -> Bool {
    guard let database = try? MariaDBConnection(inter, prefix: prefix) else { return false }
    defer { database.close() }
    let table = name(inter["login_server_account_db"]?.value ?? "login", of: "login_server")
    return (try? database.rows("SELECT user_pass FROM \(table) LIMIT 0")) != nil
  }

  /// A narrow user creates the shop tables of a new shard, but needs a grant to use them.
  private func shopAccess(_ tables: [String], _ database: MariaDBConnection, _ user: String) -> Finding {
    let closed = tables.filter {
      AccountCheck.isCreatedAtStart($0) && (try? database.rows("SELECT 1 FROM \(Quoting.sqlName($0)) LIMIT 0")) == nil
    }
    guard !closed.isEmpty else {
      return Finding(.account, .ok, "the map-servers' database user cannot read the `login` table", check: check)
    }
    return Finding(
      .account, .warn, "the map-servers' database user cannot use \(Plural.of(closed.count, "new table"))",
      evidence: closed.map { grant(on: $0, to: user) }, check: check)
  }

  /// A shard's shop tables, such as `vendings_` and the shard's id, and the table of the mesh's script.
  private static func isCreatedAtStart(_ table: String) -> Bool {
    table == "p2p_players" || ShopTables.belongsToShard(table)
  }

  private func grant(
    _ rights: String = "SELECT, INSERT, UPDATE, DELETE", on table: String, of prefix: String = "map_server",
    to user: String
  ) -> String {
    "GRANT \(rights)\(ShopTables.belongsToShard(table) ? ", ALTER" : "") ON \(name(table, of: prefix)) TO \(user);"
  }

  private func grantee(_ user: String, _ host: String) -> String { "\(Quoting.sqlName(user))@\(Quoting.sqlName(host))" }

  private func name(_ table: String, of prefix: String) -> String {
    "\(Quoting.sqlName(MariaDBServer(inter, prefix: prefix).database)).\(Quoting.sqlName(table))"
  }
}
