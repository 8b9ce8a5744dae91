import Control
import MeshLab

/// A shard with open dialogues moves from a volunteer to home, which cannot know whether their records are true.
struct VolunteerDialogueTests {
  private static let path: String = "npc/volunteer_traders.txt"
  private static let (price, reward, amount): (Int, Int, Int) = (909, 515, 30)

  static let content: SceneContent = SceneContent(files: [
    path: script, "npc/scripts_custom.conf": "\nnpc: \(path)\n",
  ])

  private static var script: String {
    [("Plain Trader", 158, ""), ("Staff Trader", 160, #"atcommand "@heal";"#)].map { name, x, command in
      """
      prontera,\(x),64,4\tscript\t\(name)\t100,{
        ignoretimeout 1;
        delitem \(price), 1;
        mes "One moment.";
        next;
        \(command)
        getitem \(reward), \(amount);
        mes "Here.";
        close;
      }

      """
    }.joined()
  }

  let game: Game

  private var mesh: Mesh { game.mesh }

  func play() {
    defer { game.meshed.dismissAll() }
    game.test("dialogue-volunteer") {
      try Disturber(mesh).settle()
      let shard = try mesh.shard(of: "prontera")
      guard let volunteer = mesh.serving(shard) else { throw LabError("\(shard) has no map-server") }
      let (plain, staff) = (try customer(of: "Plain Trader"), try customer(of: "Staff Trader"))
      let loads = [plain, staff].map(\.client.loads)
      try mesh.move(shard, to: mesh.home)
      try mesh.wait(for: "the players' return") { zip([plain, staff], loads).allSatisfy { $0.client.loads > $1 } }

      let before = try mesh.items(createdBy: volunteer)
      let pages = try plain.finish(answers: 2)
      let count = try game.meshed.number(plain.client, "count \(VolunteerDialogueTests.reward)")
      guard count == VolunteerDialogueTests.amount else { throw LabError("\(count) rewards after \(pages)") }
      try game.loop.wait(for: "the reward in the ledger of \(volunteer.name)", every: 0.5) {
        try mesh.items(createdBy: volunteer) == before + Int64(count)
      }

      let window = try staff.glance()
      guard window.hasSuffix("-> nothing") else { throw LabError("a script with an @ command shows \(window)") }
      try game.loop.wait(for: "the report about that script", every: 0.5) {
        Files.text(mesh.home.nodeLog).contains("needs class 0 rights for atcommand")
      }
    }
  }

  private func customer(of trader: String) throws -> Talker {
    let character = Stage.Character(place: .init("prontera", 156, 62), items: [VolunteerDialogueTests.price: 1])
    let talker = Talker(try game.meshed.newPlayer(character), loop: game.loop)
    try talker.begin(at: trader)
    return talker
  }
}

extension Mesh {
  /// According to the firewall.
  func items(createdBy host: Host) throws -> Int64 {
    let status: FirewallReply = try home.ask(FirewallStatusRequest())
    let line = status.hosts.first { $0.host.name == host.name }?.ledger.first { $0.asset == "items" }
    return line.map { $0.total + $0.pending } ?? 0
  }
}
