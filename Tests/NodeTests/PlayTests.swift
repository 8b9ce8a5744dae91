import Control
import Glibc
import MeshLab
import SeededDraws
import Testing

extension NodeTests {
  /// Players on stand-ins of rAthena, through char door, map doors, bridge and supervisors of real nodes.
  @Suite("Players", .serialized)
  struct PlayTests {
    static let players = 50

    /// Whoever leaves is saved as he saw himself last. `others`: what was saved before these players came.
    private func expectAllSaved(_ play: LabPlay, _ report: LabPlay.Report, others: inout Int) {
      var saved = 0
      let isSaved = LabClock.wait(upTo: 20, every: 0.2) {
        saved = (try? play.savedZeny()) ?? 0
        return saved >= others + report.zeny
      }
      #expect(isSaved && report.zeny > 0, "\(saved - others) zeny are saved, and players had \(report.zeny)")
      others = saved
    }

    private func expectSameCensus(_ lab: Lab, of town: String) {
      var shards: [MapsReply.Shard?] = []
      let agree = LabClock.wait(upTo: 30, every: 0.2) {
        shards = lab.members.map { member in
          (lab.ask(member, MapsRequest(), within: 5) as MapsReply?)?.shards.first { $0.maps.contains(town) }
        }
        return shards.allSatisfy {
          $0?.players == PlayTests.players && $0?.standbys?.isEmpty == false && $0?.standbys == shards[0]?.standbys
        }
      }
      #expect(agree, "\(shards)")
    }

    @Test("map-servers killed sixteen times and hosts four times under fifty players: all with a living door stay")
    func twentyFailovers() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        options.plays = true
        let (lab, _, _) = try LabRun(nodes: 5, options: options, say: { _ in }).start()
        defer { lab.stop() }
        let play = try #require(lab.play)
        let town = LabPlay.maps[0]
        var times: [Double] = []
        var saved = 0
        // A door takes a client that has lost more than eight map-servers in a minute for the cause.
        for group in 1...2 {
          try play.startPlayers(PlayTests.players, saying: ["@zeny 10"])
          for round in 1...7 {
            times.append(try #require(try play.killMapServer(of: town), "group \(group), \(round): \(play.report)"))
          }
          // The same on request, as the mesh itself measures it; refused until another map-server stands by.
          var drill: Lab.Output?
          // Doors know it first: who is stopped before he sees what he has lost would count it as his.
          let seen = play.waitForReturn(within: 30) {
            _ = LabClock.wait(upTo: 20, every: 0.5) {
              drill = try? lab.runControl(["drill", "run", "--shard", town, "--socket", lab.members[0].socket])
              return drill?.status != 1
            }
          }
          #expect(
            seen != nil && drill?.output.contains("all 50 players played on") == true, "\(String(describing: drill))")
          let history: DrillsReply? = lab.ask(lab.members[0], DrillHistoryRequest(), within: 5)
          #expect(history?.drills.last?.silence?.measured == PlayTests.players, "\(String(describing: history))")
          expectSameCensus(lab, of: town)
          let report = try play.stopPlayers()
          #expect(report.disconnected == 0 && report.playing == PlayTests.players, "\(report)")
          expectAllSaved(play, report, others: &saved)
        }
        try play.startPlayers(PlayTests.players, saying: ["@zeny 10"])
        var doorsLost = 0
        for round in 1...4 {
          // The first host is the only voter and the bridge.
          let victim = try #require(play.serving(town) ?? lab.members.last)
          guard victim !== lab.members[0] else {
            times.append(try #require(try play.killMapServer(of: town), "instead of host \(round): \(play.report)"))
            continue
          }
          doorsLost += play.playerCount(atDoorOf: victim)
          times.append(try #require(play.killHost(victim), "\(victim.name): \(play.report)"))
          try lab.start(victim)
          let whole = lab.waitForOwners(copies: 3, within: 60)
          #expect(whole.missing.isEmpty, "\(whole.missing)")
          // The bridge may have called it before it knew that it has map-servers.
          let finds = LabClock.wait(upTo: 20, every: 0.2) {
            let reply: BridgeReply? = lab.ask(victim, BridgeStatusRequest(), within: 5)
            return reply?.verdict.health == .ok
          }
          #expect(finds, "\(victim.name) does not find the bridge")
        }
        let report = try play.stopPlayers()
        print("twenty failovers took \(times.sorted().map(\.shown).joined(separator: " ")) s")
        #expect(report.playing == PlayTests.players, "\(report)")
        #expect(report.disconnected == doorsLost, "\(doorsLost) had their doors at hosts that died: \(report)")
        expectAllSaved(play, report, others: &saved)
      }
    }

    @Test("every host counts a hundred players, and misses the char-server")
    func oneVerdict() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        options.plays = true
        var world = LabWorld.small
        world.voters = 3
        let (lab, _, _) = try LabRun(nodes: 5, options: options, world: world, say: { _ in }).start()
        defer { lab.stop() }
        let play = try #require(lab.play)
        func expectAll(_ health: Health) {
          var replies: [StatusReply?] = []
          let agree = LabClock.wait(upTo: 60, every: 0.2) {
            replies = lab.members.map { lab.ask($0, StatusRequest(), within: 5) }
            return replies.allSatisfy { $0?.verdict.health == health && $0?.play?.online == 100 }
          }
          #expect(agree, "\(replies.map { ($0?.verdict, $0?.play) })")
        }
        try play.startPlayers(100, saying: ["@zeny 10"])
        expectAll(.ok)
        play.killCharServer()
        expectAll(.unhealthy)
        try play.startCharServer()
        expectAll(.ok)
      }
    }

    @Test("a drain and a stop move players to other doors, and so does a restart of the only bridge")
    func closingDoors() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        options.plays = true
        let (lab, _, _) = try LabRun(nodes: 4, options: options, say: { _ in }).start()
        defer { lab.stop() }
        let play = try #require(lab.play)
        // The owner of the players' town is nobody's door, and the bridge's door must have players in the end.
        try play.move(LabPlay.maps[0], to: lab.members[1], within: 60)
        try play.startPlayers(24, saying: ["@zeny 10"])
        for drains in [true, false] {
          let door = try #require(lab.members.dropFirst().max { play.playerCount(atDoorOf: $0) < play.playerCount(atDoorOf: $1) })
          _ = try play.closeDoor(of: door, drains: drains, within: 60)
          try lab.start(door)
          try play.undrain(door)
          #expect(lab.waitForOwners(copies: 3, within: 60).missing.isEmpty)
        }
        _ = try play.closeDoor(of: lab.members[0], drains: false, within: 60)
        try lab.start(lab.members[0])
        #expect(LabClock.wait(upTo: 60) { lab.members.map(play.playerCount).reduce(0, +) == 24 && play.hasAllServers })
        let report = try play.stopPlayers()
        #expect(report.entered == 24 && report.disconnected == 0 && report.refused == 0, "\(report)")
        #expect(report.playing == 24 && report.zenyLost == 0, "\(report)")
      }
    }

    @Test("a drain that is ordered at a steward which is not the bridge empties the door")
    func drainFromAfar() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        (options.plays, options.trustClass) = (true, 0)
        var world = LabWorld.small
        world.firstVoter = 1
        let (lab, _, _) = try LabRun(nodes: 4, options: options, world: world, say: { _ in }).start()
        defer { lab.stop() }
        let (play, steward) = (try #require(lab.play), lab.members[1])
        try play.startPlayers(16)
        let door = try #require(lab.members.dropFirst(2).max { play.playerCount(atDoorOf: $0) < play.playerCount(atDoorOf: $1) })
        try #require(play.playerCount(atDoorOf: door) > 0)
        try lab.control(["drain", door.name, "--yes", "--no-input", "--for", "90s", "--socket", steward.socket])
        #expect(play.playerCount(atDoorOf: door) == 0)
        door.process?.kill()
        let report = try play.stopPlayers()
        #expect(report.disconnected == 0 && report.playing == 16, "\(report)")
      }
    }

    @Test("a bridge that begins anew brings players who came before onto another map-server")
    func bridgeBeginsAnew() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        options.plays = true
        let (lab, _, _) = try LabRun(nodes: 3, options: options, say: { _ in }).start()
        defer { lab.stop() }
        let play = try #require(lab.play)
        try play.startPlayers(12)
        let bridge = lab.members[0]
        bridge.process?.kill()
        try lab.start(bridge)
        // Who was at its door comes again; the others have kept their connections.
        #expect(
          LabClock.wait(upTo: 60) {
            play.serving(LabPlay.maps[0]) != nil && play.report.entered == 12 + play.report.disconnected
          }, "\(play.report)")
        let lost = play.report.disconnected
        #expect(lost < 12, "some have their doors elsewhere")
        let time = try play.killMapServer(of: LabPlay.maps[0], within: 60)
        #expect(time != nil && play.report.disconnected == lost, "\(play.report)")
        let report = try play.stopPlayers()
        #expect(report.playing == 12, "\(report)")
      }
    }
  }
}
