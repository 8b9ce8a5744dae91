import Control
import RathenaTree

/// Names that a move keeps in the operator's server for its later steps. All methods block.
struct NameList {
  private let table: String
  private let session: MoveSession

  init(of subject: String, in schema: String, on session: MoveSession) {
    (table, self.session) = (ObjectName(schema, ObjectName.ownPrefix + subject).sql, session)
  }

  func add(_ names: [String]) throws(Fault) {
    try session.run("CREATE TABLE IF NOT EXISTS \(table) (name VARBINARY(512) PRIMARY KEY) ENGINE = InnoDB")
    for name in names { try session.run("REPLACE INTO \(table) VALUES (\(Quoting.sqlBytes(name.utf8)))") }
  }

  func names() throws(Fault) -> [String] {
    try session.cells("SELECT name FROM \(table) ORDER BY 1", tolerating: [1_146]).map(\.text)
  }
}
