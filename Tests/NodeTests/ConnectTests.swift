import Control
import Foundation
import MeshLab
import SeededDraws
import Testing

extension NodeTests {
  @Suite("mesh-connect", .serialized)
  struct ConnectTests {
    /// Doors are chosen by a hash of random host IDs. With 30 players, one of three doors stays empty in 1 of 60,000 runs.
    private let players: Int = 30

    @Test("each host but home dies in turn, doors and owners alike: nobody behind mesh-connect is disconnected")
    func hostsDie() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        options.plays = true
        let (lab, _, _) = try LabRun(nodes: 4, options: options, say: { _ in }).start()
        defer { lab.stop() }
        let play = try #require(lab.play)
        try play.useMeshConnect()
        // A login avoids the door of the town's owner. With the town at home, every victim's door gets players.
        let town = LabPlay.maps[0]
        try play.move(town, to: lab.members[0], within: 60)
        try play.startPlayers(players, saying: ["@zeny 10"])
        for victim in lab.members.dropFirst() {
          // The last victim also owns the players' town, so their streams die with it.
          if victim === lab.members.last { try play.move(town, to: victim, within: 60) }
          #expect(LabClock.wait(upTo: 60) { play.servedPlayers == players }, "\(play.report)")
          #expect(play.playerCount(atDoorOf: victim) > 0, "the door of \(victim.name) has no players")
          victim.process?.kill()
          let areBack = LabClock.wait(upTo: 60) {
            play.playerCount(atDoorOf: victim) == 0 && play.servedPlayers == players
          }
          #expect(areBack, "\(victim.name): \(play.servedPlayers) players, \(play.report)")
          try lab.start(victim)
          #expect(lab.waitForOwners(copies: 3, within: 60).missing.isEmpty)
        }
        let connect = try #require(play.connect)
        let cached = try FileManager.default.subpathsOfDirectory(atPath: connect.cacheFolder)
        let kinds = Set(cached.map { $0.drop { $0 != "." } })
        #expect(kinds.isSuperset(of: [".world", ".map"]), "\(cached): \(connect.process.logTail(lines: 10))")
        let areReported = LabClock.wait(upTo: 40, every: 0.5) {
          let clients: ClientsReply? = lab.ask(lab.members[0], ClientsRequest(name: nil), within: 5)
          return clients?.connect.contains { $0.resumed > 0 } == true
        }
        #expect(areReported)
        let report = try play.stopPlayers()
        #expect(report.disconnected == 0 && report.entered == players && report.playing == players, "\(report)")
      }
    }
  }
}
