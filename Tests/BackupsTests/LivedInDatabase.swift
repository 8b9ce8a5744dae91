import Backups
import Configuration
import Control
import Database
import Foundation
import HomeHost
import MeshLab
import Testing
import Wire

/// An operator's MariaDB server with a game, a website and years of odd tables, and a place for its replica.
final class LivedInDatabase {
  private static let game: String = """
    CREATE DATABASE game CHARACTER SET latin1; USE game; SET NAMES utf8mb4, default_storage_engine = MyISAM;
    CREATE USER ro@'%' IDENTIFIED BY 'ro'; GRANT SELECT, INSERT, UPDATE, DELETE ON game.* TO ro@'%';
    CREATE USER flux@'%' IDENTIFIED BY 'flux'; GRANT ALL ON *.* TO flux@'%';
    CREATE TABLE login (id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO login VALUES (1);
    CREATE TABLE `char` (id INT PRIMARY KEY, name VARCHAR(30) UNIQUE, zeny INT);
    INSERT INTO `char` SELECT seq * 2, CONCAT(x'b0a1275c', seq), 0 FROM seq_1_to_6000;
    CREATE TABLE picklog (id INT AUTO_INCREMENT PRIMARY KEY, amount INT);
    CREATE TABLE votes (id INT PRIMARY KEY, points INT) ENGINE = InnoDB; INSERT INTO votes VALUES (1, 0), (2, 0), (3, 0);
    CREATE DEFINER = flux@'%' TRIGGER audit AFTER UPDATE ON `char` FOR EACH ROW INSERT INTO picklog VALUES (NULL, NEW.zeny * 1.0);
    CREATE DEFINER = flux@'%' FUNCTION twice(n INT) RETURNS INT DETERMINISTIC RETURN 2 * n;
    CREATE DEFINER = flux@'%' VIEW ranks AS SELECT twice(id) n FROM `char`;
    CREATE DEFINER = flux@'%' VIEW best AS SELECT MIN(n) FROM ranks;
    """
  static let longName: String = String(repeating: "long", count: 16)
  static let oddities: String = """
    SET NAMES utf8mb4, default_storage_engine = MyISAM, sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
    CREATE TABLE visits (place VARCHAR(9), n INT, KEY (place)) ENGINE = Aria;
    INSERT INTO visits SELECT IF(seq % 500, CONCAT(IF(seq % 2, 'p', 'P'), x'e9', seq % 999), NULL), seq FROM seq_1_to_6000;
    CREATE TABLE loginlog (time DATETIME NOT NULL, ip VARCHAR(15), KEY (ip)); INSERT INTO loginlog VALUES (20200101, 'a');
    CREATE TABLE emblems (world CHAR(9), guild INT, PRIMARY KEY (world, guild)) SELECT 'w' world, seq guild FROM seq_1_to_450;
    CREATE TABLE \(longName) (d DOUBLE NOT NULL) SELECT -1.2345678901234567e-14 d;
    CREATE TABLE ticks (n INT) ENGINE = MEMORY;
    CREATE TABLE ballots (vote INT, FOREIGN KEY (vote) REFERENCES votes (id) ON DELETE CASCADE) ENGINE = InnoDB;
    INSERT INTO ballots VALUES (2), (3);
    CREATE SEQUENCE tickets NOCACHE;
    CREATE TABLE `odd ``é'` (u UUID PRIMARY KEY, id INT AUTO_INCREMENT UNIQUE, b BIT(64), f FLOAT, d DOUBLE, i INET6,
      e ENUM('2', '1', ''), s SET('a', 'b'), t TIMESTAMP(3) NULL, z DATE, y YEAR, g POINT, l BLOB, j JSON,
      k VARCHAR(9) CHARACTER SET big5, w CHAR(2) CHARACTER SET utf16, v DOUBLE AS (f * 2), n INT DEFAULT NEXTVAL(tickets));
    INSERT INTO `odd ``é'` VALUES (UUID(), 0, ~0, 1.2345678, 1e0 / 3, '::1234:5678:9abc', '1', 'b', NOW(3), 0, 0,
      POINT(1, 2), x'00ff0d0a1a27e25cf027', '["😀"]', x'a55c', '''', DEFAULT, DEFAULT);
    INSERT INTO `odd ``é'` (u) VALUES (UUID());
    CREATE TABLE prices (id INT PRIMARY KEY, n INT) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (1, 1);
    CREATE TABLE months (n INT) PARTITION BY LIST (n) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2));
    INSERT INTO months VALUES (1), (2);
    CREATE TABLE emptied (id INT PRIMARY KEY) ENGINE = InnoDB SELECT 1 id; CREATE TABLE altered (id INT KEY) SELECT 2 id;
    CREATE TABLE renamed (id INT KEY) SELECT 3 id;
    CREATE TABLE gone (id INT); CREATE VIEW broken AS SELECT * FROM gone; GRANT SELECT ON gone TO ro@'%'; DROP TABLE gone;
    CREATE DATABASE shop; CREATE TABLE shop.orders SELECT 1 id; CREATE DATABASE forum; CREATE TABLE forum.posts (id INT);
    INSERT INTO mysql.time_zone VALUES (1, 'N'); INSERT INTO mysql.time_zone_name VALUES ('Rune/Midgard', 1);
    INSERT INTO mysql.time_zone_transition_type VALUES (1, 0, 7200, 0, 'RM');
    SET GLOBAL time_zone = 'Rune/Midgard', GLOBAL event_scheduler = ON, SESSION time_zone = 'Rune/Midgard';
    CREATE DEFINER = flux@'%' EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES (1);
    """

  let bench: BackupBench
  let own: LabDatabase
  private let replicaPort: UInt16

  init(serverOptions: [String] = []) throws {
    bench = try BackupBench()
    try bench.shell(
      """
      mkdir -p sql data tree/npc tree/conf/import; cd tree
      for s in login char map packet; do echo "import: conf/import/${s}_conf.txt" >conf/${s}_athena.conf; done
      echo 'import: conf/inter_athena.conf' >>conf/login_athena.conf
      echo 'mes "See forum.example.org"; query_sql "SELECT id FROM `shop`.`orders`", .@id;' >npc/shop.txt
      """)
    own = try LabDatabase(folder: bench.folder + "/sql", serverOptions: serverOptions)
    replicaPort = try Lab.freePorts(1)[0]
    // With a password, root's socket is no way in, whoever runs the test.
    try own.rows(LivedInDatabase.game + "ALTER USER root@localhost IDENTIFIED BY 'root'")
    let settings = ["char_server", "login_server"].map {
      "\($0)_ip: 127.0.0.1\n\($0)_port: \(own.port)\n\($0)_id: ro\n\($0)_pw: ro\n\($0)_db: game\n"
    }
    try LabFiles.write(
      settings.joined() + "import: conf/import/inter_conf.txt\n", to: bench.tree + "/conf/inter_athena.conf")
    try LabFiles.write(
      "[client]\nuser=\(LabDatabase.user)\npassword=\(LabDatabase.password)\n", to: bench.folder + "/admin.cnf")
  }

  deinit { own.stop() }

  private var folder: HomeFolder { HomeFolder(dataFolder: bench.folder + "/data") }

  func move(asAdministrator: Bool) throws -> DatabaseMove {
    try DatabaseMove(
      root: bench.tree, folder: folder, clientOptions: asAdministrator ? bench.folder + "/admin.cnf" : nil)
  }

  func replica(_ survey: DatabaseMove.Survey) -> ReplicaServer {
    let charter = HomeCharter(
      database: 1, stamp: 1, hosts: [], password: "secret", linkPassword: "link", charPort: 6_121,
      serverOptions: survey.serverOptions + ["--innodb-log-file-size=4M"], runsEvents: survey.runsEvents)
    return ReplicaServer(folder, charter, ports: HomePorts(first: replicaPort), host: HostID(rawValue: 1))
  }

  func running(_ replica: ReplicaServer, _ body: (SQLClient) throws -> Void) throws {
    var result: Result<Void, any Error> = .success(())
    try replica.runAlone(options: ["--log-bin=binlog", "--binlog-format=ROW"]) {
      result = Result { try body(SQLClient(port: replicaPort, user: "mesh-admin", password: "secret")) }
    }
    try result.get()
  }
}

/// A session in the database `game`, by default the website's.
final class SQLClient {
  let connection: MariaDBConnection

  init(port: UInt16, user: String = "flux", password: String? = nil) throws {
    let server = MariaDBServer(host: "127.0.0.1", port: port, database: "game", user: user)
    connection = try Array((password ?? user).utf8).withUnsafeBytes {
      try MariaDBConnection(server, password: $0, answerSeconds: 300)
    }
  }

  deinit { connection.close() }

  func run(_ statements: String) throws {
    for statement in statements.split(separator: ";") { try connection.execute(String(statement)) }
  }

  func values(_ query: String) throws -> [String] { try connection.rows(query).joined().map { $0 ?? "NULL" } }

  func isFenced(_ statement: String) -> Bool {
    do { try connection.execute(statement) } catch { return error.description.contains("has moved to port") }
    return false
  }

  /// A line with the counter and a checksum for each table, and one for each trigger and event.
  func content() throws -> Set<String> {
    func quoted(_ name: String?) -> String { "`\((name ?? "").replacing("`", with: "``"))`" }
    let tables = try connection.rows(
      """
      SELECT table_schema, table_name, table_type, auto_increment FROM information_schema.tables
      WHERE table_schema IN ('game', 'shop') AND table_name NOT RLIKE '^mesh_move|^broken'
      """)
    let lines = try tables.map { table in
      let name = quoted(table[0]) + "." + quoted(table[1])
      let cells = try connection.rows("SHOW COLUMNS FROM \(name)").map { "QUOTE(HEX(BINARY \(quoted($0[0]))))" }
      let rows = name + (table[2] == "SYSTEM VERSIONED" ? " FOR SYSTEM_TIME ALL" : "")
      let sums = try values("SELECT COUNT(*), SUM(CRC32(CONCAT(\(cells.joined(separator: ", "))))) FROM \(rows)")
      return "\(name) \(table[3] ?? "") \(sums)"
    }
    return try Set(lines).union(
      values(
        """
        SELECT CONCAT(trigger_name, action_statement, sql_mode) FROM information_schema.triggers
        WHERE trigger_schema = 'game' AND trigger_name NOT LIKE 'mesh_move%'
        UNION SELECT CONCAT(event_name, definer, status, time_zone, starts) FROM information_schema.events
        """))
  }
}
