import Control
import Glibc
import MeshLab

/// Events that rarely meet in ordinary play. The tests hold processes to make them meet.
struct RaceTests {
  static let content: SceneContent = SceneContent(
    maps: ["prtg_cas01", "prtg_cas02", "prt_gld"],
    stockScripts: ["guild/agit_main", "guild/prtg_cas01", "guild/prtg_cas02"],
    verbs: [
      // Changes what only a periodic or final save contains.
      "bleed": "heal -1, 0;",
      // MILLISECONDS [CHARACTER]: keeps the map-server busy, and then ends a session in the same round.
      "quit": """
      freeloop 1;
      for (.@end = gettimetick(0) + atoi(getarg(0)); gettimetick(0) < .@end;) .@rounds++;
      atcommand "@kick " + (getarg(1) == "" ? strcharinfo(0) : getarg(1));
      """,
      "race_marry": "marriage rid2name(atoi(getarg(0)));",
      "race_divorce": "divorce;",
      "race_partner": "return getpartnerid();",
      "conquer": "setcastledata getarg(0), CD_GUILD_ID, getcharid(2);",
      "owner": "return getcastledata(getarg(0), CD_GUILD_ID);",
      // More records than a successor reads in two rounds of its loop.
      "hoard": #"for (.@i = 0; .@i < 3000; .@i++) $@hoard$[.@i] = sprintf("%0240d", .@i);"#,
    ])
  private static let gift: Int = 5_000
  /// The char-server treats the multiples of 256 differently.
  private static let roundID: Int = 256_000

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    test("stop.attachment", stopDuringCollection) { RaceTests.mail(1, to: $0) }
    test("leave.request", leaveWithTheRequest) { RaceTests.mail(100, to: $0) }
    test("leave.attachment", leaveBeforeTheAttachment) { RaceTests.mail(200, to: $0) }
    test("selection.save", saveOnTheWayToSelection) {
      "UPDATE `char` SET char_id = \(RaceTests.roundID) WHERE char_id = \($0)"
    }
    test("restore.entry", entryDuringRestore) { RaceTests.guild(1, ledBy: $0) }
    test("restore.castle", restoreWithoutGuild) { RaceTests.guild(2, ledBy: $0) }
    test("entry.leave", leaveBeforeTheInventory) { _ in "" }
    test("entry.cache", reEnterWithLockedTables) { _ in "" }
    test("deploy.slow-standby", deployWithSlowStandby) { _ in "" }
  }

  private static func mail(_ id: Int, to receiver: Int) -> String {
    "INSERT INTO mail SET id = \(id), dest_id = \(receiver), title = 'Gift', time = UNIX_TIMESTAMP(), status = 2, "
      + "zeny = \(RaceTests.gift)"
  }

  private static func guild(_ id: Int, ledBy master: Int) -> String {
    """
    INSERT INTO guild SET guild_id = \(id), name = 'Keepers \(id)', char_id = \(master), guild_lv = 1, max_member = 16;
    INSERT INTO guild_member SET guild_id = \(id), char_id = \(master);
    UPDATE `char` SET guild_id = \(id) WHERE char_id = \(master);
    """
  }

  /// Gives `body` a new player on a settled mesh. `statements` is more SQL, given the character's id.
  private func test(_ name: String, _ body: (GameClient) throws -> Void, statements: @escaping (Int) -> String) {
    game.test(name) {
      defer { game.meshed.dismissAll() }
      try mesh.settle()
      try body(game.meshed.newPlayer(.init(place: .prontera, statements: statements)))
    }
  }

  /// The map-server is told to stop while the char-server's answer waits in its socket.
  private func stopDuringCollection(_ player: GameClient) throws {
    try player.openMailbox(containing: 1)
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
      try game.loop.wait(for: "the char-server to hand the zeny over", every: 0.1) { try zenyInMail(of: player) == 0 }
      try game.loop.run(for: 0.5)
      kill(mapServer, SIGTERM)
    }
    var total = 0
    try game.loop.wait(for: "the gift; player and mailbox have \(total) zeny", every: 1) {
      total = try (Int(player.insist("zeny")) ?? 0) + zenyInMail(of: player)
      return total == Stage.startingZeny + RaceTests.gift
    }
  }

  /// The player asks for an attachment and leaves in one round of the map-server, so the logout must wait for the answer.
  private func leaveWithTheRequest(_ player: GameClient) throws {
    try player.openMailbox(containing: 100)
    let mapServer = try mesh.mapServer(of: try mesh.shard(of: player.map))
    do {
      defer { kill(mapServer, SIGCONT) }
      kill(mapServer, SIGSTOP)
      player.send(GamePacket(0x09f1, .u64(100), .u8(0)))
      player.say("@parity quit quit 0")
      try game.loop.run(for: 0.5)
    }
    try awaitLogout(of: player)
    try expectOneGift(of: player)
  }

  /// The node passes the attachment on while the map-server is busy, and the player leaves before the map-server reads it.
  private func leaveBeforeTheAttachment(_ player: GameClient) throws {
    try player.openMailbox(containing: 200)
    guard let charServer = mesh.rathena.process(of: .char) else { throw LabError("home has no char-server") }
    do {
      defer { kill(charServer, SIGCONT) }
      kill(charServer, SIGSTOP)
      player.send(GamePacket(0x09f1, .u64(200), .u8(0)))
      for _ in 0..<2 { try player.ask("bleed") }
      player.say("@parity quit quit 1500")
      try game.loop.run(for: 0.3)
    }
    try player.awaitDisconnect()
    try awaitLogout(of: player)
    try game.meshed.reconnect()
    try expectOneGift(of: player)
  }

  private func awaitLogout(of player: GameClient) throws {
    try game.loop.wait(for: "the logout", every: 0.2) {
      try number("SELECT online FROM `char` WHERE char_id = \(player.character)") == 0
    }
  }

  /// The saved character must have exactly one gift, and the mailbox none.
  private func expectOneGift(of player: GameClient) throws {
    var (held, mailed) = (0, 0)
    try game.loop.wait(for: "the gift; the character has \(held) zeny and the mailbox \(mailed)", every: 0.5) {
      held = try number("SELECT zeny FROM `char` WHERE char_id = \(player.character)")
      mailed = try zenyInMail(of: player)
      return held == Stage.startingZeny + RaceTests.gift && mailed == 0
    }
  }

  private func zenyInMail(of player: GameClient) throws -> Int {
    try number("SELECT COALESCE(SUM(zeny), 0) FROM mail WHERE dest_id = \(player.character)")
  }

  /// The character changes after the char-server has begun to expect the client.
  private func saveOnTheWayToSelection(_ player: GameClient) throws {
    player.send(GamePacket(0x00b2, .u8(1)))
    try player.receive(0x00b3)
    try player.ask("earn")
    let earned = try game.meshed.number(player, "zeny")
    try game.loop.run(for: 0.3)
    player.disconnect()
    try game.loop.wait(for: "the final save", every: 0.2) {
      try number("SELECT zeny FROM `char` WHERE char_id = \(RaceTests.roundID)") == earned
    }
  }

  /// The successor gets a player's entry and then the node's ping, while it still waits for the guild of a castle.
  private func entryDuringRestore(_ player: GameClient) throws {
    try conquer("prtg_cas01", by: player)
    try failOver(player) { host, successor, charServer in
      kill(successor, SIGSTOP)
      try resume(charServer, until: "2afd", "the entry", at: host)
      // The node pings every 3 s.
      try game.loop.run(for: 3.2)
      let (entries, loads) = (try host.frameCount(of: "2b26"), player.loads)
      try resume(successor, until: "388a", "the player's items", at: host)
      try game.loop.wait(for: "the player's return") { player.loads > loads }
      // A door brings a frozen player back after a while, by another entry.
      guard try host.frameCount(of: "2b26") == entries else {
        throw LabError("the player froze, and had to enter again")
      }
    }
  }

  /// The client connects before the successor has read all records, and the guild arrives long after the Emperium.
  private func restoreWithoutGuild(_ player: GameClient) throws {
    let castle = "prtg_cas02"
    try conquer(castle, by: player)
    try player.ask("hoard")
    try game.loop.run(for: 2)
    try player.awaitMap {
      // The restore waits 2 s for the guild, and the Emperium another 5 s.
      try failOver(player) { _, _, _ in try game.loop.run(for: 9) }
    }
    let owner = try player.insist("owner \(castle)")
    guard owner == "2" else { throw LabError("\(castle) belongs to guild \(owner) instead of 2") }
  }

  /// The client disconnects when the map-server has the character's variables, but not the items.
  private func leaveBeforeTheInventory(_ player: GameClient) throws {
    try failOver(player) { host, successor, charServer in
      // The variables come in three frames.
      for (answer, frames, request) in [("2afd", UInt64(1), "3005"), ("3804", 3, "308a")] {
        kill(successor, SIGSTOP)
        try resume(charServer, until: answer, "the answer \(answer)", times: frames, at: host)
        kill(charServer, SIGSTOP)
        try resume(successor, until: request, "the request \(request)", at: host)
      }
      kill(successor, SIGSTOP)
      player.disconnect()
      try resume(successor, until: "2b01", "the final save", at: host)
    }
    func stored(_ column: String) throws -> Int {
      try number("SELECT \(column) FROM `char` WHERE char_id = \(player.character)")
    }
    try game.loop.wait(for: "the logout", every: 0.2) { try stored("online") == 0 }
    let (hp, sp) = (try stored("hp"), try stored("sp"))
    guard hp >= Stage.startingHP, sp >= Stage.startingSP else {
      throw LabError("the character was saved with \(hp) HP and \(sp) SP")
    }
    guard try number("SELECT COUNT(*) FROM inventory WHERE char_id = \(player.character)") > 0 else {
      throw LabError("the character was saved without its items")
    }
  }

  /// The database can neither write nor load the character. Needs the verbs of `PaidRequestRaces`.
  private func reEnterWithLockedTables(_ player: GameClient) throws {
    let (shard, apple) = (try mesh.shard(of: player.map), PaidRequestRaces.apple)
    func awaitStored(apples: Int) throws {
      let stored = "SELECT COALESCE(SUM(amount), 0) FROM inventory WHERE char_id = \(player.character)"
      try game.loop.wait(for: "\(apples) saved apples", every: 0.2) {
        try number(stored + " AND nameid = \(apple)") == apples
      }
    }
    try player.ask("parcel")
    try awaitStored(apples: 1)
    do {
      let unlock = try mesh.rathena.lock("inventory WRITE, char_reg_num WRITE, sc_data WRITE")
      defer { unlock() }
      try player.awaitMap { try mesh.killMapServer(of: shard) }
      let items = try [apple, SceneContent.charm].map { try player.insist("count \($0)") }
      guard items == ["1", "1"] else { throw LabError("the character has \(items)") }
      try player.ask("parcel")
    }
    try awaitStored(apples: 2)
    guard try number("SELECT online FROM `char` WHERE char_id = \(player.character)") == 1 else {
      throw LabError("the character is offline in the database")
    }
  }

  private func conquer(_ castle: String, by player: GameClient) throws {
    try player.ask("conquer \(castle)")
    let guild = try game.meshed.number(player, "owner \(castle)")
    try game.loop.wait(for: "the castle's owner", every: 0.2) {
      try number("SELECT COUNT(*) FROM guild_castle WHERE guild_id = \(guild)") == 1
    }
  }

  /// Kills the player's map-server. `body` starts when the successor has asked the stopped char-server for the entry.
  private func failOver(_ player: GameClient, _ body: (Host, _ successor: pid_t, _ charServer: pid_t) throws -> Void)
    throws
  {
    let shard = try mesh.shard(of: player.map)
    guard let charServer = mesh.rathena.process(of: .char) else { throw LabError("home has no char-server") }
    // After such a request, the char-server answers the re-entry instead of the bridge's cache.
    try player.createParty("Race \(player.character)")
    // For a while after a failover, a shard has two standbys, and either may take over.
    let owner = mesh.serving(shard)
    let standbys = mesh.hosts.filter { $0 !== owner }.compactMap { host in
      host.mapServer(of: shard).map { (host: host, process: $0) }
    }

    defer { for process in standbys.map(\.process) + [charServer] { kill(process, SIGCONT) } }
    for standby in standbys { kill(standby.process, SIGSTOP) }
    try mesh.killMapServer(of: shard)
    var chosen: [(host: Host, process: pid_t)] = []
    try game.loop.wait(for: "the player's route to a standby", every: 0.1) {
      let route = try mesh.players().first { $0.account == player.account }?.host?.name
      chosen = standbys.filter { $0.host.name == route }
      return !chosen.isEmpty
    }
    let (host, successor) = chosen[0]
    for standby in standbys where standby.process != successor { kill(standby.process, SIGCONT) }
    try game.loop.run(for: 0.5)
    kill(charServer, SIGSTOP)
    try resume(successor, until: "2b26", "the request for the entry", at: host)
    try body(host, successor, charServer)
  }

  /// The standby takes longer to load the new files than the 30 s after which the serving map-server is due.
  private func deployWithSlowStandby(_ player: GameClient) throws {
    let shard = try mesh.shard(of: player.map)
    func processes() -> Set<pid_t> { Set(mesh.mapServers(of: shard)) }
    let (serving, old) = (try mesh.mapServer(of: shard), processes())
    // A fork of the small world can load between two looks, so it must wait for its template.
    let templates: [pid_t] = mesh.mapServers(of: ".template")
    for template in templates { kill(template, SIGSTOP) }
    var (heldUntil, isOver, hasServed): (Double?, Bool, Bool) = (nil, false, false)
    defer { isOver = true }
    game.loop.repeating(every: 0.5) {
      if heldUntil == nil, processes() != old { heldUntil = LabClock.now + 45 }
      let holds = !isOver && LabClock.now < heldUntil ?? .infinity
      for process in processes().subtracting(old).union(templates) { kill(process, holds ? SIGSTOP : SIGCONT) }
      if !holds { hasServed = kill(serving, 0) == 0 }
      return holds
    }
    try mesh.rathena.tree.append("prontera\tmapflag\tsakura\n", to: GameTree.scriptPath)
    _ = try mesh.deploy(["--no-trial"]).demand("mesh-ctl deploy")
    guard hasServed else { throw LabError("the map-server was stopped before a standby had loaded") }
    _ = try player.insist("zeny")
    guard !processes().contains(serving) else { throw LabError("the deploy has not replaced the map-server") }
  }

  private func resume(_ process: pid_t, until command: String, _ meaning: String, times: UInt64 = 1, at host: Host)
    throws
  {
    let goal = try host.frameCount(of: command) + times
    kill(process, SIGCONT)
    try game.loop.wait(for: "\(meaning) at \(host.name)", every: 0.05) { try host.frameCount(of: command) >= goal }
  }

  private func number(_ query: String) throws -> Int {
    guard let number = try mesh.rathena.query(query).first.flatMap({ Int($0) }) else {
      throw LabError("`\(query)` gives no number")
    }
    return number
  }
}
