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
    if case .listening(let ports) = try ProxyReport(Array(first[4...])) { port = ports.mysql }
  }

  deinit {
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
    let problem = failure { try client.execute("KILL CONNECTION_ID()") }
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
