import Database
import RathenaTree
import Wire

/// Fills the present database with random tables, which together have every column type and character set of the server,
/// and with every kind of stored program.
struct RandomDatabase {
  private struct ColumnType {
    let declaration: String
    let value: (inout Chance) -> String
  }

  private static let awkwardBytes: [UInt8] = [0, 10, 13, 26, 32, 34, 39, 41, 44, 59, 92, 96, 0x80, 0xa5, 0xff]
  private static let nameEnds: [String] = ["", "", "", " é", "`", "'", ";\nx", "*/", "\\", "(,"]

  private let client: SQLClient
  private let isMySQL: Bool
  private var chance: Chance

  init(seed: UInt64, on client: SQLClient) throws {
    (self.client, chance) = (client, Chance(seed: seed))
    isMySQL = try !client.values("SELECT VERSION()")[0].contains("MariaDB")
  }

  mutating func fill() throws {
    try client.run("SET NAMES utf8mb4, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', time_zone = '+09:30'")
    var types: ArraySlice<ColumnType> = try (fixedTypes + textTypes()).shuffled(using: &chance)[...]
    while !types.isEmpty {
      let some: [ColumnType] = Array(types.prefix(1 + chance.below(16)))
      types.removeFirst(some.count)
      try addTable(number: types.count, with: some)
    }
    for statement in RandomDatabase.objects + (isMySQL ? RandomDatabase.mySQLObjects : RandomDatabase.mariaDBObjects) {
      try client.connection.execute(statement)
    }
    try client.run("SET NAMES utf8mb4, sql_mode = ''")
  }

  private mutating func addTable(number: Int, with types: [ColumnType]) throws {
    func name(_ start: String) -> String {
      Quoting.sqlName(start + RandomDatabase.pick(RandomDatabase.nameEnds, &chance))
    }
    let table: String = name("t\(number)")
    let columns: [(name: String, isNullable: Bool)] = types.indices.map { (name("c\($0)"), chance.happens(0.7)) }
    let definitions: [String] = zip(columns, types).map { column, type in
      let isHidden: Bool = column.isNullable && chance.happens(0.2)
      return
        "\(column.name) \(type.declaration) \(column.isNullable ? "NULL" : "NOT NULL")\(isHidden ? " INVISIBLE" : "")"
    }
    let engine: String = RandomDatabase.pick(["InnoDB", "InnoDB", "MyISAM"] + (isMySQL ? [] : ["Aria"]), &chance)
    try client.connection.execute(
      """
      CREATE TABLE \(table) (id INT AUTO_INCREMENT PRIMARY KEY, \(definitions.joined(separator: ", ")),
      twice BIGINT AS (LENGTH(\(chance.happens(0.5) ? "'ab') * 2) STORED" : "'abc')) VIRTUAL")) ENGINE = \(engine)
      """)
    let rows: [String] = (0..<20 + chance.below(20)).map { id in
      let values: [String] = zip(columns, types).map {
        $0.isNullable && chance.happens(0.15) ? "NULL" : $1.value(&chance)
      }
      return "(\(id), \(values.joined(separator: ", ")))"
    }
    try client.connection.execute(
      "INSERT INTO \(table) (id, \(columns.map(\.name).joined(separator: ", "))) VALUES \(rows.joined(separator: ", "))"
    )
    // The counter must not fall back.
    try client.connection.execute("DELETE FROM \(table) WHERE id = \(rows.count - 1)")
  }

  // MARK: Values

  private static func pick<Value>(_ values: [Value], _ chance: inout Chance) -> Value {
    values[chance.below(values.count)]
  }

  private static func bytes(upTo limit: Int, _ chance: inout Chance) -> String {
    let bytes: [UInt8] = (0..<chance.below(limit + 1)).map { _ in
      chance.happens(0.5) ? pick(awkwardBytes, &chance) : UInt8(chance.below(256))
    }
    return Quoting.sqlBytes(bytes)
  }

  private static func hex(_ count: Int, _ chance: inout Chance) -> String {
    String((0..<count).map { _ in pick(Array("0123456789abcdef"), &chance) })
  }

  /// Outside strict mode, the server stores the nearest value that fits.
  private static func number(_ chance: inout Chance) -> String {
    (chance.happens(0.4) ? "-" : "") + "\(chance.next() >> UInt64(chance.below(64)))"
  }

  private static func real(_ chance: inout Chance) -> String {
    let exponent: Int = chance.happens(0.7) ? chance.below(40) - 20 : chance.below(600) - 300
    return pick(["\(2 * chance.unit() - 1)", "1", "0", "-0.1"], &chance).prefix { $0 != "e" } + "e\(exponent)"
  }

  private static func moment(_ chance: inout Chance) -> String {
    let day: String = "\(1_971 + chance.below(66))-\(1 + chance.below(12))-\(1 + chance.below(28))"
    let odd: [String] = ["0000-00-00", "2020-00-00", "2021-02-31", "9999-12-31", "1000-01-01"]
    let time: String = "\(chance.below(24)):\(chance.below(60)):\(chance.below(60)).\(chance.below(1_000_000))"
    return chance.happens(0.1) ? "0" : "'\(chance.happens(0.3) ? pick(odd, &chance) : day) \(time)'"
  }

  private var fixedTypes: [ColumnType] {
    func each(_ declarations: [String], _ value: @escaping (inout Chance) -> String) -> [ColumnType] {
      declarations.map { ColumnType(declaration: $0, value: value) }
    }
    let integers: [String] = ["TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT"]
    let members: String = (0..<64).map { "'m\($0)'" }.joined(separator: ",")
    var types: [ColumnType] = each(
      integers + integers.map { $0 + " UNSIGNED" } + ["INT(7) ZEROFILL", "BOOL", "BIT(1)", "BIT(13)", "BIT(64)"],
      RandomDatabase.number)
    types += each(["SET(\(members))"]) { "\($0.next())" }
    types += each(["DECIMAL(65,30)", "DECIMAL(9,2) ZEROFILL"]) { RandomDatabase.number(&$0) + ".\($0.next())" }
    types += each(
      ["FLOAT", "DOUBLE", "FLOAT(12,3)", "DOUBLE(30,17)", "DOUBLE(12,2)", "FLOAT ZEROFILL"], RandomDatabase.real)
    types += each(["DATE", "DATETIME", "DATETIME(6)", "TIMESTAMP", "TIMESTAMP(3)"], RandomDatabase.moment)
    types += each(["TIME", "TIME(6)"]) { "'\($0.below(1_677) - 838):\($0.below(60)):07.\($0.below(999_999))'" }
    types += each(["YEAR"]) { $0.happens(0.2) ? "0" : "\(1_901 + $0.below(255))" }
    types += each(["BINARY(9)", "VARBINARY(30)", "TINYBLOB", "BLOB", "MEDIUMBLOB", "LONGBLOB"]) {
      RandomDatabase.bytes(upTo: 30, &$0)
    }
    let enums: [String] = [
      "ENUM('2', '1', '', 'a''b')", "SET('1', 'é', '?')",
      "ENUM('😀', '😁', '?') CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
      "SET('😀', 'x') CHARACTER SET utf8mb4", "ENUM(x'ff', x'fe', 'a') CHARACTER SET binary",
    ]
    types += each(enums) { "\($0.below(5))" }
    types += each(["JSON"]) {
      #"'{"a": [\#($0.below(999)), 0.5, null, "😀\\n''\\""], "\#(RandomDatabase.hex(3, &$0))": {}}'"#
    }
    let shapes: KeyValuePairs<String, String> = [
      "GEOMETRY": "POINT(# 2)", "POINT": "POINT(1 #)", "LINESTRING": "LINESTRING(0 0, # 1)",
      "POLYGON": "POLYGON((0 0, 0 1, # 1, 0 0))", "MULTIPOINT": "MULTIPOINT(0 0, # 1)",
      "MULTILINESTRING": "MULTILINESTRING((0 0, # 1))", "MULTIPOLYGON": "MULTIPOLYGON(((0 0, 0 1, # 1, 0 0)))",
      "GEOMETRYCOLLECTION": "GEOMETRYCOLLECTION(POINT(# 1))",
    ]
    for (type, text) in shapes {
      types += each([type]) { "ST_GeomFromText('\(text.replacing("#", with: "\(1 + $0.unit())"))', 4326)" }
    }
    if (try? client.run("CREATE TEMPORARY TABLE probe (v VECTOR(2)); DROP TABLE probe")) != nil {
      types += each(["VECTOR(2)"]) { "x'\(RandomDatabase.hex(6, &$0))3f\(RandomDatabase.hex(6, &$0))40'" }
    }
    guard !isMySQL else { return types }
    types += each(["UUID"]) {
      "'\(RandomDatabase.hex(12, &$0))4\(RandomDatabase.hex(3, &$0))8\(RandomDatabase.hex(15, &$0))'"
    }
    types += each(["INET4"]) { "'\($0.below(256)).0.\($0.below(256)).\($0.below(10))'" }
    // The first form has 16 characters, as many as a stored address has bytes.
    types += each(["INET6"]) { "'\($0.happens(0.5) ? "::1234:5678:9" : "2001:db8::")\(RandomDatabase.hex(3, &$0))'" }
    return types + each(["BLOB COMPRESSED", "VARCHAR(40) COMPRESSED"]) { RandomDatabase.bytes(upTo: 30, &$0) }
  }

  /// Random bytes are often no text of the character set, or have no Unicode form.
  private mutating func textTypes() throws -> [ColumnType] {
    let names: [String] = try client.values(
      "SELECT character_set_name FROM information_schema.character_sets ORDER BY 1")
    return names.map { name in
      let kinds: [String] = ["CHAR(20)", "VARCHAR(20)", "TINYTEXT", "TEXT", "MEDIUMTEXT", "LONGTEXT"]
      return ColumnType(declaration: "\(RandomDatabase.pick(kinds, &chance)) CHARACTER SET \(name)") { chance in
        chance.happens(0.5) ? RandomDatabase.bytes(upTo: 12, &chance) : #"'a\\''\n;é한表😀 '"#
      }
    }
  }

  // MARK: Objects

  private static let objects: [String] = [
    """
    CREATE TABLE defaults (a VARCHAR(9) CHARACTER SET utf8mb4 DEFAULT 'a😀', b VARBINARY(4) DEFAULT x'ff00fe',
    c FLOAT DEFAULT 1.2345678, d ENUM('x', '😀') CHARACTER SET utf8mb4 NOT NULL DEFAULT '😀', e BIT(9) DEFAULT 300,
    f TIMESTAMP NULL DEFAULT '2020-01-02 03:04:05', g CHAR(3) CHARACTER SET utf16 DEFAULT '😀' COMMENT 'it''s; DEFAULT ?')
    """,
    // Together, these values exceed MariaDB's largest packet.
    "CREATE TABLE files (id INT PRIMARY KEY, a LONGBLOB, b LONGTEXT, j JSON) ENGINE = MyISAM",
    "INSERT INTO files VALUES (1, 'a', 'b', NULL), (2, REPEAT(x'00275c0a', 2300000), NULL, NULL), (3, '', '', '1')",
    "UPDATE files SET b = REPEAT('ab', 400000), j = JSON_ARRAY(REPEAT('é', 300000)) WHERE id > 1",
    "CREATE TABLE computed (n INT AS (7))", "INSERT INTO computed VALUES (), ()",
    "CREATE TABLE parents (id INT PRIMARY KEY, CHECK (id < 9)) ENGINE = InnoDB", "INSERT INTO parents VALUES (1), (2)",
    "CREATE TABLE children (id INT, FOREIGN KEY (id) REFERENCES parents (id) ON DELETE CASCADE) ENGINE = InnoDB",
    "INSERT INTO children VALUES (1), (1), (NULL)",
    "CREATE TABLE parts (n INT) ENGINE = InnoDB PARTITION BY HASH (n) PARTITIONS 2",
    "INSERT INTO parts VALUES (1), (2)",
    "CREATE TABLE fleeting (n INT) ENGINE = MEMORY SELECT 1 n",
    "CREATE FUNCTION greet(a VARCHAR(9)) RETURNS TEXT DETERMINISTIC RETURN CONCAT(a, ';;\nDELIMITER ;\n*/ é') -- end",
    "CREATE VIEW z_inner AS SELECT greet('é') `a``b`, id FROM parents",
    "CREATE SQL SECURITY INVOKER VIEW a_outer AS SELECT id FROM z_inner WHERE id > 1",
    "CREATE TRIGGER z_first BEFORE INSERT ON parts FOR EACH ROW SET NEW.n = NEW.n + 1",
    "CREATE TRIGGER a_last BEFORE INSERT ON parts FOR EACH ROW BEGIN /* twice */ SET NEW.n = NEW.n * 2; END",
    "CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-02 03:00:00' COMMENT 'é' DO DELETE FROM fleeting",
    "ALTER DATABASE CHARACTER SET utf8mb4", "SET NAMES latin1, sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES'",
    #"CREATE PROCEDURE "odd one"(a VARCHAR(9)) BEGIN SELECT 'é\'; SELECT a; END"#,
    "SET NAMES utf8mb4, sql_mode = ''", "ALTER DATABASE CHARACTER SET latin1",
  ]

  private static let mariaDBObjects: [String] = [
    "CREATE SEQUENCE turns START WITH 3 INCREMENT BY 3 MAXVALUE 9 NOCACHE CYCLE",
    "CREATE TABLE queue (n INT DEFAULT NEXTVAL(turns))", "INSERT INTO queue VALUES (), (), (), ()",
    "CREATE TABLE wages (id INT PRIMARY KEY, n INT) WITH SYSTEM VERSIONING",
    """
    CREATE TABLE rents (id INT, n INT, since TIMESTAMP(6) AS ROW START, till TIMESTAMP(6) AS ROW END,
    PERIOD FOR SYSTEM_TIME (since, till)) WITH SYSTEM VERSIONING
    """,
    "INSERT INTO wages VALUES (1, 1), (2, 1)", "INSERT INTO rents (id, n) VALUES (1, 1), (2, 1)",
    "UPDATE wages, rents SET wages.n = 2, rents.n = 2", "DELETE FROM wages WHERE id = 2",
    "CREATE TABLE stays (a DATE, b DATE, PERIOD FOR stay (a, b))", "INSERT INTO stays VALUES (20200101, 20200102)",
    "SET check_constraint_checks = 0", "INSERT INTO parents VALUES (99)",
    """
    CREATE AGGREGATE FUNCTION total(n INT) RETURNS INT BEGIN DECLARE s INT DEFAULT 0;
    DECLARE CONTINUE HANDLER FOR NOT FOUND RETURN s; LOOP FETCH GROUP NEXT ROW; SET s = s + n; END LOOP; END
    """,
    "SET sql_mode = ORACLE", "CREATE PACKAGE tools AS FUNCTION one RETURN INT; END",
    "CREATE PACKAGE BODY tools AS FUNCTION one RETURN INT AS BEGIN RETURN 1; END; END",
  ]

  private static let mySQLObjects: [String] = [
    "CREATE TABLE places (p POINT NOT NULL SRID 4326, u BINARY(16) DEFAULT (UNHEX('ab')), n INT, KEY ((n + 1)))",
    "INSERT INTO places (p) VALUES (ST_GeomFromText('POINT(1 2)', 4326))",
  ]
}
