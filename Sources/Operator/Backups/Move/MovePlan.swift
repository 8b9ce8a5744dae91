import Control
import Database
import HomeHost
import RathenaTree

/// Finds what a move will do, and all that is in its way. It changes nothing, and blocks.
struct MovePlan {
  private static let importAdvice: [String] = [
    "Replication needs a MariaDB server that the node runs. To bring the game there:",
    "1. Install mariadb-server on this machine, and stop the game.",
    #"2. mysqldump --no-tablespaces --routines --databases NAME | sed 's/utf8mb4_0900_ai_ci/utf8mb4_unicode_ci/' >game.sql"#,
    "3. mariadb <game.sql, create rAthena's account, and name that server in conf/import/inter_conf.txt.",
    "4. Start the game, and repeat this command.",
  ]
  /// A smaller table is copied in a fraction of a second.
  private static let noticeableBytes: UInt64 = 4 << 20

  private var survey: DatabaseMove.Survey = DatabaseMove.Survey()

  static func outward(_ usable: [GameDatabase], of all: [GameDatabase], root: String, clientOptions: String?)
    -> DatabaseMove.Survey
  {
    var plan = MovePlan()
    plan.attempt { plan throws(Fault) in
      try plan.addOutward(OwnServer.all(for: usable, clientOptions: clientOptions), root: root)
    }
    for database in all where !usable.contains(where: { $0.users == database.users }) { plan.addStaying(database) }
    if Set(usable.map(\.server.database)).count < usable.count {
      plan.survey.obstacles.append(
        .blocked("two of the game's databases on different servers have the same name", "Rename one of them."))
    }
    return plan.survey
  }

  static func back(_ databases: [GameDatabase], from source: MoveSession, clientOptions: String?)
    -> DatabaseMove.Survey
  {
    var plan = MovePlan()
    plan.attempt { plan throws(Fault) in
      for copy in try ReturnCopy.all(from: source, to: OwnServer.all(for: databases, clientOptions: clientOptions)) {
        plan.attempt { plan throws(Fault) in try plan.addReturn(copy, from: source) }
      }
    }
    return plan.survey
  }

  private mutating func attempt(_ body: (inout MovePlan) throws(Fault) -> Void) {
    do throws(Fault) { try body(&self) } catch { survey.obstacles.append(error) }
  }

  private mutating func list(_ text: String, _ names: [some CustomStringConvertible]) {
    guard !names.isEmpty else { return }
    survey.steps.append("\(text): \(Set(names.map(\.description)).sorted().joined(separator: ", "))".printable())
  }

  private mutating func addStaying(_ database: GameDatabase) {
    let (name, host) = (database.server.database.printable(), database.server.host.printable())
    if !database.isOptional {
      let reason = "the database \(name) is on another machine, \(host)"
      survey.obstacles.append(Fault(.failoverBlocked, ["reason": reason], notes: MovePlan.importAdvice))
    } else if database.isOnThisMachine {
      survey.steps.append("Leave out \(name) (\(database.users[0])_db), which rAthena's account cannot open")
    } else {
      survey.steps.append("Leave \(name) on \(host), which all three hosts must be able to reach")
    }
  }

  private mutating func addOutward(_ servers: [OwnServer], root: String) throws(Fault) {
    guard let first = servers.first else { return }
    for own in servers {
      let version = try own.session.value("SELECT VERSION()")
      guard version.contains("MariaDB") else {
        let reason =
          "the database server is MySQL \(version.printable(limit: 40)), whose replication differs from MariaDB's"
        throw Fault(.failoverBlocked, ["reason": reason], notes: MovePlan.importAdvice)
      }
    }
    var moving = servers.map(\.schemas)
    attempt { _ throws(Fault) in moving = try NamedDatabases.moving(from: servers, root: root) }
    survey.databases = Array(moving.joined())
    for (own, schemas) in zip(servers, moving) {
      try requireRights(on: schemas, of: own)
      attempt { _ throws(Fault) in try own.requireSightOfTriggers() }
      attempt { plan throws(Fault) in try plan.addContent(of: schemas, on: own) }
    }
    try addSettings(of: first.session)
    if try first.ignoresClientCharacterSet() { survey.serverOptions.append(ReplicaServer.forcedCharacterSet) }
    list(
      "Leave these databases behind, where they can no longer be joined with the game's",
      try first.session.schemas().filter { !moving.joined().contains($0) })
    if try !SessionRights(first.session).areUnlimited {
      survey.steps.append("Leave behind any database that this account cannot see")
    }
  }

  private mutating func requireRights(besides further: [String] = [], on schemas: [String], of own: OwnServer)
    throws(Fault)
  {
    let rights = try SessionRights(own.session)
    var found = schemas.compactMap { rights.obstacle(needing: OwnServer.rights + further, on: $0) }
    // Without this right, the routines that it cannot read do not even show.
    if schemas.contains(where: { rights.obstacle(needing: ["EXECUTE"], on: $0) != nil }) {
      found[0].notes.append("If other accounts have stored routines, also run:  \(rights.routineGrant)")
    }
    if try own.session.value("SELECT @@log_bin AND NOT @@log_bin_trust_function_creators") == "1", !rights.includeSuper
    {
      found.append(
        .blocked(
          "the account \(rights.account) may not create triggers, because the server has a binary log",
          "Run:  SET GLOBAL log_bin_trust_function_creators = 1"))
    }
    for index in found.indices { found[index].notes.insert(DatabaseAdministrator.advice + " Or:", at: 0) }
    // After a power loss, the node lifts the fence with rAthena's account.
    let game = try SessionRights(MoveSession(own.logins[0]))
    if game.account != rights.account, let lack = game.obstacle(needing: ["SELECT", "UPDATE"], on: schemas[0]) {
      found.append(lack)
    }
    survey.obstacles += found
  }

  private mutating func addContent(of schemas: [String], on own: OwnServer) throws(Fault) {
    let tables = try MovedTable.all(in: schemas, on: own.session)
    survey.obstacles += tables.compactMap(\.obstacle)
    let programs = try StoredProgram.all(in: schemas, on: own.session)
    let rights = try SessionRights(own.session)
    for program in programs {
      guard var obstacle = program.obstacle else { continue }
      if program.isRoutine {
        obstacle.notes.append("Or run:  \(rights.routineGrant)")
      } else if rights.obstacle(needing: OwnServer.rights, on: program.name.schema) != nil {
        continue
      }
      survey.obstacles.append(obstacle)
    }
    let converted = Plural.of(tables.count { $0.engine != "InnoDB" }, "table")
    addCopy(schemas, tables, programs, "into a MariaDB server that the node runs, and convert \(converted) to InnoDB")
    list(
      "Players may have to wait while these tables are copied again, because their changes cannot be followed",
      tables.filter { $0.bytes > MovePlan.noticeableBytes && (!$0.isTraceable || $0.locator == nil) }.map(\.name))
    let accounts = try own.session.accounts(of: schemas, logins: own.logins)
    list("Copy these accounts with their rights", accounts.names)
    survey.steps += accounts.leftBehind(for: .replicated)
  }

  private mutating func addCopy(_ schemas: [String], _ tables: [MovedTable], _ programs: [StoredProgram], _ end: String)
  {
    let bytes = tables.reduce(0) { $0 + $1.bytes }
    let kinds = Dictionary(grouping: programs.filter { !$0.isBroken && !$0.isEscrow }) { $0.kind.lowercased() }
    let parts = [Figures.bytes(bytes)] + kinds.sorted { $0.key < $1.key }.map { Plural.of($1.count, $0) }
    survey.bytes += bytes
    survey.steps.append("Copy \(schemas.joined(separator: ", ").printable()) (\(parts.joined(separator: ", "))) \(end)")
    list("Leave out these views, which are broken already", programs.filter(\.isBroken).map(\.name))
  }

  /// A script's MyISAM table is to become InnoDB instead of failing.
  static func portable(sqlMode: String) -> String {
    sqlMode.split(separator: ",").filter { $0 != "NO_ENGINE_SUBSTITUTION" }.joined(separator: ",")
  }

  private mutating func addSettings(of session: MoveSession) throws(Fault) {
    let copiesZones = try !OutwardCopy.timeZoneTables(on: session).isEmpty
    for name in ReplicaServer.copiedVariables {
      var value = try session.value("SELECT @@GLOBAL.\(name.trimmingPrefix("default_"))")
      if name == "sql_mode" { value = MovePlan.portable(sqlMode: value) }
      // Empty is the default.
      if name == "init_connect", value.isEmpty { continue }
      // The new server gets the game's zone instead of the system's.
      if name != "default_time_zone" || value != "SYSTEM" { survey.serverOptions.append("--\(name)=\(value)") }
    }
    survey.runsEvents = try session.value("SELECT @@event_scheduler") == "ON"
    let zone = try session.value("SELECT @@GLOBAL.time_zone")
    if !copiesZones, zone != "SYSTEM", zone.first?.isLetter == true {
      survey.obstacles.append(
        .blocked("the tables of the server's time zone cannot be read", DatabaseAdministrator.advice))
    } else if !copiesZones, try !session.value("SELECT CONVERT_TZ(NOW(), 'UTC', '+00:00')").isEmpty {
      survey.steps.append("Leave the time-zone tables behind, which this account cannot read. Named zones stop working")
    }
    survey.steps.append(
      "Keep the server's SQL mode, character set and time zone\(copiesZones ? ", with its time-zone tables" : "")")
  }

  private mutating func addReturn(_ copy: ReturnCopy, from source: MoveSession) throws(Fault) {
    try requireRights(besides: ["CREATE ROUTINE", "ALTER ROUTINE"], on: copy.schemas, of: copy.own)
    survey.obstacles += try copy.clashes()
    let trial = LoginTrial(databases: copy.own.databases, schemas: copy.own.schemas, replicaPort: try source.port())
    survey.obstacles += trial.obstacles(isReturn: true)
    let (tables, programs) = try (
      MovedTable.all(in: copy.schemas, on: source), StoredProgram.all(in: copy.schemas, on: source)
    )
    survey.obstacles += tables.compactMap(\.obstacle)
    addCopy(copy.schemas, tables, programs, "back into your own MariaDB server, in place of the old tables")
    list("Drop these tables there, which the replicated database lacks", try copy.surplus())
    if let accounts = try copy.newAccounts()?.new {
      list("Create these accounts there", accounts.names)
      survey.steps += accounts.leftBehind(for: .ordinary)
      survey.steps.append("Accounts that your own server has keep their passwords and rights there")
    } else {
      let account = try SessionRights(copy.own.session).account
      list(
        "Without a database administrator, \(account) may become the definer of",
        programs.filter { $0.definer.user != account.user && !$0.isEscrow }.map(\.name))
      survey.steps.append("Leave behind the accounts and rights that were added during failover")
    }
  }
}
