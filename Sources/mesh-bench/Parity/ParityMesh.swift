import Control
import Glibc
import MeshLab
import RathenaTree
import WorldData

/// Three hosts with a map database each, and the ways to disturb them.
///
/// Home is the bridge, the only voter and, except for `Disturbance.ofDoors`, the only door. Each disturbance hits one of
/// the other two hosts, which are of class 1; any host may take over.
final class ParityMesh {
  /// Seconds for map-servers to load on a busy machine.
  static let loadingLimit: Double = 600

  let lab: Lab
  let play: LabPlay
  let rathena: LabRathena
  /// Measured lengths of the packets that the build sends to clients.
  let packets: [UInt16: Int16]
  /// The name of the only shard.
  private let shard: String
  private let loop: GameLoop
  /// Placement distrusts a host for a while after its return.
  private var lastKilled: Lab.Member?

  init(_ options: Lab.Options, loop: GameLoop) throws {
    lab = try Lab(options)
    BenchNote.say("starting a mesh in \(lab.folder) ...")
    guard let play = lab.play, let rathena = play.rathena else { throw LabError("the lab has no rAthena") }
    (self.play, self.rathena, self.loop) = (play, rathena, loop)
    try lab.admit(count: 2)
    for host in lab.members.dropFirst() { host.settings = [try rathena.separateDatabase(for: host.name)] }
    // By default, hosts of class 1 see only aliases of players' addresses.
    for member in lab.members { member.settings.append("map_settings.address_trust_class=1") }
    if let cache = BuildProbe.userCacheFolder { try lab.shareBuildProfile(of: rathena.root, cacheFolder: cache) }
    for member in lab.members { try lab.start(member) }
    let agreement = lab.agree(on: 3, among: lab.members, within: 60)
    guard agreement.agreed else { throw LabError("the hosts do not agree: \(agreement.missing)") }
    try lab.publish(LabWorld(.rathena(rathena.root), shards: "auto 1"))
    let world = try lab.publishedWorld()
    guard let profile = world.tree?.profile else { throw LabError("the world has no build profile") }
    shard = world.shards[0].name.text
    packets = profile.toClient
  }

  private var home: Lab.Member { lab.members[0] }

  /// The host that serves the shard, and its map-server.
  func owner() throws -> (host: Lab.Member, process: pid_t) {
    guard let host = play.serving(shard), let process = play.mapServer(of: shard, at: host) else {
      throw LabError("the shard has no map-server")
    }
    return (host, process)
  }

  /// Restarts killed hosts. Waits until the shard is away from home and has all its copies and a standby.
  func settle() throws {
    // A node dies with the thread that started it.
    for member in lab.members where !member.isRunning {
      try lab.start(member)
      lastKilled = member
    }
    try loop.serve { [self] in
      try awaitCopies()
      if lab.shards().first?.owner?.name == home.name {
        try move(to: lab.members[lastKilled === lab.members[1] ? 2 : 1])
      }
      try wait(for: "a map-server and a standby") {
        play.serving(shard) != nil && play.standby(shard) != nil
      }
    }
  }

  /// Returns the action that causes the disturbance, so that all look-ups are done before the scenes' last moment.
  func plan(_ disturbance: Disturbance, editedScript: String = "") throws -> () throws -> Void {
    switch disturbance {
    case .kill, .killHost: return try planBlocking(disturbance)
    case .move:
      let move = try planBlocking(disturbance)
      return { [loop] in try loop.serve(during: move) }
    case .newWorld: return { try self.publish(editedScript) }
    case .restart: return restart
    case .drainDoor, .stopDoor, .drainOwner, .killDrained:
      let door = lab.members[2]
      let ownsShard = disturbance == .drainOwner || disturbance == .killDrained
      try gatherPlayers(at: door, withShardOn: ownsShard ? door : lab.members[1])
      let process = try owner().process
      return { [self] in try loop.serve { try self.close(door, by: disturbance, mapServer: process) } }
    }
  }

  /// The same for a brief disturbance, as an action that serves no clients and so may run on another thread.
  func planBlocking(_ disturbance: Disturbance) throws -> () throws -> Void {
    precondition(Disturbance.brief.contains(disturbance))
    let (host, process) = try owner()
    if disturbance == .kill { return { kill(process, SIGKILL) } }
    if disturbance == .killHost { return { host.process?.kill() } }
    guard let next = play.standby(shard) else { throw LabError("the shard has no standby") }
    return { try self.move(to: next) }
  }

  /// The lines of all hosts' logs that contain `marker`.
  func logLines(containing marker: String) -> [Substring] {
    lab.members.flatMap { (readText($0.logPath) ?? "").split(separator: "\n") }.filter { $0.contains(marker) }.sorted()
  }

  /// Empties the other doors.
  private func gatherPlayers(at door: Lab.Member, withShardOn owner: Lab.Member) throws {
    try loop.serve { [self] in
      // A player may pass through one of these on the way.
      let others = lab.members.filter { $0 !== door }
      for host in others { try lab.drain(host, waits: false) }
      try wait(for: "all players at \(door.name)") { others.allSatisfy { play.playerCount(atDoorOf: $0) == 0 } }
      for host in others { try lab.undrain(host) }
      try awaitCopies()
      try move(to: owner)
    }
    try settle()
  }

  private func close(_ door: Lab.Member, by disturbance: Disturbance, mapServer: pid_t) throws {
    switch disturbance {
    case .stopDoor:
      guard door.process?.terminate(within: 90) == .exited(0) else {
        throw LabError("\(door.name) did not stop cleanly")
      }
      return
    case .killDrained:
      // The frozen map-server can neither hand over its players nor stop in good order.
      kill(mapServer, SIGSTOP)
      try lab.drain(door, waits: false)
      // Doors make their offers once a second.
      usleep(2_000_000)
      kill(mapServer, SIGKILL)
    default: break
    }
    try lab.drain(door, waits: true)
    guard play.playerCount(atDoorOf: door) == 0 else { throw LabError("the drain has left players at the door") }
    try lab.undrain(door)
  }

  private func awaitCopies() throws {
    let missing = lab.waitForOwners(copies: 3, within: 180).missing
    guard missing.isEmpty else { throw LabError("the mesh is incomplete: \(missing)") }
  }

  /// Without the pin afterwards, the shard does not move back after a later failover.
  private func move(to host: Lab.Member) throws {
    try lab.pin(shard, to: host, within: 60)
    try wait(for: "the move to \(host.name)") { play.serving(shard) === host }
    try lab.control(["unpin", shard, "--no-input", "--socket", home.socket])
  }

  private func publish(_ script: String) throws {
    try rathena.replaceAddedScript(with: script)
    try loop.serve { [lab, rathena] in try lab.publishNextWorld(rathena: rathena.root) }
  }

  private func restart() throws {
    guard try loop.serve(during: { [lab] in lab.stopAll(within: 90) }) else {
      throw LabError("not every node stopped cleanly")
    }
    for member in lab.members { try lab.start(member) }
    try loop.serve { [self] in
      try wait(for: "a map-server after the restart") { play.serving(shard) != nil }
    }
  }

  private func wait(for what: String, until isDone: () -> Bool) throws {
    let isOver = LabClock.wait(upTo: ParityMesh.loadingLimit, every: 0.3) { BenchInterrupt.came || isDone() }
    guard isOver, !BenchInterrupt.came else { throw LabError("gave up waiting for \(what)") }
  }
}
