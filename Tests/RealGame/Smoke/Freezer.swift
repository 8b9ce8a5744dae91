import Control
import MeshLab

/// Stops all processes of some hosts for a while, and checks the mesh's response.
///
/// `Mesh.wait` is of no use meanwhile, because it asks every host.
struct Freezer {
  /// In seconds. Both are well beyond a lease, and below the 10 s after which a silent map-server is killed.
  private static let (shortStall, longStall): (Double, Double) = (4, 5)

  let game: Game
  private var mesh: Mesh { game.mesh }

  /// The host stays frozen at least until another one serves the shard.
  func freezeOwner(of shard: String) throws {
    guard let owner = mesh.serving(shard), owner !== mesh.home else { throw LabError("no other host serves \(shard)") }
    try freeze([owner], atLeast: Freezer.longStall) {
      try game.loop.wait(for: "a successor for \(shard)", upTo: 120, every: 0.2) {
        mesh.serving(shard).map { $0 !== owner } ?? false
      }
    }
  }

  /// Home finds its leases expired when it wakes, and goes on with the same bridge and map-servers.
  func freezeHome(keeping shards: [String]) throws {
    let (known, servers) = (try lastStop(), try shards.map(mesh.mapServer))
    try freeze([mesh.home], atLeast: Freezer.shortStall) {}
    try game.loop.run(for: Freezer.longStall)
    guard try lastStop() == known else { throw LabError("the bridge has stopped serving") }
    guard try shards.map(mesh.mapServer) == servers else { throw LabError("a shard has another map-server") }
  }

  /// The bridge gets no leases, while its char-server goes on answering. The bridge waits, and keeps its state.
  func freezeAllButHome() throws {
    let known = try lastStop()
    try freeze(mesh.hosts.filter { $0 !== mesh.home }, atLeast: Freezer.shortStall) {}
    try game.loop.run(for: Freezer.longStall)
    guard try lastStop() == known else { throw LabError("the bridge has stopped serving") }
  }

  private func freeze(_ hosts: [Host], atLeast seconds: Double, meanwhile: () throws -> Void) throws {
    let resumptions = hosts.map { $0.machine.freeze() }
    defer { for resume in resumptions { resume() } }
    let end = LabClock.now + seconds
    try meanwhile()
    try game.loop.run(for: end - LabClock.now)
  }

  /// The number of the event with which home has last reported that the bridge has stopped serving, or 0.
  private func lastStop() throws -> UInt64 {
    let reply: EventsReply = try mesh.home.ask(EventsRequest(limit: EventsRequest.limitMaximum))
    let stop = reply.events.last { $0.origin == nil && $0.name.rawValue == "bridge.standby" }
    return stop?.sequence ?? 0
  }
}
