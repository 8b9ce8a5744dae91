import MapShard
import ShardSim
import Testing
import Wire

@Suite struct ErasureTests {
  private static let secret = Array("7Hq2xw-Zk93pd".utf8)

  private func put(_ value: [UInt8], in shard: ShardID, on host: LogHost) {
    let entry = Entry(
      after: host.state(of: shard).position, epoch: Epoch(1), entryClass: .normal, change: .put,
      key: Array("password".utf8), value: value, wall: host.now.wall)
    host.append(.entries(shard, [entry]))
  }

  private func filesWithSecret(_ host: LogHost) -> [String] {
    host.disk.files().filter { name, size in
      StoreFile(name: name).flatMap { host.disk.read($0, at: 0, count: size) }?.contains(Self.secret) == true
    }.map(\.name)
  }

  /// The secret is in snapshots and in segments that another shard needs, but no longer in the state.
  private func hostWithOldSecret(seed: UInt64) -> LogHost {
    var settings = LogSettings(store: 77)
    settings.segmentSize = 256 << 10
    let host = LogHost(seed: seed, settings)
    host.append(.register(key: 1, [1]))
    for value in [Self.secret, Self.secret + [1], [0]] {
      host.run(milliseconds: 62_000)
      host.write(shardA, 20)
      host.write(shardB, 20)
      put(value, in: shardA, on: host)
    }
    return host
  }

  @Test(arguments: 1...6 as ClosedRange<UInt64>)
  func thePastLeavesEveryFileWithinSeconds(seed: UInt64) {
    let host = hostWithOldSecret(seed: seed)
    #expect(Set(filesWithSecret(host).map { $0.prefix(3) }) == ["log", "sna"])
    host.tell(.erasePast(shardA))
    for _ in 0..<10 {
      if seed.isMultiple(of: 2) { host.write(shardA, 2) }
      host.run(milliseconds: 1_000)
    }
    #expect(filesWithSecret(host) == [])
    #expect(host.writer.history(of: shardB).count > 1)
    host.crash()
    #expect(host.complaints() == [])
  }

  @Test func nothingGoesWithoutANewCopy() {
    let host = hostWithOldSecret(seed: 1)
    let before = filesWithSecret(host).sorted()
    host.givesContents = false
    host.tell(.erasePast(shardA))
    host.run(milliseconds: 10_000)
    #expect(filesWithSecret(host).sorted() == before)
  }

  @Test func aForgottenShardLeavesTheSegments() {
    let host = hostWithOldSecret(seed: 1)
    host.append(.forget(shardA))
    host.tell(.erasePast(shardA))
    host.run(milliseconds: 10_000)
    #expect(filesWithSecret(host) == [])
  }
}
