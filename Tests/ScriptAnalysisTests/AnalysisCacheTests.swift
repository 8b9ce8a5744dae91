import Hashing
import ScriptAnalysis
import TestTier
import Testing
import Wire
import WorldData

@Suite struct AnalysisCacheTests {
  private static let statements: [String] = [
    #"Go("bb");"#, #"Go("cc");"#, #"callfunc "Pay", $a;"#, "Pay;", "$a += 1;", "$b += 1;", "sleep 1;",
    #".@m$ = (1 ? "bb" : strnpcinfo(2)); monster .@m$,0,0,"",1,1,"One" + .@i + "::OnA";"#,
    #"callsub L, "cc", .n; end; L: warp getarg(0),1,1; return;"#, "set getarg(0), 1; return strcharinfo(3, 1);",
    #"set getvariableofnpc(.n, "One"), 1;"#, #"setd "$y" + substr(strcharinfo(3), 0, 1), 1;"#,
    #"query_sql "SELECT 1 FROM t WHERE a = " + getcharid(0);"#, "input .@q$; query_sql .@q$;",
    "end; OnInit: .a$ = gettimestr(1);", "end; OnPCLoginEvent:", "end; OnTimer1:",
  ]
  private static let lists: [String] = ["npc: s\nnpc: t\nnpc: u", "npc: u\nnpc: t\nnpc: s", "npc: t\nnpc: s"]

  /// Every stored property at any depth, so that a property without an encoding fails the test.
  private static func dump(_ value: Any) -> String {
    let mirror = Mirror(reflecting: value)
    guard !mirror.children.isEmpty else { return String(describing: value) }
    var parts: [String] = []
    for child in mirror.children { parts.append("\(child.label ?? ""): \(dump(child.value))") }
    if mirror.displayStyle == .dictionary || mirror.displayStyle == .set { parts.sort() }
    return "(\(parts.joined(separator: ", ")))"
  }

  private static func analysis(of tree: ToyTree, _ cache: AnalysisCache) throws -> [String] {
    let scripts = try LoadedScripts(isRenewal: true, maps: Set(tree.maps), cache: cache, read: tree.read)
    let items = try DatabaseScripts(among: ["i.yml", "j.yml"], beside: scripts, cache: cache, read: tree.read)
    let facts = try SaveFacts(isRenewal: true, cache: cache, read: tree.read)
    return [dump(scripts), dump(items), dump(facts)]
  }

  private static func reopened(_ cache: AnalysisCache) -> AnalysisCache {
    AnalysisCache(decoding: cache.encoded(program: "one"), program: "one")
  }

  private static func describe(_ tree: ToyTree, to cache: AnalysisCache) {
    cache.knownFile = { (path: String) -> AnalysisCache.KnownFile? in
      guard let bytes = tree.files[path] else { return nil }
      let digest: Digest = bytes.withUnsafeBytes { Digest(of: $0) }
      return (bytes.count, digest.hex)
    }
  }

  private static func pick(_ choices: [String], _ chance: inout Chance) -> String {
    choices[chance.below(choices.count)]
  }

  private static func definition(_ chance: inout Chance) -> String {
    let code: String = (0..<3).map { _ in pick(statements, &chance) }.joined(separator: "\n")
    let choices: [String] = [
      "function|script|Go|{ \(code) }\n", "function|script|Pay|{ \(code) }\n", npc("aa", "One", code),
      npc("-", "Two", code), npc("dd", "One", code), "bb,1,1,1|duplicate(One)|Copy|1\n", portal("aa", "dd"),
      "cc|mapflag|town\n", "no tabs\n", npc("aa", "Open", "{"),
    ]
    return pick(choices, &chance)
  }

  private static func edit(_ files: inout [String: String], _ chance: inout Chance) {
    let script: String = pick(["s", "t", "u"], &chance)
    switch chance.below(8) {
    case 0: files["npc/re/scripts_main.conf"] = pick(lists, &chance)
    case 1:
      let copy: String? = files["t"]
      files[script] = copy
    case 2:
      let path: String = pick(["i.yml", "j.yml"], &chance)
      files[path] = "Script: Pay; $a++;\nScript: \(pick(statements, &chance))\n"
    case 3:
      let path: String = pick(["db/quest_db.yml", "db/skill_db.yml"], &chance)
      files[path] = "Body:\n  - Id: \(chance.below(2))\n    Name: SG_FEEL\n    MaxLevel: 3\n"
    default: files[script] = (0..<3).map { _ in definition(&chance) }.joined()
    }
  }

  @Test func aCachedAnalysisEqualsAFreshOneAfterAnyEdits() throws {
    let seeds: UInt64 = tier(quick: 6, full: 100)
    for seed in 1...seeds {
      var chance = Chance(seed: seed)
      var files: [String: String] = ["npc/re/scripts_main.conf": Self.lists[0]]
      var cache = AnalysisCache()
      for step in 0..<40 {
        Self.edit(&files, &chance)
        var tree = ToyTree("", files)
        if chance.below(4) == 0 { tree.maps.removeLast(2) }
        let fresh = try Self.analysis(of: tree, AnalysisCache())
        for isRepeated in [false, true] {
          cache = Self.reopened(cache)
          if chance.below(2) == 0 { Self.describe(tree, to: cache) }
          let cached = try Self.analysis(of: tree, cache)
          let misses: Int = cache.misses
          try #require(cached == fresh, "seed \(seed), step \(step)")
          if isRepeated { try #require(misses == 0, "seed \(seed), step \(step)") }
        }
      }
    }
  }

  @Test func onlyAnEditedFileAndThePossibleCallersOfANewFunctionAreAnalysedAgain() throws {
    var cache = AnalysisCache()
    var misses: [Int] = []
    for text in [npc("aa", "A", "$a++;"), npc("aa", "A", "$b++;"), "function|script|Go|{ $a++; }\n"] {
      let files: [String: String] = ["npc/re/scripts_main.conf": Self.lists[0], "t": text, "u": npc("bb", "B", "Go;")]
      cache = Self.reopened(cache)
      _ = try Self.analysis(of: ToyTree(portal("aa", "bb"), files), cache)
      misses.append(cache.misses)
    }
    #expect(misses == [3, 1, 2])
  }

  @Test func aKnownFileIsNotRead() throws {
    func results(_ tree: ToyTree, _ cache: AnalysisCache) throws -> [String] {
      let scripts = try LoadedScripts(isRenewal: true, cache: cache, read: tree.read)
      let facts = try GameFacts(isRenewal: true, files: ["i.yml"], cache: cache, read: tree.read)
      var queries = ScriptQueries(scripts, instanceMaps: [])
      try queries.addDatabases(among: ["i.yml"], cache: cache, read: tree.read)
      return [Self.dump(scripts), Self.dump(facts), Self.dump(queries)]
    }
    let tree = ToyTree(npc("aa", "A", "$a++;"), ["i.yml": #"Script: bonus_script "{ é }", 1; query_sql "DO 1";"#])
    let first = AnalysisCache()
    let fresh: [String] = try results(tree, first)
    let second = Self.reopened(first)
    Self.describe(tree, to: second)
    let cached: [String] = try results(ToyTree(""), second)
    #expect(cached == fresh)
  }

  @Test func anEditBetweenHashingAndAnalysisIsRefused() {
    let cache = AnalysisCache()
    Self.describe(ToyTree(npc("aa", "A", "$a++;")), to: cache)
    #expect(throws: ScriptFailure.self) { try Self.analysis(of: ToyTree(npc("aa", "A", "$b++;")), cache) }
  }

  @Test func aDamagedCacheAndThatOfAnotherProgramAreNotUsed() throws {
    let (tree, first) = (ToyTree(npc("aa", "A", "$a++;")), AnalysisCache())
    let fresh = try Self.analysis(of: tree, first)
    let bytes: [UInt8] = first.encoded(program: "one")
    var caches: [AnalysisCache] = [AnalysisCache(decoding: bytes, program: "two")]
    for index in bytes.indices {
      var damaged = bytes
      damaged[index] ^= 1
      caches.append(AnalysisCache(decoding: damaged, program: "one"))
      caches.append(AnalysisCache(decoding: Array(bytes[..<index]), program: "one"))
    }
    for cache in caches {
      let result = try Self.analysis(of: tree, cache)
      let misses: Int = cache.misses
      #expect(result == fresh && misses == 1)
    }
  }
}
