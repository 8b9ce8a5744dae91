import Control
import MeshLab

/// How long logins and crossings wait when home is destroyed under a hunting crowd, and what other players notice.
enum HomeFigures {
  private static let crowdSize: Int = 500

  static func measure(in game: Game) throws {
    let (homes, hunters, stage) = (try ThreeHomes(game), Hunters(game.meshed), game.meshed)
    try homes.enable()
    // The command stops the char-server and the login-server.
    game.record("enable", problems: [], tolerating: KnownLine.lostLinks)
    try Hunters.spread(over: game.mesh)
    let (second, third) = (Stage.Place(Hunters.shardFields[1][0], 0, 0), Stage.Place(Hunters.shardFields[2][0], 0, 0))
    let (watcher, traveller) = try (bystander(at: second, in: game), bystander(at: second, in: game))
    let newcomer = try stage.newOfflinePlayer(.poor(at: third))
    try hunters.grow(to: crowdSize)
    hunters.workload = .loot
    let longestPing = pings(of: watcher, in: game.loop)
    try game.loop.run(for: 15)
    let usual = longestPing()
    game.test("destroy", tolerating: [.bridgeLost]) {
      let (survivors, start) = (homes.replicas, LabClock.now)
      _ = try homes.strike(.destroy)
      var crossedAt: Double?
      game.loop.repeating(every: 0.1) {
        if traveller.map == third.map { crossedAt = LabClock.now }
        return crossedAt == nil
      }
      traveller.say("@parity warp warp \(third.words)")
      try homes.awaitHome(among: survivors)
      let linked = LabClock.now - start
      try game.loop.wait(for: "a login", upTo: 120, every: 0.2) { (try? newcomer.logIn()) != nil }
      let entered = LabClock.now - start
      try game.loop.wait(for: "the crossing (linked \(linked), login \(entered), \(traveller.isConnected))", upTo: 30) {
        crossedAt != nil
      }
      try game.loop.run(for: 5)
      Report.write(
        "figure: with \(crowdSize) hunters, the bridge was linked after \(linked.shown) s, a crossing done after "
          + "\(((crossedAt ?? start) - start).shown) s, and a login after \(entered.shown) s; the longest ping on another "
          + "host was \(longestPing().shown) s, and \(usual.shown) s before")
    }
  }

  /// A player at another door than home's.
  private static func bystander(at place: Stage.Place, in game: Game) throws -> GameClient {
    for _ in 0..<20 {
      let player = try game.meshed.newPlayer(.poor(at: place))
      let door = try game.mesh.players().first { Int($0.account) == player.account }?.door?.name
      Report.note("a player is at the door of \(door ?? "no host")")
      if door != nil, door != game.mesh.home.name { return player }
    }
    throw LabError("all players get home's door")
  }

  /// The result returns the longest round trip since its last call.
  private static func pings(of player: GameClient, in loop: GameLoop) -> () -> Double {
    var (sentAt, longest): (Double?, Double) = (nil, 0)
    loop.repeating(every: 0.02) {
      if let since = sentAt {
        longest = max(longest, LabClock.now - since)
        if !player.takeAll({ $0.id == 0x007f ? $0 : nil }).isEmpty { sentAt = nil }
      } else if player.isOnMapServer {
        player.discardInbox()
        player.send(GamePacket(0x0360, .u32(0)))
        sentAt = LabClock.now
      }
      return true
    }
    return {
      defer { longest = 0 }
      return longest
    }
  }
}
