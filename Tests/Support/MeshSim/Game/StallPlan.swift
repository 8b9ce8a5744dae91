import MapShard
import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

/// The seeded part of the world `stalls`: nothing fails, but disks are slow and whole hosts stand still.
enum StallPlan {
  static let players: Int = 1_000
  /// The players come when the pinned shards and their standbys are in place.
  static let opening: UInt64 = Nanoseconds.seconds(45)
  /// Each seed has one stall, so that many seeds are affordable.
  private static let faulty: UInt64 = Nanoseconds.seconds(10)
  private static let diskDelay: UInt64 = Nanoseconds.milliseconds(600)

  static func faults(hosts: Int, _ chance: inout Chance) -> [TimedFault] {
    let span: UInt64 = Nanoseconds.milliseconds(300 + chance.below(3_700))
    return [
      TimedFault(after: 0, fault: .slowDisks(diskDelay, for: faulty)),
      TimedFault(after: chance.below(faulty - span), fault: .stallHost(chance.below(hosts), for: span)),
    ]
  }
}

/// Counts what only a failure may cause.
struct Recoveries: Equatable {
  private var epochs: UInt64 = 0
  private var resentSaves: UInt64 = 0
  private var startedMapServers: UInt64 = 0
  private var reEntries: Int = 0

  init<Channel>(_ world: Simulation<Channel>, _ game: Game) {
    let nodes = world.machines.compactMap { $0.process?.node }
    for shard in (world.whole?.shards ?? []) + [.bridge] {
      epochs += nodes.compactMap { $0.shards.newestRecord(of: shard)?.epoch.rawValue }.max() ?? 0
    }
    for node in nodes { resentSaves += node.rathena.sight.savesCounted.resent }
    startedMapServers = game.lastProcess.values.reduce(0) { $0 + $1.rawValue }
    reEntries = game.ledger.limbos.filter { $0.key != .crossing }.values.reduce(0, +)
  }
}

extension Simulation {
  /// The steward would otherwise even out the players' load, with or without a stall.
  ///
  /// The bridge serves beside its char-server, as with three homes. On another host, it must reset its link if it is
  /// paused while the char-server is silent.
  func pinShards() {
    run(until: Nanoseconds.seconds(3))
    whole?.orders.pins[.bridge] = directory.identities[0].host
    for shard in whole?.shards.indices ?? 0..<0 { apply(.pin(shard: shard, on: shard % machines.count)) }
  }

  /// From now on, the game must get through everything by waiting.
  func forbidRecoveries(_ game: Game) { game.recoveries = Recoveries(self, game) }

  func checkRecoveries(_ game: Game) {
    guard let before = game.recoveries, case let now = Recoveries(self, game), now != before else { return }
    fail(.slowIsNotFailed, "\(before) has become \(now)")
  }

  func checkRecovery(_ event: RathenaEvent, by machine: Int, _ game: Game) {
    switch event {
    case .bridge(.active), .bridge(.multiplexer(.upstreamLost)), .bridge(.refusedSave):
      if game.recoveries != nil { fail(.slowIsNotFailed, "\(event)", machine: machine) }
    default: break
    }
  }
}
