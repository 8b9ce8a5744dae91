import RathenaProtocol
import StandIn
import Testing
import Wire

/// The three parts together, in virtual time.
@Suite("Stand-ins play together")
struct PlayTests {
  /// A char-server at 6121, map-servers at 5121 (prontera, izlude) and 5122 (geffen), and players.
  private struct Stage {
    let world = PlayWorld()
    let charServer: Int
    private(set) var mapServers: [Int] = []
    let players: Int

    init(count: Int = 1, script: Players.Script = .walk) {
      charServer = world.start(DirectLinks(to: StockCharServer()), port: 6_121)
      mapServers.append(
        world.start(
          StockMapServer(settings: Stage.settings(["prontera", "izlude"], 5_121)), port: 5_121))
      mapServers.append(
        world.start(StockMapServer(settings: Stage.settings(["geffen"], 5_122)), port: 5_122))
      world.pass(seconds: 1)
      var settings = Players.Settings(charServer: PlayWorld.address(6_121), account: 2_000_000)
      settings.count = count
      settings.script = script
      players = world.start(Players(settings: settings))
      world.pass(seconds: 1)
    }

    static func settings(_ maps: [String], _ port: UInt16) -> StockMapServer.Settings {
      var settings = StockMapServer.Settings()
      settings.maps = maps.compactMap { LinkMapName($0) }
      settings.address = PlayWorld.address(port)
      return settings
    }

    mutating func restart(_ server: Int) {
      let old: StockMapServer = world.part(mapServers[server])
      mapServers[server] = world.start(StockMapServer(settings: old.settings), port: old.settings.address.port)
    }

    func say(_ words: String, player: Int = 0) {
      world.direct(players, as: Players.self) { $0.say(words, player: player, into: &$1) }
    }

    var seen: Players { world.part(players) }
    var saved: [UInt32: GameCharacter] { (world.part(charServer) as DirectLinks).server.characters }
    func playing(_ server: Int) -> [UInt32: GameCharacter] {
      (world.part(mapServers[server]) as StockMapServer).playing
    }
    func events(_ part: Int) -> [String] { (world.reports[part] ?? []).compactMap { $0.text("event") } }
    func isOnline(_ account: UInt32) -> Bool { (world.part(charServer) as DirectLinks).server.isPlaying(account: account) }
  }

  @Test(
    "players enter, earn, warp, cross to another map-server, and nothing of it is lost", arguments: [65_536, 1_001])
  func aWalkThroughTheWorld(pieceSize: Int) {
    let stage = Stage(count: 3)
    stage.world.pieceSize = pieceSize
    #expect(stage.seen.playingCount == 3)
    #expect(stage.playing(0).count == 3)
    for player in 0..<3 {
      stage.say("@zeny \(100 + player)", player: player)
      stage.say("@item 501 \(player)", player: player)
      stage.say("@count 9", player: player)
    }
    stage.say("@warp izlude 40 50")
    stage.world.pass(milliseconds: 100)
    #expect(stage.playing(0)[2_000_000]?.place.map.description == "izlude")
    stage.say("@warp geffen 30 40")
    stage.say("@warp geffen 31 41", player: 1)
    stage.world.pass(milliseconds: 100)
    #expect(stage.playing(0).keys.sorted() == [2_000_002])
    let first = stage.playing(1)[2_000_000]
    #expect(first?.place == Place(map: StockCharServer.towns[2], x: 30, y: 40))
    #expect(first?.zeny == 100 && first?.counter == 9)
    let second = stage.playing(1)[2_000_001]
    #expect(second?.zeny == 101 && second?.items == 1)
    #expect(stage.seen.disconnects == 0 && stage.seen.mapChanges == 3)

    stage.world.stop(stage.players)
    stage.world.pass(milliseconds: 10)
    #expect(stage.playing(0).isEmpty && stage.playing(1).isEmpty)
    for player in 0..<3 as Range<UInt32> {
      let saved = stage.saved[150_000 + player]
      #expect(saved?.zeny == 100 + player && saved?.items == UInt16(player) && saved?.counter == 9)
      #expect(saved?.place.map.description == (player == 2 ? "prontera" : "geffen"))
      #expect(!stage.isOnline(2_000_000 + player))
      // What the file has is the same.
      #expect(
        stage.world.records.last { $0.number("character") == 150_000 + player }.flatMap(GameCharacter.init) == saved)
    }
    #expect(stage.world.exitCodes[stage.players] == 0)
  }

  @Test("after a kill of the map-server: refused once, then back with what was saved last")
  func mapServerDies() {
    var stage = Stage()
    stage.say("@zeny 10")
    stage.world.pass(milliseconds: 100)  // a checkpoint
    stage.say("@zeny 5")
    stage.world.kill(stage.mapServers[0])
    stage.world.pass(milliseconds: 10)
    #expect(!stage.isOnline(2_000_000))
    #expect(stage.events(stage.players).last == "disconnected")
    stage.restart(0)
    stage.world.pass(seconds: 2)
    let events = stage.events(stage.players).filter { $0 != "position" && $0 != "heard" }
    #expect(events == ["entered", "disconnected", "reconnecting", "refused", "reconnecting", "entered"])
    let refusal = (stage.world.reports[stage.players] ?? []).first { $0.text("event") == "refused" }
    #expect(refusal?.number("code", as: Int.self) == 8)
    #expect(stage.playing(0)[2_000_000]?.zeny == 10)
  }

  @Test("zeny stops at rAthena's MAX_ZENY, because a save holds a signed number")
  func zenyLimit() {
    let stage = Stage(count: 1)
    stage.say("@zeny 2000000000")
    stage.say("@zeny 2000000000")
    stage.world.pass(seconds: 1)
    #expect(stage.playing(0)[2_000_000]?.zeny == 2_147_483_647)
  }

  @Test("the char-server away for a minute: players go on, final saves are said again")
  func charServerAway() {
    let stage = Stage(count: 2)
    let known = Array(stage.saved.values)
    stage.world.kill(stage.charServer)
    stage.world.pass(seconds: 1)
    stage.say("@zeny 77")
    stage.say("@zeny 88", player: 1)
    stage.say("@count 3", player: 1)
    stage.world.pass(seconds: 60)
    #expect(stage.seen.playingCount == 2 && stage.seen.disconnects == 0)
    stage.world.stop(stage.players)
    stage.world.pass(seconds: 1)
    #expect(stage.playing(0).isEmpty)

    let later = stage.world.start(DirectLinks(to: StockCharServer(characters: known)), port: 6_121)
    stage.world.pass(seconds: 11)
    let server: StockCharServer = (stage.world.part(later) as DirectLinks).server
    #expect(server.mapServers.count == 2)
    #expect(server.characters[150_000]?.zeny == 77)
    #expect(server.characters[150_001]?.zeny == 88 && server.characters[150_001]?.counter == 3)
  }

  @Test("a second login of an account is refused and throws the first out")
  func doubleLogin() {
    let stage = Stage(script: .idle)
    var settings = Players.Settings(charServer: PlayWorld.address(6_121), account: 2_000_000)
    settings.seed = 8
    settings.pause = Nanoseconds.seconds(1)
    let second = stage.world.start(Players(settings: settings))
    stage.world.pass(milliseconds: 20)
    #expect(stage.events(second).filter { $0 != "heard" } == ["refused"])
    let kick = (stage.world.reports[stage.players] ?? []).last
    #expect(kick?.text("event") == "disconnected" && kick?.number("code", as: Int.self) == 2)
  }

  @Test("who has fought stays for ten seconds without his client, and nobody hears of him")
  func fighting() {
    let stage = Stage()
    stage.say("@zeny 6")
    stage.say("@fight")
    stage.world.kill(stage.players)
    stage.world.pass(milliseconds: 9_500)
    #expect(stage.playing(0).count == 1 && stage.isOnline(2_000_000))
    stage.world.pass(milliseconds: 1_500)
    #expect(stage.playing(0).isEmpty && !stage.isOnline(2_000_000))
    #expect(stage.saved[150_000]?.zeny == 6)
  }

  @Test("a clean stop saves the last change, and logs nobody out")
  func cleanStop() {
    let stage = Stage(count: 2)
    stage.say("@zeny 4", player: 1)
    #expect(stage.saved[150_001]?.zeny == 0)
    stage.world.stop(stage.mapServers[0])
    stage.world.pass(milliseconds: 10)
    #expect(stage.world.exitCodes[stage.mapServers[0]] == 0)
    #expect(stage.saved[150_001]?.zeny == 4)
    #expect(stage.playing(0).count == 2 && !stage.events(stage.mapServers[0]).contains("left"))
  }

  @Test("whose map nobody serves chooses a town, for good")
  func homeless() {
    let stage = Stage()
    stage.say("@warp geffen 30 40")
    stage.world.pass(seconds: 1)
    stage.say("@save")
    stage.world.pass(seconds: 1)
    #expect(stage.saved[150_000]?.place.map.description == "geffen")
    stage.world.kill(stage.mapServers[1])
    // Refused once, then offered the towns that are left. No save has come yet.
    stage.world.pass(seconds: 3)
    #expect(stage.seen.playingCount == 1)
    #expect(stage.saved[150_000]?.place == Place(map: StockCharServer.towns[0], x: 116, y: 73))
  }
}
