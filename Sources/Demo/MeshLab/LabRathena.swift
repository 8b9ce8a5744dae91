import Glibc
import RathenaTree

/// The servers of a real rAthena with a database of their own, in a copy of a tree that somebody has built. What the
/// mesh needs of them is set by `mesh-ctl rathena write`, as on a real machine.
package final class LabRathena: LabHome {
  /// What the database says of the players.
  package struct Saved: Equatable, Sendable {
    package var zeny: Int
    /// Of all kinds.
    package var items: Int
    /// Characters that are held for being in the game.
    package var online: Int
    /// Characters that still have the quest of `giveQuest`.
    package var quests: Int
  }

  /// Accounts, each with a character who may use commands.
  package static let accounts = 1_000
  private static let database = "ragnarok"
  package static let password = "secret"
  private static let doneQuest = 1_000
  /// A link in the tree, because the loader would cut the library's own path at a space.
  private static let errorLibrary: String = "log/mesh-sql-errors.so"

  private let tree: LabTree
  package var root: String { tree.root }
  let towns: [String]
  /// How the game differs from the tree's, or from what the demo promises.
  private(set) var notes: [String] = []
  let shards: String
  private let folder: String
  /// Each takes a processor for ten seconds.
  let loadingLimit = 300.0
  private let passwordFile: String
  private let databasePasswordFile: String
  package let loginPort: UInt16
  /// The char-server tells clients its own port, so the door has the same one at another address.
  package let doorPort: UInt16
  private static let charAddress = "127.0.0.2"
  private let sql: LabDatabase
  /// At which players reach home.
  private let publicAddress: String
  private var loginServer: LabProcess?
  private var charServer: LabProcess?

  /// - Parameters:
  ///   - tree: a folder in which `make server` has run; nothing in it changes.
  ///   - port: of the login-server; the next one is the char-server's, and the door's.
  init(
    tree original: String, folder: String, binaries: String, address: String, port: UInt16
  ) throws(LabError) {
    self.folder = folder
    publicAddress = address
    shards = folder + "/shards.txt"
    passwordFile = folder + "/char-link"
    databasePasswordFile = folder + "/database-password"
    loginPort = port
    doorPort = port + 1
    for program in LabTree.programs where access("\(original)/\(program)", X_OK) != 0 {
      throw LabError("\(original) has no \(program): build it with ./configure && make server")
    }
    // Only its start shows whether a wrapper runs a map-server with the extension.
    let built: BuiltProgram = try LabError.translating { try BuiltProgram(original + "/map-server") }
    if let flaw = built.flaw {
      throw LabError(
        "the map-server of \(original) \(flaw), and the demo changes no tree: copy the tree, run "
          + "`mesh-ctl rathena write COPY --extension` and `make -C COPY map`, and give the demo the copy")
    }
    guard access(original + "/sql-files/main.sql", R_OK) == 0 else {
      throw LabError("\(original) has no sql-files/main.sql, from which the demo creates its database")
    }
    guard LabDatabase.isInstalled else {
      throw LabError("MariaDB is missing: apt-get install mariadb-server-core mariadb-client-core")
    }
    let copied = try LabTree(copying: original, into: folder + "/tree")
    let found: LabTowns = try LabError.translating { try LabTowns(of: copied.root) }
    tree = copied
    towns = found.names
    try LabCommand.demand(["mkdir", "-p", folder + "/database"], folder: folder)
    sql = try LabDatabase(folder: folder + "/database")
    try createDatabase()
    try configure(binaries)
    try addAccounts(in: found)
    try LabFiles.write(towns.map { "shard \($0): \($0)\n" }.joined() + "auto 1\n", to: shards)
    loginServer = try start("login-server", at: "127.0.0.1", port: loginPort)
    try startCharServer()
  }

  private func createDatabase() throws(LabError) {
    var files: [String] = LabTree.stockSchema
    if try tree.usesSQLData() {
      if tree.has(StaticTableDump.path) {
        files.append(StaticTableDump.path)
      } else {
        try tree.set(["use_sql_db: no"], for: "inter")
        notes.append("use_sql_db is off in the demo, so items and monsters come from the files in db")
      }
    }
    // The root contains the operator's path, whose quotes or semicolons the client would interpret.
    try LabCommand.demand(["ln", "-s", root + "/sql-files", folder], folder: folder)
    try sql.rows("CREATE DATABASE \(LabRathena.database)")
    for file in files where tree.has(file) { try sql.rows("source \(folder)/\(file)", in: LabRathena.database) }
    for file in tree.ownSchema {
      do throws(LabError) {
        try sql.rows("source \(folder)/\(file)", in: LabRathena.database)
      } catch {
        notes.append("\(file) was not loaded completely, so scripts may lack tables: \(error)")
      }
    }
  }

  private func addAccounts(in found: LabTowns) throws(LabError) {
    let (numbers, group) = ("seq_1_to_\(LabRathena.accounts)", tree.playerGroup)
    if group == 0 { notes.append("the tree has no group 99, so the demo's accounts are ordinary players") }
    let cells: [(x: Int, y: Int)] = (1...LabRathena.accounts).map { found.start(ofPlayer: $0) }
    let columns: String = cells.map { "\($0.x)" }.joined(separator: ",")
    let rows: String = cells.map { "\($0.y)" }.joined(separator: ",")
    let town: String = Quoting.sqlBytes(towns[0].utf8)
    // A fork's `main.sql` may have accounts of its own, and columns without a default.
    try sql.rows(
      """
      SET sql_mode = '';
      DELETE FROM `char`;
      DELETE FROM login;
      INSERT INTO login (account_id, userid, user_pass, sex) VALUES (1, 's1', '\(linkPassword)', 'S');
      INSERT INTO login (account_id, userid, user_pass, sex, group_id)
      SELECT 2000000 + seq, CONCAT('player', seq), '\(LabRathena.password)', 'M', \(group) FROM \(numbers);
      INSERT INTO `char` (char_id, account_id, name, max_hp, hp, max_sp, sp, last_map, last_x, last_y, save_map, save_x,
      save_y, sex) SELECT 150000 + seq, 2000000 + seq, CONCAT('Player ', seq), 40, 40, 11, 11, \(town),
      ELT(seq, \(columns)), ELT(seq, \(rows)), \(town), \(cells[0].x), \(cells[0].y), 'M' FROM \(numbers)
      """, in: LabRathena.database)
  }

  /// Gives every character a completed stock quest, before anybody plays.
  package func giveQuest() throws(LabError) {
    try sql.rows(
      "INSERT INTO quest (char_id, quest_id, state) SELECT char_id, \(LabRathena.doneQuest), '2' FROM `char`",
      in: LabRathena.database)
  }

  /// What differs from a stock installation because several may run on this machine, and what the mesh needs.
  private func configure(_ binaries: String) throws(LabError) {
    try LabCommand.demand(
      [
        binaries + "/mesh-ctl", "rathena", "write", root, "--char-ip", publicAddress, "--password-file", passwordFile,
        "--script", try LabRathena.meshScript(near: binaries), "--yes", "--no-input",
      ], folder: folder)
    try LabCommand.demand(
      ["ln", "-sr", binaries + "/mesh-sql-errors.so", "\(root)/\(LabRathena.errorLibrary)"], folder: folder)
    try LabFiles.write(LabDatabase.password, to: databasePasswordFile)
    // Later lines win.
    let tables: [String] = try sql.rows("SHOW TABLES", in: LabRathena.database).map { String($0) }
    try tree.useDatabase(LabRathena.database, port: sql.port, tables: Set(tables))
    try tree.admitPlayers(loginPort: loginPort, charAddress: LabRathena.charAddress, charPort: doorPort)
    try LabFiles.write(LabScript.text, to: root + "/npc/mesh_lab.txt")
    try tree.set(["npc: npc/mesh_lab.txt"], for: "map")
  }

  private var linkPassword: Substring { LabFiles.text(passwordFile).prefix { $0 != "\n" } }

  /// In a clone and in a release it stands in a folder above the programs.
  private static func meshScript(near binaries: String) throws(LabError) -> String {
    var folder = binaries[...]
    while let slash = folder.lastIndex(of: "/") {
      folder = folder[..<slash]
      let script = folder + "/bootstrap/npc/mesh.txt"
      if access(String(script), R_OK) == 0 { return String(script) }
    }
    throw LabError("no bootstrap/npc/mesh.txt in any folder above \(binaries)")
  }

  private func start(_ program: String, at host: String, port: UInt16) throws(LabError) -> LabProcess {
    let process = try LabProcess(
      name: program, executable: "/usr/bin/env",
      arguments: ["-C", root, "LD_PRELOAD=\(LabRathena.errorLibrary)", "./\(program)"],
      logPath: "\(folder)/\(program).log")
    // A fork may print other words when it is ready.
    let isReady = LabClock.wait(upTo: loadingLimit) {
      !process.isRunning || Reachability.failure(host: host, port: port) == nil
    }
    guard isReady, process.isRunning else { throw LabError("the \(program) does not start: \(process.logTail())") }
    return process
  }

  /// Of the login-server.
  package var address: String { "127.0.0.1:\(loginPort)" }
  package var logins: String { "player1 to player\(LabRathena.accounts), password \(LabRathena.password)" }

  // MARK: LabHome

  var bridgeSettings: [String] {
    [
      "bridge.char_server=\(LabRathena.charAddress):\(doorPort)", "bridge.passwd_file=\(passwordFile)",
      "bridge.database=mariadb://127.0.0.1:\(sql.port)/\(LabRathena.database)",
      "bridge.database_user=\(LabDatabase.user)", "bridge.database_password_file=\(databasePasswordFile)",
    ]
  }

  func loginOptions(run: Int) -> [String] {
    ["--login", "127.0.0.1:\(loginPort)", "--user", "player", "--password", LabRathena.password]
  }

  func startCharServer() throws(LabError) {
    charServer = try start("char-server", at: LabRathena.charAddress, port: doorPort)
  }
  func killCharServer() { charServer?.kill() }

  func stop() {
    for process in [charServer, loginServer] { process?.kill() }
    sql.stop()
  }

  // MARK: Looking

  func savedZeny() throws(LabError) -> Int { try saved().zeny }

  package func saved() throws(LabError) -> Saved {
    // Its table is there when a map-server has loaded the mesh's script.
    try sql.rows("SELECT * FROM p2p_players", in: LabRathena.database)
    let rows = try sql.rows(
      "SELECT (SELECT SUM(zeny) FROM `char`), (SELECT COALESCE(SUM(amount), 0) FROM inventory), "
        + "(SELECT COUNT(*) FROM `char` WHERE online <> 0), "
        + "(SELECT COUNT(*) FROM quest WHERE quest_id = \(LabRathena.doneQuest))", in: LabRathena.database)
    let figures = rows.first?.split(separator: "\t").compactMap { Int($0) } ?? []
    guard figures.count == 4 else { throw LabError("the database says \(rows)") }
    return Saved(zeny: figures[0], items: figures[1], online: figures[2], quests: figures[3])
  }
}
