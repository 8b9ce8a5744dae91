import Control
import Foundation
import MeshLab
import Testing

extension NodeTests {
  @Suite("mesh-connect", .serialized)
  struct ConnectTests {
    @Test("each host but home dies in turn, doors and owners alike: nobody behind mesh-connect is disconnected")
    func hostsDie() async throws {
      try await onOwnThread {
        var options = Lab.Options(binaries: try binaries())
        options.plays = true
        let (lab, _, _) = try LabRun(nodes: 4, options: options, say: { _ in }).start()
        defer { lab.stop() }
        let play = try #require(lab.play)
        try play.useMeshConnect()
        try play.startPlayers(20, saying: ["@zeny 10"])
        var (doorsLost, doorAndOwnerLost) = (0, 0)
        for (round, victim) in lab.members.dropFirst().enumerated() {
          // The last victim also owns the players' town, so their streams die with it.
          let isOwner = round == 2
          try lab.pin(LabPlay.maps[0], to: isOwner ? victim : lab.members[0], within: 60)
          #expect(LabClock.wait(upTo: 60) { play.servedPlayers == 20 }, "\(play.report)")
          let guests = play.playerCount(atDoorOf: victim)
          if isOwner { doorAndOwnerLost += guests } else { doorsLost += guests }
          victim.process?.kill()
          let areBack = LabClock.wait(upTo: 60) { play.playerCount(atDoorOf: victim) == 0 && play.servedPlayers == 20 }
          #expect(areBack, "\(victim.name): \(play.servedPlayers) players, \(play.report)")
          try lab.start(victim)
          #expect(lab.waitForOwners(copies: 3, within: 60).missing.isEmpty)
        }
        let connect = try #require(play.connect)
        let cached = try FileManager.default.subpathsOfDirectory(atPath: connect.cacheFolder)
        let kinds = Set(cached.map { $0.drop { $0 != "." } })
        #expect(kinds.isSuperset(of: [".world", ".map"]), "\(cached): \(connect.process.logTail(lines: 10))")
        let areReported = LabClock.wait(upTo: 40, every: 0.5) {
          let clients: ClientsReply? = lab.ask(lab.members[0], .bridge(.clients(about: nil)), within: 5)
          return clients?.connect.contains { $0.resumed > 0 } == true
        }
        #expect(areReported)
        let report = try play.stopPlayers()
        #expect(report.disconnected == 0 && report.entered == 20 && report.playing == 20, "\(report)")
        #expect(doorsLost > 0 && doorAndOwnerLost > 0, "\(doorsLost), \(doorAndOwnerLost)")
      }
    }
  }
}
