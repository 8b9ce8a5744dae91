import Control
import GameFiles
import WorldData

/// What a deploy changes, for people.
struct DeployChanges {
  private static let shownFiles: Int = 40
  private static let shownLines: Int = 12
  /// With more files than this, their lines are left out.
  private static let detailedFiles: Int = 5

  /// One for each file, setting or map. Empty if there is nothing to deploy.
  let lines: [String]
  let text: String
  let hasOtherMaps: Bool

  init(_ publication: Publication, from before: World, to after: World, joins: [String] = []) {
    let rules = publication.ruleChanges.map { change -> String in
      switch change {
      case .changed(let path): "change " + path
      case .extra(let path): "add " + path
      case .missing(let path): "remove " + path
      }
    }
    let difference = WorldDifference(from: before, to: after)
    let maps =
      difference.addedMaps.map { "add the map \($0)" } + difference.removedMaps.map { "remove the map \($0)" }
      + difference.changedMaps.map { "change the map \($0)" }
    var others = publication.programChanges.map { "change " + $0 } + maps + joins
    if before.settings != after.settings { others.append("change the world's settings") }
    if before.catalogue == nil, after.catalogue != nil { others.append("add the client catalogue") }
    others += DeployChanges.lines(from: before.catalogue, to: after.catalogue)
    others += DeployChanges.callSiteLines(from: before, to: after)
    if before.permits == nil, after.permits != nil { others.append("list what volunteers' scripts may do") }
    if publication.deployed == nil { others.append("offer all of the game's files to the hosts") }
    let measuredBefore: Int = before.tree?.profile?.layout.count ?? 0
    if rules.isEmpty, others.isEmpty, let profile = after.tree?.profile, profile.layout.count > measuredBefore {
      others.append("add the measurements of the build")
    }
    lines = (rules + others).map { $0.printable(limit: 400) }
    hasOtherMaps = !maps.isEmpty
    // A long list of files must not hide a join.
    var shown = DeployChanges.shortened(lines.filter { !joins.contains($0) }) + joins.map { "  " + $0 }
    if let deployed = publication.deployed, rules.count <= DeployChanges.detailedFiles {
      for (index, change) in publication.ruleChanges.enumerated().reversed() {
        let details = publication.draft.changedLines(
          of: change.path, since: deployed, publication.store, limit: DeployChanges.shownLines)
        shown.insert(contentsOf: details.map { "      " + $0 }, at: index + 1)
      }
    }
    text = (["Changes since version \(before.version):"] + shown).joined(separator: "\n")
  }

  private static func callSiteLines(from before: World, to after: World) -> [String] {
    let (known, approved) = (Set(before.callSites.compactMap(\.template)), before.approvedTemplates)
    let lines = after.callSites.compactMap { site -> String? in
      guard let template = site.template, !known.contains(template) || site.isApproved != approved.contains(template)
      else { return nil }
      let verb = site.isApproved ? "approve" : known.contains(template) ? "revoke" : "add"
      return "\(verb) the SQL call site \(template.id) (\(site.location)): \(template.shown)"
    }
    return (lines.isEmpty && before.queries != after.queries ? ["update the list of SQL call sites"] : lines)
      + trustLines(from: before, to: after)
  }

  private static func trustLines(from before: World, to after: World) -> [String] {
    after.shards.filter { before.isTrusted($0.id) != after.isTrusted($0.id) }.map { shard in
      after.restriction(of: shard.id).map { "keep the shard \(shard.name) on class 0: \($0)" }
        ?? "let volunteers run the shard \(shard.name)"
    }
  }

  /// Without the neighbours, which only follow the scripts.
  static func lines(from before: ClientCatalogue?, to after: ClientCatalogue?) -> [String] {
    var (old, new) = (before ?? ClientCatalogue(), after ?? ClientCatalogue())
    (old.neighbours, new.neighbours) = ([:], [:])
    return old.changes(to: new).map { "change \($0.what): \($0.before) -> \($0.after)".printable(limit: 300) }
  }

  static func shortened(_ lines: [String]) -> [String] {
    let rest = lines.count - shownFiles
    return lines.prefix(shownFiles).map { "  " + $0 } + (rest > 0 ? ["  and \(rest) more (see --json)"] : [])
  }
}
