/// What the shards of a new world mean for the tree's scripts. Part of the reply of `world build`.
package struct ScriptReport: Codable, Hashable, Sendable {
  package struct Finding: Codable, Hashable, Sendable {
    package var kind: String
    package var file: String
    package var line: Int
    /// Commands with their operands, or variables. `*` stands for a part that is computed at run time.
    package var subjects: [String]
    /// Empty when the shards are unknown, or all shards are concerned.
    package var shards: [String]

    package init(kind: String, file: String, line: Int, subjects: [String], shards: [String]) {
      (self.kind, self.file, self.line, self.subjects, self.shards) = (kind, file, line, subjects, shards)
    }
  }

  package struct Shard: Codable, Hashable, Sendable {
    package var name: String
    /// The shard's part of the expected load, from 0 to 1.
    package var loadShare: Double
    /// Always false: SQL does not tie a shard to home.
    package var needsOperatorDatabase: Bool = false
    /// Volunteers cannot run it.
    package var needsClassZero: Bool

    package init(name: String, loadShare: Double, needsClassZero: Bool) {
      (self.name, self.loadShare, self.needsClassZero) = (name, loadShare, needsClassZero)
    }
  }

  /// The heaviest set of the largest shard's maps that scripts tie together.
  package struct TiedGroup: Codable, Hashable, Sendable {
    package var loadShare: Double
    package var lines: [Finding]
    /// Always false. It is part of the JSON format.
    private var lacksExtension: Bool = false

    package init(loadShare: Double, lines: [Finding]) { (self.loadShare, self.lines) = (loadShare, lines) }
  }

  package var files: Int = 0
  package var portals: Int = 0
  package var crossingPortals: Int = 0
  package var monsterMaps: Int = 0
  /// Those of `monsterMaps` that volunteers may run.
  package var volunteerMonsterMaps: Int = 0
  package var shards: [Shard] = []
  package var tiedGroup: TiedGroup?
  package var cut: [Finding] = []
  package var serverWide: [Finding] = []
  package var undecided: [Finding] = []
  package var queries: [Finding] = []
  /// Input that rAthena does not load.
  package var skipped: [Finding] = []

  package init() {}
}
