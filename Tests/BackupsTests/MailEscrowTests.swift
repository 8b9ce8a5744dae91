import Control
import Database
import HomeHost
import MeshLab
import TestTier
import Testing

/// An escrow with two mails. Each has 50 zeny and two items.
private struct PostOffice {
  let charServer: SQLClient
  let home: SQLClient
  let tables: GameTables

  init(_ lab: LivedInDatabase) throws {
    let client = try SQLClient(port: lab.own.port)
    let game = try HomeGame(root: lab.bench.tree, ports: nil)
    charServer = try SQLClient(port: lab.own.port)
    home = client
    tables = GameTables(game, on: client.connection)
    try home.run(
      """
      SET sql_mode = '', default_storage_engine = InnoDB; CREATE OR REPLACE DATABASE mesh_home;
      CREATE OR REPLACE TABLE mail (id INT KEY, send_id INT, send_name TEXT, dest_id INT, time INT, zeny INT);
      CREATE OR REPLACE TABLE char_reg_num (char_id INT, `key` TEXT, `index` INT, value INT);
      CREATE OR REPLACE TABLE mail_attachments (id INT, `index` INT, wear INT, nameid SMALLINT, PRIMARY KEY (id, `index`));
      INSERT INTO mail VALUES (1, 1, '', 2, 0, 50), (2, 1, '', 2, 0, 50);
      INSERT INTO mail_attachments VALUES (1, 0, 7, 501), (1, 1, 8, 502), (2, 0, 7, 503), (2, 1, 8, 504)
      """)
    _ = try tables.reconcileMail()
  }

  func collect(_ mail: Int) throws {
    try charServer.run(
      """
      INSERT INTO char_reg_num VALUES (2, 'mesh_mail', \(mail), 3); UPDATE mail SET zeny = 0 WHERE id = \(mail);
      DELETE FROM mail_attachments WHERE id = \(mail)
      """)
  }

  func valuesAfterNewLink(of column: String) throws -> [String] {
    _ = try tables.reconcileMail()
    return try home.values("SELECT \(column) FROM mail_attachments ORDER BY id, `index`")
  }

  func createdTriggers() throws -> [String] { try home.values("SHOW SESSION STATUS LIKE 'Com_create_trigger'") }
}

@Suite("The mail escrow after an ALTER TABLE on a real MariaDB", .serialized, .hasDeadlines)
struct MailEscrowTests {
  @Test func anOutdatedTriggerLosesAndDoublesNothing() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      defer { withExtendedLifetime(lab) {} }
      for change in ["DROP wear", "CHANGE wear worn INT", "ADD charm INT FIRST", "MODIFY nameid INT FIRST"] {
        // The second list is the state between the two steps of `followAttachments`.
        for altered in [["mail_attachments"], ["mail_attachments", "mesh_home.escrow_items"]] {
          let office = try PostOffice(lab)
          for table in altered { try office.home.run("ALTER TABLE \(table) \(change)") }
          for mail in [1, 2] { try office.collect(mail) }
          // The receipt for the first mail.
          try office.charServer.run("INSERT INTO char_reg_num VALUES (2, 'mesh_mail', 1, 7)")
          for _ in 0..<2 {
            let items = try office.valuesAfterNewLink(of: "nameid")
            let zeny = try office.home.values("SELECT zeny FROM mail ORDER BY id")
            #expect(items == ["503", "504"], "\(change) in \(altered)")
            #expect(zeny == ["0", "50"], "\(change) in \(altered)")
          }
        }
      }
    }
  }

  @Test func aNewLinkKeepsTheValuesOfRenamedAndWidenedColumns() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      defer { withExtendedLifetime(lab) {} }
      let office = try PostOffice(lab)
      try office.collect(1)
      try office.home.run("ALTER TABLE mail_attachments CHANGE wear worn INT")
      #expect(try office.valuesAfterNewLink(of: "worn") == ["7", "8", "7", "8"])
      try office.home.run("ALTER TABLE mail_attachments MODIFY nameid INT; UPDATE mail_attachments SET nameid = 70000")
      _ = try office.tables.reconcileMail()
      try office.collect(1)
      #expect(try office.valuesAfterNewLink(of: "nameid") == ["70000", "70000", "70000", "70000"])
    }
  }

  @Test func anInterruptedChangeIsCompletedOnce() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      defer { withExtendedLifetime(lab) {} }
      let office = try PostOffice(lab)
      try office.home.run("ALTER TABLE mail_attachments ADD charm INT; UPDATE mail_attachments SET charm = 9")
      // An open transaction keeps the trigger from being replaced.
      try office.charServer.run("BEGIN; DELETE FROM char_reg_num")
      #expect(throws: DatabaseFailure.self) { try office.tables.followAttachments() }
      try office.charServer.run("COMMIT")
      try office.tables.followAttachments()
      let created = try office.createdTriggers()
      try office.collect(1)
      #expect(try office.valuesAfterNewLink(of: "charm") == ["9", "9", "9", "9"])
      #expect(try office.createdTriggers() == created)
    }
  }
}
