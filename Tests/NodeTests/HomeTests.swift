import Control
import Foundation
import MeshLab
import SeededDraws
import TestTier
import Testing

extension NodeTests {
  @Suite("Home's outages, and what status tells of players", .serialized)
  struct HomeTests {
    private let players: Int = 9

    private func start(voters: Int) throws -> (lab: Lab, play: LabPlay) {
      var options = Lab.Options.seeded(binaries: try binaries())
      (options.plays, options.trustClass) = (true, 0)
      var world = LabWorld.small
      world.voters = voters
      let lab = try LabRun(nodes: 3, options: options, world: world, say: { _ in }).start().lab
      return (lab, try #require(lab.play))
    }

    /// Starts the players on a shard of the second host.
    private func fill(_ lab: Lab, _ play: LabPlay) throws {
      try play.move(LabPlay.maps[0], to: lab.members[1], within: 60)
      try #require(LabClock.wait(upTo: 30) { play.hasAllServers }, "\(play.unready)")
      try play.startPlayers(players)
    }

    @discardableResult
    private func expectStatus(
      of member: Lab.Member, in lab: Lab, within seconds: Double = 20, location: SourceLocation = #_sourceLocation,
      _ isMet: (StatusReply) -> Bool
    ) throws -> StatusReply {
      var last: StatusReply?
      let wasMet = LabClock.wait(upTo: seconds, every: 0.2) {
        last = lab.status(of: member)
        return last.map(isMet) ?? false
      }
      let screen = last.map { StatusScreen.text($0, for: Terminal(isTerminal: false)) } ?? "no answer"
      #expect(wasMet, "\(screen)", sourceLocation: location)
      return try #require(last)
    }

    @Test("three class 0 hosts become voters by default, and players at other doors play on without home")
    func threeVoters() async throws {
      try await onOwnThread {
        let (lab, play) = try start(voters: 0)
        defer { lab.stop() }
        let voters: VotersReply? = lab.ask(lab.members[0], VotersRequest(), within: 5)
        #expect(voters?.voters.count == 3)
        try fill(lab, play)
        for member in lab.members {
          try expectStatus(of: member, in: lab) {
            $0.play?.online == players && $0.play?.waiting == 0 && $0.play?.doors.count == 3
              && $0.play?.shardsWithStandby == $0.shards?.shards && !$0.has(.singleVoter) && !$0.has(.playersStalled)
          }
        }
        let others = players - play.playerCount(atDoorOf: lab.members[0])
        try #require(others > 0)
        lab.members[0].process?.kill()
        // The counts are the bridge's until its last report ends, and then come from the other door.
        let status = try expectStatus(of: lab.members[1], in: lab) {
          $0.hosts.dead == 1 && $0.play?.doors.count == 2 && $0.play?.online == others && $0.play?.waiting == 0
        }
        #expect(status.play?.frozen == 0 && !status.has(.playersStalled))
      }
    }

    @Test("a single voter is warned of; without it players freeze, and continue on the same map-server when it returns")
    func singleVoter() async throws {
      try await onOwnThread {
        let (lab, play) = try start(voters: 1)
        defer { lab.stop() }
        let (home, owner) = (lab.members[0], lab.members[1])
        try expectStatus(of: home, in: lab) { status in
          status.warnings.contains { $0.code == ErrorCode.singleVoter.rawValue && $0.command.contains("set n1 n") }
        }
        try fill(lab, play)
        let others = players - play.playerCount(atDoorOf: home)
        let process = try #require(play.mapServer(of: LabPlay.maps[0], at: owner))
        home.process?.kill()
        try expectStatus(of: owner, in: lab) { $0.play?.frozen == others && $0.has(.playersStalled) }
        // Longer than an owner waits before it releases a held shard.
        LabClock.pause(5)
        try lab.start(home)
        try expectStatus(of: owner, in: lab) { $0.play?.frozen == 0 && $0.play?.waiting == 0 && $0.hosts.alive == 3 }
        #expect(play.mapServer(of: LabPlay.maps[0], at: owner) == process)
      }
    }

    @Test("status warns of a host that cannot activate the world, and of a tree that has changed")
    func worldWarnings() async throws {
      try await onOwnThread {
        let (lab, play) = try start(voters: 1)
        defer { lab.stop() }
        let home = lab.members[0]
        let before = try #require(lab.status(of: home))
        #expect(!before.has(.worldMissing) && !before.has(.treeDrifted))

        try "changed\n".write(toFile: play.root + "/db/added.yml", atomically: false, encoding: .utf8)
        let newcomer = try lab.admit()
        try lab.start(newcomer)
        try expectStatus(of: newcomer, in: lab) { $0.has(.worldMissing, saying: "db/added.yml") }
        // The voter waits half a minute for the newcomer, and trees are read once a minute.
        guard tier(quick: false, full: true) else { return }
        try expectStatus(of: home, in: lab, within: 90) {
          $0.has(.worldMissing, saying: newcomer.name) && $0.has(.treeDrifted, saying: "db/added.yml")
            && $0.has(.treeDrifted, saying: lab.members[1].name)
        }
      }
    }
  }
}

extension StatusReply {
  fileprivate func has(_ code: ErrorCode, saying words: String? = nil) -> Bool {
    warnings.contains { warning in warning.code == code.rawValue && words.map { warning.sentence.contains($0) } ?? true
    }
  }
}
