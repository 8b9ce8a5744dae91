import Control
import RathenaTree

/// Replaces databases of the operator's server with the replicated ones. All methods block.
struct ReturnCopy {
  let own: OwnServer
  let schemas: [String]
  private let source: MoveSession

  /// Databases that rAthena's settings do not name go to the first server.
  static func all(from source: MoveSession, to servers: [OwnServer]) throws(Fault) -> [ReturnCopy] {
    let others = try source.schemas().filter { !servers.flatMap(\.schemas).contains($0) }
    return servers.enumerated().map {
      ReturnCopy(own: $1, schemas: $1.schemas + ($0 == 0 ? others : []), source: source)
    }
  }

  /// For the databases that have stayed behind, and whose names the replicated server has used since.
  func clashes() throws(Fault) -> [Fault] {
    let unfenced = Set(schemas).subtracting(try own.schemas + own.fencedSchemas.names()).sorted()
    return Set(try MovedTable.names(in: unfenced, on: own.session).map(\.schema)).sorted().map {
      .blocked(
        "both your own server and the replicated one have a database \($0)", "Drop the one that you no longer need.")
    }
  }

  /// The tables of the operator's server that make way. One that was created there since the move has no other copy.
  private func outdated() throws(Fault) -> [ObjectName] {
    let returning = Set(try MovedTable.names(in: schemas, on: source))
    return try MovedTable.names(in: schemas, on: own.session).filter {
      returning.contains($0) || $0.name.hasSuffix(RetiredTables.suffix)
    }
  }

  /// Old copies of tables that have been dropped from the replicated database.
  func surplus() throws(Fault) -> [ObjectName] {
    let kept = Set(try MovedTable.names(in: schemas, on: source).flatMap { [$0] + RetiredTables.names(for: $0) })
    return try outdated().filter { !kept.contains($0) }
  }

  func copyTables(naming port: UInt16, progress: (String) -> Void) throws(Fault) {
    if let clash = try clashes().first { throw clash }
    progress("preparing your own database server ...")
    let (target, tables) = (own.session, try MovedTable.all(in: schemas, on: source))
    try own.fencedSchemas.add(schemas)
    for schema in schemas { try target.createSchema(schema, like: source) }
    try own.fence.cover(
      schemas, except: MovedTable.all(in: schemas, on: target).filter { $0.obstacle != nil }.map(\.name))
    try own.fence.close(naming: port)
    // The placeholder of a retired table stays until that table is loaded.
    try StoredProgram.makeWay(for: [], in: schemas, on: target)
    // All go first, because foreign keys must fit their parents and have unique names.
    for name in try outdated() { try target.run("DROP TABLE \(name.sql)") }
    for schema in schemas {
      progress("copying the database \(schema.printable()) back ...")
      for table in tables where table.name.schema == schema {
        // Without failover, map-servers write logs with INSERT DELAYED.
        let isLog = own.schemas.contains(schema) && own.databases[0].logTables.contains(table.name.name)
        try own.fence.load(table, engine: isLog ? "MyISAM" : table.engine, from: source)
      }
    }
  }

  func copyPrograms() throws(Fault) {
    let programs = try StoredProgram.all(in: schemas, on: source)
    guard let (accounts, existing) = try newAccounts() else {
      return try StoredProgram.install(programs, in: schemas, on: own.session) { _ in nil }
    }
    try addedUsers.add((accounts.names + accounts.definers).map(\.user))
    let statements = accounts.statements(for: .ordinary, logins: [])
    try own.session.createAccounts(with: statements)
    // The replicated server has each user for 127.0.0.1 too.
    try StoredProgram.install(programs, in: schemas, on: own.session) { definer in
      existing.contains(definer) ? definer : existing.first { $0.user == definer.user } ?? definer
    }
    try own.session.createAccounts(with: statements)
  }

  /// Lists the users that an interrupted copy may have created without their rights.
  private var addedUsers: NameList { NameList(of: "users", in: schemas[0], on: own.session) }

  /// The users that the operator's server lacks, and its accounts. `nil` without the right to create accounts.
  func newAccounts() throws(Fault) -> (new: ServerAccounts, existing: [AccountName])? {
    guard try SessionRights(own.session).areUnlimited else { return nil }
    let existing = try own.session.values("SELECT CONCAT(user, '@', host) FROM mysql.user").map { AccountName($0) }
    var accounts = try source.accounts(of: schemas, logins: [])
    accounts.remove(users: Set(existing.map(\.user)).subtracting(try addedUsers.names()))
    return (accounts, existing.sorted())
  }
}
