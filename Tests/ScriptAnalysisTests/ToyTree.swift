import ScriptAnalysis
import WorldData

/// A tree in memory. In its scripts, `|` stands for a tab.
struct ToyTree {
  var files: [String: [UInt8]] = [:]
  var maps = ["aa", "bb", "cc", "dd", "1@x"].map { MapName($0)! }

  init(_ script: String, _ others: [String: String] = [:]) {
    for (path, text) in ["npc/re/scripts_main.conf": "npc: s", "s": script].merging(others, uniquingKeysWith: { $1 }) {
      files[path] = text.utf8.map { $0 == UInt8(ascii: "|") ? 9 : $0 }
    }
  }

  func read(_ path: String) -> MapList.Reading { files[path].map { .found($0) } ?? .missing }

  func scripts(isRenewal: Bool = true) throws -> LoadedScripts {
    try LoadedScripts(isRenewal: isRenewal, maps: Set(maps), read: read)
  }

  func ties() throws -> ScriptTies {
    try ScriptTies(scripts(), instances: InstanceDatabase(isRenewal: true, read: read), maps: Set(maps))
  }

  /// The distinct ties, such as "call aa bb; variable aa cc".
  func summary() throws -> String {
    try Set(ties().ties.map { ([$0.kind.rawValue] + $0.maps.map(\.text).sorted()).joined(separator: " ") })
      .sorted().joined(separator: "; ")
  }

  func reviewPerMap() throws -> LayoutReview {
    try LayoutReview(ties(), shards: Dictionary(uniqueKeysWithValues: maps.map { (ShardName($0.text)!, [$0]) }))
  }
}

func npc(_ map: String, _ name: String, _ code: String) -> String {
  "\(map == "-" ? map : map + ",1,1,1")|script|\(name)|1,{ \(code) }\n"
}

func portal(_ from: String, _ to: String) -> String { "\(from),1,1,0|warp|\(from)\(to)|1,1,\(to),1,1\n" }
