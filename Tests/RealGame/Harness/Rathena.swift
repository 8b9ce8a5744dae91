import Glibc
import MeshLab

/// An rAthena as an operator has it before the mesh: a tree, a database and servers on one machine.
final class Rathena {
  enum Server: String, CaseIterable {
    case login = "login-server"
    case char = "char-server"
    case map = "map-server"

    fileprivate var readyLine: String { self == .map ? "Map Server is now online" : "is ready" }
  }

  static let password: String = "secret"
  static let (loginPort, charPort, mapPort): (UInt16, UInt16, UInt16) = (6_900, 6_121, 5_121)
  static let databaseName: String = "ragnarok"
  /// The last one is for an operator's own tables.
  private static let schemaFiles: [String] = ["main", "logs", "web", "roulette_default_data", "real-game"]
  /// For a tree with AddressSanitizer. rAthena's signal handlers would hide the stack of a crash, and its
  /// script engine takes a null pointer from `realloc` for a lack of memory.
  private static let sanitizerOptions: String =
    "ASAN_OPTIONS=detect_leaks=0:handle_segv=2:handle_sigfpe=2:handle_abort=1:malloc_context_size=20"
    + ":halt_on_error=0:allocator_frees_and_returns_null_on_realloc_zero=0"

  let machine: Machine
  let tree: GameTree
  let ownDatabase: String
  /// With failover of home, the host whose SQL port `query` uses.
  var replicatedAt: Host?
  private var database: LabDatabase
  private let user: String
  private let loop: GameLoop

  init(_ tree: GameTree, on machine: Machine, user: String, loop: GameLoop) throws {
    self.user = user
    (self.tree, self.machine, self.loop, ownDatabase) = (tree, machine, loop, Rathena.databaseName)
    try Files.makeFolder(machine.folder + "/database")
    database = try machine.visit { try LabDatabase(folder: machine.folder + "/database") }
    try install()
  }

  /// A second game with the first one's login-server, as the manual describes it. Its ports are one higher.
  init(_ tree: GameTree, database name: String, beside first: Rathena) throws {
    (self.tree, machine, loop, ownDatabase, database) = (tree, first.machine, first.loop, name, first.database)
    user = first.user
    try install()
    try first.query("INSERT INTO login SET account_id = 2, userid = 's2', user_pass = 'p2', sex = 'S'")
    let link = ["userid: s2", "passwd: p2", "char_port: \(Rathena.charPort + 1)"]
    try set("inter", ["char_server", "map_server", "web_server", "log_db"].map { "\($0)_db: \(name)" })
    try set("char", link + ["server_name: \(name)"])
    try set("map", link + ["map_port: \(Rathena.mapPort + 1)"])
    try set("web", ["web_port: 8889"])
  }

  private func install() throws {
    try query("CREATE DATABASE \(ownDatabase)", in: "mysql")
    let account = user == "root" ? "root@'127.0.0.1'" : user
    try query("GRANT ALL ON \(ownDatabase).* TO \(account) IDENTIFIED BY '\(LabDatabase.password)'")
    for path in Rathena.schemaFiles.map({ "\(tree.root)/sql-files/\($0).sql" }) where Files.exists(path) {
      try query("source \(path)")
    }
    try query("UPDATE login SET userid = 's1', user_pass = 'p1' WHERE sex = 'S'")
    try configure()
  }

  private func set(_ file: String, _ lines: [String]) throws {
    try tree.append("\n" + lines.map { $0 + "\n" }.joined(), to: "conf/import/\(file)_conf.txt")
  }

  /// Replaces the tree's addresses and passwords, and what the scripted client cannot do.
  private func configure() throws {
    try set(
      "inter",
      ["login_server", "ipban_db", "char_server", "map_server", "web_server", "log_db"].flatMap { part in
        [
          "\(part)_ip: 127.0.0.1", "\(part)_port: \(database.port)", "\(part)_id: \(user)",
          "\(part)_pw: \(LabDatabase.password)", "\(part)_db: \(Rathena.databaseName)",
        ]
      })
    let (login, char) = ("login_port: \(Rathena.loginPort)", "char_port: \(Rathena.charPort)")
    let account = ["console_silent: 0", "userid: s1", "passwd: p1"]
    try set("login", ["console_silent: 0", login, "use_MD5_passwords: no", "client_hash_check: off"])
    try set(
      "char", account + [login, char, "login_ip: 127.0.0.1", "char_ip: \(machine.address)", "pincode_enabled: no"])
    try set(
      "map", account + [char, "char_ip: 127.0.0.1", "map_ip: \(machine.address)", "map_port: \(Rathena.mapPort)"])
  }

  /// Where `setup` also sends a server's output.
  func log(of server: Server) -> String { "\(tree.root)/log/\(server.rawValue).log" }

  /// The paths of the scripts in which the map-server has found a syntax error.
  func rejectedScripts() -> Set<String> {
    let start = "script error on "
    let errors = Files.text(log(of: .map)).split(separator: "\n").filter { $0.hasPrefix(start) }
    return Set(errors.map { String($0.dropFirst(start.count).prefix { $0 != " " }) })
  }

  func process(of server: Server) -> pid_t? { process(named: server.rawValue) }

  /// A map-server of the mesh does not count, nor does a server of another tree.
  func process(named program: String) -> pid_t? {
    let (meshed, root) = (machine.processes(named: program, with: "/map-servers/"), Files.status(tree.root)?.st_ino)
    return machine.processes(named: program).first {
      !meshed.contains($0) && Files.status("/proc/\($0)/cwd")?.st_ino == root
    }
  }

  /// - Parameter environment: `NAME=value`.
  func start(_ servers: [Server] = Server.allCases, environment: [String] = []) throws {
    for server in servers {
      func size() -> Int { Int(Files.status(log(of: server))?.st_size ?? 0) }
      let known = size()
      var read = known
      try machine.launch(
        ["env", Rathena.sanitizerOptions] + environment + ["./" + server.rawValue], in: tree.root, log: log(of: server))
      try loop.wait(for: "the \(server.rawValue) of \(machine.name)", upTo: Mesh.loadingLimit, every: 0.5) {
        // The line may have been incomplete at the last look.
        let (start, end) = (max(known, read - 100), size())
        let news = String(decoding: Files.bytes(log(of: server), from: start), as: UTF8.self)
        read = end
        if strstr(news, server.readyLine) != nil { return true }
        guard end == known || process(of: server) != nil else {
          throw LabError("the \(server.rawValue) of \(machine.name) does not start: \(news.suffix(600))")
        }
        return false
      }
    }
  }

  func stop(_ server: Server) throws {
    if let process = process(of: server) { kill(process, SIGTERM) }
    try loop.wait(for: "the end of the \(server.rawValue)", upTo: 120, every: 0.2) { process(of: server) == nil }
  }

  var databaseProcess: pid_t? { machine.processes(with: "--datadir=\(database.folder)/").first }

  func stopDatabase() throws {
    try query("SHUTDOWN")
    try loop.wait(for: "the end of the database", upTo: 120) { database.process?.isRunning != true }
  }

  /// After `stopDatabase`, or after the machine's power was off.
  func startDatabase() throws { try machine.visit { try database.start() } }

  /// After a power loss: removes the tree, and starts an empty database server. Returns its administrator's option file.
  func wipe() throws -> String {
    let (folder, port) = (database.folder, database.port)
    try Command.demand(["rm", "-rf", tree.root, folder], folder: machine.folder)
    try Files.makeFolder(folder)
    database = try machine.visit { try LabDatabase(folder: folder, port: port) }
    return try administratorFile()
  }

  func administratorFile() throws -> String {
    let file = database.folder + "/admin.cnf"
    try Files.replace(
      file,
      with: "[client]\nsocket=\(database.folder)/socket\nuser=\(LabDatabase.user)\npassword=\(LabDatabase.password)\n")
    return file
  }

  var databasePort: UInt16 { database.port }

  /// Sets a global variable of the operator's server, now and at each start.
  func keepDatabaseSetting(_ assignment: String) throws {
    try query("SET GLOBAL " + assignment)
    try Files.append("SET GLOBAL \(assignment);\n", to: database.folder + "/start.sql")
  }

  /// Each row is one line, with tabs between its columns. Any thread may call this.
  @discardableResult
  func query(_ statements: String, in name: String? = nil) throws -> [Substring] {
    let name = name ?? ownDatabase
    if let replicatedAt { return try replicatedAt.query(statements, account: "admin.cnf", in: name) }
    return try Command.run(client(statements, in: name), folder: machine.folder).demand(String(statements.prefix(200)))
      .split(separator: "\n")
  }

  func expectNobodyOnline() throws {
    let names: [Substring] = try query("SELECT name FROM `char` WHERE online")
    guard names.isEmpty else { throw LabError("these characters are marked as online: \(names)") }
  }

  /// Locks tables as a backup does, until the result is called.
  func lock(_ tables: String) throws -> () -> Void {
    // The number tells several locks apart.
    let sleep: String = "DO SLEEP(600), \(tables.hashValue)"
    let words = client("LOCK TABLES \(tables); \(sleep)", in: Rathena.databaseName)
    try machine.launch(words, in: machine.folder, log: machine.folder + "/lock.log")
    var holder = ""
    try loop.wait(for: "the lock on \(tables)", every: 0.2) {
      holder = try query("SELECT id FROM information_schema.processlist WHERE info = '\(sleep)'").joined()
      return !holder.isEmpty
    }
    return { [self] in _ = try? query("KILL \(holder)") }
  }

  /// Locks the table, and runs `body` while the query that `start` has caused waits for it.
  func whileQueryWaits(
    for table: String, upTo seconds: Double? = nil, after start: () throws -> Void, _ body: () throws -> Void
  ) throws {
    let unlock: () -> Void = try lock("\(table) WRITE")
    defer { unlock() }
    try start()
    try loop.wait(for: "a query of \(table)", upTo: seconds, every: 0.1) {
      try !query("SELECT 1 FROM information_schema.processlist WHERE state LIKE 'Waiting%' AND info LIKE '%\(table)%'")
        .isEmpty
    }
    try body()
  }

  private func client(_ statements: String, in name: String) -> [String] {
    [
      "mariadb", "--no-defaults", "--batch", "--skip-column-names", "--socket=\(database.folder)/socket",
      "--user=\(LabDatabase.user)", "--password=\(LabDatabase.password)", "--database=\(name)",
      "--execute=\(statements)",
    ]
  }
}
