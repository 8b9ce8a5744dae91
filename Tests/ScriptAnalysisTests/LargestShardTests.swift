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
    npc("m\(maps.lowerBound)", "W", "end;") + maps.dropFirst().map { "m\($0),1,1,1|duplicate(W)|W\($0)|1\n" }.joined()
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
      "quest": "\n\n" + npc("m15", "Q", #"cleanmap "m20"; cleanmap "m21";"#),
      "redundant": npc("m11", "R", #"cleanmap "m12"; cleanmap "m13"; cleanmap "m14";"#),
      "apart": npc("m30", "A", #"cleanmap "m31";"#), "cut": npc("m10", "C", #"cleanmap "m45";"#),
    ]
    let group = try #require(try tiedGroup(tree(warper(on: 10..<16), others)))
    let lines: [String] = group.lines.map { "\($0.place.file):\($0.place.line) \($0.subject)" }
    #expect(lines == ["s:2 duplicate(W)", "quest:3 cleanmap m20"])
    #expect(group.loadShare == 0.2)
  }

  @Test func onlyAFewLinesAreNamed() throws {
    let quests: [(String, String)] = (11..<20).map { ("q\($0)", npc("m\($0)", "Q\($0)", #"cleanmap "m10";"#)) }
    let group = try #require(try tiedGroup(tree("", Dictionary(uniqueKeysWithValues: quests))))
    #expect(group.lines.map(\.place.file) == ["q11", "q12", "q13", "q14", "q15"])
    #expect(group.loadShare == 0.25)
  }

  @Test func nothingIsNamedWithoutTiesOrOtherShards() throws {
    #expect(try tiedGroup(tree(warper(on: 40..<50))) == nil)
    var towns = tree(warper(on: 10..<16))
    #expect(try LayoutReview(towns.ties(), shards: [ShardName("all")!: towns.maps]).tiedGroup == nil)
    towns.hasExtension = true
    #expect(try tiedGroup(towns) == nil)
  }
}
