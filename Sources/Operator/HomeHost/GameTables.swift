package import Database
package import HomeFailover
import RathenaTree

/// What a primary does in the game's own tables. All methods block.
///
/// The char-server deletes an attachment before its answer is confirmed. So the extension sets the variable `mesh_mail`
/// before it asks, upon which a trigger copies the attachment to an escrow table. It sets the variable again with the save
/// that has the attachment, and the trigger then deletes both. The index is the mail, and the value names the parts: 1 zeny,
/// 2 items, and 4 for the receipt.
package struct GameTables {
  package static let triggers: [String] = ["mesh_escrow_marks", "mesh_escrow_returns"]
  /// A host that sends no receipts could otherwise get its attachments again at any later takeover.
  private static let escrowSeconds: Int = 600
  /// The game waits meanwhile, and the lock's holder may itself wait for a held reply.
  private static let lockSeconds: Int = 2
  /// MariaDB's error number.
  private static let unknownColumn: Int = 1_054
  private static let (escrow, items): (String, String) = (
    ReplicaServer.schema + ".escrow", ReplicaServer.schema + ".escrow_items"
  )

  private let game: HomeGame
  private let connection: any DatabaseConnection

  package init(_ game: HomeGame, on connection: any DatabaseConnection) {
    (self.game, self.connection) = (game, connection)
  }

  /// While no link of the bridge is open: puts unacknowledged attachments back, and returns the newest mail.
  package func reconcileMail() throws(DatabaseFailure) -> [HomeNote.Mail] {
    // This keeps the values of a renamed column. A table that cannot be altered is replaced once it is empty.
    let altered: Void? = try? alterEscrow()
    try connection.begin()
    try returnAttachments()
    try connection.execute("COMMIT")
    if altered == nil { try createEscrow() }
    try updateTriggers()
    return try connection.newestMail(in: game.mail).map { HomeNote.Mail(sender: $0, receiver: $1, time: $2) }
  }

  /// Whether an attachment has left its mail without a receipt. The escrow also has those of refused requests.
  package func hasAttachmentInFlight() throws(DatabaseFailure) -> Bool {
    guard try hasEscrow() else { return false }
    let rows = try connection.rows(
      """
      SELECT 1 FROM \(GameTables.escrow) e JOIN \(game.mail) m ON m.id = e.mail_id
      WHERE IF(e.part = 1, m.zeny = 0, NOT EXISTS (SELECT 1 FROM \(game.attachments) a WHERE a.id = m.id)) LIMIT 1
      """)
    return !rows.isEmpty
  }

  /// Empties the escrow within the caller's transaction.
  private func returnAttachments() throws(DatabaseFailure) {
    let (escrow, items) = (GameTables.escrow, GameTables.items)
    if try hasEscrow() {
      let kept = try columns(of: items)
      let names = kept.filter(try columns(of: game.attachments).contains)
      try connection.execute(
        "UPDATE \(game.mail) m JOIN \(escrow) e ON e.mail_id = m.id AND e.part = 1 SET m.zeny = e.zeny")
      try connection.execute(
        """
        INSERT IGNORE INTO \(game.attachments) (\(names.joined(separator: ", ")))
        SELECT \(names.map { "i." + $0 }.joined(separator: ", ")) FROM \(items) i
        JOIN \(escrow) e ON e.mail_id = i.id AND e.part = 2 JOIN \(game.mail) m ON m.id = i.id
        """)
      for table in [escrow, items] { try connection.execute("DELETE FROM \(table)") }
    }
  }

  package func expireEscrow() throws(DatabaseFailure) {
    let (escrow, items) = (GameTables.escrow, GameTables.items)
    try connection.execute("DELETE FROM \(escrow) WHERE taken_at < NOW() - INTERVAL \(GameTables.escrowSeconds) SECOND")
    try connection.execute("DELETE FROM \(items) WHERE id NOT IN (SELECT mail_id FROM \(escrow) WHERE part = 2)")
  }

  /// Nil while the table is locked or missing, for which held replies must not wait.
  package func definitionOfAttachments() -> String? {
    try? TableDefinition.text(of: game.attachments, in: connection, waits: false)
  }

  /// Gives the escrow the columns that the operator has changed since `reconcileMail`, and keeps its rows.
  package func followAttachments() throws(DatabaseFailure) {
    guard try hasEscrow() else { return }
    try connection.execute("SET SESSION lock_wait_timeout = \(GameTables.lockSeconds)")
    defer { try? connection.execute("SET SESSION lock_wait_timeout = DEFAULT") }
    try alterEscrow()
    try updateTriggers()
  }

  /// The login-server clears all web tokens when it starts, although the players stay in the game.
  package func keepWebTokens() throws(DatabaseFailure) {
    guard try columns(of: game.accounts).contains("`web_auth_token_enabled`") else { return }
    try connection.execute(
      """
      CREATE OR REPLACE TEMPORARY TABLE \(ReplicaServer.schema).tokens
      SELECT account_id, web_auth_token FROM \(game.accounts) WHERE web_auth_token_enabled
      """)
  }

  /// On the same connection, before anybody can log in.
  package func restoreWebTokens() throws(DatabaseFailure) {
    guard try columns(of: game.accounts).contains("`web_auth_token_enabled`") else { return }
    try connection.execute(
      """
      UPDATE \(game.accounts) a JOIN \(ReplicaServer.schema).tokens t USING (account_id)
      SET a.web_auth_token = t.web_auth_token, a.web_auth_token_enabled = 1
      """)
  }

  /// For a database that goes on without failover.
  package func removeEscrow() throws(DatabaseFailure) {
    for name in GameTables.triggers {
      try connection.execute("DROP TRIGGER IF EXISTS \(game.characterDatabase).\(name)")
    }
  }

  private func hasEscrow() throws(DatabaseFailure) -> Bool {
    try connection.rows("SHOW TABLES FROM \(ReplicaServer.schema)").contains { $0[0] == "escrow_items" }
  }

  /// Fails if there is no escrow yet.
  private func alterEscrow() throws(DatabaseFailure) {
    let old = try TableDefinition(of: GameTables.items, in: connection)
    let new = try TableDefinition(of: game.attachments, in: connection)
    if let change = new.change(of: GameTables.items, from: old) { try connection.execute(change) }
  }

  private func createEscrow() throws(DatabaseFailure) {
    let (escrow, items, attachments) = (GameTables.escrow, GameTables.items, game.attachments)
    try connection.execute(
      """
      CREATE TABLE IF NOT EXISTS \(escrow) (mail_id BIGINT UNSIGNED, part TINYINT UNSIGNED, char_id INT UNSIGNED,
      zeny BIGINT UNSIGNED, taken_at TIMESTAMP, PRIMARY KEY (mail_id, part))
      """)
    try connection.execute("CREATE OR REPLACE TABLE \(items) LIKE \(attachments)")
  }

  /// Leaves current triggers alone, because a replacement must wait for every transaction that has used their tables.
  private func updateTriggers() throws(DatabaseFailure) {
    let (escrow, mail, attachments) = (GameTables.escrow, game.mail, game.attachments)
    let copying = statementCopyingItems(columns: try columns(of: attachments))
    let installed = try connection.rows("SHOW TRIGGERS FROM \(game.characterDatabase)")
    let bodies: [String] = GameTables.triggers.compactMap { name in installed.first { $0[0] == name }?[3] }
    if bodies.count == GameTables.triggers.count, bodies[0].contains(copying) { return }
    try connection.execute(
      """
      CREATE OR REPLACE TRIGGER \(game.characterDatabase).\(GameTables.triggers[0]) AFTER INSERT ON \(game.variables)
      FOR EACH ROW IF NEW.`key` = 'mesh_mail' THEN
        IF EXISTS (SELECT 1 FROM \(mail) WHERE id = NEW.`index` AND dest_id = NEW.char_id) THEN
          IF NEW.value & 4 THEN
            UPDATE \(mail) SET zeny = 0 WHERE id = NEW.`index` AND NEW.value & 1;
            DELETE FROM \(attachments) WHERE id = NEW.`index` AND NEW.value & 2;
            DELETE FROM \(escrow) WHERE mail_id = NEW.`index` AND part & NEW.value;
          ELSE
            REPLACE INTO \(escrow) SELECT id, 1, dest_id, zeny, NOW() FROM \(mail)
              WHERE id = NEW.`index` AND zeny > 0 AND NEW.value & 1;
            REPLACE INTO \(escrow) SELECT DISTINCT id, 2, NEW.char_id, 0, NOW() FROM \(attachments)
              WHERE id = NEW.`index` AND NEW.value & 2;
            IF NEW.value & 2 THEN \(copying); END IF;
          END IF;
        END IF;
      END IF
      """)
    // The bridge has mailed the attachment of a player who had left.
    try connection.execute(
      """
      CREATE OR REPLACE TRIGGER \(game.characterDatabase).\(GameTables.triggers[1]) AFTER INSERT ON \(mail)
      FOR EACH ROW IF NEW.send_id = 0 AND NEW.send_name = 'Post office' THEN
        DELETE FROM \(escrow) WHERE char_id = NEW.dest_id;
      END IF
      """)
  }

  /// The char-server deletes the attachment even if the trigger fails. So if a column has just been dropped or renamed,
  /// the statement copies the other columns one by one.
  private func statementCopyingItems(columns: [String]) -> String {
    let (items, attachments) = (GameTables.items, game.attachments)
    let keys = columns.filter { $0 == "`id`" || $0 == "`index`" }
    func insertion(of names: [String]) -> String {
      let list = names.joined(separator: ", ")
      return "REPLACE INTO \(items) (\(list)) SELECT \(list) FROM \(attachments) WHERE id = NEW.`index`;"
    }
    // Aliases would make each write of a variable open two more tables.
    func equation(_ column: String) -> String { "\(items).\(column) = \(attachments).\(column)" }
    let sameRow: String = keys.map(equation).joined(separator: " AND ")
    let updates: [String] = columns.filter { !keys.contains($0) }.map {
      "UPDATE \(items) JOIN \(attachments) ON \(sameRow) SET \(equation($0)) WHERE \(items).`id` = NEW.`index`;"
    }
    return """
      BEGIN
        DECLARE CONTINUE HANDLER FOR \(GameTables.unknownColumn) BEGIN
          DECLARE CONTINUE HANDLER FOR \(GameTables.unknownColumn) BEGIN END;
          \(insertion(of: keys))
          \(updates.joined(separator: " "))
        END;
        \(insertion(of: columns))
      END
      """
  }

  /// Quoted.
  private func columns(of table: String) throws(DatabaseFailure) -> [String] {
    try connection.rows("SHOW COLUMNS FROM \(table)").compactMap { $0[0].map(Quoting.sqlName) }
  }
}
