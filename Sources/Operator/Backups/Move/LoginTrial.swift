import Control
import Database
import RathenaTree

/// Logs in to both servers of a move as each of rAthena's servers does, and finds what would change. It blocks.
struct LoginTrial {
  /// What one of rAthena's connections gets.
  private struct Session {
    let account: AccountName
    let characterSet: String
    let sqlMode: String
    let rights: Set<Grant.Right>

    /// - Parameter isPresent: leaves out the rights on tables and columns that are gone.
    init(_ client: GameDatabase.Client, on schemas: [String], isPresent: Bool) throws(DatabaseFailure) {
      let connection: MariaDBConnection = try client.connect()
      defer { connection.close() }
      let row: [String] = try connection.rows(
        "SELECT @@sql_mode, @@character_set_client, @@character_set_connection, @@character_set_results"
      )[0].map { $0 ?? "binary" }
      sqlMode = MovePlan.portable(sqlMode: row[0])
      // MariaDB 10.6 has renamed utf8.
      let sets: [String] = row.dropFirst().map { $0 == "utf8" ? "utf8mb3" : $0 }
      characterSet = Set(sets).count == 1 ? sets[0] : sets.joined(separator: "/")
      try connection.execute("SET NAMES utf8mb4, sql_mode = ''")
      account = AccountName(try connection.rows("SELECT CURRENT_USER()")[0][0] ?? "")
      let columns = isPresent ? try ServerAccounts.columns(of: schemas, on: connection) : [:]
      let grants: [Grant] = try connection.rows("SHOW GRANTS").compactMap { $0[0].flatMap(Grant.init) }
      rights = Set(grants.flatMap { $0.withoutDropped(columns) }.flatMap { schemas.flatMap($0.rights) })
    }
  }

  /// With the addresses of the operator's servers.
  let databases: [GameDatabase]
  /// The databases that move.
  let schemas: [String]
  let replicaPort: UInt16

  /// - Parameter isReturn: the game leaves the replicated server.
  func obstacles(isReturn: Bool) -> [Fault] {
    var tried: [GameDatabase.Client] = []
    for client in databases.flatMap(\.clients)
    where !tried.contains(where: { $0.login == client.login && $0.codePage == client.codePage }) {
      tried.append(client)
    }
    return tried.flatMap { obstacles(of: $0, isReturn: isReturn) }
  }

  private func obstacles(of own: GameDatabase.Client, isReturn: Bool) -> [Fault] {
    let replicated: GameDatabase.Client = own.moved(toLocalPort: replicaPort)
    let who: String = "rAthena's account \(own.login.server.user) (\(own.prefix)_id)"
    let place: String = isReturn ? "your own server" : "the copy of the database"
    // A game may leave the settings of an unused feature wrong.
    guard let old = try? Session(isReturn ? replicated : own, on: schemas, isPresent: true) else {
      return own.isOptional ? [] : [.blocked("\(who) cannot log in at present", "Correct conf/import/inter_conf.txt.")]
    }
    let new: Session
    do throws(DatabaseFailure) {
      new = try Session(isReturn ? own : replicated, on: schemas, isPresent: false)
    } catch {
      let cure: String =
        isReturn
        ? "Create the account there, with the password that rAthena uses now."
        : "Each user name can have only one password, and init_connect can use only databases that move."
      var fault: Fault = .blocked("\(who) cannot log in to \(place)", cure)
      fault.evidence = [error.description.printable(limit: 400)]
      return [fault]
    }
    var found: [Fault] = []
    if new.characterSet != old.characterSet {
      found.append(
        .blocked(
          "\(who) would get the character set \(new.characterSet) instead of \(old.characterSet) on \(place)",
          "Name the right one as \(own.codePageKey) in conf/import/inter_conf.txt."))
    }
    if new.sqlMode != old.sqlMode {
      found.append(
        .blocked(
          "\(who) would get the SQL mode '\(new.sqlMode)' instead of '\(old.sqlMode)' on \(place)",
          "Give all of the game's database servers the same sql_mode."))
    }
    let missing: [String] = old.rights.filter { right in !new.rights.contains { $0.includes(right) } }.map(\.text)
      .sorted()
    if !missing.isEmpty {
      var fault: Fault = .blocked(
        "\(who) would lose rights on \(place)",
        "On your own server, grant them to \((isReturn ? new : old).account.sql) itself.")
      fault.evidence = [missing.joined(separator: ", ").printable(limit: 1_000)]
      found.append(fault)
    }
    return found
  }
}
