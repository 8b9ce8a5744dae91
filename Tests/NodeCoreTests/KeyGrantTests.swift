import Hashing
import MapShard
import NodeCore
import RathenaProtocol
import SecureChannel
import Testing
import Wire

/// Whom a class 0 host gives keys, and whom it refuses once shards are sealed.
@Suite struct KeyGrantTests {
  private let open = ShardID(rawValue: 1)
  private let restricted = ShardID(rawValue: 2)
  private let foreign = ShardID(rawValue: 3)
  private let inUse = ShardSecrets(secrets: [[1]], isInUse: true)

  /// The volunteer is of class 1. It owns two shards in epoch 4, and home owns the third.
  private func mesh(ownersClass: UInt8 = 1, version: String = "0.6.0") throws -> (home: Stage, volunteer: Stage) {
    let network = try TestNetwork()
    let home = try Stage(network, number: 7_001, roles: [.host, .home], version: "0.6.0")
    let volunteer = try Stage(network, number: 7_002, version: version)
    home.start()
    volunteer.start(through: [home.known])
    Stage.exchange(volunteer, home)
    let life = Life(rawValue: 7_002)
    home.script.lives[volunteer.host] = life
    var rules = PlacementRules()
    rules.ownersTrustClass = ownersClass
    let shards = [open, restricted, foreign].map {
      ActiveWorld.Shard(id: $0, maps: 1, needsClassZero: $0 == restricted)
    }
    let salt = try #require([UInt8](repeating: 3, count: 16).withUnsafeBytes { ShortHash(key: $0) })
    let voters = VoterSetDescription(number: 1, voters: [VoterSeat(host: volunteer.host, store: 7_002)])
    home.command(.steward(.activate(ActiveWorld(version: 1, salt: salt, rules: rules, voters: voters, shards: shards))))
    let entries = shards.map { shard in
      var entry = DirectoryEntry(shard: shard.id)
      entry.epoch = Epoch(4)
      entry.owner = shard.id == foreign ? home.host : volunteer.host
      return entry
    }
    let mark = DirectoryMark(steward: volunteer.host, life: life, version: 1)
    try tell(.directory(DirectoryPart(after: 0, mark: mark, entries: entries)), to: home, from: volunteer)
    home.command(.shardSecrets(inUse))
    return (home, volunteer)
  }

  @discardableResult
  private func tell(_ message: StewardMessage, to home: Stage, from volunteer: Stage) throws -> [KeyGrant] {
    home.channelSays(.linkFrame(volunteer.host, .register, try #require(message.encoded())))
    return home.script.takeCommands().compactMap { command in
      guard case .linkFrame(.register, let body, volunteer.host, _) = command,
        case .keyGrant(let grant)? = body.withUnsafeBytes({ try? StewardMessage($0) })
      else { return nil }
      return grant
    }
  }

  @Test(arguments: [0, 1] as [UInt8])
  func onlyTheOwnerGetsKeysAndOnlyIfItMayOwnTheShard(ownersClass: UInt8) throws {
    let (home, volunteer) = try mesh(ownersClass: ownersClass)
    for shard in [open, restricted, foreign, .bridge, ShardID(rawValue: 9)] {
      for epoch in [Epoch(3), Epoch(4), Epoch(5)] {
        let request = KeyRequest(shard: shard, epoch: epoch, isSealed: true)
        let isEntitled = ownersClass == 1 && shard == open && epoch == Epoch(4)
        let grants = try tell(.keyRequest(request), to: home, from: volunteer)
        #expect(grants == (isEntitled ? [inUse.grant(for: request)] : []), "\(shard) in epoch \(epoch)")
      }
    }
    let reported = home.events.compactMap { if case .shardSealed(let shard) = $0 { shard } else { nil } }
    #expect(reported == (ownersClass == 1 ? [open] : []))
  }

  @Test(arguments: [0, 1] as [UInt8], ["0.5.0", "0.6.0"])
  func anOldHostKeepsReplicasButOwnsNothing(ownersClass: UInt8, version: String) throws {
    let (home, volunteer) = try mesh(ownersClass: ownersClass, version: version)
    home.run(milliseconds: 1_100)
    #expect(home.node.refusedHosts == (ownersClass == 1 && version == "0.5.0" ? [volunteer.host] : []))
  }
}
