import ArgumentParser
import Control
import WorldData

/// For `deploy` and `world build`.
struct ApprovalOptions: ParsableArguments {
  @Option(name: .long, help: ArgumentHelp("Let volunteers run this SQL call site. Repeatable.", valueName: "id"))
  var approveSql: [String] = []

  @Option(name: .long, help: ArgumentHelp("Withdraw the approval of this SQL call site. Repeatable.", valueName: "id"))
  var revokeSql: [String] = []
}

extension World {
  func templates(_ ids: [String]) throws(Fault) -> Set<SQLTemplate> {
    let known = Dictionary(grouping: callSites.compactMap(\.template), by: \.id)
    if let id = ids.first(where: { known[$0.lowercased()] == nil }) {
      throw Fault(.callSiteUnknown, ["id": id.printable(limit: 40)])
    }
    return Set(ids.flatMap { known[$0.lowercased()] ?? [] })
  }
}

extension CallSitesReply {
  init(_ world: World) {
    let names = Dictionary(uniqueKeysWithValues: world.shards.map { ($0.id, $0.name.text) })
    let sites = world.queries.map { site in
      var entry = Site(
        file: site.place.file, line: site.place.line, approved: site.isApproved,
        shards: site.shards.compactMap { names[$0] }.sorted())
      switch site.form {
      case .unapprovable(let reason), .trusted(let reason): entry.obstacle = reason
      case .template(let template):
        (entry.id, entry.statement) = (template.id, template.shown)
        entry.command = template.isLog ? "query_logsql" : "query_sql"
      }
      return entry
    }
    let restricted: [WorldShard] = world.shards.filter { world.isRestricted($0) && !world.isTrusted($0.id) }
    self.init(version: world.version, sites: sites, restricted: restricted.map(\.name.text))
  }
}

extension Console {
  func sayRestrictions(of world: World) {
    let lines = world.restrictions.map { shards, cause in
      "volunteers cannot run \(Plural.named(shards) { $0 }): \(cause); see `mesh-ctl explain M310`"
    }
    say(lines, as: "note", limit: 8)
  }
}
