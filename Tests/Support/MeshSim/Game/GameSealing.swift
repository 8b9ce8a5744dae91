import MapShard
import NodeCore
import RathenaProtocol
import Wire

/// What the shared book says about the encryption of shards. It begins during play, as after an upgrade.
struct GameSealing {
  private static let secret: [UInt8] = Array(repeating: 7, count: ShardSecrets.size)

  private let beginning: UInt64
  var sealedShards: Set<ShardID> = []

  init(seed: UInt64) { beginning = mix64(seed ^ 0x7365_616c) % Nanoseconds.seconds(25) }

  func secrets(at time: UInt64) -> ShardSecrets {
    ShardSecrets(secrets: [GameSealing.secret], isInUse: time >= beginning, sealedShards: sealedShards)
  }
}

extension Simulation {
  func tellSecrets(to machine: Int, _ process: Process<Channel>, _ game: Game) {
    guard game.settings.trustClass(of: machine) == 0 else { return }
    handle(.command(.shardSecrets(game.sealing.secrets(at: time))), on: machine, process)
  }

  /// After a long calm.
  func expectSealedShards(_ game: Game) {
    guard violation == nil, let whole else { return }
    for shard in whole.shards + [.bridge] {
      guard game.sealing.sealedShards.contains(shard) else { return fail(.valuesSealed, "\(shard) is not sealed") }
      for machine in running {
        guard let node = machines[machine].process?.node,
          node.shards.newestRecord(of: shard)?.members.contains(node.shards.me) == true,
          node.stewardship.directory[shard]?.members.contains(node.shards.me.host) == true
        else { continue }
        let keys: [[UInt8]] = node.shards.content(of: shard)?.items.map(\.key) ?? []
        if keys.contains(where: GameValues.isPlain) {
          fail(.valuesSealed, "node \(machine) has plain values of \(shard)")
        }
        if game.settings.trustClass(of: machine) > 0, !node.shards.owns(shard), node.gameValues(of: shard) != nil {
          fail(.valuesSealed, "the volunteer \(machine) has the keys of \(shard)")
        }
      }
    }
  }
}
