import Control
import Glibc
import MeshLab
import RathenaProtocol

/// Players buy an egg, hatch one and send a mail, and the char-server ends without having read the requests.
/// It has removed another player's attachment, and has not answered.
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
    game.test("paid.refund", expecting: [.bridgeLost]) { try crashAfterRefund() }
  }

  /// The host refunds a mail because the bridge is away, and the map-server crashes before its next regular checkpoint.
  private func crashAfterRefund() throws {
    defer { game.meshed.dismissAll() }
    let shard: String = try mesh.shard(of: "prontera")
    try mesh.pin(shard, to: mesh.hosts[1])
    try mesh.settle()
    let receiver: GameClient = try game.meshed.newPlayer(.init(place: .prontera))
    let sender: GameClient = try game.meshed.newPlayer(.init(place: .prontera))
    try sender.ask("parcel")
    let mapServer: pid_t = try mesh.mapServer(of: shard)
    try Host.stopNodes(of: [mesh.home])
    let refund = Result {
      // Home's stop can send them to another door.
      for player in [receiver, sender] { _ = try player.insist("zeny") }
      sender.send(try sender.writeMail("Apple", to: receiver.name, zeny: 0, item: PaidRequestRaces.apple, amount: 1))
      try sender.receive(0x09ed) { $0.u8(at: 2) != 0 }
    }
    try sender.awaitMap {
      kill(mapServer, SIGKILL)
      try mesh.home.startNode()
    }
    try mesh.settle()
    try mesh.unpin(shard)
    try refund.get()
    let apples: String = try sender.insist("count \(PaidRequestRaces.apple)")
    let mails: Int = try mesh.rathena.query("SELECT id FROM mail WHERE send_id = \(sender.character)").count
    guard apples == "1", mails == 0 else { throw LabError("the sender has \(apples) apples, and \(mails) mails exist") }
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
    let collector = try game.meshed.newPlayer(.init(place: .prontera, statements: PaidRequestRaces.mailWithApples))
    let players = [player, breeder, sender, collector]
    guard let charServer = mesh.rathena.process(of: .char) else { throw LabError("home has no char-server") }
    try stop(charServer, duringCollectionBy: collector)
    let purchase = Result {
      try game.loop.wait(for: "the attachment's removal", every: 0.1) {
        try mesh.rathena.query(
          "SELECT id FROM mail_attachments WHERE id = \(PaidRequestRaces.mail(of: collector.character))"
        ).isEmpty
      }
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
    try mesh.startAtHome([.char])
    try mesh.settle()
    try purchase.get()
    if restartingBridge {
      try mesh.home.expectUndoRefused(toKeep: "the egg of \(player.name)")
      // If home's stop has overtaken a logout, the next bridge waits for a door that may still have that client.
      try logInAgain(players, within: Double(LinkLimits.limbo) / 1e9 + GameLoop.patience)
    }

    let expected = "1 \(Stage.startingZeny - 100)"
    try game.loop.wait(for: "the egg", every: 0.5) { try player.insist("eggs_and_zeny") == expected }
    func apples() throws -> String { try collector.insist("count \(PaidRequestRaces.apple)") }
    try game.loop.wait(for: "the attachment", every: 0.5) { try apples() != "0" }
    // An answer without a receipt would be given again after this entry.
    for client in [player, collector] { try client.logOut() }
    try logInAgain([player, collector])
    let collected = try apples()
    guard collected == "3" else { throw LabError("the attachment has brought \(collected) apples instead of 3") }
    let found = try player.insist("eggs_and_zeny")
    guard found == expected else { throw LabError("the eggs and zeny are \(found) instead of \(expected)") }
    try game.loop.wait(for: "the pet", every: 0.5) { try breeder.insist("hatched") == "1002" }
    try game.loop.wait(for: "exactly one mail", every: 0.5) {
      try mesh.rathena.query("SELECT id FROM mail WHERE send_id = \(sender.character)").count == 1
    }
  }

  /// Leaves room for the ids that the database gives to the following mails.
  private static func mail(of character: Int) -> Int { 100 * character }

  private static func mailWithApples(to character: Int) -> String {
    """
    INSERT INTO mail SET id = \(mail(of: character)), dest_id = \(character), title = 'Gift', time = UNIX_TIMESTAMP(), status = 2;
    INSERT INTO mail_attachments SET id = \(mail(of: character)), nameid = \(apple), amount = 3, identify = 1;
    """
  }

  /// The database then carries out the removal for which the char-server has waited.
  private func stop(_ charServer: pid_t, duringCollectionBy collector: GameClient) throws {
    let id = PaidRequestRaces.mail(of: collector.character)
    try collector.openMailbox(containing: id)
    let unlock = try mesh.rathena.lock("mail_attachments READ")
    defer { unlock() }
    collector.send(GamePacket(0x09f3, .u64(id), .u8(0)))
    let removal = "SELECT id FROM information_schema.processlist WHERE info LIKE 'DELETE%mail_attachments%'"
    try game.loop.wait(for: "the char-server to remove the attachment", every: 0.1) {
      try !mesh.rathena.query(removal).isEmpty
    }
    kill(charServer, SIGSTOP)
  }

  private func logInAgain(_ players: [GameClient], within seconds: Double = GameLoop.patience) throws {
    for player in players {
      try game.loop.wait(for: "the logout", upTo: seconds, every: 0.2) {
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
