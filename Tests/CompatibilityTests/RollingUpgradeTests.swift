import Control
import Foundation
import MeshLab
import SeededDraws
import Testing

@Suite(
  "Upgrade from the previous release", .serialized,
  .enabled(if: Release.hasPreviousPrograms, "MESH_RELEASED_PROGRAMS does not name that release's programs"))
struct RollingUpgradeTests {
  private let players: Int = 12
  private let nodePrograms: [String] = ["mesh-node", "mesh-summary", "mesh-logs", "mesh-sql", "mesh-sandbox"]

  @Test("three nodes are upgraded one at a time under players and writes", arguments: [false, true])
  func oneNodeAtATime(bridgeFirst: Bool) async throws {
    try await onOwnThread {
      let bin = try Lab.scratchFolder()
      defer { Lab.removeScratch(bin) }
      let (lab, shards) = try start(in: bin, seed: "one at a time \(bridgeFirst)")
      defer { lab.stop() }
      let play = try #require(lab.play)
      try killBosses(3, expecting: 3, in: lab)
      try play.startPlayers(players, saying: ["@zeny 10"])
      let load = try LabLoad(lab, shards: shards)

      try installCurrentNode(into: bin)
      var doorsClosed = 0
      // The first member is home and the bridge, with which the manual begins.
      for member in bridgeFirst ? lab.members : lab.members.reversed() {
        doorsClosed += play.playerCount(atDoorOf: member)
        try restart(member, in: lab)
        try #require(lab.waitForOwners(copies: 3, within: 120).missing == [])
        #expect(load.wait(for: 10, within: 30) == [], "writes stall after \(member.name)")
        let allPlay = LabClock.wait(upTo: 60, every: 0.2) {
          let reply: PlayersReply? = lab.ask(lab.members[0], PlayersRequest(), within: 5)
          return play.hasAllServers && play.report.entered == players + play.report.disconnected
            && reply?.players.count(where: { $0.state == .playing }) == players
        }
        try #require(allPlay, "after \(member.name): \(play.report) \(play.unready)")
        #expect(play.report.disconnected <= doorsClosed, "only players at a restarted door may be disconnected")
        try expectKills(3, in: lab)
        for command in ["members", "maps", "ring", "players"] {
          try lab.control([command, "--json", "--socket", member.socket])
        }
      }
      let report = try play.stopPlayers()
      #expect(report.playing == players && report.zeny > 0 && report.zenyLost == 0, "\(report)")
      #expect(LabClock.wait(upTo: 20) { (try? play.savedZeny()) ?? 0 >= report.zeny }, "\(report)")
      // The shard of the players also holds their saves.
      let verdict = try load.stop().verify(lab, besides: [LabPlay.maps[0]])
      #expect(verdict.acknowledged > 0 && verdict.isClean, "\(verdict.findings)")
      print("upgrade: \(report), \(verdict.acknowledged) writes")

      let versions = lab.members(seenBy: lab.members[0])?.members.map(\.version)
      #expect(versions == lab.members.map { _ in ProductVersion.text })
      // The count goes on only if the running extension has got the old node's records.
      try killBosses(2, expecting: 5, in: lab)

      try play.startPlayers(players)
      #expect(try play.killMapServer(of: LabPlay.maps[0]) != nil, "no failover on the old world")
      #expect(play.report.disconnected == 0)
    }
  }

  @Test("after a drain, the upgrade of the only home takes no player's map-server or door away")
  func drainedHome() async throws {
    try await onOwnThread {
      let bin = try Lab.scratchFolder()
      defer { Lab.removeScratch(bin) }
      let lab = try start(in: bin, seed: "drained home").lab
      defer { lab.stop() }
      let play = try #require(lab.play)
      let (home, town) = (lab.members[0], LabPlay.maps[0])
      try play.move(town, to: home, within: 60)
      try play.startPlayers(players, saying: ["@zeny 10"])

      // The only home keeps `@bridge`, and the manual says that the drain then ends with this code.
      let drain = try lab.runControl(["drain", "--yes", "--no-input", "--socket", home.socket])
      try #require(drain.errors.contains("M510"), "\(drain.errors)")
      try #require(LabClock.wait(upTo: 60) { play.hasAllServers }, "\(play.unready)")
      #expect(play.playerCount(atDoorOf: home) == 0)
      let owner = try #require(play.serving(town))
      let process = try #require(play.mapServer(of: town, at: owner))
      try installCurrentNode(into: bin)
      try restart(home, in: lab)
      try #require(LabClock.wait(upTo: 60) { play.hasAllServers }, "\(play.unready)")
      #expect(play.serving(town)?.name == owner.name && play.mapServer(of: town, at: owner) == process)
      let report = try play.stopPlayers()
      #expect(report.playing == players && report.disconnected == 0 && report.zenyLost == 0, "\(report)")

      try play.undrain(home)
      #expect(lab.waitForOwners(copies: 3, within: 120).missing == [])
    }
  }

  @Test("a pin outlives the upgrade")
  func pins() async throws {
    try await onOwnThread {
      let bin = try Lab.scratchFolder()
      defer { Lab.removeScratch(bin) }
      let lab = try start(in: bin, seed: "pins").lab
      defer { lab.stop() }
      let (home, town) = (lab.members[0], LabPlay.maps[0])
      try lab.pin(town, to: lab.members[2], within: 60)
      try installCurrentNode(into: bin)
      for member in lab.members { try restart(member, in: lab) }
      let isPinned = LabClock.wait(upTo: 60) {
        (lab.ask(home, PlacementRequest(map: town), within: 5) as PlacementReply?)?.shard.pinned?.name
          == lab.members[2].name
      }
      #expect(isPinned)
    }
  }

  @Test(
    "three home candidates are upgraded one at a time",
    .enabled("needs root on x86-64") { try FixtureScript.canRun() })
  func homeCandidates() async throws {
    try await onOwnThread {
      try FixtureScript.threeHomes.run(
        "upgrade", of: .previous, with: Release.currentPrograms, Release.previousPrograms())
    }
  }

  private func start(in bin: String, seed: String) throws -> (lab: Lab, shards: [MapsReply.Shard]) {
    try install(nodePrograms + ["mesh-ctl", "mesh-standin"], from: Release.previousPrograms(), into: bin)
    var options = Lab.Options.seeded(binaries: bin, seed: seed)
    options.plays = true
    var world = LabWorld.small
    world.voters = 3
    let (lab, _, shards) = try LabRun(nodes: 3, options: options, world: world, say: { _ in }).start()
    return (lab, shards)
  }

  /// The game servers and mesh-ctl stay old, as an operator's rAthena and scripts do.
  private func installCurrentNode(into bin: String) throws {
    try install(nodePrograms, from: Release.currentPrograms, into: bin)
  }

  private func killBosses(_ count: Int, expecting total: UInt64, in lab: Lab) throws {
    let play = try #require(lab.play)
    try play.startPlayers(count, saying: ["@boss"], repeats: false)
    try expectKills(total, in: lab)
    _ = try play.stopPlayers()
  }

  /// The fake map-server records its number of kills as a boss's HP.
  private func expectKills(_ total: UInt64, in lab: Lab) throws {
    var kills: [UInt64] = []
    let isMet = LabClock.wait(upTo: 30, every: 0.2) {
      let states: [MapStateReply] = lab.members.compactMap {
        lab.ask($0, MapStateRequest(map: LabPlay.maps[0]), within: 5)
      }
      kills = states.filter { $0.source == .owner }.flatMap(\.bosses).map(\.hp)
      return kills == [total]
    }
    try #require(isMet, "the map state has \(kills) kills instead of \(total)")
  }

  private func install(_ programs: [String], from source: String, into bin: String) throws {
    for program in programs {
      unlink("\(bin)/\(program)")
      try FileManager.default.createSymbolicLink(
        atPath: "\(bin)/\(program)", withDestinationPath: "\(source)/\(program)")
    }
  }

  private func restart(_ member: Lab.Member, in lab: Lab) throws {
    func build() -> String? { lab.members(seenBy: member)?.members.first { $0.name == member.name }?.build }
    let oldBuild = try #require(build())
    try #require(member.process?.terminate(within: 30) == .exited(0))
    try lab.start(member)
    let agreement = lab.agree(on: 3, among: lab.members, within: 60)
    try #require(agreement.agreed, "\(agreement.missing) \(member.process?.logTail() ?? "")")
    #expect(LabClock.wait(upTo: 20) { build() ?? oldBuild != oldBuild }, "\(member.name) still runs the old program")
  }
}
