package import Wire

/// A place in the game's files that queries the operator's database.
package struct CallSite: Hashable, Sendable {
  package enum Form: Hashable, Sendable {
    case template(SQLTemplate)
    case unapprovable(reason: String)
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
  package var location: String { "\(place.file):\(place.line)" }

  package func belongs(to shard: ShardID) -> Bool { shards.isEmpty || shards.contains(shard) }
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

  /// Whether its SQL keeps the shard on class 0. A world from an older release marks shards, but lists no sites.
  package func isRestricted(_ shard: WorldShard) -> Bool {
    shard.needsOperatorDatabase && (callSites.isEmpty || !unapprovedSites(of: shard.id).isEmpty)
  }

  package func unapprovedSites(of shard: ShardID) -> [CallSite] {
    callSites.filter { !$0.isApproved && $0.belongs(to: shard) }
  }

  /// The restricted shards, grouped by a phrase that names the lines which restrict them.
  package var restrictions: [(shards: [String], cause: String)] {
    let groups = Dictionary(grouping: shards.filter(isRestricted)) { shard -> String in
      let sites = unapprovedSites(of: shard.id)
      // Approving the other sites would not help.
      guard let first = sites.first(where: { $0.template == nil }) ?? sites.first else {
        return "lines that the next deploy will list"
      }
      return first.location + (sites.count > 1 ? " and \(sites.count - 1) more" : "")
    }
    return groups.sorted { $0.key < $1.key }.map { ($0.value.map(\.name.text), $0.key) }
  }
}
