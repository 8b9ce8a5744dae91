/// `mesh-ctl bridge calls`: what has gone wrong between shards since this bridge began to serve.
package struct CallsReply: Reply, Hashable {
  /// A command that could not reach its target.
  package struct Miss: Codable, Hashable, Sendable {
    package var shard: String
    package var command: String
    /// Absent for a command that a player typed.
    package var npc: String?
    /// Of the calling NPC or player. Absent for an NPC without a map.
    package var map: String?
    package var target: String
    /// Absent unless the target is a map or an NPC on a map.
    package var targetMap: String?
    package var count: UInt64
    /// The line of a shard file that puts both maps into one shard.
    package var shardLine: String?
    /// Instead, for a call that only class 0 can make: `CallsReply.classZeroLabel`.
    package var label: String?

    /// - Parameters:
    ///   - target: as the extension reports it. A tab may separate an NPC from its map.
    ///   - isMap: whether the world has a map of this name.
    package init(
      shard: String, command: String, npc: String, map: String, target: String, count: UInt64,
      isMap: (String) -> Bool
    ) {
      let parts = target.split(separator: "\t", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      (self.shard, self.command, self.target, self.count) = (shard, command, parts[0], count)
      self.npc = npc.isEmpty ? nil : npc
      // The names come from another host. Only the world's own maps may end up in a shard line.
      self.map = isMap(map) ? map : nil
      targetMap = parts.last.flatMap { isMap($0) ? $0 : nil }
    }
  }

  /// Writes that replaced another shard's write which their script had not seen.
  package struct Conflict: Codable, Hashable, Sendable {
    package var variable: String
    /// The NPC or function to which a `.` variable belongs.
    package var owner: String?
    package var count: UInt64

    /// - Parameter key: a global variable, or `.`, a letter for the kind of owner, the owner, a tab and the variable.
    package init(key: String, count: UInt64) {
      let parts = key.split(separator: "\t", maxSplits: 1)
      let isOwned = key.hasPrefix(".") && parts.count == 2
      (variable, owner, self.count) = (
        isOwned ? String(parts[1]) : key, isOwned ? String(parts[0].dropFirst(2)) : nil, count
      )
    }
  }

  package struct Refusal: Codable, Hashable, Sendable {
    package enum Reason: String, Codable, Sendable, CaseIterable {
      case notServing = "not_serving"
      case quarantined
      case operatorOnly = "class_0_only"
      case notVisitor = "not_visitor"
      case noGMCommand = "no_gm_command"
      case tooFrequent = "too_frequent"
      case unrequestedReply = "unrequested_reply"
      case malformed
      case noRoom = "no_room"
      case notInScripts = "not_in_scripts"
      case overBudget = "over_budget"
    }

    package var host: HostName
    package var reason: Reason
    package var count: UInt64
    /// This and the following are absent where they are unknown.
    package var shard: String?
    /// A script command, a typed command or a kind of message.
    package var command: String?
    package var target: String?
    package var npc: String?
    /// The NPC's file, and after a colon its first line.
    package var place: String?
    package var cure: String?

    package init(host: HostName, reason: Reason, count: UInt64) {
      (self.host, self.reason, self.count) = (host, reason, count)
      cure = Refusal.cure(for: reason)
    }
  }

  /// Entries of each list. A node must not stand still for its screens.
  package static let listLimit: Int = 200
  package static let schemaName: String = "mesh.calls/1"

  package var schema: String = CallsReply.schemaName
  package var at: Timestamp
  /// Only the serving bridge has counts.
  package var view: BridgeView
  package var relayed: UInt64 = 0
  package var variables: Int = 0
  package var variableBytes: Int = 0
  /// The shard that runs the clock events of NPCs without a map.
  package var leader: String?
  /// A map of the shard that keeps the timers which NPCs without a map start in `OnInit`.
  package var timerMap: String?
  /// All lists start with the highest count.
  package private(set) var misses: [Miss]
  /// Misses that have no entry of their own.
  package private(set) var otherMisses: UInt64
  package private(set) var conflicts: [Conflict]
  package private(set) var refusals: [Refusal]

  package init(
    at: Timestamp, view: BridgeView, misses: [Miss] = [], otherMisses: UInt64 = 0, conflicts: [Conflict] = [],
    refusals: [Refusal] = []
  ) {
    (self.at, self.view) = (at, view)
    let sorted = misses.sorted {
      ($1.count, $0.command, $0.npc ?? "", $0.target, $0.shard) < (
        $0.count, $1.command, $1.npc ?? "", $1.target, $1.shard
      )
    }
    self.misses = CallsReply.withShardLines(Array(sorted.prefix(CallsReply.listLimit)))
    self.otherMisses = sorted.dropFirst(CallsReply.listLimit).reduce(otherMisses) { $0 &+ $1.count }
    self.conflicts = Array(
      conflicts.sorted { ($1.count, $0.variable, $0.owner ?? "") < ($0.count, $1.variable, $1.owner ?? "") }
        .prefix(CallsReply.listLimit))
    self.refusals = Array(
      refusals.sorted {
        ($1.count, $0.host.shown, $0.reason.rawValue, $0.subject) < (
          $0.count, $1.host.shown, $1.reason.rawValue, $1.subject
        )
      }.prefix(CallsReply.listLimit))
  }

  /// Keeps the shards that run a script on class 0.
  package static let classZeroLabel: String = "Mesh_Class0:"

  package var missedCalls: UInt64 { misses.reduce(otherMisses) { $0 &+ $1.count } }

  /// A map can be in one line only, so misses that share a map share a line. The line has a name of its own: with the
  /// name of an automatic shard it would replace that shard.
  private static func withShardLines(_ misses: [Miss]) -> [Miss] {
    func maps(_ miss: Miss) -> Set<String>? {
      guard miss.label == nil, let map = miss.map, let target = miss.targetMap, map != target else { return nil }
      return [map, target]
    }
    var groups: [Set<String>] = []
    for pair in misses.compactMap(maps) {
      let joined = groups.filter { !$0.isDisjoint(with: pair) }.reduce(pair) { $0.union($1) }
      groups = groups.filter { $0.isDisjoint(with: pair) } + [joined]
    }
    return misses.map { miss in
      var miss = miss
      if let pair = maps(miss), let group = groups.first(where: pair.isSubset)?.sorted() {
        miss.shardLine = "shard with_\(group[0]): \(group.joined(separator: " "))"
      }
      return miss
    }
  }
}
