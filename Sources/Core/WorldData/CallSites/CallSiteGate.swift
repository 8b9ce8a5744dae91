package import Wire

/// Decides whether home runs a volunteer's statement.
package struct CallSiteGate {
  package struct Refusal: Error, Hashable {
    package let reason: String
  }

  /// Stock rAthena's only query of a shared table. Every player can read these advertisements.
  private static let partyBooking: CallSite = CallSite(
    at: MapList.Place(file: "src/map/party.cpp", line: 1),
    .template(
      SQLTemplate(
        [
          .sql(Array("SELECT `minimum_level`, `maximum_level` FROM `party_bookings` WHERE `world_name` = ".utf8)),
          .literal(prefix: [], .text, suffix: []), .sql(Array(" AND `account_id` = ".utf8)),
          .literal(prefix: [], .integer, suffix: []), .sql(Array(" AND `char_id` = ".utf8)),
          .literal(prefix: [], .integer, suffix: []),
        ], isLog: false)), isApproved: true)

  private let sites: [CallSite]
  private let shard: ShardID
  private let isOwner: Bool

  /// - Parameter isOwner: false for a replica of the shard.
  package init(_ sites: [CallSite], shard: ShardID, isOwner: Bool) {
    (self.sites, self.shard, self.isOwner) = (sites, shard, isOwner)
  }

  package func match(_ text: [UInt8], isLog: Bool, isVisitor: (SQLMatch.Player) -> Bool) -> Result<SQLMatch, Refusal> {
    guard text.count <= SQLTemplate.sizeLimit else {
      return .failure(Refusal(reason: "the statement is longer than \(SQLTemplate.sizeLimit >> 10) KiB"))
    }
    var reason = "the statement matches no call site of this shard"
    for site in [sites, [CallSiteGate.partyBooking]].joined() where site.belongs(to: shard) {
      guard let template = site.template, template.isLog == isLog, let match = SQLMatch(text, to: template) else {
        continue
      }
      if !site.isApproved {
        reason = "the call site \(template.id) (\(site.location)) is not approved"
      } else if !isOwner, !site.runsOnStandby || !match.players.isEmpty {
        reason = "a standby may not run \(site.location)"
      } else if !match.players.allSatisfy(isVisitor) {
        reason = "\(site.location) names a player who is not on this shard"
      } else {
        return .success(match)
      }
    }
    return .failure(Refusal(reason: reason))
  }
}
