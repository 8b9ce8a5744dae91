/// A reason for which a running database rejects saves.
struct SaveObstacle {
  let name: String
  /// What `status` must name.
  let table: String
  let message: String
  let line: KnownLine
  /// Other characters can save meanwhile.
  var isPersonal: Bool = false
  /// SQL, in which `$character` and `$account` stand for the victim's ids.
  let damage: String
  var cure: String = "DROP TRIGGER obstacle"

  static let trigger: Self = Self(
    name: "trigger", table: "char", message: "the audit objects", line: .triggerObjects, isPersonal: true,
    damage: objection(to: "UPDATE ON `char`", if: "NEW.char_id = $character AND NEW.zeny != OLD.zeny"))

  static let skillLevel: Self = Self(
    name: "skill-level", table: "skill", message: "the audit objects", line: .triggerObjects, isPersonal: true,
    damage: objection(
      to: "INSERT ON skill",
      if: "NEW.char_id = $character AND NEW.id = \(DatabaseOutageTests.grantedSkill) AND NEW.lv = 2"))

  static let all: [Self] = [
    trigger,
    Self(
      name: "login-variables", table: "global_acc_reg_num", message: "the audit objects", line: .triggerObjects,
      isPersonal: true, damage: objection(to: "INSERT ON global_acc_reg_num", if: "NEW.account_id = $account")),
    Self(
      name: "definer", table: "char", message: "specified as a definer", line: .definerMissing,
      damage: "CREATE DEFINER = departed TRIGGER obstacle BEFORE UPDATE ON `char` FOR EACH ROW SET @seen = 1"),
    Self(
      name: "column", table: "inventory", message: "Unknown column 'favorite'", line: .columnMissing,
      damage: "ALTER TABLE inventory RENAME COLUMN favorite TO mislaid",
      cure: "ALTER TABLE inventory RENAME COLUMN mislaid TO favorite"),
    // A definer's right, because the char-server would keep its own until it connects again.
    Self(
      name: "right", table: "acc_reg_num", message: "command denied", line: .rightMissing,
      damage: """
        CREATE USER auditor;
        CREATE DEFINER = auditor TRIGGER obstacle BEFORE INSERT ON acc_reg_num FOR EACH ROW SET @seen = 1
        """, cure: "DROP TRIGGER obstacle; DROP USER auditor"),
    Self(
      name: "table", table: "char_reg_num", message: "doesn't exist", line: .tableMissing,
      damage: "RENAME TABLE char_reg_num TO mislaid", cure: "RENAME TABLE mislaid TO char_reg_num"),
    Self(
      name: "full", table: "inventory", message: "'audit' is full", line: .tableFull,
      damage: """
        CREATE TABLE audit (number INT) ENGINE = MEMORY MAX_ROWS = 1;
        CREATE TRIGGER obstacle BEFORE INSERT ON inventory FOR EACH ROW INSERT INTO audit SELECT seq FROM seq_1_to_100000
        """, cure: "DROP TRIGGER obstacle; DROP TABLE audit"),
  ]

  private static func objection(to event: String, if condition: String) -> String {
    """
    DELIMITER //
    CREATE TRIGGER obstacle BEFORE \(event) FOR EACH ROW
    IF \(condition) THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'the audit objects'; END IF //
    """
  }
}
