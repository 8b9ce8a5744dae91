package import Wire

/// A place in the game's files that keeps shards on class 0, unless it is a query that the operator has approved.
package struct CallSite: Hashable, Sendable {
  package enum Form: Hashable, Sendable {
    case template(SQLTemplate)
    case unapprovable(reason: String)
    /// No query: a castle, or a script that works only on class 0.
    case trusted(cause: String)
  }

  package let place: MapList.Place
  package let form: Form
  /// The shards that can run it. Empty: all.
  package var shards: Set<ShardID> = []
  /// It changes no rows, and a map-server may run it without a player.
  package var runsOnStandby: Bool = false
  package fileprivate(set) var isApproved: Bool = false

  package init(at place: MapList.Place, _ form: Form, isApproved: Bool = false) {
    (self.place, self.form) = (place, form)
    self.isApproved = isApproved && template != nil
  }

  package var template: SQLTemplate? { if case .template(let template) = form { template } else { nil } }
  package var isQuery: Bool { if case .trusted = form { false } else { true } }
  package var location: String { "\(place.file):\(place.line)" }

  package func belongs(to shard: ShardID) -> Bool { shards.isEmpty || shards.contains(shard) }

  fileprivate func restricts(_ shard: ShardID) -> Bool { !isApproved && belongs(to: shard) }
}

extension World {
  /// An approval covers every site with that statement.
  package var approvedTemplates: Set<SQLTemplate> {
    get { Set(callSites.filter(\.isApproved).compactMap(\.template)) }
    set {
      for (index, site) in callSites.enumerated() {
        callSites[index].isApproved = site.template.map(newValue.contains) ?? false
      }
    }
  }

  package var queries: [CallSite] { callSites.filter(\.isQuery) }

  /// Whether the shard needs class 0. A world from an older release marks shards, but lists no sites.
  package func isRestricted(_ shard: WorldShard) -> Bool {
    shard.needsOperatorDatabase && (callSites.isEmpty || callSites.contains { $0.restricts(shard.id) })
  }

  /// Whether the shard needs class 0, whatever the operator approves.
  package func isTrusted(_ shard: ShardID) -> Bool { callSites.contains { !$0.isQuery && $0.restricts(shard) } }

  /// Why the shard needs class 0, as a phrase that names a line. `nil` if it does not.
  package func restriction(of id: ShardID) -> String? {
    guard let shard = shards.first(where: { $0.id == id }), isRestricted(shard) else { return nil }
    let sites: [CallSite] = callSites.filter { $0.restricts(shard.id) }
    // Approving the other sites would not help.
    guard let first = sites.first(where: { !$0.isQuery }) ?? sites.first(where: { $0.template == nil }) ?? sites.first
    else { return "SQL that the next deploy will list" }
    if case .trusted(let cause) = first.form { return "\(cause) (\(first.location))" }
    return "unapproved SQL at " + first.location + (sites.count > 1 ? " and \(sites.count - 1) more" : "")
  }

  /// The shards on class 0 that the operator may want to free, grouped by their cause: those that only SQL keeps there.
  /// If volunteers can run none, also those that only a cause for all shards keeps there, or else all.
  package var restrictions: [(shards: [String], cause: String)] {
    var listed: [WorldShard] = shards.filter { isRestricted($0) && !isTrusted($0.id) }
    if shards.count > 1, shards.allSatisfy(isRestricted) {
      let held: Set<ShardID> = Set(callSites.filter { !$0.isQuery }.flatMap(\.shards))
      listed = shards.filter { !held.contains($0.id) }
      if listed.isEmpty { listed = shards }
    }
    let groups: [String: [WorldShard]] = Dictionary(grouping: listed) { restriction(of: $0.id) ?? "" }
    return groups.sorted { $0.key < $1.key }.map { ($0.value.map(\.name.text), $0.key) }
  }
}
