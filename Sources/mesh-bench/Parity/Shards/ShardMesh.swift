import Control
import Glibc
import MeshLab
import WorldData

/// Three hosts that serve several shards. Home is the bridge and the door; the others are of class 1 and have their own
/// map databases.
final class ShardMesh {
  let lab: Lab
  let rathena: LabRathena
  /// Measured lengths of the packets that the build sends to clients.
  let packets: [UInt16: Int16]
  private let play: LabPlay
  private let world: World
  private let loop: GameLoop
  private let hasStandbys: Bool

  init(_ lab: Lab, layout: ShardLayout, isLight: Bool, loop: GameLoop) throws {
    BenchNote.say("starting a mesh in \(lab.folder) ...")
    guard let play = lab.play, let rathena = play.rathena else { throw LabError("the lab has no rAthena") }
    (self.lab, self.play, self.rathena, self.loop, hasStandbys) = (lab, play, rathena, loop, lab.options.keepsStandbys)
    try lab.admit(count: 2)
    for host in lab.members.dropFirst() { host.settings = [try rathena.separateDatabase(for: host.name)] }
    for member in lab.members { try lab.start(member) }
    let agreement = lab.agree(on: 3, among: lab.members, within: 60)
    guard agreement.agreed else { throw LabError("the hosts do not agree: \(agreement.missing)") }
    try rathena.append(layout.rules(isLight: isLight), to: "parity-shards.txt")
    try lab.publish(LabWorld(.rathena(rathena.root), shards: rathena.root + "/parity-shards.txt"))
    world = try lab.publishedWorld()
    guard let profile = world.tree?.profile else { throw LabError("the world has no build profile") }
    packets = profile.toClient
    for (shard, host) in layout.pins { try lab.pin(shard, to: lab.members[host], within: 60) }
    try wait(for: "the pinned shards") { layout.pins.allSatisfy { play.serving($0.shard) === lab.members[$0.host] } }
    try settle()
  }

  var shardCount: Int { world.shards.count }

  func shard(of map: String) -> String? {
    world.shards.first { $0.maps.contains { world.maps[$0].name.text == map } }?.name.text
  }

  /// Waits until every shard has a map-server, and a standby if the hosts keep any.
  func settle() throws {
    try wait(for: "all map-servers") { [self] in
      world.shards.map(\.name.text).allSatisfy { play.serving($0) != nil && (!hasStandbys || play.standby($0) != nil) }
    }
  }

  func killMapServer(of shard: String) throws {
    try settle()
    guard let process = play.serving(shard).flatMap({ play.mapServer(of: shard, at: $0) }) else {
      throw LabError("\(shard) has no map-server")
    }
    kill(process, SIGKILL)
  }

  /// Moves the shard to the host of its standby.
  func move(_ shard: String) throws {
    try settle()
    guard let next = play.standby(shard) else { throw LabError("\(shard) has no standby") }
    try loop.serve { [lab] in try lab.pin(shard, to: next, within: 60) }
    try wait(for: "the move of \(shard)") { [play] in play.serving(shard) === next }
  }

  /// Starts to drain a volunteer that has players at its door.
  func drainDoor() throws -> Lab.Member {
    guard let door = lab.members.dropFirst().first(where: { play.playerCount(atDoorOf: $0) > 0 }) else {
      throw LabError("nobody plays through a volunteer's door")
    }
    try lab.drain(door, waits: false)
    return door
  }

  /// Ends the drain, which must have emptied the door.
  func reopen(_ door: Lab.Member) throws {
    let players = play.playerCount(atDoorOf: door)
    try lab.undrain(door)
    guard players == 0 else { throw LabError("\(players) players are still at the drained door") }
  }

  /// What `mesh-ctl bridge calls` lists.
  func misses() throws -> [CallsReply.Miss] {
    guard let reply: CallsReply = lab.ask(lab.members[0], .bridge(.calls), within: 5) else {
      throw LabError("the bridge does not answer")
    }
    return reply.misses
  }

  /// Moves the shards of the operator's host to a volunteer.
  func vacateHome() throws {
    for shard in world.shards.map(\.name.text) where play.serving(shard) === lab.members[0] {
      try loop.serve { [lab] in try lab.pin(shard, to: lab.members[1], within: 60) }
      try wait(for: "the move of \(shard)") { [play, lab] in play.serving(shard) === lab.members[1] }
    }
  }

  /// Stops the shard's map-server and its standby while `body` runs.
  func whileFrozen<Value>(_ shard: String, _ body: () throws -> Value) throws -> Value {
    try settle()
    let processes = lab.members.compactMap { play.mapServer(of: shard, at: $0) }
    for process in processes { kill(process, SIGSTOP) }
    defer { for process in processes { kill(process, SIGCONT) } }
    return try body()
  }

  private func wait(for what: String, until isDone: () -> Bool) throws {
    try loop.wait(for: "\(what) (\(play.unready))", upTo: ParityMesh.loadingLimit, every: 0.3, until: isDone)
  }
}
