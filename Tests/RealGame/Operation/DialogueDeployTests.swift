import Glibc
import MeshLab

/// Deploys that edit the file of NPCs who have taken items and not yet given the reward.
struct DialogueDeployTests {
  private static let path: String = "npc/traders.txt"
  private static let (price, reward): (Int, Int) = (909, 512)

  static let content: SceneContent = SceneContent(files: [
    path: script(0), "npc/scripts_custom.conf": "\nnpc: \(path)\n",
  ])

  let game: Game

  private var mesh: Mesh { game.mesh }

  private static func script(_ edition: Int) -> String {
    [("Steady", 0, 153), ("Edited", edition, 155)].map { name, edition, x in
      """
      prontera,\(x),64,4\tscript\t\(name) Trader\t100,{
        ignoretimeout 1;
        delitem \(price), 1;
        mes "Edition \(edition)";
        .@amount = select("One:Two");
        getitem \(reward), .@amount;
        mes "Here.";
        close;
      }

      """
    }.joined()
  }

  func play() {
    defer { game.meshed.dismissAll() }
    game.test("dialogue-deploy.reload") {
      let (steady, quick, slow) = (try customer(of: "Steady"), try customer(of: "Edited"), try customer(of: "Edited"))
      let loads = steady.client.loads
      try mesh.rathena.tree.replace(DialogueDeployTests.path, with: DialogueDeployTests.script(1))
      _ = try mesh.deploy(["--no-trial", "--no-wait"]).demand("mesh-ctl deploy")
      try mesh.wait(for: "the reload") { hasPrinted("the reload waits for dialogues") }
      try answer(quick)
      try expectReward(quick)
      try mesh.wait(for: "the report about the ended dialogue") {
        mesh.hosts.contains { Files.text($0.nodeLog).contains("Ended a dialogue of \(slow.client.name) with") }
      }
      try expectReward(steady, answers: 2)
      guard steady.client.loads == loads else { throw LabError("the deploy has replaced the map-server") }
      let window = try slow.glance()
      guard window.hasSuffix("-> b6") else { throw LabError("the ended dialogue shows \(window)") }
    }
    game.test("dialogue-deploy.replace") {
      let (steady, quick) = (try customer(of: "Steady"), try customer(of: "Edited"))
      let loads = [steady, quick].map(\.client.loads)
      let (shard, note): (String, String) = (try mesh.shard(of: "prontera"), "the stop waits for scripts")
      let old: pid_t = try mesh.mapServer(of: shard)
      try mesh.rathena.tree.replace(DialogueDeployTests.path, with: DialogueDeployTests.script(2))
      _ = try mesh.deploy(["--replace", "--no-trial", "--no-wait"]).demand("mesh-ctl deploy")
      try mesh.wait(for: "the stop") { hasPrinted(note) }
      let start: Double = LabClock.now
      try game.meshed.newPlayer(.init(place: .prontera)).ask("zeny")
      guard kill(old, 0) == 0, LabClock.now < start + 10 else { throw LabError("a login has waited for the dialogue") }
      try answer(quick)
      try mesh.wait(for: "the players' return") { zip([steady, quick], loads).allSatisfy { $0.client.loads > $1 } }
      try expectReward(quick)
      try expectReward(steady, answers: 2)
    }
  }

  private func customer(of trader: String) throws -> Talker {
    try mesh.settle()
    let character = Stage.Character(place: .init("prontera", 156, 62), items: [DialogueDeployTests.price: 1])
    let talker = Talker(try game.meshed.newPlayer(character), loop: game.loop)
    try talker.begin(at: "\(trader) Trader")
    return talker
  }

  private func hasPrinted(_ note: String) -> Bool {
    mesh.hosts.flatMap(\.consoles).contains { Files.text($0).suffix(2_000).contains(note) }
  }

  private func answer(_ talker: Talker) throws {
    let npc = try talker.client.see("the trader") { $0.unit(named: "Edited Trader") }.id
    talker.client.send(GamePacket(0x00b8, .u32(npc), .u8(2)))
    talker.client.send(GamePacket(0x0146, .u32(npc)))
  }

  private func expectReward(_ talker: Talker, answers: Int = 0) throws {
    let pages = try talker.finish(answers: answers)
    let counts = try [DialogueDeployTests.price, DialogueDeployTests.reward].map {
      try talker.client.insist("count \($0)")
    }
    guard counts == ["0", "2"] else { throw LabError("\(talker.client.name) has \(counts) after \(pages)") }
  }
}
