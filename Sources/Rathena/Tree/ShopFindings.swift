import Configuration
import Control
import Database

/// Whether map-servers can keep open shops: each shard has tables of its own, which its map-server makes like the stock ones.
extension TreeCheck {
  func shops() throws(Fault) -> Finding {
    guard bridge == nil else {
      return Finding(
        .shops, .skip, "the mesh's map-servers run on other machines: check them with --map-host", check: self)
    }
    let conf = try mapServerInter
    if machine == .mapHost, let elsewhere = conf.databasesElsewhere.first {
      return Finding(
        .shops, .warn, "map-servers here would write into a database at \(elsewhere.value)",
        evidence: [
          "\(elsewhere.place)  \(elsewhere.key): \(elsewhere.value)",
          "Only hosts of trust class 0 may use a remote database. Other hosts refuse to start map-servers.",
        ],
        fix: write("--database 127.0.0.1/ragnarok", "--database-password-file FILE"), check: self)
    }
    let server = MariaDBServer(conf)
    do throws(DatabaseFailure) {
      let connection = try MariaDBConnection(conf)
      defer { connection.close() }
      let finding = try shops(ShopTables(conf), server, connection)
      return finding.status == .ok ? unreachableLogs(conf) ?? finding : finding
    } catch {
      return Finding(
        .shops, .warn, "cannot connect to the database \(server.place): map-servers do not start without it",
        evidence: [error.description], check: self)
    }
  }

  private func unreachableLogs(_ conf: ServerConfiguration) -> Finding? {
    guard let logs = try? LogDatabase(of: root, interConfiguration: settings.supervisor.interConfiguration),
      logs.isUsedByMapServers
    else { return nil }
    do throws(DatabaseFailure) {
      try logs.connect().close()
      return nil
    } catch {
      let place = MariaDBServer(conf, prefix: "log_db").place
      return Finding(
        .shops, .warn, "cannot connect to the log database \(place): map-servers do not start without it",
        evidence: [error.description], check: self)
    }
  }

  func tables() throws(Fault) -> Finding {
    let conf = try mapServerInter
    guard bridge == nil, machine == .home || conf.databasesElsewhere.isEmpty else {
      return Finding(.tables, .skip, "the map-servers' database is on another machine", check: self)
    }
    return try StaticTables(of: root, inter: conf).finding(conf, check: self)
  }

  func account() throws(Fault) -> Finding {
    guard bridge == nil else {
      return Finding(.account, .skip, "the mesh's map-servers run on other machines", check: self)
    }
    return try AccountCheck(check: self, inter: mapServerInter).finding()
  }

  private var mapServerInter: ServerConfiguration {
    get throws(Fault) {
      try ServerConfiguration(inter: ServerConfiguration.interFile(settings.supervisor.interConfiguration), of: root)
    }
  }

  private func shops(
    _ tables: ShopTables, _ server: MariaDBServer, _ database: MariaDBConnection
  ) throws(DatabaseFailure) -> Finding {
    for table in tables.all {
      do throws(DatabaseFailure) {
        _ = try database.rows("SELECT 1 FROM \(Quoting.sqlName(table)) LIMIT 0")
      } catch {
        // A map-server only reports a missing shop table. An empty database is the wrong one.
        let isEmpty = try database.rows("SHOW TABLES").isEmpty
        return Finding(
          .shops, isEmpty ? .fail : .warn, "the database \(server.place) has no table `\(table)`",
          evidence: [error.description],
          fix: "\(server.clientCommand)\(isEmpty ? "" : " --force") < \(Quoting.shell(root))/sql-files/main.sql", check: self)
      }
    }
    do throws(DatabaseFailure) {
      // It is there, so nothing is made; whether that would be allowed is looked at first.
      try database.execute(
        "CREATE TABLE IF NOT EXISTS \(Quoting.sqlName(tables.vendings)) LIKE \(Quoting.sqlName(tables.vendingItems))")
    } catch {
      return Finding(
        .shops, .fail, "`\(server.user)` lacks the CREATE privilege, which each shard needs for its shop tables",
        evidence: [error.description],
        fix: "mariadb -e \"\(Quoting.doubleQuoted(DatabaseRights.grant(of: ["CREATE"], to: server, database)))\"",
        check: self)
    }
    return Finding(.shops, .ok, "map-servers can keep shops in \(server.place)", check: self)
  }
}

extension MariaDBServer {
  fileprivate var place: String { "`\(database)` at \(host):\(port)" }

  /// As rAthena reads the settings that begin with `prefix`.
  init(_ conf: ServerConfiguration, prefix: String = "map_server") {
    self.init(
      host: conf[prefix + "_ip"]?.value ?? "127.0.0.1",
      port: conf[prefix + "_port"]?.port ?? ImportPlan.Database.stockPort,
      database: conf[prefix + "_db"]?.value ?? "ragnarok", user: conf[prefix + "_id"]?.value ?? "ragnarok")
  }

  /// The shell command that opens this database. The local root account works over the socket only.
  var clientCommand: String {
    let isHere = port == ImportPlan.Database.stockPort && Reachability.isHere(host)
    let options = isHere ? [] : ["-h", host, "-P", "\(port)", "-u", user, "-p"]
    return (["mariadb"] + options + [database]).map(Quoting.shell).joined(separator: " ")
  }
}

extension MariaDBConnection {
  /// Connects as a map-server with this inter configuration does.
  convenience init(_ conf: ServerConfiguration, prefix: String = "map_server") throws(DatabaseFailure) {
    let bytes = conf[prefix + "_pw"]?.bytes ?? []
    let password = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes.count, alignment: 1)
    defer { password.deallocate() }
    password.copyBytes(from: bytes)
    try self.init(MariaDBServer(conf, prefix: prefix), password: UnsafeRawBufferPointer(password), allowsSocket: true)
  }
}
