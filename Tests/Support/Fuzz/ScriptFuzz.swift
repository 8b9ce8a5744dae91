import Hashing
import ScriptAnalysis
import ScriptPermits
import WorldData

enum FuzzScripts {
  static let seeds: [String] = [
    """
    function\tscript\tGo\t{ warp getarg(0, "b"),1,1; return; }
    a,1,1,1\tscript\tOne#b::One\t1,{ .@m$ = (1 ? "b" : strnpcinfo(2)); monster .@m$,0,0,"",1,1,"Two" + .@i + "::OnA";
    switch (1) { case 1: if ($x[1]++) { Go("c"); } else break; } callsub L,"c"; query_sql "SELECT 1 FROM t"; end;
    L: instance_create("Cave"); setd "$y" + substr(getarg(0),0,1), 1; /* */ OnInit: donpcevent "::OnA"; }
    b,1,1,1\tduplicate(One)\tTwo1\t1
    b,1,1,0\twarp\tw\t1,1,c,1,1
    c\tmapflag\ttown
    """,
    "Body:\n  - Id: 1\n    Name: 'Cave'\n    Enter: { Map: c }\n    AdditionalMaps:\n      b: true\n",
    "npc: s\ndelnpc: all\nimport: other\n",
  ]
}

private func fuzzAnalysisCache(_ text: [UInt8], read: TreeReader) {
  let checksum: [UInt8] = text.withUnsafeBytes { Digest(of: $0) }.withBytes { [UInt8]($0) }
  let cache = AnalysisCache(decoding: checksum + text, program: "")
  analyse(with: cache, read: read)
  // The input replaces the end of each entry, so that it reaches the inner decoders too.
  let forged: [Digest: [UInt8]] = cache.entries.mapValues { (entry: [UInt8]) -> [UInt8] in
    let kept: Int = text.count % (entry.count + 1)
    return [UInt8](entry[..<kept]) + text
  }
  analyse(with: AnalysisCache(entries: forged), read: read)
}

private func analyse(with cache: AnalysisCache, read: TreeReader) {
  _ = try? SaveFacts(isRenewal: true, cache: cache, read: read)
  _ = try? PlayerGroups(isRenewal: true, read: read)
  guard let scripts = try? LoadedScripts(isRenewal: true, cache: cache, read: read) else { return }
  _ = try? DatabaseScripts(among: ["db/skill_db.yml"], beside: scripts, cache: cache, read: read)
  // The collector relies on the parser's invariants, so only its own entries are forged.
  guard let parsed = try? LoadedScripts(isRenewal: true, read: read),
    let items = try? DatabaseScripts(among: [], beside: parsed, read: read)
  else { return }
  _ = PermitTable(parsed, items, shards: [:], instanceMaps: [], cache: cache)
}

/// Reads the input as a script, as a list of scripts, as databases, as a header and as a cached analysis.
func fuzzScripts(_ bytes: UnsafeRawBufferPointer) {
  let text = [UInt8](bytes)
  func read(_ path: String) -> MapList.Reading {
    if path == "npc/re/scripts_main.conf" { return .found(Array("npc: s".utf8)) }
    return [
      "s", "conf/map_athena.conf", "db/instance_db.yml", "db/castle_db.yml", "db/skill_db.yml", "src/map/status.hpp",
    ].contains(path)
      ? .found(text) : .missing
  }
  fuzzAnalysisCache(text, read: read)
  let facts = try? GameFacts(isRenewal: true, files: ["db/castle_db.yml"], read: read)
  precondition(facts?.isValid != false, "facts that were read fit into a world")
  let maps = ["a", "b", "c"].compactMap { MapName($0) }
  guard let scripts = try? LoadedScripts(isRenewal: true, maps: Set(maps), read: read),
    let instances = try? InstanceDatabase(isRenewal: true, read: read)
  else { return }
  let groups = ScriptGrouper(ScriptTies(scripts, instances: instances, maps: Set(maps))).groups(of: maps, count: 2)
  precondition(groups.joined().sorted() == maps, "every map is in exactly one group")
}
