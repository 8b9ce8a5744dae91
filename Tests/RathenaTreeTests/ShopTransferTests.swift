import MeshLab
import RathenaTree
import Testing

@Suite(.enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
struct ShopTransferTests {
  private static let schema: String = """
    CREATE DATABASE ragnarok; USE ragnarok;
    CREATE TABLE stalls (id INT PRIMARY KEY, map TEXT, title VARCHAR(80) CHARSET latin1, autotrade INT);
    CREATE TABLE vending_items (vending_id INT, amount INT);
    CREATE TABLE buyingstores (id INT PRIMARY KEY, map TEXT, `limit` INT, autotrade INT);
    CREATE TABLE buyingstore_items (buyingstore_id INT, amount INT);
    INSERT INTO stalls VALUES (1, 'prontera', X'B0A127', 1), (2, 'geffen', 'b', 1), (3, 'geffen', 'online', 0),
      (4, 'geffen', 'sold out', 1), (5, '1@tower', 'lost', 1);
    INSERT INTO vending_items VALUES (1, 10), (1, 11), (2, 20), (3, 30), (5, 50);
    INSERT INTO buyingstores VALUES (1, 'geffen', 900, 1);
    INSERT INTO buyingstore_items VALUES (1, 7);

    """

  @Test func shopsGoToTheirShardsAndOnlyOpenOnesComeBack() throws {
    let tree = try SampleTree()
    try tree.write("database/.keep", "")
    let database = try LabDatabase(folder: tree.root + "/database")
    defer { database.stop() }
    try database.rows(ShopTransferTests.schema)
    func use(password: String) throws -> ShopTransfer {
      try tree.write(
        "conf/import/inter_conf.txt",
        "map_server_port: \(database.port)\nmap_server_id: \(LabDatabase.user)\nmap_server_pw: \(password)\n"
          + "vending_db: stalls\n")
      return try ShopTransfer(of: tree.root)
    }
    func rows(_ query: String) throws -> [Substring] { try database.rows(query, in: "ragnarok") }
    let (north, south) = ("00000000000000a1", "00000000000000b2")
    let shards: [String: Set<String>] = [north: ["prontera"], south: ["geffen"], "00000000000000c3": ["payon"]]
    let transfer = try use(password: LabDatabase.password)
    #expect(try transfer.toShards(shards) == 4)
    #expect(try rows("SELECT * FROM stalls; SELECT * FROM vending_items; SELECT * FROM buyingstores").isEmpty)
    #expect(try transfer.count(in: [north]) == 1 && transfer.count(in: Array(shards.keys)) == 3)

    // A map-server numbers its shops anew, a customer buys, and an earlier release has left a row behind.
    _ = try rows(
      "UPDATE vendings_\(south) SET id = 1; UPDATE vending_items_\(south) SET vending_id = 1, amount = 18;"
        + "INSERT INTO stalls VALUES (9, 'payon', 'stale', 1); ALTER TABLE stalls ADD note INT")
    #expect(try transfer.fromShards(shards.keys.sorted()) == 3)
    let offers = "SELECT HEX(title), amount FROM stalls LEFT JOIN vending_items ON id = vending_id ORDER BY amount"
    #expect(try rows(offers) == ["B0A127\t10", "B0A127\t11", "62\t18"])
    #expect(try rows("SELECT `limit`, amount FROM buyingstores JOIN buyingstore_items") == ["900\t7"])
    #expect(try transfer.count(in: Array(shards.keys)) == 0)

    // The tables of a shard that home has not served may be outdated.
    _ = try rows("UPDATE stalls SET note = 501")
    #expect(try transfer.toShards(shards) == 3 && transfer.fromShards([north]) == 1)
    #expect(try rows("SELECT note FROM stalls") == ["501"])
    #expect(try transfer.count(in: [south]) == 0)
    #expect(throws: ShopTransfer.Failure.self) { try use(password: "wrong").toShards(shards) }
  }
}
