import Control
import MeshLab

/// A script on one class 1 host creates zeny: first less than the firewall's default limit, then more.
struct MintScene {
  private static let firstGain: Int = 300_000_000
  private static let secondGain: Int = 400_000_000

  let stage: PlayChecks
  let mesh: Mesh

  func play() throws {
    let town = PlayChecks.Town.prontera
    guard let culprit = mesh.serving(town.rawValue) else { throw LabError("\(town) has no map-server") }
    let player = try stage.newPlayer(in: town)
    let enriched = PlayChecks.startingZeny + MintScene.firstGain
    try stage.npc(player, "mint \(MintScene.firstGain)")
    try stage.expect("zeny", of: player, is: enriched)

    let start = LabClock.now
    try stage.npc(player, "mint \(MintScene.secondGain)")
    try stage.loop.wait(for: "the quarantine of \(culprit.name) alone", every: 0.2) {
      let status: FirewallReply = try mesh.home.ask(FirewallStatusRequest())
      return status.hosts.filter(\.quarantined).map(\.host.name) == [culprit.name] && status.held > 0
    }
    let quarantine = LabClock.now - start
    try stage.loop.wait(for: "\(town) to leave \(culprit.name)", upTo: Mesh.loadingLimit, every: 0.2) {
      mesh.serving(town.rawValue).map { $0 !== culprit } ?? false
    }
    Report.note(
      "\(culprit.name) was quarantined after \(quarantine.shown) s and lost its shard after \((LabClock.now - start).shown) s"
    )
    try stage.loop.wait(for: "the player's re-entry") { player.loads > 1 }
    try stage.expect(player, "zeny", is: enriched)
    try stage.logOut(player)
    try stage.expect("zeny", of: player, is: enriched)

    try restore(player, toBefore: culprit)
    try stage.expect("online, zeny", of: player, is: "0 \(PlayChecks.startingZeny)")
    try stage.expect(20, of: PlayChecks.Item.potion, heldBy: player)
    try player.logIn()
    try stage.expect(player, "zeny", is: PlayChecks.startingZeny)
  }

  /// Uses the operator's commands.
  private func restore(_ player: GameClient, toBefore host: Host) throws {
    let touched: TouchedReply = try mesh.home.control(json: ["char", "touched", host.name, "--since", "1h"])
    guard let version = touched.characters.first(where: { $0.character == player.character })?.restoreVersion else {
      throw LabError("`char touched` names no version of \(player.name) to restore")
    }
    let command = ["char", "restore", player.name, "\(version)"]
    let plan: FirewallChangeReply = try mesh.home.control(json: command + ["--dry-run"])
    let result: FirewallChangeReply = try mesh.home.control(
      json: command + ["--confirm", plan.plan, "--reason", "minted zeny"])
    guard result.done else { throw LabError("`char restore` did not finish: \(result.summary)") }
  }
}
