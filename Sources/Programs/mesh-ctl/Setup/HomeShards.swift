import Control
import HostSetup
import KeyStore
import RathenaTree
import Wire
import WorldData

/// The shards while the game changes between plain rAthena and the mesh. Home's database is what both have in common, so
/// home serves every shard at that moment, and the `@autotrade` shops change tables there.
struct HomeShards {
  /// rAthena waits 5 s before it reopens a shop, and keeps a player who was fighting for 10 s.
  private static let shopTime: Duration = .seconds(30)

  private let node: LocalNode
  private let console: Console
  private let transfer: ShopTransfer
  private let own: String
  private let shards: [(id: String, name: String, maps: Set<String>)]

  /// Without a running node or a world there are no shards.
  init(root: String, _ node: LocalNode, _ console: Console) throws(Fault) {
    (self.node, self.console, transfer) = (node, console, try ShopTransfer(of: root))
    let status = node.service.status
    own = status?.own.id ?? ""
    guard status != nil, let newest = (try console.connect().ask(WorldRequest()) as WorldReply).versions.first else {
      shards = []
      return
    }
    let world = try console.storedWorld(newest.version)
    shards = world.shards.map { ($0.id.description, $0.name.text, Set($0.maps.map { world.maps[$0].name.text })) }
  }

  var ids: [String] { shards.map(\.id) }

  // MARK: Owners

  private func ask<Answer: Reply>(_ request: any ServiceRequest) -> Answer? { try? console.connect().ask(request) }

  private var otherHosts: [MemberReport] {
    (ask(MembersRequest()) as MembersReply?)?.members.filter { !$0.isSelf } ?? []
  }

  /// Pins all shards to this machine, if it is the steward and not alone. Returns them as they were, for `restorePins`.
  func pin() -> [MapsReply.Shard] {
    guard otherHosts.contains(where: { $0.state == .alive }), let before: MapsReply = ask(MapsRequest()) else {
      return []
    }
    return before.shards.filter { (ask(PinRequest(map: $0.name, host: own)) as PinReply?) != nil }
  }

  func restorePins(_ pinned: [MapsReply.Shard]) {
    for shard in pinned {
      let request: any ServiceRequest =
        if let host = shard.pinned { PinRequest(map: shard.name, host: host.id) } else { UnpinRequest(map: shard.name) }
      if (ask(request) as PinReply?) == nil {
        console.say("note: the shard \(shard.name.printable()) may still be pinned to this machine")
      }
    }
  }

  /// Waits until no living host but home owns a shard.
  func waitUntilOwned() throws(Fault) {
    let others = Set(otherHosts.filter { $0.state == .alive }.map(\.id))
    func isAway(_ shard: MapsReply.Shard) -> Bool { shard.owner.map { others.contains($0.id) } ?? false }
    let away = (try console.connect().ask(MapsRequest()) as MapsReply).shards.filter(isAway)
    guard !away.isEmpty else { return }
    // Where `pin` has failed, this fails with the node's own words.
    _ = try console.connect().ask(PinRequest(map: away[0].name, host: own), for: PinReply.self)
    console.say("moving \(Plural.of(away.count, "shard")) to this machine ...")
    try node.wait(for: "the shards to move", upTo: .seconds(300), MapsRequest()) { (reply: MapsReply) in
      reply.shards.first(where: isAway).map {
        "\($0.name) is on \($0.owner?.shown ?? ""); stop that host's node instead"
      }
    }
  }

  /// The shards whose tables at home follow the game. Waits for map-servers that are loading.
  func current() -> [String] {
    var served: [String] = []
    _ = Polling.wait(upTo: .seconds(120), every: .milliseconds(200)) {
      guard let reply: BridgeReply = ask(BridgeStatusRequest()) else { return true }
      let names = Set(reply.servers.filter { $0.state == .serving && $0.host.id == own }.map(\.shard))
      served = shards.filter { names.contains($0.name) }.map(\.id)
      return served.count == shards.count || reply.charServer?.linked != true
    }
    return otherHosts.isEmpty ? ids : served
  }

  // MARK: Shops

  /// After plain rAthena's map-server has stopped. Returns the number of shops.
  func takeShops() -> Int? {
    do {
      return try transfer.toShards(Dictionary(shards.map { ($0.id, $0.maps) }) { $0.union($1) })
    } catch {
      console.say("warning: @autotrade shops stay closed: \(error.sentence)")
      return nil
    }
  }

  /// After the mesh's map-servers have stopped. Returns a note for the operator.
  func returnShops(of current: [String]) -> String? {
    do {
      let count = try transfer.fromShards(current)
      return count > 0 ? "rAthena reopens \(Plural.of(count, "@autotrade shop"))." : nil
    } catch {
      return "warning: the @autotrade shops could not be handed to rAthena: \(error.sentence)"
    }
  }

  /// The characters in the game, with or without a client.
  private var characters: Int { (ask(PlayersRequest()) as PlayersReply?)?.total ?? 0 }

  private var openShops: Int { (try? transfer.count(in: ids)) ?? 0 }

  /// Waits until the map-servers have reopened the shops of `takeShops`. Returns a note for the operator.
  func waitForShops(_ count: Int) -> String? {
    guard count > 0 else { return nil }
    console.say("waiting for \(Plural.of(count, "@autotrade shop")) to reopen ...")
    // The rows that were copied vanish when a map-server asks for their characters.
    _ = Polling.wait(upTo: HomeShards.shopTime, every: .milliseconds(200)) { characters >= count && openShops >= count }
    let open = openShops
    return open >= count
      ? nil : "warning: \(count - open) of \(count) @autotrade shops have not reopened; see the map-servers' output"
  }

  /// Saves and disconnects all players, and waits until only shops are left and each is in its table.
  func closeGame() {
    guard (ask(CloseGameRequest()) as BridgeReply?) != nil else {
      return console.say(
        "warning: the node could not close the game; stop the other hosts' nodes to free their players")
    }
    // A map-server that has just got its shard empties its tables, and then loads the characters.
    var quietLooks = 0
    _ = Polling.wait(upTo: HomeShards.shopTime, every: .milliseconds(200)) {
      quietLooks = openShops >= max(characters, recordedShops) ? quietLooks + 1 : 0
      return quietLooks >= 5
    }
  }

  private var recordedShops: Int {
    shards.compactMap { ask(MapStateRequest(map: $0.name)) as MapStateReply? }.flatMap(\.counts)
      .filter { $0.type == "shop" }.map(\.records).reduce(0, +)
  }
}
