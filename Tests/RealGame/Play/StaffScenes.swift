import MeshLab

/// What GMs do with the client's own menus and slash commands, and what players ask of an account.
struct StaffScenes {
  private static let solution: GamePacket.Field = .text("horse", size: 16)

  let stage: PlayChecks

  func menu() throws {
    let endure = 8
    let (master, target) = (try stage.newActor(group: 99, skills: [endure: 1]), try stage.newActor())
    let (account, name) = (GamePacket.Field.u32(target.account), GamePacket.Field.name(target.name))
    master.send(GamePacket(variable: 0x019c, .line("to the town")))
    try target.hear("to the town")
    try master.request(GamePacket(0x013f, .name("Red_Potion")), answer: 0x0b41)
    try master.request(GamePacket(0x0198, .u16(1), .u16(1), .u16(1)), answer: 0x0192, at: target)
    try master.request(GamePacket(0x01df, account), answer: 0x01e0)
    try master.request(GamePacket(0x0213, name), answer: 0x0214)
    try master.request(GamePacket(0x0a77, .u8(1), .text("", size: 12)), answer: 0x0a78)
    try master.cast(endure, answer: 0x043d)
    master.send(GamePacket(0x0a88))
    try master.hear("SM_ENDURE")
    try master.request(GamePacket(0x07f5, account), answer: 0x099a, at: target)
    try master.awaitMap { master.send(GamePacket(0x0843, account)) }
    try stage.stage.warp(target, to: .init("prontera", 156, 140))
    try target.awaitMap { master.send(GamePacket(0x0842, account)) }
    try master.request(GamePacket(0x019d, .u32(0)), answer: 0x0229) { $0.u32(at: 10) & 0x40 != 0 }
    try master.request(GamePacket(0x0149, account, .u8(1), .u16(5)), answer: 0x014b, at: target)
    try master.request(GamePacket(0x0212, name), answer: 0x014b, at: target)
    master.send(GamePacket(0x0197, .u16(0)))
    master.send(GamePacket(0x00cc, account))
    try target.awaitDisconnect()
    try stage.logOut(master)
    try stage.expect("str", of: master, is: 1)
    try stage.expect("online, manner < -60", of: target, is: "0 1")
  }

  /// Each action has its target on the other shard.
  func reach() throws {
    let (master, target) = (try stage.newActor(group: 99), try stage.newActor(in: .geffen))
    master.send(GamePacket(variable: 0x0099, .line("to the world")))
    try target.hear("to the world")
    try stage.expect(master, toReach: "geffen") { master.send(GamePacket(0x01bb, .name(target.name))) }
    try stage.expect(master, toReach: "prontera") {
      master.send(GamePacket(0x0140, .text("prontera.gat", size: 16), .u16(156), .u16(150)))
    }
  }

  func recall() throws {
    let (master, target) = (try stage.newActor(group: 99), try stage.newActor(in: .geffen))
    try stage.expect(target, toReach: "prontera") { master.send(GamePacket(0x01bd, .name(target.name))) }
  }

  func kickAll() throws {
    let (master, target) = (try stage.newActor(group: 99), try stage.newActor(in: .geffen))
    master.send(GamePacket(0x00ce))
    try target.awaitDisconnect()
  }

  /// A message to GMs, a new e-mail address, and a second login.
  func account() throws {
    let (player, master) = (try stage.newActor(group: 99), try stage.newActor(in: .geffen, group: 99))
    let row = "WHERE account_id = \(player.account)"
    player.say("@request a lost cart")
    try master.hear("a lost cart")
    try stage.query("UPDATE login SET email = 'old@example.org' \(row)")
    player.say("@email old@example.org new@example.org")
    try stage.expect("SELECT email FROM login \(row)", is: "new@example.org")
    let twin = stage.loop.addClient(
      user: try stage.query("SELECT userid FROM login \(row)"), server: stage.stage.server)
    defer { stage.loop.remove(twin) }
    // The login-server refuses the attempt, and ends the first session.
    try? twin.logIn()
    try player.awaitDisconnect()
  }

  func staleEntry() throws {
    let player = try stage.newActor()
    // The char-server keeps the character online until its permission to enter has expired.
    defer { stage.stage.dismiss(player) }
    try stage.logOut(player)
    try player.enterWithStaleToken()
    guard player.loads == 1 else { throw LabError("\(player.name) has entered with the token of an earlier login") }
  }

  func captcha() throws {
    let (master, suspect) = (try stage.newActor(group: 99), try stage.newActor())
    try challenge(suspect, by: master)
    try master.request(GamePacket(0x0a69, .u32(0)), answer: 0x0a6b)
    try suspect.request(GamePacket(0x0a5c, StaffScenes.solution), answer: 0x0a5d) { $0.u32(at: 2) == 2 }
  }

  /// Three wrong answers block the account.
  func failedCaptcha() throws {
    let (master, suspect) = (try stage.newActor(group: 99), try stage.newActor())
    try challenge(suspect, by: master)
    for _ in 1...3 { suspect.send(GamePacket(0x0a5c, .text("wrong", size: 16))) }
    try stage.expect("SELECT state FROM login WHERE account_id = \(suspect.account)", is: 5, upTo: 10)
  }

  private func challenge(_ suspect: GameClient, by master: GameClient) throws {
    try master.request(GamePacket(0x0a52, StaffScenes.solution, .u16(8)), answer: 0x0a53)
    try master.request(GamePacket(variable: 0x0a54, .u32(0), .text("picture", size: 8)), answer: 0x0a55)
    try master.request(GamePacket(0x0a6c, .u16(suspect.view.cell.x), .u16(suspect.view.cell.y), .u8(3)), answer: 0x0a6d)
    try master.request(GamePacket(0x0a56, .u32(suspect.account)), answer: 0x0a59, at: suspect)
    try suspect.request(GamePacket(0x0a5a), answer: 0x0a5b)
  }
}
