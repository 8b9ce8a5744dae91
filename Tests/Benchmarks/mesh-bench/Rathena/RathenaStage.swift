import Control
import Glibc
import MeshLab

/// The mesh, the town, and who takes what away from it.
struct RathenaStage {
  /// Their map-server saves every 5 seconds: this is long enough for a save by the next one.
  private static let afterplay = 7.0
  private static let outage = 60.0
  private static let patience = 90.0
  /// Ten map-servers that load at once.
  private static let startLimit = 300.0

  private let lab: Lab
  private let play: LabPlay
  private let rathena: LabRathena
  private let players: Int
  private let town = LabPlay.maps[0]

  init(_ lab: Lab, players: Int) throws {
    guard let play = lab.play, let rathena = play.rathena else { throw LabError("the lab has no rAthena") }
    (self.lab, self.play, self.rathena, self.players) = (lab, play, rathena, players)
    try rathena.giveQuest()
  }

  func play(_ scene: RathenaScene) throws -> RathenaOutcome {
    let owner = try settle()
    let before = try rathena.saved()
    // Weighs little, so that it can be picked up all day.
    let wins = ["@zeny 10", "@item 909 1"]
    let ways = [
      "@cross \(LabPlay.maps[1]) 119 40", "@zeny 10", "@setquest 1001", "@cross \(town) 156 191", "@item 909 1",
      "@erasequest 1001",
    ]
    try play.startPlayers(
      players, saying: scene.crosses ? ways : wins, interval: max(scene.crosses ? 500 : 100, 2 * players),
      within: RathenaStage.patience)
    LabClock.pause(RathenaStage.afterplay)
    let told = play.reentries.count
    let seconds = try takeAway(scene, owner)
    // Not those of a later way back to the host to which the town is pinned.
    let reentries = play.reentries.dropFirst(told)
    LabClock.pause(RathenaStage.afterplay)
    let seen = try play.stopPlayers()
    // Who has just fought or been hit leaves 10 seconds later.
    var after = try rathena.saved()
    _ = LabClock.wait(upTo: 30, every: 0.5) {
      after = (try? rathena.saved()) ?? after
      return after.online == 0 && after.zeny >= seen.zeny
    }
    try mend(scene.closesDoor ? door(beside: owner) : owner, scene)
    return RathenaOutcome(
      scene: scene, returnSeconds: seconds, limboSeconds: reentries.max(), seen: seen, before: before, after: after)
  }

  /// The town at a host that may go away, which is not home, to stay there, with another map-server loaded elsewhere.
  /// Returns the host.
  private func settle() throws -> Lab.Member {
    let away = lab.members.dropFirst()
    guard LabClock.wait(upTo: RathenaStage.startLimit, every: 0.5, for: { play.hasAllServers }) else {
      throw LabError("not every shard has a map-server and a standby: \(play.unready)")
    }
    let wanted = play.serving(town).flatMap { owner in away.first { $0 === owner } } ?? lab.members[1]
    try lab.pin(town, to: wanted, within: RathenaStage.patience)
    let isReady = LabClock.wait(upTo: RathenaStage.startLimit, every: 0.5) {
      play.serving(town) === wanted && play.hasAllServers
    }
    guard isReady else { throw LabError("\(town) does not come to \(wanted.name): \(play.unready)") }
    // A host loads one map-server after the other, so the previous scene may have left more to load.
    var quietSince = LabClock.now
    let isQuiet = LabClock.wait(upTo: RathenaStage.startLimit, every: 0.5) {
      if isLoading { quietSince = LabClock.now }
      return LabClock.now - quietSince > 2
    }
    guard isQuiet else { throw LabError("map-servers keep loading") }
    return wanted
  }

  /// Some map-server runs that the bridge does not know yet.
  private var isLoading: Bool {
    let status: BridgeReply? = play.bridge.flatMap { lab.ask($0, BridgeStatusRequest(), within: 5) }
    let running = lab.members.flatMap { LabProcess.running(with: $0.folder + "/data/map-servers/") }
    return running.count > status?.servers.count ?? 0
  }

  private func takeAway(_ scene: RathenaScene, _ owner: Lab.Member) throws -> Double? {
    switch scene {
    case .kill: return try play.killMapServer(of: town, within: RathenaStage.patience)
    case .stop:
      let server = try mapServer(owner)
      return play.waitForReturn(within: RathenaStage.patience) { kill(server, SIGTERM) }
    case .freeze:
      let server = try mapServer(owner)
      defer { kill(server, SIGCONT) }
      return play.waitForReturn(within: RathenaStage.patience) { kill(server, SIGSTOP) }
    case .killHost: return play.killHost(owner, within: RathenaStage.patience)
    case .stopHost:
      return play.waitForReturn(within: RathenaStage.patience) {
        if let node = owner.process { kill(node.identifier, SIGTERM) }
      }
    case .freezeHost:
      let server = try mapServer(owner)
      defer {
        owner.process?.thaw()
        kill(server, SIGCONT)
      }
      return play.waitForReturn(within: RathenaStage.patience) {
        owner.process?.freeze()
        kill(server, SIGSTOP)
      }
    case .drain:
      return play.waitForReturn(within: RathenaStage.patience) {
        _ = try? lab.runControl(["drain", "--detach", "--yes", "--no-input", "--socket", owner.socket])
      }
    case .stopDoor, .drainDoor:
      return try play.closeDoor(of: door(beside: owner), drains: scene == .drainDoor, within: RathenaStage.patience)
    case .outage:
      play.killCharServer()
      let start = LabClock.now
      LabClock.pause(RathenaStage.outage / 3)
      let seconds = try play.killMapServer(of: town, within: RathenaStage.patience)
      LabClock.pause(max(0, start + RathenaStage.outage - LabClock.now))
      try play.startCharServer()
      return seconds
    case .crossingOutage:
      play.killCharServer()
      LabClock.pause(RathenaStage.outage / 3)
      try play.startCharServer()
      return nil
    case .crossing:
      LabClock.pause(RathenaStage.afterplay)
      return nil
    }
  }

  /// The host that is neither home nor the town's owner.
  private func door(beside owner: Lab.Member) -> Lab.Member { lab.members[owner === lab.members[1] ? 2 : 1] }

  private func mapServer(_ owner: Lab.Member) throws -> Int32 {
    guard let found = play.mapServer(of: town, at: owner) else { throw LabError("\(owner.name) has no map-server") }
    return found
  }

  /// All hosts are there again, and may own.
  private func mend(_ owner: Lab.Member, _ scene: RathenaScene) throws {
    if scene == .drain {
      try lab.control(["undrain", "--socket", owner.socket])
    } else if !owner.isRunning {
      try lab.start(owner)
      if scene == .drainDoor { try play.undrain(owner) }
    } else if scene == .stopHost {
      guard owner.process?.waitForEnding(within: 60) == .exited(0) else {
        throw LabError("\(owner.name) has not ended by itself")
      }
      try lab.start(owner)
    }
    let whole = lab.waitForOwners(copies: lab.members.count, within: RathenaStage.patience)
    guard whole.missing.isEmpty else { throw LabError("not whole again: \(whole.missing)") }
  }
}
