package import WorldData

/// What a division of the maps into shards, however it was made, means for the scripts.
package struct LayoutReview {
  /// The ties of one kind on one line.
  package struct Finding: Hashable, Sendable {
    package let kind: Tie.Kind
    package let place: Place
    package let subjects: [String]
    /// Empty when the maps are unknown, or all maps are concerned.
    package let shards: [ShardName]

    fileprivate var order: (String, Int, String, String) { (place.file, place.line, subjects[0], kind.rawValue) }
  }

  private struct Line: Hashable {
    let place: Place
    let kind: Tie.Kind
  }

  /// Places that reach into another shard.
  package let cut: [Finding]
  /// Places that concern the whole server and so act on one shard only.
  package let serverWide: [Finding]
  /// Places that may reach into another shard.
  package let undecided: [Finding]
  package let queries: [Finding]
  package let portals: Int
  package let crossingPortals: Int
  /// Each shard's part of the expected load, from 0 to 1.
  package let loadShares: [ShardName: Double]
  /// What holds the largest of several shards together. Of equal shards, the first by name counts.
  package let tiedGroup: TiedGroup?

  package init(_ ties: ScriptTies, shards: [ShardName: [MapName]]) {
    let shardOfMap = Dictionary(uniqueKeysWithValues: shards.flatMap { shard, maps in maps.map { ($0, shard) } })
    func shardsOf(_ tie: Tie) -> Set<ShardName> { Set(tie.maps.compactMap { shardOfMap[$0] }) }
    func findings(_ ties: [Tie]) -> [Finding] {
      var found: [Line: (subjects: Set<String>, shards: Set<ShardName>)] = [:]
      for (lines, all) in Dictionary(grouping: ties, by: \.lines) {
        for (kind, group) in Dictionary(grouping: all, by: \.kind) {
          let (subjects, shards) = (Set(group.map(\.subject)), Set(group.flatMap(shardsOf)))
          for line in lines.places.map({ Line(place: $0, kind: kind) }) {
            found[line, default: ([], [])].subjects.formUnion(subjects)
            found[line, default: ([], [])].shards.formUnion(shards)
          }
        }
      }
      return found.map { line, own in
        Finding(kind: line.kind, place: line.place, subjects: own.subjects.sorted(), shards: own.shards.sorted())
      }.sorted { $0.order < $1.order }
    }
    let broken = shards.count > 1 ? ties.ties.filter { shardsOf($0).count != 1 } : []
    cut = findings(broken.filter { $0.isRequired || $0.kind != .computed && $0.kind != .serverWide })
    serverWide = findings(broken.filter { $0.kind == .serverWide })
    undecided = findings(broken.filter { !$0.isRequired && $0.kind == .computed })
    let graph = ties.graph
    let loads = shards.mapValues { $0.compactMap { graph.index[$0] }.reduce(0) { $0 + graph.loads[$1] } }
    let total = Double(loads.values.reduce(0, +))
    loadShares = loads.mapValues { Double($0) / total }
    let largest = loads.min { $0.value != $1.value ? $0.value > $1.value : $0.key < $1.key }
    let maps: [MapName] = largest.flatMap { shards[$0.key] } ?? []
    tiedGroup = shards.count > 1 ? TiedGroup(in: Set(maps), ties) : nil
    queries = findings(ties.queries)
    portals = graph.portals.count
    crossingPortals = graph.portals.count { shardOfMap[graph.maps[$0.one]] != shardOfMap[graph.maps[$0.other]] }
  }
}
