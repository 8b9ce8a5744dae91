import Control
import MeshLab

/// All hosts of the previous release get the upgrade command at the same moment, while players earn.
enum JointUpgrade {
  static var plan: GamePlan {
    GamePlan(shards: ShardLayout.towns, contents: [Earners.content], startsReleased: true, hasSingle: false)
  }

  static func play(_ game: Game, withFailover: Bool) throws {
    let (mesh, homes): (Mesh, ThreeHomes) = (game.mesh, try ThreeHomes(game))
    let symptoms: [KnownLine] = KnownLine.lostLinks + [.finalStateUnsent]
    if withFailover { try homes.enable() }
    let earners = try Earners(game.meshed, places: (0..<3).flatMap { _ in [.prontera, .geffen, .payon] })
    try earners.earn()
    let outputs: [String] = try Host.upgrade(mesh.hosts, to: game.options.release)
    if withFailover { try homes.awaitWhole() } else { try mesh.settle() }
    var problems: [String] = game.meshed.players.filter { !$0.isConnected }.map { "\($0.name) is disconnected" }
    if outputs.count(where: { $0.contains(" is drain") }) < 2 { problems.append("the hosts took no turns") }
    let members: [MemberReport] = (try mesh.home.ask(MembersRequest()) as MembersReply).members
    problems += members.filter { $0.version != ProductVersion.text }.map { "\($0.host.shown) has the old release" }
    problems += (try mesh.home.ask(RingRequest()) as RingReply).hosts.filter(\.draining).map {
      "\($0.host.shown) is still drained"
    }
    try earners.earn()
    game.record(withFailover ? "failover" : "single", problems: problems + (try earners.audit()), tolerating: symptoms)
  }
}
