import Control
import Glibc
import MeshLab

/// However a session ends, its logout event runs once and is saved. Cash points show it: the login event loads them into a
/// `@` variable, and only the logout event stores them.
struct SessionTests {
  static var plan: GamePlan {
    GamePlan(
      shards: "shard prontera: prontera\nshard geffen: geffen pvp_y_room\nauto 1\n", contents: [content],
      hasSingle: false)
  }

  private static let firstAid: Int = 142
  private static let noSave: Stage.Place = Stage.Place("pvp_y_room", 51, 23)
  private static let content: SceneContent = SceneContent(
    maps: [noSave.map],
    script: """
      -\tscript\tPoints\t-1,{
      OnPCLoginEvent:
        logins++;
        @points = #points;
        end;
      OnPCLogoutEvent:
        logouts++;
        #points = @points;
        left_on$ = strcharinfo(3);
      }
      -\tscript\tStarts\t-1,{
      OnInit:
        query_sql "CREATE TABLE IF NOT EXISTS starts (number INT)";
        query_sql "INSERT INTO starts VALUES (1)";
      }
      """,
    verbs: [
      "gain": "@points += 7; sc_start SC_BLESSING, 3000000, 10;",
      "tally": "$count++; return $count;",
      "session": #"return logins + " " + logouts + " " + @points + " " + left_on$ + " " + getstatus(SC_BLESSING, 1);"#,
    ])

  let game: Game
  private var mesh: Mesh { game.mesh }
  private var stage: Stage { game.meshed }

  func play() throws {
    game.test("pinned-crash", playPinnedCrash)
    game.test("left-in-a-crash", playLeftInACrash)
    game.test("left-in-a-crossing", playLeftInACrossing)
    game.test("second-login", playSecondLogin)
    game.test("door-and-owner", tolerating: KnownLine.lostLinks, playDoorAndOwner)
    game.test("reboot", tolerating: KnownLine.lostLinks + [.finalStateUnsent], playReboot)
    game.test("maintenance", tolerating: KnownLine.lostLinks, playMaintenance)
    game.test("undo", tolerating: KnownLine.lostLinks, playUndo)
  }

  private func playPinnedCrash() throws {
    let player: GameClient = try winner(at: .geffen)
    try mesh.pin("geffen", to: mesh.hosts[1])
    defer { try? mesh.unpin("geffen") }
    let disturbances: [() throws -> Void] = [
      { try mesh.killMapServer(of: "geffen") },
      {
        try mesh.rathena.tree.append("\n// Edited.\n", to: GameTree.scriptPath)
        _ = try mesh.deploy(["--replace"]).demand("deploy")
      },
    ]
    for disturb in disturbances {
      try mesh.settle()
      _ = try player.insist("session")
      let loads: Int = player.loads
      try player.awaitMap(after: disturb)
      try game.loop.run(for: 5)
      try mesh.settle()
      guard player.loads == loads + 1 else {
        throw LabError("the player has seen \(player.loads - loads) loading screens")
      }
    }
    try expect("1 0 7  10", of: player)
  }

  /// The client closes while its map-server hangs, and that map-server then crashes.
  private func playLeftInACrash() throws {
    try mesh.settle()
    let players: [GameClient] = try [.geffen, SessionTests.noSave].map(winner)
    let process: pid_t = try mesh.mapServer(of: "geffen")
    kill(process, SIGSTOP)
    for player in players { player.disconnect() }
    try game.loop.run(for: 0.5)
    kill(process, SIGKILL)
    try awaitLogouts()
    try stage.reconnect()
    try expect("2 1 7 geffen 10", of: players[0])
    try expect("2 1 7 pvp_y_room 10", of: players[1])
    let places: [String] = try players.map { try $0.ask("place") }
    guard places == ["geffen 119,59", "prontera 156,191"] else { throw LabError("the players are at \(places)") }
  }

  /// The client closes at different steps of the crossing.
  private func playLeftInACrossing() throws {
    try mesh.settle()
    for delay in [0.002, 0.005, 0.01, 0.015, 0.02, 0.03, 0.05, 0.1] {
      let player: GameClient = try winner(at: .geffen)
      player.say("@parity warp warp \(Stage.Place.prontera.words)")
      try game.loop.run(for: delay)
      player.disconnect()
      try awaitLogouts()
      try stage.reconnect()
      try expect("2 1 7 \(player.map) 10", of: player)
    }
  }

  /// A client behind a proxy cannot reach the door of another host. Its next login must work.
  private func playSecondLogin() throws {
    try mesh.settle()
    let player: GameClient = try stage.newOfflinePlayer(
      .init(place: .geffen, sourceAddress: GameNetwork.nextPlayerAddress()))
    try mesh.move("geffen", to: mesh.home)
    player.reachesOnlyLoginHost = true
    guard (try? player.logIn()) == nil else { throw LabError("the first login was sent to home's door") }
    try game.loop.run(for: 4)
    try player.logIn()
  }

  private func playDoorAndOwner() throws {
    stage.dismissAll()
    try mesh.settle()
    // A player gets a door on another host than the map's owner.
    try mesh.move("geffen", to: mesh.home)
    let player: GameClient = try winner(at: .geffen)
    guard let host = try mesh.door(of: player) else { throw LabError("the player has no door") }
    try mesh.move("geffen", to: host)
    try mesh.settle()
    _ = try player.insist("session")
    try stage.warp(player, to: SessionTests.noSave)
    try game.loop.run(for: 1)
    guard try mesh.door(of: player) === host else { throw LabError("the player has changed doors") }
    let start: Double = LabClock.now
    try host.machine.powerOff()
    player.disconnect()
    try stage.reconnect()
    Report.note("the player is back \((LabClock.now - start).shown) s after the power loss")
    try expect("2 1 7 pvp_y_room 10", of: player)
    try mesh.boot(host)
  }

  private func playReboot() throws {
    stage.dismissAll()
    try mesh.settle()
    let players: [GameClient] = try [.prontera, .geffen, .prontera, .geffen].map(winner)
    try Host.stopNodes(of: mesh.hosts)
    for host in mesh.hosts { try host.startNode() }
    try mesh.settle()
    for player in players { player.disconnect() }
    try stage.reconnect()
    for player in players { try expect("2 1 7 \(player.map) 10", of: player) }
  }

  /// It outlasts a restart of all nodes, and ends like a start of plain rAthena.
  private func playMaintenance() throws {
    stage.dismissAll()
    try mesh.settle()
    let players: [GameClient] = try [.prontera, .geffen].map(winner)
    func starts() throws -> Int { try mesh.rathena.query("SELECT 1 FROM starts").count }
    let earlier: Int = try starts()
    for (round, restartsNodes) in [(1, false), (2, true)] {
      let count: String = try players[0].insist("tally")
      for player in players { player.use(skill: SessionTests.firstAid) }
      try mesh.hosts[1].control(["stop", "--yes", "--in", "3s", "--message", "Round \(round)."])
      guard players.allSatisfy({ $0.view.announcements.keys.contains { $0.hasSuffix("seconds. Round \(round).") } })
      else {
        throw LabError("the players have heard \(players.map(\.view.announcements.keys))")
      }
      let stored: [Substring] = try mesh.rathena.query(
        "SELECT value FROM mapreg WHERE varname = '$count'; SELECT name FROM `char` WHERE online;"
          + "UPDATE mapreg SET value = \(round)00 WHERE varname = '$count'")
      guard stored == [count[...]] else { throw LabError("the stopped game has \(stored) instead of \(count)") }
      if restartsNodes {
        try Host.stopNodes(of: mesh.hosts)
        for host in mesh.hosts { try host.startNode() }
        try game.loop.run(for: 10)
      }
      for host in mesh.hosts {
        let causes: [String] = (try host.ask(StatusRequest()) as StatusReply).warnings.filter { $0.cause == nil }.map(
          \.code)
        guard causes.first == "M421", host.machine.processes(named: "map-server", with: "/map-servers/geffen/").isEmpty
        else { throw LabError("\(host.name) reports \(causes), or has a map-server") }
      }
      try mesh.hosts[2].control(["start"])
      for player in players { player.disconnect() }
      try stage.reconnect()
      for player in players { try expect("\(round + 1) \(round) 7 \(player.map) 10", of: player) }
      let (counted, started): (String, Int) = try (players[1].insist("tally"), starts() - earlier)
      guard counted == "\(round)01", started == round else {
        throw LabError("start \(round) has counted to \(counted), after \(started) more runs of OnInit than \(earlier)")
      }
    }
  }

  private func playUndo() throws {
    stage.dismissAll()
    try mesh.settle()
    let players: [GameClient] = try [.prontera, .geffen].map(winner)
    // rAthena keeps a player who has used a skill for ten seconds.
    for player in players { player.use(skill: SessionTests.firstAid) }
    try game.loop.run(for: 0.5)
    try mesh.home.control(["setup", "--undo", "--yes"])
    for player in players { player.disconnect() }
    try stage.reconnect()
    for player in players { try expect("2 1 7 \(player.map) 10", of: player) }
  }

  private func winner(at place: Stage.Place) throws -> GameClient {
    let player: GameClient = try stage.newPlayer(.init(place: .geffen, skills: [SessionTests.firstAid]))
    if place.map != player.map { try stage.warp(player, to: place) }
    try player.ask("gain")
    try game.loop.run(for: 0.5)
    return player
  }

  private func awaitLogouts() throws {
    try game.loop.wait(for: "the logouts", every: 0.2) {
      try mesh.rathena.query("SELECT 1 FROM `char` WHERE online").count == stage.players.count(where: \.isConnected)
    }
  }

  /// Logins, logouts, points, the map of the last logout, and the level of Blessing.
  private func expect(_ wanted: String, of player: GameClient) throws {
    let found: String = try player.insist("session")
    guard found == wanted else { throw LabError("\(player.name) has `\(found)` instead of `\(wanted)`") }
  }
}
