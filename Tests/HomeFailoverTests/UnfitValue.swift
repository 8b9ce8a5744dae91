/// A statement of a save that a strict database rejects, and what must become of it.
struct UnfitValue {
  /// Of the table `t`, whose character set is ASCII.
  let columns: String
  var setUp: String = "DO 0"
  let statement: String
  /// A part of the reported message.
  let report: String
  var rows: [String] = []
  /// Unless it is 0, the save is kept.
  var error: Int = 0

  private static let items: String = "nameid SMALLINT UNIQUE, amount TINYINT, refine TINYINT UNSIGNED"
  private static let newItems: String = "INSERT INTO `t`(`nameid`, `amount`, `refine`) VALUES (501, 1, 0), "
  private static let variables: String = "char_id INT, `key` VARCHAR(10) PRIMARY KEY, value VARCHAR(4)"
  private static let newVariable: String = "REPLACE INTO `t` (`char_id`,`key`,`value`) VALUES ('1',"
  private static let status: String = "hair TINYINT CHECK (hair != 13), zeny SMALLINT"
  private static let firstStatus: String = "INSERT INTO t VALUES (1, 1)"

  static let all: [Self] = written + kept

  private static let written: [Self] = [
    Self(
      columns: "id INT PRIMARY KEY, narrow TINYINT UNSIGNED, wide INT",
      statement: "REPLACE INTO t VALUES (1, 1, 1), (2, '300', '300')", report: "narrow", rows: ["1|1|1", "2|255|300"]),
    Self(
      columns: "nameid INT, amount INT, refine TINYINT UNSIGNED", statement: newItems + "(502, 2, -1), (503, 3, 0)",
      report: "refine", rows: ["501|1|0", "502|2|0", "503|3|0"]),
    Self(
      columns: items + ", forked INT NOT NULL", statement: newItems + "(502, 2, 0)", report: "forked",
      rows: ["501|1|0|0", "502|2|0|0"]),
    Self(
      columns: status, setUp: firstStatus, statement: "UPDATE t SET hair = 300, zeny = 7", report: "hair",
      rows: ["127|7"]),
    Self(columns: status, setUp: firstStatus, statement: "UPDATE t SET hair = 13", report: "hair", rows: ["1|1"]),
    Self(
      columns: "id INT PRIMARY KEY", statement: "INSERT INTO t VALUES (1), (1), (2)", report: "Duplicate",
      rows: ["1", "2"]),
    Self(
      columns: "done DATE NOT NULL", statement: "INSERT INTO t VALUES (NULL), ('2020-13-01')", report: "done",
      rows: ["0000-00-00", "0000-00-00"]),
    Self(columns: "state ENUM('0'), n INT", statement: "INSERT INTO t VALUES ('9', 1)", report: "state", rows: ["|1"]),
    Self(columns: variables, statement: newVariable + "'a','René')", report: "value", rows: ["1|a|Ren?"]),
    Self(columns: variables, statement: newVariable + "'a','#BANKVAULT')", report: "value", rows: ["1|a|#BAN"]),
    Self(columns: variables, statement: newVariable + "'a','`zeny`')", report: "value", rows: ["1|a|`zen"]),
    Self(
      columns: variables, setUp: newVariable + "'cl?','old')", statement: newVariable + "'clé','new')", report: "key",
      rows: ["1|cl?|old"]),
  ]

  private static let kept: [Self] = [
    Self(columns: items, statement: newItems + "(502, 1, -1), (70000, 1, 0)", report: "nameid", error: 1_264),
    Self(columns: items, statement: newItems + "(502, 300, 0)", report: "amount", error: 1_264),
    Self(columns: items, statement: newItems + "(501, 1, 0)", report: "Duplicate", error: 1_062),
    Self(
      columns: status, setUp: firstStatus, statement: "UPDATE t SET hair = 300, zeny = 70000", report: "zeny",
      error: 1_264),
    Self(
      columns: status, setUp: firstStatus, statement: "UPDATE t SET hair = 13, zeny = 7", report: "hair", error: 4_025),
    Self(columns: variables, statement: newVariable + "'#BANKVAULT','70000')", report: "value", error: 1_406),
    Self(columns: "char_id SMALLINT", statement: "REPLACE INTO t VALUES (150000)", report: "char_id", error: 1_264),
  ]
}
