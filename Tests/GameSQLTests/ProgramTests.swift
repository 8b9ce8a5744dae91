import Database
import Foundation
import GameSQL
import MeshLab
import ProcessLaunch
import Testing
import Wire

@Suite(
  "mesh-sql between MariaDB and its client library", .enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
final class ProgramTests {
  private let folder: String
  private let database: LabDatabase
  private var node: [Int32] = [-1, -1]
  private var process: Int32 = 0
  private var port: UInt16 = 0
  private var scriptPort: UInt16 = 0
  /// The extension's socket.
  private var script: Int32 = -1

  init() throws {
    folder = try Lab.scratchFolder()
    database = try LabDatabase(folder: folder, statements: "CREATE DATABASE IF NOT EXISTS ragnarok;\n")
    try LabFiles.write(
      "map_server_port: \(database.port)\nmap_server_id: \(LabDatabase.user)\nmap_server_pw: \(LabDatabase.password)\n",
      to: folder + "/inter.conf")
  }

  private func start(_ options: String...) throws {
    try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &node) == 0)
    var user = ProxyUser(number: 1, shard: ShardID(rawValue: 1), token: "secret")
    (user.isLoading, user.hasOwnedShard) = (false, true)
    let order = SizedFrames.framed(ProxyOrder.user(user).bytes)
    try #require(write(node[0], order, order.count) == order.count)
    let programs = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent().path
    var launch = Launch(
      [
        programs + "/mesh-sql", "--home", "--rathena=\(folder)", "--inter-config=\(folder)/inter.conf",
      ] + options)
    launch.input = .descriptor(node[1])
    process = try launch.start()
    close(node[1])
    var first = [UInt8](repeating: 0, count: 9)
    try #require(recv(node[0], &first, 9, Int32(MSG_WAITALL)) == 9)
    if case .listening(let ports) = try ProxyReport(Array(first[4...])) {
      (port, scriptPort) = (ports.mysql, ports.scripts)
    }
  }

  deinit {
    close(script)
    shutdown(node[0], Int32(SHUT_RDWR))
    close(node[0])
    if process > 0 { waitpid(process, nil, 0) }
    database.stop()
    Lab.removeScratch(folder)
  }

  private func connect(as user: String = "map-secret") throws -> MariaDBConnection {
    try Array("unused".utf8).withUnsafeBytes {
      try MariaDBConnection(
        MariaDBServer(host: "127.0.0.1", port: port, database: "ragnarok", user: user), password: $0)
    }
  }

  private func failure(_ body: () throws -> Void) -> String {
    do { try body() } catch { return "\(error)" }
    return ""
  }

  private func killAndRestart() throws {
    kill(process, SIGKILL)
    waitpid(process, nil, 0)
    for socket in [node[0], exchange(&script, with: -1)] { close(socket) }
    try start()
  }

  /// As the extension, in one turn.
  private func send(_ text: String, _ mark: RunMark) throws {
    var frames: [[UInt8]] = [[2, 0, 0, 0, 0, 1, 0, 0, 0, 8] + mark.bytes + [0] + text.utf8]
    if script < 0 {
      script = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
      var address = sockaddr_in()
      (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), scriptPort.bigEndian)
      address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
      let status: Int32 = withUnsafeBytes(of: address) {
        Glibc.connect(script, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
      }
      try #require(status == 0)
      frames.insert([1] + "secret".utf8, at: 0)
    }
    let bytes: [UInt8] = frames.flatMap { SizedFrames.framed($0) }
    try #require(write(script, bytes, bytes.count) == bytes.count)
  }

  /// Returns the only cell, or the kind of another answer.
  private func ask(_ text: String, _ mark: RunMark) throws -> String {
    try send(text, mark)
    while true {
      var size: UInt32 = 0
      try #require(recv(script, &size, 4, Int32(MSG_WAITALL)) == 4)
      var frame = [UInt8](repeating: 0, count: Int(size))
      try #require(recv(script, &frame, Int(size), Int32(MSG_WAITALL)) == Int(size))
      switch frame[0] {
      case 1: return String(decoding: frame.dropFirst(17), as: UTF8.self)
      case 2: return "error \(Int(frame[5]) | Int(frame[6]) << 8)"
      case 3: return "failed: " + String(decoding: frame[6...], as: UTF8.self)
      default: continue
      }
    }
  }

  private func ask(_ texts: [String], attempt: UInt64) throws -> [String] {
    try texts.enumerated().map { try ask($1, .ticket(UInt64($0), attempt: attempt)) }
  }

  @Test("a new proxy gives a repeated turn the same answers, and runs no write again")
  func storedReceipts() throws {
    try database.rows(
      """
      CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a INT) ENGINE MyISAM; CREATE TABLE u (a INT) ENGINE InnoDB;
      DELIMITER //
      CREATE PROCEDURE p() BEGIN INSERT INTO u VALUES (5); SELECT SUM(a) FROM u; END//
      """, in: "ragnarok")
    let turn: KeyValuePairs<String, String> = [
      "SELECT COUNT(*) FROM t": "0", "INSERT INTO t (a) VALUES (1), (2); -- two": "",
      "SELECT CONCAT(ROW_COUNT(), LAST_INSERT_ID())": "21", "INSERT INTO t VALUES (1, 1)": "error 1062",
      "SELECT ROW_COUNT()": "-1", "DELETE FROM t WHERE id = 1 RETURNING a": "1", "CALL p()": "5",
      "DELETE FROM absent": "error 1146", "DELETE FROM t; DELETE FROM u": "error 1064", "BEGIN": "",
      "UPDATE u SET a = a + 1": "", "COMMIT": "", "BEGIN": "", "DELETE FROM u": "", "ROLLBACK": "",
      "ALTER TABLE u ADD b INT": "", "USE mysql": "", "UPDATE ragnarok.t SET a = a * 2": "",
      "LOCK TABLES ragnarok.t WRITE": "", "DELETE FROM ragnarok.t WHERE 0": "",
      "SELECT 1 FROM ragnarok.u": "error 1100", "UNLOCK TABLES": "",
    ]
    try start()
    #expect(try ask(turn.map(\.key), attempt: 1) == turn.map(\.value))
    try killAndRestart()
    #expect(try ask(turn.map(\.key), attempt: 2) == turn.map(\.value))
    #expect(try database.rows("SELECT * FROM t; SELECT a FROM u", in: "ragnarok") == ["2\t4", "6"])
  }

  @Test("a write that outlives its proxy is awaited, and not run again")
  func orphanedWrite() throws {
    try start()
    for (index, engine) in ["MyISAM", "InnoDB"].enumerated() {
      try database.rows("CREATE OR REPLACE TABLE t (a INT) ENGINE \(engine)", in: "ragnarok")
      let text: String = "INSERT INTO t SELECT SLEEP(2)"
      try send(text, .ticket(UInt64(index), attempt: 1))
      let sleepers: String = "SELECT 1 FROM information_schema.processlist WHERE state = 'User sleep'"
      try #require(LabClock.wait(upTo: 30) { (try? self.database.rows(sleepers)) == ["1"] })
      try killAndRestart()
      // The table's key stops even an attempt that claims to be the first.
      #expect(try ask(text, .ticket(UInt64(index), attempt: UInt64(index + 1))) == "")
      #expect(try database.rows("SELECT COUNT(*) FROM t", in: "ragnarok") == ["1"], "\(engine)")
    }
  }

  @Test("an account that may not keep receipts still writes, and the node is told")
  func narrowAccount() throws {
    try database.rows(
      "CREATE TABLE t (a INT); CREATE USER narrow IDENTIFIED BY 'secret'; GRANT INSERT ON t TO narrow", in: "ragnarok")
    try LabFiles.write(
      "map_server_port: \(database.port)\nmap_server_id: narrow\nmap_server_pw: secret\n", to: folder + "/inter.conf")
    try start()
    #expect(try ask(["INSERT INTO t VALUES (1)"], attempt: 2) == [""])
    #expect(try database.rows("SELECT a FROM t", in: "ragnarok") == ["1"])
    var bytes = [UInt8](repeating: 0, count: 65_536)
    let count: Int = recv(node[0], &bytes, bytes.count, 0)
    #expect(String(decoding: bytes[..<count], as: UTF8.self).contains("p2p_receipts is unusable"))
  }

  @Test("results, errors, values and settings pass, also after a restart of the database")
  func conversation() throws {
    try start()
    let client = try connect()
    defer { client.close() }
    try client.execute("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a TEXT) CHARSET utf8mb4")
    let values = ["it's 勇", "\\'); DROP TABLE t; -- ?", "", nil, String(repeating: "x", count: 300)]
    for value in values { try client.execute("INSERT INTO t (a) /* ? */ VALUES (?)", [value]) }
    #expect(try client.rows("SELECT LAST_INSERT_ID()") == [["5"]])
    #expect(try client.rows("SELECT a FROM t ORDER BY id") == values.map { [$0] })
    #expect(failure { try client.execute("DELETE FROM absent") }.hasSuffix("Table 'ragnarok.absent' doesn't exist"))
    try client.execute("CREATE PROCEDURE p() SELECT 7")
    #expect(try client.rows("CALL p()") == [["7"]])
    try client.execute("SET NAMES gbk")
    #expect(failure { _ = try connect(as: "map-guessed") }.contains("only for the node's map-servers"))

    database.stop()
    #expect(failure { try client.execute("DELETE FROM t") }.contains("athena-mesh"))
    #expect(failure { _ = try connect() }.contains("Can't connect"))
    try database.start()
    #expect(try client.rows("SELECT COUNT(*), @@character_set_client FROM t") == [["5", "gbk"]])
  }

  @Test("a connection that ends during a query is a loss of home only with failover", arguments: [false, true])
  func endedConnection(hasFailover: Bool) throws {
    if hasFailover {
      try FileManager.default.createDirectory(atPath: folder + "/conf", withIntermediateDirectories: true)
      try FileManager.default.copyItem(atPath: folder + "/inter.conf", toPath: folder + "/conf/inter_athena.conf")
      try start("--operator-tree=\(folder)", "--replica-port=\(database.port)", "--primary-port=\(database.port)")
    } else {
      try start()
    }
    let client = try connect()
    defer { client.close() }
    #expect(failure { try client.execute("KILL CONNECTION_ID()") }.contains("athena-mesh: Connection was killed"))
    // The server closes the socket of a connection that another one kills.
    let id: String = try #require(try client.rows("SELECT CONNECTION_ID()").first?.first ?? nil)
    _ = try database.rows(
      """
      SET GLOBAL event_scheduler = ON;
      CREATE EVENT ender ON SCHEDULE AT NOW() + INTERVAL 2 SECOND DO KILL \(id)
      """, in: "ragnarok")
    let problem = failure { try client.execute("DO SLEEP(60)") }
    #expect(problem.contains("athena-mesh"))
    #expect(problem.contains("the connection to home was lost") == hasFailover, "\(problem)")
  }

  @Test("a map-server on trial changes no row, and its writes are reported")
  func heldWrites() throws {
    _ = try database.rows(
      """
      CREATE TABLE bots ENGINE MyISAM SELECT 'geffen' map; CREATE TABLE market SELECT 7 amount;
      DELIMITER //
      CREATE FUNCTION forget() RETURNS INT BEGIN DELETE FROM bots; RETURN 1; END//
      """, in: "ragnarok")
    try start("--hold-writes")
    let client = try connect()
    defer { client.close() }
    let writes = ["DELETE FROM bots", "TRUNCATE bots", "/*!DROP TABLE bots*/", "ALTER TABLE bots ADD x INT"]
    for text in ["LOCK TABLES bots WRITE", "DELETE FROM market", "DELETE FROM vendings"] + writes {
      try client.execute(text)
    }
    try client.execute("CREATE TEMPORARY TABLE own LIKE bots")
    try client.execute("INSERT INTO own SELECT * FROM bots")
    #expect(try client.rows("SELECT * FROM own") == [["geffen"]])
    try client.execute("CREATE TABLE IF NOT EXISTS camps (last_map TEXT)")
    for text in ["SELECT forget()", "UPDATE own, bots SET bots.map = ''"] {
      #expect(failure { _ = try client.rows(text) }.contains("READ ONLY"))
    }
    #expect(try client.rows("SELECT * FROM camps").isEmpty)
    #expect(try client.rows("SELECT * FROM bots, market") == [["geffen", "7"]])

    var (bytes, frames) = ([UInt8](repeating: 0, count: 65_536), SizedFrames(limit: 65_536))
    let count = recv(node[0], &bytes, bytes.count, 0)
    let reported = try bytes[..<count].withUnsafeBytes { try frames.append($0) }.compactMap {
      if case .trial(let statement) = try ProxyReport($0) { statement } else { nil }
    }
    #expect(reported.map(\.shown) == writes + ["SELECT * FROM camps"])
    #expect(reported.map(\.kind).suffix(2) == [.codeWrite, .emptyMapQuery])
  }

  @Test("a trial leaves no table, file or lock, and cannot make its session writable")
  func trialLeavesNothing() throws {
    _ = try database.rows(
      """
      CREATE TABLE bots ENGINE MyISAM SELECT 'geffen' map; CREATE TABLE parent (id INT PRIMARY KEY);
      DELIMITER //
      CREATE FUNCTION forget() RETURNS INT BEGIN DELETE FROM bots; RETURN 1; END//
      """, in: "ragnarok")
    try start("--hold-writes")
    let (client, second) = try (connect(), connect())
    defer { for connection in [client, second] { connection.close() } }
    let definitions = [
      "copy AS (SELECT * FROM bots)", "bots (other INT)", "fresh LIKE copy", "hidden (a INT) /*! SELECT forget() */",
      "child (id INT, FOREIGN KEY (id) REFERENCES parent (id))",
    ]
    for definition in definitions { try client.execute("CREATE TABLE IF NOT EXISTS " + definition) }
    for connection in [client, second] {
      #expect(try connection.rows("SELECT COUNT(*) FROM fresh") == [["0"]])
      #expect(try connection.rows("SELECT * FROM copy, bots") == [["geffen", "geffen"]])
      try connection.execute("SELECT * FROM child")
    }
    #expect(try client.rows("SELECT GET_LOCK('event', 0)") == [["1"]])
    #expect(try database.rows("SELECT IS_FREE_LOCK('event')", in: "ragnarok") == ["1"])
    let attempts = [
      "SELECT * FROM hidden", "CREATE TEMPORARY TABLE own SELECT forget()", "SET TRANSACTION READ WRITE",
      "SET autocommit = 0", "CREATE TEMPORARY TABLE ids SELECT * FROM parent", "SET /*!GLOBAL*/ max_connections = 77",
      "SELECT * FROM bots INTO OUTFILE '\(folder)/out'", "SELECT 1 /*!50000INTO DUMPFILE '\(folder)/out' */",
    ]
    for text in attempts {
      try? client.execute(text)
      #expect(failure { _ = try client.rows("SELECT forget()") }.contains("READ ONLY"), "after \(text)")
    }
    #expect(try client.rows("SELECT COUNT(*) FROM ids") == [["0"]])
    let state = try database.rows("SHOW TABLES; SELECT * FROM bots; SELECT @@max_connections = 77", in: "ragnarok")
    #expect(state == ["bots", "parent", "geffen", "0"])
    #expect(access(folder + "/out", F_OK) != 0)
  }

  @Test("a loading map-server's copy of the markets outlasts a restart of the database")
  func marketCopy() throws {
    try start()
    let client = try connect()
    defer { client.close() }
    try client.execute("CREATE TABLE `market` SELECT 7 amount")
    try client.execute("CREATE TEMPORARY TABLE `mesh_market_copy` LIKE `market`")
    try client.execute("INSERT INTO `mesh_market_copy` SELECT * FROM `market`")
    database.stop()
    try database.start()
    #expect(try client.rows("SELECT amount FROM `mesh_market_copy`") == [["7"]])
    try client.execute("DELETE FROM `mesh_market_copy`")
    #expect(try client.rows("SELECT amount FROM `market`") == [["7"]])
    database.stop()
    try database.start()
    try client.execute("DROP TEMPORARY TABLE `mesh_market_copy`")
  }
}
