import Control
import Glibc
import MeshLab

/// A player has paid for an egg, and the char-server ends without having read the request.
struct PaidRequestRaces {
  static let content: SceneContent = SceneContent(verbs: [
    "buy_egg": "Zeny -= 100; makepet 1002;",
    "eggs_and_zeny": #"return countitem(9001) + " " + Zeny;"#,
  ])

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    game.test("paid.char-server", expecting: [.charServerLost]) { try buyEgg(restartingBridge: false) }
    game.test("paid.bridge", expecting: [.charServerLost]) { try buyEgg(restartingBridge: true) }
  }

  private func buyEgg(restartingBridge: Bool) throws {
    defer { game.meshed.dismissAll() }
    try mesh.settle()
    let player = try game.meshed.newPlayer(.init(place: .prontera))
    guard let charServer = mesh.rathena.process(of: .char) else { throw LabError("home has no char-server") }
    kill(charServer, SIGSTOP)
    let purchase = Result {
      try player.ask("buy_egg")
      // This reply comes when the map-server has given up waiting for the egg.
      try player.ask("zeny")
    }
    kill(charServer, SIGKILL)
    try game.loop.wait(for: "the char-server's end", every: 0.1) { mesh.rathena.process(of: .char) == nil }
    if restartingBridge {
      // So that the egg has to wait.
      try player.logOut()
      try Host.stopNodes(of: [mesh.home])
      try mesh.home.startNode()
    }
    try mesh.rathena.start([.char])
    try mesh.settle()
    _ = try purchase.get()
    if restartingBridge {
      try expectUndoRefused(for: player)
      try logInAgain(player)
    }

    let expected = "1 \(Stage.startingZeny - 100)"
    try game.loop.wait(for: "the egg", every: 0.5) { try player.insist("eggs_and_zeny") == expected }
    // An answer without a receipt would be given again after this entry.
    try player.logOut()
    try logInAgain(player)
    let found = try player.insist("eggs_and_zeny")
    guard found == expected else { throw LabError("the eggs and zeny are \(found) instead of \(expected)") }
  }

  private func expectUndoRefused(for player: GameClient) throws {
    let undo = ["setup", "--undo", "--dry-run"]
    guard (try? mesh.home.control(undo)) == nil else {
      throw LabError("`setup --undo` would lose the egg of \(player.name)")
    }
    try mesh.home.control(undo + ["--discard-waiting"])
  }

  private func logInAgain(_ player: GameClient) throws {
    try game.loop.wait(for: "the logout", every: 0.2) {
      try !mesh.players().contains { $0.account == player.account }
        && mesh.rathena.query("SELECT name FROM `char` WHERE online AND char_id = \(player.character)").isEmpty
    }
    try game.meshed.reconnect()
  }
}
