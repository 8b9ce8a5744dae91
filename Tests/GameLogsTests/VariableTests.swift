import Database
import GameLogs
import MeshLab
import Testing
import Wire

/// Part of this suite because it shares the database server.
extension ForwardingTests {
  /// A bucket as releases up to 0.4.0 wrote it, for indices and times below 128.
  private func bucket(_ variables: (name: String, index: UInt8, changed: UInt8, value: String)...) -> [UInt8] {
    func text(_ text: String) -> [UInt8] { [UInt8(text.utf8.count)] + Array(text.utf8) }
    return [1] + variables.flatMap { text($0.name) + [$0.index, $0.changed] + text($0.value) }
  }

  @Test("stored buckets add the changes that the database has missed, in any order")
  func storedBucketsAreImported() throws {
    let bench = try LogBench()
    try bench.run(
      "CREATE TABLE home.mapreg (varname VARCHAR(32) BINARY NOT NULL, `index` INT UNSIGNED NOT NULL,"
        + " value VARCHAR(255) NOT NULL, PRIMARY KEY (varname, `index`)) ENGINE=MyISAM CHARACTER SET utf8mb4",
      "INSERT INTO home.mapreg VALUES ('$edited', 0, '8'), ('$gone', 0, '1'), ('$pot', 0, '500')")
    let home = try LogBench.connect("home")
    defer { home.close() }
    func mapreg(after buckets: [UInt8]...) throws -> [String] {
      for bytes in buckets { try BucketImport(home, mapreg: "mapreg").run(VariableBucket(bytes)) }
      return try bench.text("SELECT * FROM home.mapreg ORDER BY 1, 2")
    }
    let newer = bucket(
      ("$edited", 0, 10, "7"), ("$gone", 0, 11, ""), ("$pot", 0, 12, "502"), ("$it's$", 7, 11, "Zoë 勇"))
    #expect(try mapreg(after: newer) == ["$edited|0|8", "$gone|0|1", "$pot|0|500"], "another game's database")

    try bench.run(
      "CREATE TABLE home.p2p_variables (id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,"
        + " varname VARCHAR(32) NOT NULL, `index` INT UNSIGNED NOT NULL, value VARCHAR(255) NOT NULL,"
        + " changed BIGINT UNSIGNED NOT NULL, arrived BIGINT UNSIGNED NOT NULL, UNIQUE (varname, `index`))"
        + " ENGINE=MyISAM CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
      "INSERT INTO home.p2p_variables VALUES (1, '$edited', 0, '7', 10, 10), (2, '$gone', 0, '1', 10, 10),"
        + " (3, '$pot', 0, '500', 10, 10)")
    let imported: [String] = ["$edited|0|8", "$it's$|7|Zoë 勇", "$pot|0|502"]
    #expect(try mapreg(after: newer, bucket(("$pot", 0, 11, "501"), ("$gone", 0, 10, "1")), newer) == imported)

    try BucketImport.close(in: home)
    #expect(try mapreg(after: bucket(("$pot", 0, 100, "9"), ("$new", 0, 100, "1"))) == imported, "after a rollback")
  }

  @Test(arguments: ["$", "$@temporary", "$a[1]", ".npc", "Zeny", "$" + String(repeating: "a", count: 32)])
  func aBucketHoldsOnlyPermanentGlobalVariables(name: String) {
    #expect(throws: WireError.self) { try VariableBucket(bucket((name, 0, 9, "1"))) }
  }
}
