import GameSQL
import Testing

@Suite("Which database gets a statement")
struct RoutingTests {
  @Test(
    "tables are found",
    arguments: [
      ("SELECT a, b FROM `Char` c, ro.login l LEFT JOIN g ON x WHERE y IN (1, z) ORDER BY a, b", "char login g"),
      ("INSERT DELAYED INTO `picklog` (a, b) VALUES ('from x', \"\\\" from y\") -- from z", "picklog"),
      ("INSERT t SELECT a, b FROM u ON DUPLICATE KEY UPDATE a = 1, b = 2", "t u"),
      ("/* from x */ UPDATE IGNORE a, b SET c = 1, d = (SELECT e FROM f)", "a b f"),
      ("(SELECT * FROM (SELECT a, b FROM t) x, u)", "t u"),
      ("CREATE TABLE IF NOT EXISTS t (a INT, b INT)", "t"),
      ("TRUNCATE TABLE t;", "t"),
      ("SELECT REPLACE(a, b, c) FROM DUAL", ""),
    ])
  func tables(text: String, names: String) {
    #expect(StatementOutline(SQLStatement(text.utf8)).tables.joined(separator: " ") == names)
  }

  @Test("a value is written in hexadecimal only where a backslash is ambiguous")
  func quoting() {
    let statement = SQLStatement(pieces: [.text([0xe9, 0x5c, 0x27])])
    #expect(statement.bytes(characterSet: "utf8mb4") == [0x27, 0xe9, 0x5c, 0x5c, 0x27, 0x27, 0x27])
    #expect(statement.bytes(characterSet: "gbk") == Array(" _gbk X'e95c27' ".utf8))
  }

  private func staysOnHost(_ text: String, _ origin: Routing.Origin, isHomeReachable: Bool = true) -> Bool {
    Routing(ownTables: ["MapReg"], logTables: ["picklog"], isVolunteer: false)
      .target(of: StatementOutline(SQLStatement(text.utf8)), from: origin, isHomeReachable: isHomeReachable) == .host
  }

  @Test("only rAthena's own bookkeeping stays on the host")
  func targets() {
    #expect(staysOnHost("SELECT value FROM `mapreg`", .code))
    #expect(staysOnHost("INSERT INTO picklog VALUES (1)", .log))
    #expect(staysOnHost("/*mesh-local*/SELECT 1 FROM mapreg", .script))
    #expect(!staysOnHost("SELECT value FROM `mapreg`", .script))
    #expect(!staysOnHost("SELECT 1 FROM mapreg JOIN vote", .code))
    #expect(!staysOnHost("UPDATE vote SET vote = 1", .code))
    #expect(!staysOnHost("SELECT 1 FROM picklog", .log))
    #expect(!staysOnHost("INSERT INTO shieldlog VALUES (1)", .log))
    #expect(!staysOnHost("CALL pay()", .script))
  }

  @Test("without home, the host answers only questions about the clock")
  func clock() {
    #expect(!staysOnHost("SELECT NOW()", .script))
    #expect(staysOnHost("SELECT DATE_FORMAT(NOW() + INTERVAL 1 DAY, '%Y')", .script, isHomeReachable: false))
    for text in ["SELECT points()", "SELECT @day", "SELECT LAST_INSERT_ID()"] {
      #expect(!staysOnHost(text, .script, isHomeReachable: false))
    }
  }
}
