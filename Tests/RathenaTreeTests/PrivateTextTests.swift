import MeshLab
import RathenaTree
import Testing

@Suite(.enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
struct PrivateTextTests {
  @Test func anOlderPrivateDatabaseKeepsItsRows() throws {
    let tree = try SampleTree()
    try tree.write("database/.keep", "")
    let database = try LabDatabase(folder: tree.root + "/database")
    defer { database.stop() }
    try database.rows(
      """
      CREATE DATABASE ragnarok CHARSET latin1; USE ragnarok; SET default_storage_engine = MyISAM;
      CREATE TABLE mapreg (varname VARCHAR(32) BINARY PRIMARY KEY); INSERT INTO mapreg VALUES ('$a'), ('$A');
      CREATE TABLE chatlog (message VARCHAR(150)); INSERT INTO chatlog VALUES ('a'), (x'EB');
      CREATE TABLE vendings_00000000000000a1 (title VARCHAR(80));
      CREATE TABLE picklog (map VARCHAR(11)); CREATE TABLE item_db (name VARCHAR(50));
      """)
    for (setting, wanted) in [("tis620", "tis620"), ("cp949", "utf8mb4"), ("euckr", "euckr"), ("euckr", "euckr")] {
      try tree.write("conf/import/inter_conf.txt", "default_codepage: \(setting)\n")
      try database.rows(PrivateText(of: tree.root, interConfiguration: "").conversion)
      let sets = try database.rows(
        "SELECT character_set_name FROM information_schema.columns WHERE table_schema = 'ragnarok' ORDER BY table_name")
      #expect(sets.map(String.init) == ["utf8mb4", "latin1", wanted, "latin1", wanted])
      let rows = try database.rows("SELECT HEX(message) FROM chatlog; SELECT * FROM mapreg ORDER BY 1", in: "ragnarok")
      #expect(rows == ["61", "C3AB", "$A", "$a"])
    }
  }
}
