import Glibc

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
    /// Characters that still have the quest with which they were made.
    package var quests: Int
  }

  /// Accounts, each with a character who may use commands.
  package static let accounts = 1_000
  private static let database = "ragnarok"
  package static let password = "secret"
  private static let doneQuest = 1_000
  private static let programs = ["login-server", "char-server", "map-server"]

  package let root: String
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
    tree: String, folder: String, binaries: String, address: String, port: UInt16
  ) throws(LabError) {
    self.folder = folder
    publicAddress = address
    root = folder + "/rathena"
    shards = folder + "/shards.txt"
    passwordFile = folder + "/char-link"
    databasePasswordFile = folder + "/database-password"
    loginPort = port
    doorPort = port + 1
    for program in LabRathena.programs where access("\(tree)/\(program)", X_OK) != 0 {
      throw LabError("\(tree) has no \(program): build it with ./configure && make server")
    }
    guard LabDatabase.isInstalled else {
      throw LabError("MariaDB is missing: apt-get install mariadb-server-core mariadb-client-core")
    }
    let parts = LabRathena.programs + ["conf", "db", "npc", "sql-files"]
    try LabCommand.demand(["mkdir", "-p", root + "/log", folder + "/database"], folder: folder)
    try LabCommand.demand(["cp", "-rp"] + parts.map { "\(tree)/\($0)" } + [root], folder: folder)
    // Sources and build options, from which the build profile is measured.
    let others = Set(LabFiles.names(in: tree)).subtracting(parts + ["log"]).filter { !$0.hasPrefix(".") }
    for name in others { try LabCommand.demand(["ln", "-s", "\(tree)/\(name)", root], folder: folder) }
    sql = try LabDatabase(folder: folder + "/database")
    try fillDatabase()
    try configure(binaries)
    try LabFiles.write(LabPlay.maps.map { "shard \($0): \($0)\n" }.joined() + "auto 1\n", to: shards)
    loginServer = try start("login-server")
    try startCharServer()
  }

  private func createDatabase(_ name: String, on sql: LabDatabase) throws(LabError) {
    try sql.rows("CREATE DATABASE \(name)")
    for file in ["main.sql", "logs.sql", "roulette_default_data.sql"] {
      try sql.rows("source \(root)/sql-files/\(file)", in: name)
    }
  }

  private func fillDatabase() throws(LabError) {
    try createDatabase(LabRathena.database, on: sql)
    let numbers = "seq_1_to_\(LabRathena.accounts)"
    // In a crowd of more than 20 no cell is free for a step. The others line the main street.
    try sql.rows(
      """
      INSERT INTO login (account_id, userid, user_pass, sex, group_id)
      SELECT 2000000 + seq, CONCAT('player', seq), '\(LabRathena.password)', 'M', 99 FROM \(numbers);
      INSERT INTO `char` (char_id, account_id, name, max_hp, hp, max_sp, sp, last_map, last_x, last_y, save_map, save_x,
      save_y, sex) SELECT 150000 + seq, 2000000 + seq, CONCAT('Player ', seq), 40, 40, 11, 11, 'prontera',
      IF(seq <= 20, 156, 151 + seq % 6 * 2), IF(seq <= 20, 191, 34 + seq DIV 6), 'prontera', 156, 191, 'M' FROM \(numbers);
      INSERT INTO quest (char_id, quest_id, state) SELECT char_id, \(LabRathena.doneQuest), '2' FROM `char`
      """, in: LabRathena.database)
  }

  /// What differs from a stock installation because several may run on this machine, and what the mesh needs.
  private func configure(_ binaries: String) throws(LabError) {
    let databases = ["login_server", "ipban_db", "char_server", "map_server", "web_server", "log_db"].map { part in
      """
      \(part)_ip: 127.0.0.1
      \(part)_port: \(sql.port)
      \(part)_id: \(LabDatabase.user)
      \(part)_pw: \(LabDatabase.password)
      \(part)_db: \(LabRathena.database)

      """
    }
    try LabFiles.write("\n" + databases.joined(), to: root + "/conf/import/inter_conf.txt")
    try LabFiles.write(
      "\nconsole_silent: 0\nbind_ip: 127.0.0.1\nlogin_port: \(loginPort)\n", to: root + "/conf/import/login_conf.txt")
    try LabFiles.write(
      "\nconsole_silent: 0\nlogin_ip: 127.0.0.1\nuserid: s1\n"
        + "login_port: \(loginPort)\nchar_port: \(doorPort)\npincode_enabled: no\n",
      to: root + "/conf/import/char_conf.txt"
    )
    try LabFiles.write(LabScript.text, to: root + "/npc/lab.txt")
    try LabFiles.write("\nnpc: npc/lab.txt\n", to: root + "/conf/import/map_conf.txt")
    try LabCommand.demand(["sed", "-i", "/^subnet:/d", root + "/conf/subnet_athena.conf"], folder: folder)
    try LabCommand.demand(
      [
        binaries + "/mesh-ctl", "rathena", "write", root, "--char-ip", publicAddress, "--password-file", passwordFile,
        "--script", try LabRathena.meshScript(near: binaries), "--yes", "--no-input",
      ], folder: folder)
    try LabFiles.write(LabDatabase.password, to: databasePasswordFile)
    // Later lines win.
    try LabFiles.write("bind_ip: \(LabRathena.charAddress)\n", to: root + "/conf/import/char_conf.txt")
    try sql.rows(
      "UPDATE login SET userid = 's1', user_pass = '\(linkPassword)' WHERE sex = 'S'", in: LabRathena.database)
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

  private func start(_ program: String) throws(LabError) -> LabProcess {
    let log = "\(folder)/\(program).log"
    let known = LabFiles.text(log).utf8.count
    let process = try LabProcess(
      name: program, executable: "/usr/bin/env", arguments: ["-C", root, "./\(program)"], logPath: log)
    let isReady = LabClock.wait(upTo: loadingLimit) {
      LabFiles.text(log).utf8.dropFirst(known).firstRange(of: "is ready".utf8) != nil || !process.isRunning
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

  func startCharServer() throws(LabError) { charServer = try start("char-server") }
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
