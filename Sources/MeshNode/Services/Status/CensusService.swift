import EventLoop
import HostReports
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire
import WorldData

/// Gives every host the serving bridge's count of players and list of standbys for each shard.
final class CensusService: Service {
  /// Shards in each second's message, which keeps it near one kilobyte. A world with more sends them in turn.
  private static let pageSize: Int = 64
  /// Two messages may be late.
  private static let life: UInt64 = Nanoseconds.seconds(3)

  unowned let shell: Shell
  private var entries: [ShardID: ShardCensus.Entry] = [:]
  private var validUntil: UInt64 = 0

  init(_ shell: Shell) { self.shell = shell }

  /// Nil while no bridge reports.
  func entry(of shard: ShardID) -> ShardCensus.Entry? { loop.now.monotonic < validUntil ? entries[shard] : nil }

  func tick(_ count: UInt64) {
    guard shell.isActiveBridge, shell.ending.phase != .closing, let multiplexer = shell.roles.multiplexer else {
      return
    }
    let (shards, size) = (worldShards, CensusService.pageSize)
    guard !shards.isEmpty else { return }
    let page = shards.dropFirst(Int(count % UInt64((shards.count + size - 1) / size)) * size).prefix(size)
    var players: [ShardID: Int] = [:]
    for row in multiplexer.presence.sorted { players[row.reign.shard, default: 0] += 1 }
    let counted = page.map {
      ($0, ShardCensus.Entry(players: players[$0] ?? 0, standbys: multiplexer.standbys(of: $0)))
    }
    let bytes = ShardCensus(Dictionary(uniqueKeysWithValues: counted)).bytes
    for host in shell.linkedHosts + [identity.host] {
      gather(.rathena(.reply(topic: .census, to: host, bytes)))
    }
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.reply(.census, let bytes)) = event, let page = ShardCensus(bytes: bytes) else {
      return
    }
    let known = Set(worldShards)
    let earlier = loop.now.monotonic < validUntil ? entries : [:]
    entries = earlier.merging(page.entries) { $1 }.filter { known.contains($0.key) }
    validUntil = loop.now.monotonic &+ CensusService.life
  }

  private var worldShards: [ShardID] { activeWorld()?.world.shards.map(\.id) ?? [] }
}
