import AllocationCounter
import ScriptAnalysis
import ScriptPermits
import Testing
import WorldData

@Suite struct GrowthTests {
  enum Shape: CaseIterable {
    case callers, floatingCallers, startUpCallers, ownArguments, chain, stairs, duplicates, labels, anyFunction, anyNPC
    case switchCases, elseIfChain, assignments, sharedText, copies, queries, callersOnManyMaps, travellers

    func script(_ count: Int) -> String {
      func each(_ text: (Int) -> String) -> String { (0..<count).map(text).joined() }
      func function(_ name: String, _ code: String) -> String { "function|script|\(name)|{ \(code) }\n" }
      func callers(_ code: String, on map: String = "aa") -> String {
        each { npc(map, "A\($0)", code.replacing("%", with: "\($0)")) }
      }
      func work(_ index: Int) -> String { #"bg_warp 1,"bb",\#(index),1; $v\#(index)++; sleep2 1;"# + "\n" }
      let chain: String = each { function("F\($0)", work($0) + #"callfunc "F\#($0 + 1)", getarg(0);"#) }
      switch self {
      case .callers: return function("F", each(work)) + callers("F;")
      case .floatingCallers: return function("F", each(work)) + callers("OnClock0100: F;", on: "-")
      case .startUpCallers: return function("F", each(work)) + callers("end; OnInit: F;")
      case .ownArguments: return function("F", each { work($0) + "setd getarg(0), 1;" }) + callers(#"F "$a%";"#)
      case .chain: return chain + callers("F0 %;")
      case .stairs: return chain + callers("F%;")
      case .duplicates:
        let code: String = each { "OnE\($0): \(work($0)) disablenpc strnpcinfo(0); initnpctimer; end;" }
        return npc("-", "B", code) + each { "aa,1,1,1|duplicate(B)|D\($0)|1\n" }
      case .labels:
        return npc("cc", "B", each { "OnE\($0): \(work($0))" }) + callers(#"end; OnInit: donpcevent "B::OnE%";"#)
      case .switchCases:
        let cases: String = each { "case \($0): F; if (x) end; break;" }
        return function("F", work(0)) + npc("aa", "A", "switch (x) { \(cases) }")
      case .elseIfChain:
        return function("F", work(0)) + npc("aa", "A", each { "if (x == \($0)) { F; } else " } + "end;")
      case .assignments: return npc("aa", "A", each { #".@m$ = "m\#($0 % 9)"; pvpon .@m$;"# })
      case .sharedText: return callers(#"$a++; $m$ = "bb"; pvpon $m$;"#)
      case .copies: return callers(#"duplicate "A0","bb",1,1,"Copy%"; enablenpc "Copy%"; enablenpc .@a$ + "_end%";"#)
      case .queries: return npc("aa", "A", each { #".@q$ = "SELECT \#($0) FROM t"; query_sql .@q$;"# })
      case .callersOnManyMaps: return function("F", each(work)) + each { npc("m\($0)", "A\($0)", "F;") }
      case .travellers:
        let trip: String = each { #"warp "m\#($0)",1,1; sleep2 1;"# + "\n" }
        return function("F", trip) + function("G", #"setbattleflag "a",1;"#) + callers("F; G;")
      case .anyFunction: return chain + callers(#"callfunc "F" + .@i;"#)
      case .anyNPC: return callers(#"donpcevent "AA" + .@i + "::OnA";"#) + each { npc("-", "AA\($0)", "OnA: $a++;") }
      }
    }
  }

  /// How often and how much the whole analysis allocates. Unlike time, that is the same on a busy machine.
  private static func cost(_ shape: Shape, _ count: Int) throws -> (count: UInt64, bytes: UInt64) {
    var tree = ToyTree(shape.script(count))
    tree.maps += (0..<count).map { MapName("m\($0)")! }
    let shards = Dictionary(grouping: tree.maps) { ShardName("s" + $0.text.prefix(1))! }
    allocation_counter_start()
    _ = try LayoutReview(tree.ties(), shards: shards)
    _ = try PermitTable(tree.scripts(), DatabaseScripts(), shards: shards, instanceMaps: [])
    let instances = try InstanceDatabase(isRenewal: true, read: tree.read)
    _ = try ScriptTrust(
      tree.scripts(), DatabaseScripts(), instances: instances, maps: Set(tree.maps), castles: [], aliases: [:])
    return (allocation_counter_stop(), allocation_counter_bytes())
  }

  @Test(arguments: Shape.allCases) func fourTimesTheScriptCostsAtMostSixTimesAsMuch(shape: Shape) throws {
    // The command tables are made at their first use.
    _ = try Self.cost(shape, 1)
    let (small, large) = try (Self.cost(shape, 50), Self.cost(shape, 200))
    #expect(small.count > 50)
    #expect(large.count <= 6 * small.count && large.bytes <= 6 * small.bytes, "\(small) and \(large)")
  }

  @Test func everyCallerOfASharedFunctionKeepsItsOwnResult() throws {
    let function: String = #"function|script|F|{ bg_warp 1,"dd",1,1; bg_warp 1,strnpcinfo(2),1,1; }"# + "\n"
    let crowd: String = (0..<5).map { npc("aa", "A\($0)", "F;") }.joined()
    let tree = ToyTree(function + crowd + npc("aa", "Late#bb", "F;") + npc("cc", "C", "F;"))
    #expect(try tree.summary() == "call aa bb; call aa dd; call cc dd")
  }

  @Test func theOnlyNPCThatBothReadsAndWritesIsFoundAmongMany() throws {
    let functions: String = "function|script|R|{ x = $a; }\nfunction|script|W|{ $a = 1; }\n"
    let crowd: String = (0..<5).map { npc("aa", "R\($0)", "R;") + npc($0 < 3 ? "aa" : "bb", "W\($0)", "W;") }.joined()
    #expect(try ToyTree(functions + crowd).ties().preferences.isEmpty)
    let tree = ToyTree(functions + crowd + npc("aa", "Both", "R; W;"))
    #expect(try tree.ties().preferences == [Set(tree.maps[0...1])])
  }

  @Test func aRecursionWithEverNewArgumentsEnds() throws {
    let code: String = #"bg_warp 1,getarg(0),1,1; callfunc "F", getarg(0) + "x"; callfunc "F", getarg(0) + "y";"#
    #expect(try ToyTree("function|script|F|{ \(code) }\n" + npc("aa", "A", #"F "bb";"#)).summary().contains("computed"))
  }
}
