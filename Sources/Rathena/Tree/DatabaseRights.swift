package import Control
import Database

/// The rights that the mesh needs with rAthena's database accounts, each on a whole database.
package struct DatabaseRights {
  package struct Lack {
    package let login: GameDatabase.Login
    package let sentence: String
    /// The statement that cures it.
    package let grant: String
  }

  /// The server checks a statement's rights before it finds that this table does not exist, so nothing changes.
  private static let table: String = "mesh_no_such_table"
  private static let probes: [(right: String, statement: String)] = [
    ("SELECT", "SELECT 1 FROM \(table)"), ("INSERT", "INSERT INTO \(table) VALUES ()"),
    ("UPDATE", "UPDATE \(table) SET a = 1"), ("DELETE", "DELETE FROM \(table)"),
    ("CREATE", "CREATE TABLE \(table)_2 LIKE \(table)"), ("ALTER", "ALTER TABLE \(table) FORCE"),
    ("CREATE TEMPORARY TABLES", "CREATE TEMPORARY TABLE \(table)_2 LIKE \(table)"),
    ("LOCK TABLES", "LOCK TABLES \(table) READ"), ("EVENT", "SHOW EVENTS"),
    ("TRIGGER", "CREATE TRIGGER \(table) BEFORE INSERT ON \(table) FOR EACH ROW DO 0"),
  ]
  /// Access denied to a database, and to a table.
  private static let denials: Set<UInt32> = [1_044, 1_142]
  /// The shards' shop tables and the `p2p_` tables, which follow changes of their columns.
  private static let forOwnTables: Set<String> = ["SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "ALTER"]
  /// Without TRIGGER, a dump silently lacks the triggers.
  private static let forBackups: Set<String> = ["SELECT", "LOCK TABLES", "EVENT", "TRIGGER", "SHOW VIEW"]

  private var needs: [(login: GameDatabase.Login, rights: Set<String>)] = []

  /// - Parameter interConfiguration: if not empty, map-servers have accounts of their own, which `AccountCheck` checks.
  package init(of root: String, interConfiguration: String, sharesLogin: Bool) throws(Fault) {
    // A map-server loads its markets from a temporary copy.
    let byPrefix: [String: Set<String>] = [
      "map_server": DatabaseRights.forOwnTables.union(["CREATE TEMPORARY TABLES"]),
      "log_db": DatabaseRights.forOwnTables,
    ]
    for database in try GameDatabase.all(of: root) where !sharesLogin || !database.servesOnlyLogins {
      for (index, login) in database.logins.enumerated() {
        var rights: Set<String> = index == 0 ? DatabaseRights.forBackups : []
        for client in database.clients where client.login.server.user == login.server.user && interConfiguration.isEmpty
        {
          rights.formUnion(byPrefix[client.prefix] ?? [])
        }
        needs.append((login, rights))
      }
    }
  }

  /// Other checks report an account that cannot log in.
  package func lacks() -> [Lack] {
    needs.compactMap { login, rights in
      guard let connection = try? login.connect() else { return nil }
      defer { connection.close() }
      let denied: Set<String> = DatabaseRights.denied(on: connection)
      guard !rights.isDisjoint(with: denied) else { return nil }
      let missing: String = rights.intersection(denied).sorted().joined(separator: ", ")
      // A grant on one database hides those on a pattern of names, so it repeats what the account has.
      let all: Set<String> = Set(DatabaseRights.probes.map(\.right)).subtracting(denied).union(rights)
      return Lack(
        login: login,
        sentence: "`\(login.server.user)` lacks \(missing) on `\(login.server.database)`".printable(limit: 400),
        grant: DatabaseRights.grant(of: all.sorted(), to: login.server, connection))
    }
  }

  /// Names one command that grants all that is missing.
  package static func refusal(_ lacks: [Lack], command: String) -> Fault {
    let grants: String = Quoting.doubleQuoted(lacks.map(\.grant).joined(separator: "; "))
    return Fault(
      .setupBlocked,
      ["reason": "the mesh needs more database rights, for its own tables and for backups", "command": command],
      evidence: lacks.map(\.sentence), notes: ["To fix it:  mariadb -e \"\(grants)\"", "Nothing was changed."])
  }

  static func grant(of rights: [String], to server: MariaDBServer, _ connection: MariaDBConnection) -> String {
    let account: String = (try? connection.rows("SELECT CURRENT_USER()").first?[0]) ?? server.user + "@%"
    let names: [String] = [server.user, String(account.split(separator: "@").last ?? "%")]
    return "GRANT \(rights.joined(separator: ", ")) ON \(Quoting.readableName(server.database)).* TO "
      + names.map(Quoting.readableString).joined(separator: "@")
  }

  private static func denied(on connection: MariaDBConnection) -> Set<String> {
    // This right shows only on a view that exists.
    let views: [[String?]] = (try? connection.rows("SHOW FULL TABLES WHERE Table_type = 'VIEW'")) ?? []
    let further: [(right: String, statement: String)] = views.prefix(1).map {
      ("SHOW VIEW", "SHOW CREATE VIEW " + Quoting.sqlName($0[0] ?? ""))
    }
    return Set(
      (probes + further).filter {
        (try? connection.rows($0.statement)) == nil && denials.contains(connection.errorCode)
      }
      .map(\.right))
  }
}
