import Control
import MeshLab

/// The char-server writes a deletion date or ends a relation, and any later save would undo that.
/// Needs the verbs of `RaceTests`.
struct EditRaces {
  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    test("new-account", logInAndEdit)
    test("late-save", editBeforeTheFinalSave)
    test("repeated-save", expecting: [SaveObstacle.trigger.line], editBeforeTheRepeatedSave)
    test("bridge-restart", expecting: [.bridgeLost]) { player in
      try visit(as: player)
      try Host.stopNodes(of: [mesh.home])
      try mesh.home.startNode()
      try mesh.settle()
      try logInAndEdit(player)
    }
    test("dead-owner", editWithoutTheLastOwner)
    test("moved-shard") { player in
      try visit(as: player)
      try mesh.move(try shard())
      try logInAndEdit(player)
    }
    game.test("edit.relations", expecting: [SaveObstacle.trigger.line]) { try separateBeforeTheRepeatedSave() }
  }

  /// Gives `body` a player who has never logged in. The date must be stored once the mesh has settled again.
  private func test(_ name: String, expecting lines: [KnownLine] = [], _ body: (GameClient) throws -> Void) {
    game.test("edit." + name, expecting: lines) {
      defer { game.meshed.dismissAll() }
      try mesh.settle()
      let player = try game.meshed.newOfflinePlayer(.init(place: .prontera))
      try body(player)
      player.disconnect()
      try mesh.settle()
      try awaitLogout(of: player)
      guard try isStored("delete_date > 0", for: player) else { throw LabError("a save has erased the deletion date") }
    }
  }

  private func editBeforeTheFinalSave(_ player: GameClient) throws {
    try player.logIn()
    try leaveWithUnsavedChanges(player)
    try mesh.whileFrozen(try shard()) {
      try player.requestDeletionDate()
      // Enough for the char-server to carry out an edit that the door has not held.
      try game.loop.run(for: 0.5)
    }
    try awaitAnswer(to: player)
    try awaitEarnings(of: player)
  }

  /// The database rejects the final save, but would accept the edit.
  private func editBeforeTheRepeatedSave(_ player: GameClient) throws {
    let obstacle = SaveObstacle.trigger
    try player.logIn()
    try mesh.rathena.query(obstacle.damage.replacing("$character", with: "\(player.character)"))
    let outcome = Result {
      try leaveWithUnsavedChanges(player)
      try player.requestDeletionDate()
      try game.awaitLine(obstacle.line)
      try game.loop.run(for: 0.5)
    }
    try mesh.rathena.query(obstacle.cure)
    try outcome.get()
    try awaitAnswer(to: player)
    try awaitEarnings(of: player)
  }

  /// The rejected final save has the partner and the friend.
  private func separateBeforeTheRepeatedSave() throws {
    defer { game.meshed.dismissAll() }
    try mesh.settle()
    let obstacle = SaveObstacle.trigger
    let asker = try game.meshed.newPlayer(.init(place: .prontera))
    let leaver = try game.meshed.newPlayer(.init(place: .prontera))
    try leaver.befriend(asker)
    try asker.ask("race_marry \(leaver.account)")
    guard try leaver.ask("race_partner") == "\(asker.character)" else { throw LabError("the wedding has failed") }
    try mesh.rathena.query(obstacle.damage.replacing("$character", with: "\(leaver.character)"))
    let outcome = Result {
      try leaveWithUnsavedChanges(leaver)
      leaver.disconnect()
      try game.awaitLine(obstacle.line)
      try game.loop.wait(for: "the final save", every: 0.2) {
        try !mesh.players().contains { $0.account == leaver.account && $0.state == .playing }
      }
      asker.send(GamePacket(0x0203, .u32(leaver.account), .u32(leaver.character)))
      try asker.receive(0x020a)
      try asker.ask("race_divorce")
      try game.loop.wait(for: "the divorce", every: 0.2) { try asker.ask("race_partner") == "0" }
    }
    try mesh.rathena.query(obstacle.cure)
    try outcome.get()
    try awaitEarnings(of: leaver)
    try awaitLogout(of: leaver)
    try game.loop.wait(for: "the end of both relations", every: 0.2) {
      try isStored("partner_id = 0 AND char_id NOT IN (SELECT char_id FROM friends)", for: leaver)
    }
  }

  private func editWithoutTheLastOwner(_ player: GameClient) throws {
    let name = try shard()
    if mesh.serving(name) === mesh.home {
      try mesh.move(name)
      try mesh.settle()
    }
    try visit(as: player)
    guard let owner = mesh.serving(name), owner !== mesh.home else { throw LabError("no other host serves \(name)") }
    try owner.machine.powerOff()
    let outcome = Result {
      try mesh.wait(for: "a successor") { (mesh.serving(name) ?? owner) !== owner }
      try logInAndEdit(player)
    }
    try mesh.boot(owner)
    try outcome.get()
  }

  private func shard() throws -> String { try mesh.shard(of: Stage.Place.prontera.map) }

  private func visit(as player: GameClient) throws {
    try player.logIn()
    try player.ask("earn")
    try player.logOut()
    try awaitLogout(of: player)
  }

  /// The char-server skips a save that changes nothing. The final save follows when the client disconnects.
  private func leaveWithUnsavedChanges(_ player: GameClient) throws {
    player.send(GamePacket(0x00b2, .u8(1)))
    try player.receive(0x00b3)
    for verb in ["earn", "bleed"] { try player.ask(verb) }
  }

  private func logInAndEdit(_ player: GameClient) throws {
    try player.authenticate()
    try player.requestDeletionDate()
    try awaitAnswer(to: player)
  }

  private func awaitAnswer(to player: GameClient) throws {
    let result = try player.receive(0x0828).u32(at: 6)
    guard result == 1 else { throw LabError("the char-server has refused the deletion date (\(result))") }
  }

  private func awaitEarnings(of player: GameClient) throws {
    try game.loop.wait(for: "the saved zeny", every: 0.2) { try isStored("zeny > \(Stage.startingZeny)", for: player) }
  }

  private func awaitLogout(of player: GameClient) throws {
    try game.loop.wait(for: "the logout", every: 0.2) {
      try !mesh.players().contains { $0.account == player.account } && isStored("online = 0", for: player)
    }
  }

  private func isStored(_ condition: String, for player: GameClient) throws -> Bool {
    try !mesh.rathena.query("SELECT 1 FROM `char` WHERE account_id = \(player.account) AND \(condition)").isEmpty
  }
}
