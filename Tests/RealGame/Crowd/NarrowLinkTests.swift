import Control
import MeshLab

/// A crowd keeps its connections and its progress while the links between hosts are narrow.
final class NarrowLinkTests {
  private static let crowd: Int = 300
  /// In Mbit/s. The crowd needs about 8.
  private static let (fullLink, homeLine): (Double, Double) = (2, 20)

  private let game: Game
  private let street: Street
  private let owner: Host
  private var zeny: Int = Stage.startingZeny
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) { (self.game, street, owner) = (game, Street(game.meshed), game.mesh.hosts[1]) }

  func play() throws {
    try mesh.pin(Street.shard, to: owner)
    try mesh.settle()
    try street.grow(to: NarrowLinkTests.crowd)
    guard try mesh.playerCount(atDoorOf: owner) == 0 else { throw LabError("some players use no link") }
    street.workload = .street
    game.test("full-link") {
      try expectLoadingScreens(0) {
        try NarrowLinks.limit(mesh, to: NarrowLinkTests.fullLink) {
          try awaitStatus(namesLink: true)
          try playMinutes(1)
        }
        try awaitStatus(namesLink: false)
      }
    }
    game.test("ten-minutes") {
      try NarrowLinks.limit(mesh, to: NarrowLinkTests.homeLine) {
        try expectLoadingScreens(0) { try playMinutes(5) }
        try expectLoadingScreens(1, drill)
        try expectLoadingScreens(0) { try playMinutes(5) }
        game.meshed.dismissAll()
        try game.meshed.awaitText("\(NarrowLinkTests.crowd)") {
          try mesh.rathena.query("SELECT COUNT(*) FROM `char` WHERE online = 0 AND zeny = \(zeny)").joined()
        }
      }
    }
  }

  private func awaitStatus(namesLink: Bool) throws {
    let doors = mesh.hosts.filter { $0 !== owner }.map(\.name)
    try game.loop.wait(for: "`status` to name \(namesLink ? "a" : "no") link", upTo: 90) {
      try street.play(for: 1)
      let warnings = (try owner.ask(StatusRequest()) as StatusReply).warnings
      return warnings.contains { $0.isOne(of: [.linkSlow]) && doors.contains($0.subject?.name ?? "") } == namesLink
    }
  }

  /// In each minute, everybody must walk and earn.
  private func playMinutes(_ count: Int) throws {
    for _ in 0..<count {
      var standing = street.players.map { (player: $0, cell: $0.view.cell) }
      for _ in 0..<60 {
        try street.play(for: 1)
        standing.removeAll { $0.player.view.cell != $0.cell }
      }
      guard standing.isEmpty else { throw LabError("\(standing.count) players have not moved for a minute") }
      try earn()
    }
  }

  private func earn() throws {
    zeny += 1
    for player in street.players { player.say("@parity paid wage") }
    for player in street.players {
      let found = try player.hear("paid=")
      guard found == "\(zeny)" else { throw LabError("\(player.name) has \(found) zeny instead of \(zeny)") }
    }
  }

  private func drill() throws {
    try mesh.unpin(Street.shard)
    // A crash may lose the last fraction of a second.
    try street.play(for: 2)
    let drill = (try mesh.home.control(json: ["drill", "run", "--shard", Street.shard]) as DrillReply).drill
    Report.note(drill.sentence)
    guard drill.returned == NarrowLinkTests.crowd, let next = mesh.serving(Street.shard) else {
      throw LabError("not everybody is back: \(drill.sentence)")
    }
    // A move for balance would be another loading screen.
    try mesh.pin(Street.shard, to: next)
    try game.meshed.awaitAnswers()
  }

  private func expectLoadingScreens(_ expected: Int, _ body: () throws -> Void) throws {
    let before = street.players.map(\.loads)
    try body()
    let others = zip(street.players, before).map { $0.loads - $1 }.filter { $0 != expected }
    guard others.isEmpty else {
      throw LabError("\(others.count) players have seen \(Set(others).sorted()) loading screens instead of \(expected)")
    }
  }
}
