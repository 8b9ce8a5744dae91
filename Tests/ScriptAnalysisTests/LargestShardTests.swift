import ScriptAnalysis
import Testing
import WorldData

@Suite struct LargestShardTests {
  /// Forty maps of equal load, `m10` to `m49`.
  private func tree(_ script: String, _ others: [String: String] = [:]) -> ToyTree {
    let list: String = (["s"] + others.keys.sorted()).map { "npc: \($0)\n" }.joined()
    var tree = ToyTree(script, others.merging(["npc/re/scripts_main.conf": list]) { $1 })
    tree.maps = (10..<50).map { MapName("m\($0)")! }
    return tree
  }

  private func warper(on maps: Range<Int>) -> String {
    "m\(maps.lowerBound),1,1,1|marketshop|W|1,501:1:1\n"
      + maps.dropFirst().map { "m\($0),1,1,1|duplicate(W)|W\($0)|1\n" }.joined()
  }

  /// The first 30 maps are the larger shard.
  private func tiedGroup(_ tree: ToyTree) throws -> TiedGroup? {
    let shards: [ShardName: [MapName]] = [
      ShardName("one")!: Array(tree.maps[30...]), ShardName("two")!: Array(tree.maps[..<30]),
    ]
    return try LayoutReview(tree.ties(), shards: shards).tiedGroup
  }

  @Test(arguments: [8, 12]) func portalsAddLittleToALargeGroup(towns: Int) throws {
    let fields: [String] = (10..<10 + towns - 2).map { portal("m\($0)", "m\($0 + towns)") }
    let tree = tree(warper(on: 10..<10 + towns) + fields.joined())
    let groups = try ScriptGrouper(tree.ties()).groups(of: tree.maps, count: 12)
    let sizes: [Int] = groups.map(\.count)
    // A quarter of all maps, or 15 % more than the tied ones.
    let limit: Int = max(10, towns * 115 / 100)
    #expect(sizes.max()! <= limit)
    #expect(groups.contains { Set($0).isSuperset(of: tree.maps[..<towns]) })
  }

  @Test func scriptsAreRankedByTheLoadThatTheyAdd() throws {
    let others: [String: String] = [
      "quest": "\n\n" + npc("m15", "Q", #"bg_warp 1,"m20",1,1; bg_warp 1,"m21",1,1;"#),
      "redundant": npc("m11", "R", #"bg_warp 1,"m12",1,1; bg_warp 1,"m13",1,1; bg_warp 1,"m14",1,1;"#),
      "apart": npc("m30", "A", #"bg_warp 1,"m31",1,1;"#), "cut": npc("m10", "C", #"bg_warp 1,"m45",1,1;"#),
    ]
    let group = try #require(try tiedGroup(tree(warper(on: 10..<16), others)))
    let lines: [String] = group.lines.map { "\($0.place.file):\($0.place.line) \($0.subject)" }
    #expect(lines == ["s:2 duplicate(W)", "quest:3 bg_warp m20"])
    #expect(group.loadShare == 0.2)
  }

  @Test func onlyAFewLinesAreNamed() throws {
    let quests: [(String, String)] = (11..<20).map { ("q\($0)", npc("m\($0)", "Q\($0)", #"bg_warp 1,"m10",1,1;"#)) }
    let group = try #require(try tiedGroup(tree("", Dictionary(uniqueKeysWithValues: quests))))
    #expect(group.lines.map(\.place.file) == ["q11", "q12", "q13", "q14", "q15"])
    #expect(group.loadShare == 0.25)
  }

  @Test func nothingIsNamedWithoutTiesOrOtherShards() throws {
    #expect(try tiedGroup(tree(warper(on: 40..<50))) == nil)
    let towns = tree(warper(on: 10..<16))
    #expect(try LayoutReview(towns.ties(), shards: [ShardName("all")!: towns.maps]).tiedGroup == nil)
  }
}
