import ScriptAnalysis
import Testing
import WorldData

@Suite struct LayoutTests {
  @Test func portalsDecideTheGroupsAndTownsTheirNames() throws {
    let ways = [("aa", "cc"), ("cc", "aa"), ("bb", "dd"), ("dd", "bb"), ("cc", "dd")]
    var tree = ToyTree(ways.map(portal).joined() + "cc|mapflag|town\ndd|mapflag|town")
    tree.maps.removeLast()
    let groups = try ScriptGrouper(tree.ties()).groups(of: tree.maps, count: 2)
    #expect(Set(groups.map { $0.map(\.text) }) == [["cc", "aa"], ["dd", "bb"]])
  }

  @Test(arguments: 1...6) func tiesHoldForEveryCount(count: Int) throws {
    let tree = ToyTree(npc("aa", "A", #"bg_warp 1,"dd",1,1;"#) + portal("aa", "bb") + portal("cc", "dd"))
    let grouper = try ScriptGrouper(tree.ties())
    let groups = grouper.groups(of: tree.maps, count: count)
    #expect(groups.count == min(count, 4))
    #expect(groups.joined().sorted() == tree.maps.sorted())
    #expect(groups.contains { Set($0.map(\.text)).isSuperset(of: ["aa", "dd"]) })
    #expect(groups == grouper.groups(of: tree.maps.reversed(), count: count))
  }

  @Test func newMapsFollowTiesBeforePortals() throws {
    let tree = ToyTree(npc("dd", "A", #"bg_warp 1,"bb",1,1;"#) + portal("aa", "dd") + portal("dd", "cc"))
    let joined = try ScriptGrouper(tree.ties()).newcomers(
      Array(tree.maps[2...]), joining: [ShardName("one")!: [tree.maps[0]], ShardName("two")!: [tree.maps[1]]])
    #expect(joined.map { "\($0.maps[0]) \($0.shard?.text ?? "-")" } == ["1@x -", "cc two", "dd two"])
  }

  @Test func reviewNamesLinesUnlessThereIsOneShard() throws {
    let tree = ToyTree(
      npc("aa", "A", "/*\n*/ bg_warp 1,\"dd\",1,1;\nbg_warp 1,x$,1,1;\nsetitemscript 1,x$;") + portal("aa", "bb"))
    let review = try tree.reviewPerMap()
    #expect([review.cut, review.undecided, review.serverWide].map { $0.map(\.place.line) } == [[2], [3], [4]])
    #expect(review.cut.first?.shards.map(\.text) == ["aa", "dd"])
    #expect(review.crossingPortals == 1)
    let whole = try LayoutReview(tree.ties(), shards: [ShardName("all")!: tree.maps])
    #expect((whole.cut + whole.undecided + whole.serverWide).isEmpty)
  }
}
