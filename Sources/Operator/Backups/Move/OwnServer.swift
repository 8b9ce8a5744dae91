import Control
import Database
import RathenaTree

/// The game's databases that one account reaches on a server of the operator's. All methods block.
struct OwnServer {
  /// What a move needs on each database.
  static let rights: [String] = [
    "SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "TRIGGER", "EVENT", "EXECUTE", "SHOW VIEW",
    "CREATE VIEW", "LOCK TABLES",
  ]

  let session: MoveSession
  /// The first holds the tables of the fence and the journal.
  private(set) var databases: [GameDatabase]
  private let administrator: DatabaseAdministrator

  var schemas: [String] { databases.map(\.server.database) }
  var logins: [GameDatabase.Login] { databases.flatMap(\.logins) }
  var fence: WriteFence { WriteFence(in: schemas[0], on: session) }
  /// The databases that may have the move's triggers.
  var fencedSchemas: NameList { NameList(of: "databases", in: schemas[0], on: session) }
  var journal: ChangeJournal { ChangeJournal(in: schemas[0], on: session) }

  static func all(for databases: [GameDatabase], clientOptions: String?) throws(Fault) -> [OwnServer] {
    var servers: [OwnServer] = []
    for database in databases {
      if let index = servers.firstIndex(where: { $0.reaches(database.server) }) {
        servers[index].databases.append(database)
      } else {
        servers.append(try OwnServer(database, clientOptions: clientOptions))
      }
    }
    return servers
  }

  private init(_ database: GameDatabase, clientOptions: String?) throws(Fault) {
    let administrator = try DatabaseAdministrator(of: database.logins[0], clientOptions: clientOptions)
    (databases, self.administrator) = ([database], administrator)
    let game: MoveSession
    do throws(Fault) {
      game = try MoveSession(database.logins[0])
      session = try MoveSession { () throws(DatabaseFailure) in try administrator.connect() }
    } catch {
      throw Fault(
        .failoverBlocked, ["reason": "your own MariaDB server cannot be used"], evidence: error.evidence,
        notes: ["Start that server or correct the account, and repeat the command."])
    }
    let identity = "SELECT @@hostname, @@port, @@datadir"
    guard try game.cells(identity) == session.cells(identity) else {
      throw .blocked(
        "\(administrator) is on another server than the database \(database.server.database)",
        "Remove the host, port and socket from that file.")
    }
  }

  private func reaches(_ other: MariaDBServer) -> Bool {
    other.port == databases[0].server.port && (administrator.source != .game || other.user == databases[0].server.user)
  }

  /// Whether the server runs with `skip-character-set-client-handshake`, which no variable shows.
  func ignoresClientCharacterSet() throws(Fault) -> Bool {
    let own = try session.value("SELECT @@GLOBAL.character_set_server")
    // latin1 or utf8mb4, whichever the server does not have.
    let collation: UInt8 = own == "utf8mb4" ? 8 : 45
    return try MoveSession.translate { () throws(DatabaseFailure) in
      // `init_connect` could hide the answer, but does not run for an administrator.
      let connection = try administrator.connect(collation: collation)
      defer { connection.close() }
      return try connection.rows("SELECT @@character_set_client")[0][0] == own
    }
  }

  /// An account does not see every trigger, and one that has lost its tables fails writes under `LOCK TABLES`.
  func requireSightOfTriggers() throws(Fault) {
    let rights = try SessionRights(session)
    for schema in try fencedSchemas.names() {
      guard var obstacle = rights.obstacle(needing: ["TRIGGER"], on: schema) else { continue }
      obstacle.notes.insert(DatabaseAdministrator.advice + " Or:", at: 0)
      throw obstacle
    }
  }

  /// Drops the move's triggers and tables.
  func removeObjects() throws(Fault) {
    try requireSightOfTriggers()
    let triggers = try MoveTrigger.all(using: schemas, on: session)
    for (table, own) in Dictionary(grouping: triggers, by: \.table) {
      try MoveTrigger.change(table, with: own.map { "DROP TRIGGER \($0.name.sql)" }, on: session)
    }
    try dropTables(named: ObjectName.ownPrefix)
  }

  /// Drops the tables whose names begin so.
  func dropTables(named prefix: String) throws(Fault) {
    for schema in schemas {
      let tables = try session.values("SHOW TABLES FROM \(Quoting.sqlName(schema))").filter { $0.hasPrefix(prefix) }
      guard !tables.isEmpty else { continue }
      try session.runPatiently(
        "DROP TABLE IF EXISTS " + tables.map { ObjectName(schema, $0).sql }.joined(separator: ", "))
    }
  }
}
