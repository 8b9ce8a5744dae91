import ScriptAnalysis
import ScriptPermits
import TestTier
import Testing
import Wire
import WorldData

@Suite struct PermitCacheTests {
  private static let statements: [String] = [
    "$a++;", "$b++;", ".n++;", "getitem 1,1;", "sleep2 1;", "end; OnA:", "end; OnB:", "end; OnTimer1:",
    "end; OnPCLoginEvent:", #"doevent "One::OnA";"#, #"addtimer 1, "Two::OnB";"#, #"doevent .@any$ + "::OnA";"#,
    #"monster "cc",1,1,"",1,1,"Three::OnA";"#, #"callfunc "Go", $c;"#, "set getarg(0), 1;", #"$m$ = "bb";"#,
    "pvpon $m$;", #"initnpctimer "Two", 1;"#, #"duplicate "One","dd",1,1;"#, #"disablenpc "Three";"#,
  ]

  /// Each text is a file, and each map is a shard.
  private static func permits(_ texts: [String], instances: [MapName] = [], _ cache: AnalysisCache) throws -> [UInt8] {
    var files: [String: String] = [:]
    for (index, text) in texts.enumerated() {
      files["f\(index)"] = text
      files["npc/re/scripts_main.conf", default: ""] += "npc: f\(index)\n"
    }
    let tree = ToyTree("", files)
    let scripts = try tree.scripts()
    let items = try DatabaseScripts(among: [], beside: scripts, read: tree.read)
    var shards: [ShardName: [MapName]] = [:]
    for map in tree.maps { shards[ShardName(map.text)!] = [map] }
    return PermitTable(scripts, items, shards: shards, instanceMaps: instances, cache: cache).encoded
  }

  private static func text(ofFile index: Int, _ chance: inout Chance) -> String {
    var code: String = ""
    for _ in 0..<chance.below(6) { code += statements[chance.below(statements.count)] + "\n" }
    let isUnusual: Bool = chance.below(8) == 0
    switch index {
    case 0: return "function|script|Go|{ \(code) }\n"
    case 1: return npc(isUnusual ? "-" : "aa", "One", code)
    case 2: return npc("bb", isUnusual ? "Other" : "Two", code)
    case 3: return npc(isUnusual ? "aa" : "cc", "Three", code)
    default: return isUnusual ? "dd,1,1,1|duplicate(Two)|Copy|1\n" : "dd,1,1,1|duplicate(One)|Copy|1\n"
    }
  }

  @Test func cachedPermitsEqualThoseOfOneUncachedFileAfterAnyEdits() throws {
    let seeds: UInt64 = tier(quick: 10, full: 200)
    for seed in 1...seeds {
      var chance = Chance(seed: seed)
      var texts: [String] = ["", "", "", "", ""]
      var cache = AnalysisCache()
      for step in 0..<100 {
        let index: Int = chance.below(texts.count)
        texts[index] = Self.text(ofFile: index, &chance)
        let instances: [MapName] = step % 20 < 15 ? [] : [MapName("bb")!]
        cache = AnalysisCache(entries: cache.entries)
        let cached: [UInt8] = try Self.permits(texts, instances: instances, cache)
        let whole: String = texts.joined()
        let fresh: [UInt8] = try Self.permits([whole], instances: instances, AnalysisCache())
        try #require(cached == fresh, "seed \(seed), step \(step)")
      }
    }
  }

  @Test func onlyAnEditedFileAndTheFilesThatRunItsCodeAreTracedAgain() throws {
    let others: [String] = [npc("bb", "Two", #"doevent .@any$ + "::OnA";"#), npc("cc", "Three", "$c++;")]
    var cache = AnalysisCache()
    var misses: [Int] = []
    for code in ["$a++;", "$a++;", "$b++;", "end; OnA: $a++;", "end; OnA: $b++;"] {
      cache = AnalysisCache(entries: cache.entries)
      _ = try Self.permits([npc("aa", "One", code)] + others, cache)
      misses.append(cache.misses)
    }
    #expect(misses == [3, 0, 1, 2, 2])
  }
}
