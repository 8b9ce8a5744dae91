import Glibc
import MeshLab

/// Saves of the extension that meet another event within milliseconds. The tests hold processes to make that happen.
struct SaveRaces {
  /// Changes what only a periodic or final save contains.
  static let content: SceneContent = SceneContent(verbs: ["bleed": "heal -1, 0;"])
  private static let gift: Int = 5_000
  /// The char-server treats the multiples of 256 differently.
  private static let roundID: Int = 256_000

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    game.test("stop.attachment", stopDuringCollection)
    game.test("selection.save", saveOnTheWayToSelection)
  }

  /// The map-server is told to stop while the char-server's answer waits in its socket.
  private func stopDuringCollection() throws {
    defer { game.meshed.dismissAll() }
    try mesh.settle()
    let player = try game.meshed.newPlayer(
      .init(
        place: .prontera,
        statements: {
          "INSERT INTO mail SET id = 1, dest_id = \($0), title = 'Gift', time = UNIX_TIMESTAMP(), status = 2, "
            + "zeny = \(SaveRaces.gift)"
        }))
    player.send(GamePacket(0x0ac1, .u64(0), .u64(0), .u64(0)))
    try player.receive(0x0ac2)
    func zenyInMail() throws -> Int { try number("SELECT COALESCE(SUM(zeny), 0) FROM mail") }
    guard let charServer = mesh.rathena.process(of: .char) else { throw LabError("home has no char-server") }
    let mapServer = try mesh.mapServer(of: try mesh.shard(of: player.map))

    try player.awaitMap {
      defer { for process in [charServer, mapServer] { kill(process, SIGCONT) } }
      kill(charServer, SIGSTOP)
      player.send(GamePacket(0x09f1, .u64(1), .u8(0)))
      // The second reply shows that the map-server has sent the request.
      for _ in 0..<2 { try player.ask("bleed") }
      kill(mapServer, SIGSTOP)
      kill(charServer, SIGCONT)
      try game.loop.wait(for: "the char-server to hand the zeny over", every: 0.1) { try zenyInMail() == 0 }
      try game.loop.run(for: 0.5)
      kill(mapServer, SIGTERM)
    }
    var total = 0
    try game.loop.wait(for: "the gift; player and mailbox have \(total) zeny", every: 1) {
      total = try (Int(player.insist("zeny")) ?? 0) + zenyInMail()
      return total == Stage.startingZeny + SaveRaces.gift
    }
  }

  /// The character changes after the char-server has begun to expect the client.
  private func saveOnTheWayToSelection() throws {
    defer { game.meshed.dismissAll() }
    try mesh.settle()
    let player = try game.meshed.newPlayer(
      .init(place: .prontera, statements: { "UPDATE `char` SET char_id = \(SaveRaces.roundID) WHERE char_id = \($0)" }))
    player.send(GamePacket(0x00b2, .u8(1)))
    try player.receive(0x00b3)
    try player.ask("earn")
    let earned = try game.meshed.number(player, "zeny")
    try game.loop.run(for: 0.3)
    player.disconnect()
    try game.loop.wait(for: "the final save", every: 0.2) {
      try number("SELECT zeny FROM `char` WHERE char_id = \(SaveRaces.roundID)") == earned
    }
  }

  private func number(_ query: String) throws -> Int {
    guard let number = try mesh.rathena.query(query).first.flatMap({ Int($0) }) else {
      throw LabError("`\(query)` gives no number")
    }
    return number
  }
}
