import Control
import Glibc
import MeshLab
import Testing

extension NodeTests {
  /// What people are told of shards, at any host.
  @Suite("Screens of placement", .serialized)
  struct PlacementTests {
    @Test("every host explains a map as the steward does, and a drain goes as it was planned")
    func explainAndDrain() async throws {
      try await onOwnThread {
        let (lab, shards) = try mesh()
        defer { lab.stop() }
        let map = try #require(shards.first).name
        var told: [PlacementReply] = []
        var rankings: Set<[HostName]> { Set(told.map { $0.candidates.map(\.host) }) }
        // The steward's ranking changes until all hosts have reported, and a host answers from a copy for 2 s.
        _ = LabClock.wait(upTo: 20) {
          told = lab.members.compactMap { lab.ask($0, PlacementRequest(map: map), within: 5) }
          return told.count == 5 && rankings.count == 1
            && told.allSatisfy { $0.candidates.count == 5 && $0.candidates.contains(where: \.incumbent) }
        }
        #expect(told.count == 5 && rankings.count == 1, "\(told.map(\.candidates))")
        for reply in told {
          #expect(reply.candidates.count == 5 && reply.candidates.contains(where: \.incumbent))
          #expect(reply.bound == 1.25 && reply.load != nil && reply.leastWeight != nil)
        }

        // At the host itself, which decides nothing.
        let owner = try #require(lab.members.dropFirst().first { !owned(by: $0, shards).isEmpty })
        let leaving = owned(by: owner, shards)
        var drawn: DrainPlanReply?
        _ = LabClock.wait(upTo: 20) {
          drawn = lab.ask(owner, DrainPlanRequest(host: nil), within: 5)
          // While replicas are still being placed, the forecast counts those copies too.
          return drawn?.forecast?.staying == [] && drawn?.forecast?.takers.map(\.copies).reduce(0, +) == drawn?.copies
        }
        let plan = try #require(drawn)
        let forecast = try #require(plan.forecast)
        #expect(plan.shards == leaving.count && forecast.staying == [] && forecast.players == 0)
        #expect(forecast.takers.reduce(0) { $0 + $1.shards } == leaving.count)
        #expect(forecast.takers.reduce(0) { $0 + $1.copies } == plan.copies)
        let client = try ControlClient(socket: owner.socket, timeout: .seconds(10))
        try client.send(DrainRequest(host: nil))
        let began = LabClock.now
        var last: DrainReply?
        while last?.done != true { last = try client.next(DrainReply.self, within: .seconds(60)) }
        let took = LabClock.now - began
        print("drained \(leaving.count) shards in \(took.shown) s, forecast \(forecast.seconds.shown) s")
        #expect(last?.shards == 0 && last?.copies == 0)
        let after = lab.shards()
        #expect(after.count == shards.count && owned(by: owner, after).isEmpty)
      }
    }

    @Test("a host whose store has failed gives its shards away, tells every host, and recovers by itself")
    func failedStore() async throws {
      try await onOwnThread {
        let (lab, shards) = try mesh()
        defer { lab.stop() }
        let owner = try #require(lab.members.dropFirst().first { !owned(by: $0, shards).isEmpty })
        let shard = try #require(owned(by: owner, shards).sorted().first)
        // The next file of the store cannot be made.
        try #require(rename(owner.folder + "/data/store", owner.folder + "/data/gone") == 0)
        let client = try ControlClient(socket: owner.socket, timeout: .seconds(10))
        let value = [UInt8](repeating: UInt8(ascii: "x"), count: 100_000)
        var status: StatusReply?
        let isTold = LabClock.wait(upTo: 30, every: 0) {
          // Refused from the moment on at which it has failed.
          let write = StatePutRequest(shard: shard, key: Array("k".utf8), value: value)
          _ = try? client.ask(write) as StateWriteReply
          status = lab.ask(owner, StatusRequest(), within: 5)
          return status?.warnings.contains { $0.code == ErrorCode.storeHasFailed.rawValue } == true
        }
        #expect(isTold && status?.verdict.health == .unhealthy, "\(owner.process?.logTail() ?? "")")
        // It is not counted on for copies either: others have them all.
        var short: [String] = []
        _ = LabClock.wait(upTo: 60, every: 0.2) {
          let open = lab.shards().filter { shard in
            shard.copies.count < shard.wanted || shard.copies.contains { $0.name == owner.name }
          }
          short = open.map { "\($0.name) on \($0.copies.map(\.shown)), learning \($0.learners.map(\.shown))" }
          return short.isEmpty
        }
        #expect(short == [], "\(owner.name) has failed")
        #expect(owner.isRunning)
        let screen = try lab.runControl(["--socket", owner.socket, "status", "-q"])
        #expect(screen.status == 4 && screen.output.contains("this host cannot keep data any more"))
        func hosts(showing code: ErrorCode) -> Int {
          lab.members.count { member in
            let status: StatusReply? = lab.ask(member, StatusRequest(), within: 5)
            return status?.warnings.contains { $0.reportedCode ?? $0.code == code.rawValue } == true
          }
        }
        #expect(LabClock.wait(upTo: 30, every: 0.2) { hosts(showing: .storeHasFailed) == lab.members.count })
        try #require(rename(owner.folder + "/data/gone", owner.folder + "/data/store") == 0)
        #expect(LabClock.wait(upTo: 30, every: 0.2) { hosts(showing: .storeHasFailed) == 0 })
      }
    }
  }
}
