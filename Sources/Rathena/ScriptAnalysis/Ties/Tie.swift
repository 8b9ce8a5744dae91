package import WorldData

/// A place in a script that works as on a single server only while certain maps share a shard.
package struct Tie: Hashable, Sendable {
  package enum Kind: String, CaseIterable, Sendable {
    /// A duplicate of a market exists only on a map-server that has loaded its original.
    case duplicate
    /// An instance can be entered only on the map-server that created it.
    case instance
    /// A command names a map or an NPC.
    case call
    /// Only a reference has this kind: a variable makes a preference, and never a tie.
    case variable
    /// A script reads the data of a castle.
    case castle
    /// A command's operand is computed, and may name one of these maps or an NPC on them.
    case computed
    /// The script concerns players on all maps, so only a single shard satisfies it.
    case serverWide = "server-wide"
    /// An SQL query, which needs the operator's database where these maps are.
    case query
    /// An SQL query that belongs to no map, such as one that a floating NPC runs by the clock.
    case floatingQuery = "floating-query"

    var isQuery: Bool { self == .query || self == .floatingQuery }
  }

  package let kind: Kind
  /// The command with its operand, or the variable.
  package let subject: String
  let lines: Lines
  /// Empty when the maps are unknown, or all maps are concerned.
  package let maps: Set<MapName>
  /// The script fails on any hosts if the maps are apart. Other ties matter only to volunteers' hosts.
  package var isRequired: Bool = false

  /// The first line with this command.
  package var place: Place { lines.first }

  static func precedes(_ left: Tie, _ right: Tie) -> Bool {
    if left.place != right.place { return (left.place.file, left.place.line) < (right.place.file, right.place.line) }
    if left.subject != right.subject { return left.subject < right.subject }
    if left.kind != right.kind { return left.kind.rawValue < right.kind.rawValue }
    if left.isRequired != right.isRequired { return left.isRequired }
    return left.maps.sorted().lexicographicallyPrecedes(right.maps.sorted())
  }
}

/// Union-find over indices. The smallest index of a set represents it.
struct DisjointSets {
  private var parents: [Int]

  init(count: Int) { parents = Array(0..<count) }

  mutating func root(_ member: Int) -> Int {
    var index = member
    while parents[index] != index {
      parents[index] = parents[parents[index]]
      index = parents[index]
    }
    return index
  }

  mutating func join(_ one: Int, _ other: Int) {
    let (left, right) = (root(one), root(other))
    parents[max(left, right)] = min(left, right)
  }
}
