import MeshLab
import Wire

/// Players buy from scripts that use SQL, `$` variables and far NPCs, while one part of the game after another stops.
/// Each buyer's payments, records and rewards must agree exactly.
struct PurchaseSuite {
  static var plan: GamePlan { GamePlan(shards: ShardLayout.towns, contents: [Ware.content], hasSingle: false) }

  /// In seconds. Without `--full`, one stop is long and the others are short.
  private static let (shortStops, fullStops): (ClosedRange<Double>, ClosedRange<Double>) = (6...9, 35...90)
  private static let longStop: Double = 45
  /// Seconds from the start of a stop within which the fates strike.
  private static let fateSpan: Double = 4

  let game: Game
  private var stage: Stage { game.meshed }

  /// The draws do not depend on the selection, so a single test repeats its part of a whole run.
  func play() {
    var chance = Chance(seed: game.options.seed)
    let isFull: Bool = game.options.isFull
    let shuffled: [Stop] = Stop.allCases.filter { isFull || $0 != .hostFrozen }.shuffled(using: &chance)
    let stops: [Stop] = shuffled.filter { !$0.isOfHome } + shuffled.filter(\.isOfHome)
    let longest: Stop? = stops.filter(\.hasLength).randomElement(using: &chance)
    test("undisturbed", seed: chance.next(), fateSpan: 1) { try game.loop.run(for: 1) }
    for stop in stops {
      let lengths: ClosedRange<Double> = isFull ? PurchaseSuite.fullStops : PurchaseSuite.shortStops
      let drawn: Double = .random(in: lengths, using: &chance)
      let seconds: Double = stop == longest ? max(lengths.upperBound, PurchaseSuite.longStop) : drawn
      let shard: String = ShardLayout.townNames[1 + chance.below(2)]
      test(
        stop.rawValue, seed: chance.next(), fateSpan: stop.hasLength ? PurchaseSuite.fateSpan : 1,
        tolerating: stop.lines, queriesMayFail: stop == .databaseStopped
      ) {
        Report.note("\(stop.rawValue) begins" + (stop.hasLength ? ", for \(Int(seconds)) s" : ""))
        try stop.play(in: game.mesh, on: shard) { try game.loop.run(for: seconds) }
      }
    }
  }

  private func test(
    _ name: String, seed: UInt64, fateSpan: Double, tolerating lines: [KnownLine] = [], queriesMayFail: Bool = false,
    disturb: () throws -> Void
  ) {
    game.test(name, tolerating: lines) {
      defer { stage.dismissAll() }
      try game.mesh.pinTowns()
      var chance = Chance(seed: seed)
      let buyers: [Buyer] = try newBuyers(&chance)
      try whileBuying(buyers) {
        try awaitPurchases(of: buyers)
        for buyer in buyers { buyer.meetFate(at: LabClock.now + fateSpan * chance.unit()) }
        try disturb()
        try game.mesh.settle()
        try awaitPurchases(of: buyers) { $0.hasMetFate }
      }
      try expectAgreement(of: buyers, queriesMayFail: queriesMayFail)
      // What the char-server has stored must agree too.
      stage.players.forEach { $0.disconnect() }
      try stage.reconnect()
      let rewards: Int = try expectAgreement(of: buyers, queriesMayFail: queriesMayFail)
      Report.note("\(buyers.count) buyers have \(rewards) rewards")
    }
  }

  /// Of each ware's three buyers, one stays, one leaves and one is warped.
  private func newBuyers(_ chance: inout Chance) throws -> [Buyer] {
    let ushers: [GameClient] = try stage.newPlayers(Ware.towns.map { .init(place: $0) })
    return try Ware.allCases.flatMap { ware in
      let fates: [Buyer.Fate] = [.stays, .leaves, chance.happens(0.5) ? .isWarped : .isSwept]
      return try fates.shuffled(using: &chance).enumerated().map { town, fate in
        try Buyer(of: ware, in: town, fate: fate, usher: ushers[town], on: stage)
      }
    }
  }

  private func whileBuying(_ buyers: [Buyer], _ body: () throws -> Void) throws {
    var isBuying: Bool = true
    defer { isBuying = false }
    for (index, buyer) in buyers.enumerated() {
      // Unequal intervals spread the clicks, so that a stop finds some scripts half-way.
      game.loop.repeating(every: 0.1 + 0.007 * Double(index)) {
        if isBuying { buyer.step() }
        return isBuying
      }
    }
    try body()
  }

  /// Waits until each buyer is ready, and has then completed another purchase.
  private func awaitPurchases(of buyers: [Buyer], once isReady: (Buyer) -> Bool = { _ in true }) throws {
    var counts: [Int?] = buyers.map { _ in nil }
    var idle: [Buyer] { zip(buyers, counts).filter { $0.purchases <= $1 ?? .max }.map(\.0) }
    try game.loop.wait(for: "purchases by \(idle)", upTo: 90, every: 0.2) {
      try stage.reconnect()
      counts = zip(buyers, counts).map { $1 ?? (isReady($0) ? $0.purchases : nil) }
      return idle.isEmpty
    }
  }

  /// The last purchases may still be under way. Returns the number of rewards.
  @discardableResult
  private func expectAgreement(of buyers: [Buyer], queriesMayFail: Bool) throws -> Int {
    var tallies: [Tally] = []
    var differences: [String] {
      zip(buyers, tallies).filter { !$1.agrees(mayFail: queriesMayFail) }.map { "\($0) has \($1)" }
    }
    try game.loop.wait(for: "agreement: \(differences.joined(separator: "; "))", upTo: 10, every: 0.5) {
      tallies = try buyers.map { try $0.tally() }
      return differences.isEmpty
    }
    return tallies.map(\.rewards).reduce(0, +)
  }
}
