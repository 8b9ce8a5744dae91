import MeshLab

/// Times `mesh-ctl stop` with many `@autotrade` shops on three hosts.
enum StopFigures {
  static var plan: GamePlan {
    GamePlan(shards: ShardLayout.towns, contents: [Vendors.content], hasSingle: false)
  }

  private static let shopCount: Int = 100

  static func measure(_ game: Game) throws {
    let towns: [Stage.Place] = [.prontera, .geffen, .payon]
    try game.mesh.pinTowns()
    let vendors: Vendors = try Vendors(game.meshed, places: (0..<shopCount).map { towns[$0 % towns.count] })
    let witnesses: [GameClient] = try game.meshed.newPlayers(towns.map { .init(place: $0) })
    for host in game.mesh.hosts {
      game.test(host.name, tolerating: KnownLine.lostLinks) {
        let began: Double = LabClock.now
        try host.control(["stop", "--yes", "--in", "0s"])
        let seconds: Double = LabClock.now - began
        Figure.note([Figure(what: "`stop` at \(host.name) with \(shopCount) shops", measured: seconds, unit: "s")])
        try game.mesh.rathena.expectNobodyOnline()
        try host.control(["start"])
        try game.mesh.settle()
        for witness in witnesses { witness.disconnect() }
        try game.meshed.reconnect()
        try vendors.awaitSigns(seenBy: witnesses)
      }
    }
  }
}
