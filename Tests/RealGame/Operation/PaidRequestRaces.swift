import Control
import Glibc
import MeshLab

/// Players buy an egg, hatch one and send a mail, and the char-server ends without having read the requests.
struct PaidRequestRaces {
  static let (egg, apple): (Int, Int) = (9_001, 512)

  static let content: SceneContent = SceneContent(verbs: [
    "buy_egg": "Zeny -= 100; makepet 1002;",
    "eggs_and_zeny": #"return countitem(9001) + " " + Zeny;"#,
    "incubate": "bpet;",
    "hatched": "return getpetinfo(PETINFO_CLASS);",
    "parcel": "getitem \(apple), 1;",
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
    let breeder = try game.meshed.newPlayer(.init(place: .prontera))
    try breeder.ask("buy_egg")
    let hatching = GamePacket(0x01a7, .u16(try breeder.slot(of: PaidRequestRaces.egg)))
    try breeder.ask("incubate")
    let sender = try game.meshed.newPlayer(.init(place: .prontera))
    try sender.ask("parcel")
    let mail = try sender.writeMail("Apple", to: player.name, zeny: 0, item: PaidRequestRaces.apple, amount: 1)
    let players = [player, breeder, sender]
    guard let charServer = mesh.rathena.process(of: .char) else { throw LabError("home has no char-server") }
    kill(charServer, SIGSTOP)
    let purchase = Result {
      breeder.send(hatching)
      sender.send(mail)
      try player.ask("buy_egg")
      // These replies come when the map-server has given up waiting.
      for client in players { try client.ask("zeny") }
    }
    kill(charServer, SIGKILL)
    try game.loop.wait(for: "the char-server's end", every: 0.1) { mesh.rathena.process(of: .char) == nil }
    if restartingBridge {
      // So that the egg has to wait.
      for client in players { try client.logOut() }
      try Host.stopNodes(of: [mesh.home])
      try mesh.home.startNode()
    }
    try mesh.rathena.start([.char])
    try mesh.settle()
    try purchase.get()
    if restartingBridge {
      try mesh.home.expectUndoRefused(toKeep: "the egg of \(player.name)")
      try logInAgain(players)
    }

    let expected = "1 \(Stage.startingZeny - 100)"
    try game.loop.wait(for: "the egg", every: 0.5) { try player.insist("eggs_and_zeny") == expected }
    // An answer without a receipt would be given again after this entry.
    try player.logOut()
    try logInAgain([player])
    let found = try player.insist("eggs_and_zeny")
    guard found == expected else { throw LabError("the eggs and zeny are \(found) instead of \(expected)") }
    try game.loop.wait(for: "the pet", every: 0.5) { try breeder.insist("hatched") == "1002" }
    try game.loop.wait(for: "exactly one mail", every: 0.5) {
      try mesh.rathena.query("SELECT id FROM mail WHERE send_id = \(sender.character)").count == 1
    }
  }

  private func logInAgain(_ players: [GameClient]) throws {
    for player in players {
      try game.loop.wait(for: "the logout", every: 0.2) {
        try !mesh.players().contains { $0.account == player.account }
          && mesh.rathena.query("SELECT name FROM `char` WHERE online AND char_id = \(player.character)").isEmpty
      }
    }
    try game.meshed.reconnect()
  }
}

extension Host {
  func expectUndoRefused(toKeep value: String) throws {
    let undo = ["setup", "--undo", "--dry-run"]
    guard (try? control(undo)) == nil else { throw LabError("`setup --undo` would lose \(value)") }
    try control(undo + ["--discard-waiting"])
  }
}
