import Control
import RathenaTree

/// Copies the operator's databases into the replicated server: first in bulk, and then what has changed.
struct OutwardCopy {
  private let servers: [OwnServer]

  init(_ servers: [OwnServer]) { self.servers = servers }

  func begin(into target: MoveSession, root: String, progress: (String) -> Void) throws(Fault) {
    let moving = try NamedDatabases.moving(from: servers, root: root)
    for (own, schemas) in zip(servers, moving) {
      progress("starting to record changes ...")
      try own.removeObjects()
      let tables = try MovedTable.all(in: schemas, on: own.session)
      try own.fencedSchemas.add(schemas)
      try own.fence.cover(schemas)
      try own.journal.start(tables)
      for schema in schemas { try target.createSchema(schema, like: own.session) }
      for table in tables { try table.create(on: target, engine: "InnoDB") }
      for schema in schemas {
        progress("copying the database \(schema.printable()) ...")
        // Those without a journal are copied too, so that a row which InnoDB refuses shows before players are out.
        for table in tables where table.name.schema == schema {
          try RowCopy(table, from: own.session, to: target).copyAll(isChanging: true)
          // Otherwise the server may still take the table for empty, and scan it in the catch-up.
          try target.run("ANALYZE TABLE \(table.name.sql)")
        }
      }
      try own.journal.requireUnbroken()
    }
    for table in try OutwardCopy.timeZoneTables(on: servers[0].session) {
      try RowCopy(table, from: servers[0].session, to: target).copyAll()
    }
    for own in servers {
      let accounts = try own.session.accounts(of: Array(moving.joined()), logins: own.logins)
      for statement in accounts.namesakeRemovals { try target.run(statement) }
    }
    try copyProgramsAndAccounts(moving, into: target) { !$0.isEvent }
    // The triggers were created only as a trial.
    try StoredProgram.makeWay(for: [], in: Array(moving.joined()), on: target)
  }

  func finish(into target: MoveSession) throws(Fault) {
    for own in servers { try own.journal.requireUnbroken() }
    let moving = try servers.map { own throws(Fault) in try own.fencedSchemas.names() }
    let closings = try closings()
    for (own, schemas) in zip(servers, moving) { try copyChanges(of: schemas, from: own, into: target) }
    try copyProgramsAndAccounts(moving, into: target) { _ in true }
    guard !closings.contains(nil), try self.closings() == closings else {
      throw .blocked("your own database was open for writes during the last copy", "Repeat the command.")
    }
  }

  /// None unless the account can read the database `mysql`.
  static func timeZoneTables(on session: MoveSession) throws(Fault) -> [MovedTable] {
    guard try SessionRights(session).obstacle(needing: ["SELECT"], on: "mysql") == nil else { return [] }
    return try MovedTable.all(in: ["mysql"], on: session).filter { $0.name.name.hasPrefix("time_zone") }
  }

  private func closings() throws(Fault) -> [Int?] { try servers.map { own throws(Fault) in try own.fence.closing() } }

  private func copyChanges(of schemas: [String], from own: OwnServer, into target: MoveSession) throws(Fault) {
    let tables = try MovedTable.all(in: schemas, on: own.session)
    try own.fence.cover(schemas)
    let changes = try own.journal.changes(of: tables)
    try StoredProgram.makeWay(for: tables, in: schemas, on: target)
    // All go first, because a renamed table takes the names of its foreign keys along.
    var outdated = Set(try MovedTable.names(in: schemas, on: target))
    for (table, change) in zip(tables, changes) {
      if case .unknown = change { continue }
      outdated.remove(table.name)
    }
    for name in outdated { try target.run("DROP TABLE \(name.sql)") }
    for (table, change) in zip(tables, changes) {
      let rows = RowCopy(table, from: own.session, to: target)
      switch change {
      case .nothing: break
      case .rows(let locator, let list, let filter): try rows.replaceRows(by: locator, listedIn: list, where: filter)
      case .allRows: try rows.replaceAll()
      case .unknown:
        try table.create(on: target, engine: "InnoDB")
        try rows.copyAll()
      }
    }
    // The number of a row that was added and deleted must not be given again.
    let counters = try MovedTable.counters(in: schemas, on: target)
    for table in tables where !table.counter.isEmpty && counters[table.name] != table.counter {
      try target.run("ALTER TABLE \(table.name.sql) AUTO_INCREMENT = \(table.counter)")
    }
  }

  private func copyProgramsAndAccounts(
    _ moving: [[String]], into target: MoveSession, where isWanted: (StoredProgram) -> Bool
  ) throws(Fault) {
    var programs: [StoredProgram] = []
    var accounts: [ServerAccounts] = []
    for (own, schemas) in zip(servers, moving) {
      programs += try StoredProgram.all(in: schemas, on: own.session).filter(isWanted)
      accounts.append(try own.session.accounts(of: Array(moving.joined()), logins: own.logins))
    }
    let known = Set(accounts.flatMap(\.names))
    let statements = zip(servers, accounts).flatMap {
      $1.statements(for: .replicated, logins: $0.logins, existing: known)
    }
    // A view on a view needs that one's definer, and a right on a view needs the view.
    try target.createAccounts(with: statements)
    try StoredProgram.install(programs, in: Array(moving.joined()), on: target)
    try target.createAccounts(with: statements)
    for (own, schemas) in zip(servers, moving) {
      let trial = LoginTrial(databases: own.databases, schemas: schemas, replicaPort: try target.port())
      if let obstacle = trial.obstacles(isReturn: false).first { throw obstacle }
    }
  }
}
