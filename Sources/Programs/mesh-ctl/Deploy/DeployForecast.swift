import Control
import GameFiles
import Wire
import WorldData

/// Works out what a deploy will cost, from its changes and the running game.
struct DeployForecast {
  /// The changed files.
  var paths: [String]
  /// Whether anything changes that a map-server reads.
  var changesGame: Bool
  /// Why the changes cannot be reloaded.
  var obstacle: String?
  var joinedShards: Int = 0

  /// `mayReload`: templates follow by a reload, and so do map-servers if that is the method.
  func cost(forcesReplacement: Bool, _ console: Console) throws(Fault) -> (cost: DeployCost, mayReload: Bool) {
    let bridge: BridgeReply = try console.connect().ask(BridgeStatusRequest())
    let members: MembersReply = try console.connect().ask(MembersRequest())
    let game: DeployCostReply = try console.connect().ask(DeployCostRequest())
    let serving = bridge.servers.filter { $0.state == .serving }
    let hosts = Set(bridge.servers.map(\.host.id))
    let isMixed = members.members.contains { hosts.contains($0.id) && $0.version != ProductVersion.text }
    let reasons: [String?] = [
      obstacle, forcesReplacement ? "--replace is given" : nil,
      isMixed ? "the hosts run different versions of athena-mesh" : nil,
    ]
    let mayReload: Bool = changesGame && reasons.allSatisfy { $0 == nil }
    let data: String? = paths.first { ReloadableDatabase(path: $0)?.isText == false }
    var (method, reason): (DeployCost.Method, String) = (.reload, "all changes can be reloaded")
    if let first = (reasons + [data.map { "\($0) changes" }]).compactMap(\.self).first {
      (method, reason) = (.replace, first.printable(limit: 400))
    }
    if !changesGame { (method, reason) = (.keep, "their files stay the same") }
    let covered: Set<String> = Set(bridge.servers.filter { $0.state == .standby }.map(\.shard))
    var cost = DeployCost(
      method, reason: reason, mapServers: serving.count, withoutStandby: serving.count { !covered.contains($0.shard) },
      players: bridge.players, isAtWar: game.isAtWar)
    cost.joinedShards = joinedShards > 0 ? joinedShards : nil
    return (cost, mayReload)
  }
}

extension DeployForecast {
  init(_ publication: Publication, from before: World, to after: World) {
    func layout(_ world: World) -> Set<[MapName]> {
      Set(world.shards.map { $0.maps.map { world.maps[$0].name } + world.instanceTemplates })
    }
    paths = publication.ruleChanges.map(\.path) + publication.programChanges
    changesGame = true
    joinedShards = after.joins.count { $0.version == after.version }
    if publication.programChanges.contains(ReleasePath.program) || before.tree?.profile != after.tree?.profile {
      obstacle = "the map-server program changes"
    } else if layout(before) != layout(after) {
      obstacle = "the maps of shards change"
    } else if let deployed = publication.deployed {
      changesGame = !publication.ruleChanges.isEmpty
      obstacle = publication.draft.reloadObstacle(paths, since: deployed, publication.store)
    } else {
      obstacle = "version \(before.version) was published without its files"
    }
  }
}
