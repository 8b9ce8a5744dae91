import Database
import GameLogs
import Testing
import Wire

extension ForwardingTests {
  @Test("shops of two shards with the same ids open, change and close in the operator's tables")
  func shopsOfTwoShards() throws {
    let (bench, north) = (try ShopBench(), ShopBench.north)
    try bench.sql.run(
      "INSERT INTO home.stalls VALUES (1, 1, 1, 'stale', 0)", "INSERT INTO home.wares VALUES (5, 9, 99)")
    try bench.open(1, of: 5, on: north, title: #"'it''s \\'"#)
    try bench.open(1, of: 6, on: ShopBench.south)
    bench.places[7] = north
    try bench.sql.run(
      "INSERT INTO volunteer.buyingstores_\(north) VALUES (1, 2, 7, '', 501)",
      "INSERT INTO volunteer.buying_items_\(north) VALUES (1, 0, 3)")
    #expect(try bench.shown() == [#"5|it's \|15"#, "6|shop|16"])
    #expect(try bench.sql.text("SELECT * FROM home.buyers JOIN home.wishes") == ["7|2|7||501|7|0|3"])
    try bench.sql.run(
      "DELETE FROM volunteer.vendings_\(north)",
      "DELETE FROM volunteer.vending_items_\(ShopBench.south) WHERE `index` = 0")
    #expect(try bench.shown() == ["6|shop|6"] && bench.sql.text("SELECT * FROM home.wares") == ["6|1|6"])
    let before = bench.statements.statements
    #expect(try bench.report().shards.values.allSatisfy(\.shops.isEmpty) && bench.statements.statements == before - 1)
  }

  @Test("only a shard's owner counts, and only for characters on that shard")
  func shopAuthority() throws {
    let bench = try ShopBench()
    try bench.open(1, of: 5, on: ShopBench.north)
    try bench.open(1, of: 6, on: ShopBench.south)
    try bench.open(2, of: 5, on: ShopBench.south, title: "'forged'")
    #expect(try bench.shown() == ["5|shop|15", "6|shop|16"])
    let other = HostID(rawValue: 9)
    var report = ShopReport()
    report.shards[ShopBench.north] = ShopChanges(step: 0)
    report.shards[ShopBench.south] = ShopChanges(step: 0)
    report.shards[ShopBench.south]?.shops[Shop.Key(.vending, account: 1, character: 6)] = [0xff]
    bench.owners[ShopBench.south] = other
    let receipt = bench.board.take(report, from: other, owners: bench.owners, now: 0)
    #expect(receipt.continues == [ShopBench.north: false, ShopBench.south: true])
    #expect(try bench.shown() == ["5|shop|15"] && bench.publish() == "")
    bench.owners = [ShopBench.south: LogBench.host]
    #expect(try bench.shown() == ["6|shop|16"])
    bench.now = 30_000_000_000
    #expect(try bench.publish() == "" && bench.shown(after: 0) == [])
  }

  @Test("more shops than one message holds return after a lost report, a new bridge and emptied tables")
  func shopRecovery() throws {
    let bench = try ShopBench()
    for id in 1...1_000 { try bench.open(id, of: UInt32(id), on: ShopBench.north, title: "REPEAT('x', 79)") }
    #expect(try bench.shown().count < 1_000 && bench.shown().count == 1_000)
    try bench.sql.run("DELETE FROM volunteer.vendings_\(ShopBench.north) WHERE id = 1")
    _ = try bench.report()
    let all = try bench.shown(after: 3)
    #expect(all.count == 999)
    bench.board = ShopBoard()
    #expect(try bench.shown(after: 3) == all)
    try bench.sql.run("DELETE FROM home.stalls")
    #expect(try bench.publish().contains("another program") && bench.shown(after: 2) == all)
  }
}
