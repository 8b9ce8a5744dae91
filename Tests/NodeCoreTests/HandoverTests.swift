import Gossip
import MapShard
import NodeCore
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@Suite("Map-servers of this host: players who come and go")
struct HandoverTests {
  private let shard = ShardID(rawValue: 1)

  /// The timer of a move that had ended long ago ended the next one before its time: the shard went while its players were
  /// still there, and what they had won was not saved.
  @Test("the time of one planned move is not the time of the next")
  func tokens() throws {
    var handovers = PlannedHandovers()
    let wish = ShardMove(shard, to: HostID(rawValue: 2), cause: .mapServerEnded)
    let began = handovers.begin(wish, Epoch(3))
    let first = try #require(began)
    #expect(handovers.begin(wish, Epoch(3)) == nil, "it is under way")
    #expect(handovers.finish(shard, Epoch(2)) == nil)
    #expect(handovers.finish(shard, Epoch(3)) == wish)
    let next = handovers.begin(wish, Epoch(5))
    let second = try #require(next)
    handovers.giveUp(shard, token: first)
    #expect(handovers.begin(wish, Epoch(5)) == nil, "the second one goes on")
    handovers.giveUp(shard, token: second)
    #expect(handovers.finish(shard, Epoch(5)) == nil, "players stay")
    #expect(handovers.begin(wish, Epoch(5)) != nil, "the steward asks again")
  }

  @Test("a planned move is begun anew at the next bridge")
  func nextBridge() {
    var handovers = PlannedHandovers()
    let wish = ShardMove(shard, to: HostID(rawValue: 2), cause: .mapServerEnded)
    _ = handovers.begin(wish, Epoch(3))
    handovers.bridgeIsLost()
    #expect(handovers.begin(wish, Epoch(3)) != nil)
    #expect(handovers.begin(wish, Epoch(3)) == nil)
  }

  private func open(_ servers: inout PlayerServers, at now: UInt64) -> [UInt64] {
    var opened: [UInt64] = []
    while let stream = servers.next(of: shard, now: now) {
      opened.append(stream.number)
      servers.opened(stream, PlainConnectionID(stream.number), now: now)
    }
    return opened
  }

  /// Twenty at once: the kernel dropped all but six, and tried again a second later.
  @Test("players enter a map-server a few at a time, and nobody keeps the others out")
  func entrance() {
    var servers = PlayerServers()
    let streams = (1...12).map { PlayerStream(door: HostID(rawValue: 7), number: $0) }
    for stream in streams { servers.add(stream, to: shard) }
    #expect(open(&servers, at: 0) == [1, 2, 3, 4])
    #expect(servers.answered(streams[0], with: 100) == shard)
    #expect(servers.answered(streams[0], with: 100) == nil)
    #expect(open(&servers, at: 1) == [5])
    // One who waits goes; one who is in goes.
    #expect(servers.remove(streams[5])?.connection == nil)
    #expect(servers.remove(streams[1])?.connection == PlainConnectionID(2))
    #expect(open(&servers, at: 2) == [7])
    #expect(servers.nextLook(at: shard) == PlayerServers.enteringTime)
    // 3, 4 say nothing.
    #expect(open(&servers, at: PlayerServers.enteringTime) == [8, 9])
    for stream in streams { _ = servers.remove(stream) }
    #expect(servers.count == 0 && servers.nextLook(at: shard) == nil)
  }

  @Test func aDoorWhoseConnectionsNeverEnterDoesNotUseUpTheSessions() {
    var servers = PlayerServers()
    for number: UInt64 in 1...2_000 { servers.add(PlayerStream(door: HostID(rawValue: 7), number: number), to: shard) }
    let opened = (0..<100).flatMap { open(&servers, at: $0 * PlayerServers.enteringTime) }
    #expect(opened.count == PlayerServers.strangersLimit)
    servers.add(PlayerStream(door: HostID(rawValue: 8), number: 5_000), to: shard)
    #expect(open(&servers, at: 100 * PlayerServers.enteringTime) == [5_000])
  }

  @Test(arguments: [OwnerReason.placement, .relief, .drain])
  func onlyAnOptionalMoveWaitsForABusyHost(reason: OwnerReason) {
    let (busy, idle) = (LoadRecord(processor: 190), LoadRecord(processor: 20))
    #expect(reason.waitsForCalm(owner: idle, target: busy) == (reason != .drain))
    #expect(reason.waitsForCalm(owner: busy, target: idle) == (reason == .placement))
    #expect(!reason.waitsForCalm(owner: idle, target: nil))
  }
}
