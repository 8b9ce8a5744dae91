import Hashing
import MapShard
import NodeCore
import SecureChannel
import Testing
import Wire

@Suite("The shards of a recalled volunteer")
struct RecalledShardsTests {
  private let hosts: [HostID] = (1...3).map { HostID(rawValue: $0) }

  /// Only the first host has class 0.
  private func view(owner: HostID, isHomeDrained: Bool = false) throws -> PlacementView {
    let bytes: [UInt8] = [UInt8](repeating: 3, count: 16)
    let salt: ShortHash = try #require(bytes.withUnsafeBytes { ShortHash(key: $0) })
    var placed: [PlacementHost] = hosts.map {
      PlacementHost(
        id: $0, ringSeed: RingSeed(low: $0.rawValue, high: 1), trustClass: $0 == hosts[0] ? 0 : 1, weight: 8,
        resources: HostResources(cores: 8, memoryBytes: 16 << 30, uplinkBitsPerSecond: 1_000_000_000))
    }
    placed[0].isDraining = isHomeDrained
    let shard = PlacementShard(id: ShardID(rawValue: 1), maps: 3, standing: ShardStanding(owner: owner, members: hosts))
    return PlacementView(salt: salt, rules: PlacementRules(), hosts: placed, shards: [shard])
  }

  private func time(_ seconds: UInt64) -> Now { Now(monotonic: Nanoseconds.seconds(seconds), wall: 0) }

  @Test("they stay on class 0 until the bridge ends the recall or falls silent", arguments: [true, false])
  func recall(isEnded: Bool) throws {
    var recalled = RecalledShards()
    recalled.note([hosts[1]], now: time(100))
    for owner in [hosts[1], hosts[0]] {
      var view: PlacementView = try view(owner: owner)
      recalled.apply(to: &view, now: time(101))
      #expect(view.shards[0].needsClassZero && view.hosts.map(\.isRecalled) == [false, true, false])
      #expect(view.obstacles().map(\.unfit) == [[], .recalled, []])
    }
    if isEnded { recalled.note([], now: time(102)) }
    var view: PlacementView = try view(owner: hosts[0])
    recalled.apply(to: &view, now: time(isEnded ? 102 : 140))
    #expect(!view.shards[0].needsClassZero && view.hosts.map(\.isRecalled) == [false, false, false])
  }

  @Test("they stay where they are if no class 0 host can take them")
  func noRefuge() throws {
    var (recalled, view) = (RecalledShards(), try view(owner: hosts[1], isHomeDrained: true))
    recalled.note([hosts[1]], now: time(100))
    recalled.apply(to: &view, now: time(100))
    #expect(!view.shards[0].needsClassZero && !view.hosts[1].isRecalled)
  }
}
