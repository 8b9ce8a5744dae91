import MeshLab

/// Two gigabytes of history: many short rows in a log that the game extends, and a website's long ones.
struct OldRows {
  private static let statements: [String] = [
    // Debian's default.
    "SET GLOBAL innodb_log_file_size = 96 * 1024 * 1024",
    """
    INSERT INTO picklog (time, char_id, nameid, amount, map)
    SELECT '2020-01-01' + INTERVAL seq SECOND, seq % 20000, 501 + seq % 900, seq % 30, 'old' FROM seq_1_to_2000000
    """,
    """
    CREATE TABLE cp_tickets (id INT PRIMARY KEY, body TEXT) ENGINE = MyISAM
    SELECT seq AS id, REPEAT(MD5(seq), 115) AS body FROM seq_1_to_500000
    """,
  ]
  private static let sums: String = """
    SELECT COUNT(*), SUM(CRC32(CONCAT_WS(' ', id, time, char_id, nameid, amount))) FROM picklog WHERE map = 'old';
    SELECT COUNT(*), SUM(CRC32(CONCAT(id, body))) FROM cp_tickets
    """

  private let rathena: Rathena
  private let expected: [Substring]

  init(addingTo rathena: Rathena) throws {
    for statement in OldRows.statements { try rathena.query(statement) }
    (self.rathena, expected) = (rathena, try rathena.query(OldRows.sums))
  }

  func check() throws {
    let found = try rathena.query(OldRows.sums)
    guard found == expected else { throw LabError("the old rows have the sums \(found) instead of \(expected)") }
  }
}
