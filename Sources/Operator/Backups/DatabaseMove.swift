package import Control
import Database
import Glibc
package import HomeHost
import KeyStore
import RathenaTree

/// Moves the game's databases from the operator's MariaDB server into a home host's, and back. All methods block.
///
/// Each step may run in another process than the one before; see docs/design/home.md.
package struct DatabaseMove {
  package struct Survey {
    package var bytes: UInt64 = 0
    package var serverOptions: [String] = []
    package var runsEvents: Bool = false
    /// The names of those that move.
    package var databases: [String] = []
    /// Lines of the plan: what moves, and what stays behind.
    package var steps: [String] = []
    package var obstacles: [Fault] = []
  }

  private let root: String
  private let folder: HomeFolder
  private let clientOptions: String?
  private let databases: [GameDatabase]
  private let game: HomeGame

  /// It means the operator's server, also while the tree points to the replicated one.
  package init(root: String, folder: HomeFolder, clientOptions: String?) throws(Fault) {
    (self.root, self.folder, self.clientOptions) = (root, folder, clientOptions)
    databases = try GameDatabase.all(of: root, withoutFailover: true)
    game = try HomeGame(root: root, ports: nil)
  }

  package func survey() throws(Fault) -> Survey {
    MovePlan.outward(usable, of: databases, root: root, clientOptions: clientOptions)
  }

  /// Creates the replicated database while the game runs.
  package func copy(into server: ReplicaServer, progress: (String) -> Void) throws(Fault) {
    let copy = OutwardCopy(try OwnServer.all(for: remember(usable), clientOptions: clientOptions))
    progress("preparing the new database server ...")
    try server.create { () throws(Fault) in try copy.begin(into: MoveSession(server), root: root, progress: progress) }
  }

  /// From now on the operator's server refuses writes to the moved tables, also after its restart.
  package func close(naming port: UInt16) throws(Fault) {
    for own in try servers() {
      try own.fence.cover(own.fencedSchemas.names())
      try own.fence.close(naming: port)
    }
  }

  /// After `close`. The replica's server must run.
  package func catchUp(into server: ReplicaServer, progress: (String) -> Void) throws(Fault) {
    progress("copying the last changes ...")
    try OutwardCopy(servers()).finish(into: MoveSession(server))
  }

  /// Makes every statement on the tables behind a closed fence fail. Only `copyBack` reverses this.
  package func retire() throws(Fault) {
    let servers = try servers()
    for own in servers {
      guard let port = try own.fence.namedPort() else { continue }
      try RetiredTables.retire(in: own.fencedSchemas.names(), naming: port, on: own.session)
    }
    // The journals' triggers stay, because each takes several disk flushes to drop, and none fires behind the fence.
    for own in servers { try own.dropTables(named: ChangeJournal.prefix) }
  }

  /// Lifts the fence, with rAthena's own accounts.
  package func reopen() throws(Fault) {
    for database in try moved() {
      try WriteFence(in: database.server.database, on: MoveSession(database.logins[0])).lift()
    }
  }

  /// Removes the fence and the journals.
  package func cleanUp() throws(Fault) {
    for own in try servers() { try own.removeObjects() }
    unlink(movedFile)
  }

  /// The replica's server must run.
  package func surveyReturn(from server: ReplicaServer) throws(Fault) -> Survey {
    let source = try MoveSession(server)
    return MovePlan.back(try held(by: source), from: source, clientOptions: clientOptions)
  }

  /// Replaces the operator's databases, which stay fenced until `reopen`. The replicated ones do not change.
  package func copyBack(from server: ReplicaServer, progress: (String) -> Void) throws(Fault) {
    try server.runAlone(options: ["--read-only"]) { () throws(Fault) in
      let source = try MoveSession(server)
      // Only a bridge with failover can tell whether such an attachment belongs to its mail or to its player.
      let isInFlight: Bool = try source.use { connection throws(DatabaseFailure) in
        try GameTables(game, on: connection).hasAttachmentInFlight()
      }
      if isInFlight {
        throw Fault.blocked(
          "a player was collecting a mail's attachment when the game stopped", "The next start settles that mail.")
      }
      let servers = try OwnServer.all(for: remember(held(by: source)), clientOptions: clientOptions)
      let copies = try ReturnCopy.all(from: source, to: servers)
      for copy in copies { try copy.copyTables(naming: server.clientPort, progress: progress) }
      for copy in copies { try copy.copyPrograms() }
    }
  }

  /// Points rAthena to the replicated database.
  package func pointTree(to port: UInt16) throws(Fault) {
    try DatabaseMove.edit(
      root, moved().flatMap(\.users).flatMap { [($0 + "_ip", "127.0.0.1"), ($0 + "_port", "\(port)")] })
  }

  /// Points rAthena to the operator's own server again.
  package static func restoreTree(_ root: String) throws(Fault) {
    try edit(root, GameDatabase.prefixes.flatMap { [($0 + "_ip", nil), ($0 + "_port", nil)] })
  }

  /// Makes a copy of the replicated database fit for a game without failover, whose map-servers write logs with
  /// `INSERT DELAYED`.
  package static func removeTraces(root: String) throws(Fault) {
    let game = try HomeGame(root: root, ports: nil)
    for database in try GameDatabase.all(of: root).filter(isUsable) {
      try MoveSession.translate { () throws(DatabaseFailure) in
        let connection = try database.logins[0].connect(answerSeconds: MoveSession.answerSeconds)
        defer { connection.close() }
        if database.users.contains("char_server") { try GameTables(game, on: connection).removeEscrow() }
        for table in try connection.rows("SHOW TABLES").compactMap({ $0[0] }).filter(database.logTables.contains) {
          try connection.execute("ALTER TABLE \(Quoting.sqlName(table)) ENGINE = MyISAM")
        }
      }
    }
  }

  private static func edit(_ root: String, _ lines: [(key: String, value: String?)]) throws(Fault) {
    var wishes = ImportPlan.Wishes()
    wishes.interSettings = lines
    try ImportPlan(wishes, root: root).write()
  }

  private static func isUsable(_ database: GameDatabase) -> Bool {
    database.isOnThisMachine && (!database.isOptional || (try? database.logins[0].connect().close()) != nil)
  }

  private var usable: [GameDatabase] { databases.filter(DatabaseMove.isUsable) }

  private func held(by replica: MoveSession) throws(Fault) -> [GameDatabase] {
    let (schemas, port) = try (replica.schemas(), replica.value("SELECT @@port"))
    // An optional setting that is wrong may name the same database as a right one.
    let pointed = try GameDatabase.all(of: root).filter { "\($0.server.port)" == port }.flatMap(\.users)
    return databases.filter {
      schemas.contains($0.server.database) && (pointed.contains($0.users[0]) || DatabaseMove.isUsable($0))
    }
  }

  /// Names the settings of the copied databases. An optional one whose server is down must not pass for unused.
  private var movedFile: String { folder.path + "/moved" }

  private func remember(_ moved: [GameDatabase]) throws(Fault) -> [GameDatabase] {
    try PrivateFile.makeFolder(folder.path)
    try PrivateFile.replace(movedFile, with: Array(moved.flatMap(\.users).joined(separator: "\n").utf8))
    return moved
  }

  private func moved() throws(Fault) -> [GameDatabase] {
    guard let bytes = try TreePath.content(movedFile, in: ".", limit: 1_024) else { return usable }
    let prefixes = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
    return databases.filter { prefixes.contains($0.users[0][...]) }
  }

  private func servers() throws(Fault) -> [OwnServer] { try OwnServer.all(for: moved(), clientOptions: clientOptions) }
}
