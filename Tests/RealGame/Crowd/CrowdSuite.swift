import Control
import MeshLab

/// A crowd on one map: its packets, and its progress over narrow links.
enum CrowdSuite {
  static func playQuick(_ game: Game) throws {
    try prepare(game)
    game.test("streams") { try StreamTests(game).play() }
  }

  static func playLong(_ game: Game) throws {
    try prepare(game)
    let street = Street(game.meshed)
    try street.grow(to: 300)
    street.workload = .street
    var zeny = Stage.startingZeny
    func earn() throws {
      zeny += 1
      for player in street.players { player.say("@parity paid wage") }
      for player in street.players {
        let found = try player.hear("paid=")
        guard found == "\(zeny)" else { throw LabError("\(player.name) has \(found) zeny instead of \(zeny)") }
      }
    }
    game.test("full-link") {
      try withoutLoadingScreens(in: street) {
        try NarrowLinks.limit(game.mesh, to: 2) {
          try game.loop.wait(for: "`status` to name the link", upTo: 90) {
            try street.play(for: 1)
            return (try game.mesh.hosts[1].ask(.status) as StatusReply).warnings.contains {
              $0.code == ErrorCode.linkSlow.rawValue
            }
          }
          try street.play(for: 30)
          try earn()
        }
      }
    }
    game.test("ten-minutes") {
      try game.mesh.unpin(Street.shard)
      try NarrowLinks.limit(game.mesh, to: 20) {
        for minute in 1...10 {
          if minute == 5 {
            try game.mesh.home.control(["drill", "run", "--shard", Street.shard])
            try game.meshed.awaitAnswers()
          }
          try withoutLoadingScreens(in: street) {
            try earn()
            try street.play(for: 60)
          }
        }
        try earn()
      }
    }
  }

  /// The doors of the other two hosts then have the players.
  private static func prepare(_ game: Game) throws {
    try game.mesh.pin(Street.shard, to: game.mesh.hosts[1])
    try game.mesh.pin(game.mesh.shard(of: "geffen"), to: game.mesh.hosts[2])
    try game.mesh.settle()
  }

  private static func withoutLoadingScreens(in street: Street, _ body: () throws -> Void) throws {
    let before = street.players.map(\.loads)
    try body()
    let count = zip(street.players, before).count { $0.loads > $1 }
    guard count == 0 else { throw LabError("\(count) players have seen a loading screen") }
  }
}
