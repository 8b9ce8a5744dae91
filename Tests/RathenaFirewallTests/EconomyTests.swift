import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@Suite("The game's economy")
struct EconomyTests {
  private let loot: Item = Item(id: 969, amount: 6_000)

  @Test("loot that is sold for 600 million passes in a new game", arguments: [1, 3, 12] as [Int16])
  func sale(saves: Int16) throws {
    var (rig, player) = (Rig(), Player(1))
    player.inventory = [loot]
    try rig.enter(player)
    for _ in 0..<saves {
      player.inventory[0].amount -= loot.amount / saves
      player.zeny += 600_000_000 / Int32(saves)
      #expect(try rig.save(player) == player.saves())
    }
    rig.wait(30)
    #expect(rig.firewall.recalled == [Rig.host] && rig.findings.isEmpty && rig.held.isEmpty)
    rig.wait(2_300)
    #expect(rig.firewall.recalled == [Rig.host])
    rig.wait(200)
    #expect(rig.firewall.recalled.isEmpty && !rig.isQuarantined)
  }

  @Test("prizes for many players pass, also beside a large trade", arguments: [Asset.zeny, .cash])
  func prizes(asset: Asset) throws {
    var rig = Rig()
    var (giver, receiver) = (Player(20, zeny: 2_000_000_000), Player(21))
    try rig.enter(giver, receiver)
    (giver.zeny, receiver.zeny) = (0, giver.zeny)
    for player in [giver, receiver] { try rig.save(player) }
    for number in 1...12 as ClosedRange<UInt32> {
      var player = Player(number)
      try rig.enter(player)
      if asset == .zeny { player.zeny = 100_000_000 } else { player.cash = 200_000 }
      #expect(try rig.save(player, isFinal: true) == player.saves(isFinal: true))
    }
    rig.wait(1_000)
    #expect(rig.firewall.recalled == [Rig.host] && rig.findings.isEmpty)
  }

  @Test("a liar who fakes sales and ignores its recall gets no more than an hour's limit", arguments: [0, 60, 600])
  func fakedSales(pause: UInt64) throws {
    var (rig, passed) = (Rig(), Int64(0))
    for number in 1...6 as ClosedRange<UInt32> {
      var player = Player(number)
      player.inventory = [Item(id: 512)]
      try rig.enter(player)
      (player.inventory, player.zeny) = ([], 1_000_000_000)
      if try rig.save(player, isFinal: true) == player.saves(isFinal: true) { passed += Int64(player.zeny) }
      rig.wait(pause)
    }
    #expect(rig.isQuarantined && passed == 3_000_000_000 && rig.firewall.recalled.count <= 1)
    rig.firewall.lift(Rig.host, into: &rig.effects)
    #expect(rig.firewall.recalled.isEmpty)
  }

  @Test("an earlier sale does not cover a later windfall")
  func lateWindfall() throws {
    var (rig, player) = (Rig(), Player(1))
    player.inventory = [loot]
    try rig.enter(player)
    (player.inventory, player.zeny) = ([], 300_000_000)
    try rig.save(player)
    rig.wait(65)
    player.zeny += 600_000_000
    #expect(try rig.save(player) != player.saves() && rig.isQuarantined)
  }

  @Test("each limit recalls a volunteer at its half, and never class 0", arguments: Asset.allCases, [false, true])
  func halves(asset: Asset, isTrusted: Bool) throws {
    var (rig, player) = (Rig(), Player(1))
    (rig.firewall.settings.rateLimits, rig.isTrusted) = ([asset: 20], isTrusted)
    try rig.enter(player)
    for amount in [10, 11] {
      gain(amount, by: &player)
      try rig.save(player)
      rig.wait(1_100)
      #expect(rig.firewall.recalled == (amount == 11 && !isTrusted ? [Rig.host] : []))
    }
    #expect(rig.findings.isEmpty)
  }

  @Test("a trade whose sides are saved a moment apart, and a short burst of calls, recall nobody")
  func harmlessPeaks() throws {
    var (rig, giver, receiver) = (Rig(), Player(1, zeny: 2_000_000_000), Player(2))
    try rig.enter(giver, receiver)
    (giver.zeny, receiver.zeny) = (0, giver.zeny)
    try rig.save(receiver)
    rig.nearBudgets = [Rig.other: "calls"]
    rig.wait(15)
    try rig.save(giver)
    rig.nearBudgets = [:]
    rig.wait(60)
    #expect(rig.firewall.recalled.isEmpty)
  }

  @Test("limits follow what class 0 keeps creating, also at the next bridge", arguments: Asset.allCases)
  func learning(asset: Asset) throws {
    var (rig, player) = (Rig(), Player(1))
    let settings: FirewallSettings = limits(on: asset)
    (rig.firewall.settings, rig.isTrusted) = (settings, true)
    try rig.enter(player)
    for period in 1...5 {
      rig.wait(300)
      gain(1_000 * period, by: &player)
      try rig.save(player)
      rig.wait(300)
    }
    let raised: FirewallSettings = rig.firewall.settingsInForce
    #expect(raised.hardLimits == [asset: 4_000] && raised.rateLimits == [asset: 24_000])
    #expect(rig.firewall.settings == settings)

    var next = Rig()
    next.firewall.settings = settings
    for case .economy(let economy) in rig.effects {
      let bytes: [UInt8] = written(Economy.encodedSize) { economy.write(into: &$0) }
      next.firewall.inherit(
        try bytes.withUnsafeBytes {
          var reader = Reader($0)
          return try Economy(from: &reader)
        })
    }
    #expect(next.firewall.settingsInForce.hardLimits == raised.hardLimits)
    var visitor = Player(2)
    try next.enter(visitor)
    gain(1_000, by: &visitor)
    #expect(try next.save(visitor) == visitor.saves())
    next.wait(1_100)
    #expect(next.findings.isEmpty && next.firewall.recalled.isEmpty)
  }

  @Test("neither one gift on class 0 nor a volunteer raises a limit", arguments: [true, false])
  func noLearning(isTrusted: Bool) throws {
    var (rig, player) = (Rig(.alert), Player(1))
    rig.isTrusted = isTrusted
    try rig.enter(player)
    for period in 1...4 {
      rig.wait(600)
      if !isTrusted || period == 2 { player.zeny += 400_000_000 }
      try rig.save(player)
    }
    rig.wait(1_200)
    #expect(rig.firewall.settingsInForce == rig.firewall.settings)
  }

  private func limits(on asset: Asset) -> FirewallSettings {
    var settings = FirewallSettings()
    (settings.hardLimits, settings.rateLimits, settings.hardResponse) = ([asset: 10], [asset: 10], .quarantine)
    settings.settleTime = Nanoseconds.seconds(60)
    return settings
  }

  /// Brings the sum of what the player has gained of every asset to `amount`.
  private func gain(_ amount: Int, by player: inout Player) {
    (player.zeny, player.cash) = (Int32(amount), Int64(amount))
    player.inventory = [Item(id: 501, amount: Int16(amount))]
    // After a level-up, only the experience in the new level counts.
    player.experience = UInt64(amount) - UInt64(player.level - 1)
    player.level = 1 + UInt32(amount)
  }
}
