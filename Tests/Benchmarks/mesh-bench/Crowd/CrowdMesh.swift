import Glibc
import MeshLab
import SeededDraws

/// A mesh of fake servers with room for a crowd. The first node is the bridge.
struct CrowdMesh {
  let lab: Lab
  private let play: LabPlay
  private let players: Int

  /// - Parameters:
  ///   - copies: of each shard, including the owner's.
  ///   - owners: the node that serves each town, by index.
  init(binaries: String, nodes: Int, copies: Int, owners: [Int], players: Int) throws {
    var options = Lab.Options.seeded(binaries: binaries)
    options.plays = true
    options.keepsStandbys = copies > 1
    let lab = try Lab(options)
    guard let play = lab.play else { throw LabError("the lab has no players") }
    (self.lab, self.play, self.players) = (lab, play, players)
    try lab.admit(count: nodes - 1)
    for member in lab.members {
      // Probes of the door take places too.
      member.settings = ["network.max_connections=\(players + 100)"]
      try lab.start(member)
    }
    let agreement = lab.agree(on: nodes, among: lab.members, within: 60)
    guard agreement.agreed else { throw LabError("no common view: \(agreement.missing)") }
    try lab.publish(LabWorld(.rathena(play.root), shards: "per-map", copies: copies))
    let missing = lab.waitForOwners(copies: copies, within: 120).missing
    guard missing.isEmpty else { throw LabError("not everything is owned: \(missing)") }
    let towns = zip(LabPlay.maps, owners.map { lab.members[$0] })
    for (town, owner) in towns { try lab.pin(town, to: owner, within: 60) }
    guard LabClock.wait(upTo: 120, every: 0.5, for: { towns.allSatisfy { play.serving($0) === $1 } }) else {
      throw LabError("the towns do not come to their hosts: \(play.unready)")
    }
    try play.addCharacters(Crowd.characters(count: players))
  }

  var nodes: [pid_t] { lab.members.compactMap(\.process?.identifier) }

  var charDoorPort: UInt16 { play.charDoorPort }

  func logIn() throws -> Crowd { try Crowd(count: players, charServerPort: charDoorPort) }
}
