import Messenger
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire
import WorldData

/// Gives every host the serving bridge's count of players and list of standbys for each shard.
final class CensusService: Service {
  struct Entry: Codable {
    /// Including those who wait for the shard's next map-server.
    let players: Int
    let standbys: [HostID]
  }

  /// One leaves each second. A world with more shards sends its pages in turn.
  private struct Page: Publication {
    static let subject: MessageSubject = .census
    static let route: Route = .fromBridge
    static let sizeLimit: Int = 64 << 10
    static let shardCount: Int = 64

    let key: UInt64
    let pageCount: UInt16
    let entries: [ShardID: Entry]
    /// Two seconds more than a round, so it may be late.
    var life: Duration { .seconds(Int(pageCount) + 2) }
  }

  unowned let shell: Shell
  private let messenger: MessengerService

  init(_ shell: Shell, messenger: MessengerService) {
    (self.shell, self.messenger) = (shell, messenger)
    messenger.subscribe(to: Page.self)
  }

  /// Nil while no bridge reports.
  func entry(of shard: ShardID) -> Entry? { messenger.latest(Page.self).compactMap { $0.value.entries[shard] }.first }

  func tick(_ count: UInt64) {
    guard shell.isActiveBridge, let multiplexer = shell.roles.multiplexer, let shards = activeWorld()?.world.shards,
      !shards.isEmpty
    else { return }
    let pageCount: Int = (shards.count + Page.shardCount - 1) / Page.shardCount
    let key: UInt64 = count % UInt64(pageCount)
    var players: [ShardID: Int] = [:]
    for row in multiplexer.presence.sorted { players[row.reign.shard, default: 0] += 1 }
    var entries: [ShardID: Entry] = [:]
    for shard in shards.dropFirst(Int(key) * Page.shardCount).prefix(Page.shardCount) {
      entries[shard.id] = Entry(players: players[shard.id] ?? 0, standbys: multiplexer.standbys(of: shard.id))
    }
    let page = Page(key: key, pageCount: UInt16(clamping: pageCount), entries: entries)
    messenger.publish([(page, (shell.linkedHosts + [identity.host]).map(Destination.host))])
  }
}
