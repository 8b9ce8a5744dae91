import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@Suite("Limits and responses")
struct ResponseTests {
  private let sword: Item = Item(id: 1_101, unique: 99 << 32 | 5)

  @Test("minted zeny gets the configured response", arguments: Response.allCases)
  func minting(response: Response) throws {
    var (rig, player) = (Rig(response), Player(1, zeny: 100))
    try rig.enter(player)
    let before = player
    player.zeny = 1_000_000_100
    let passed = try rig.save(player, isFinal: true)
    #expect(passed == (response >= .hold ? before : player).saves(isFinal: true), "a final save stays final")
    #expect(rig.isQuarantined == (response == .quarantine) && rig.held.count == (response >= .hold ? 1 : 0))
    let finding = try #require(rig.findings.first)
    #expect(finding.rule == .hardLimit && finding.response == response && finding.player == player.key)
    #expect(
      finding.evidence == [
        "1000000000 zeny created in 10 minutes; the limit is 500000000", "character 150001 gained 1000000000 zeny",
      ])
  }

  @Test("a loop is stopped at the limit, and the history has the state before it")
  func loop() throws {
    var (rig, player) = (Rig(), Player(1))
    try rig.enter(player)
    let entry = player.state
    var last: [[UInt8]] = []
    for _ in 0..<100 {
      player.zeny += 10_000_000
      last = try rig.save(player)
      rig.wait(1)
    }
    player.zeny = 500_000_000
    #expect(rig.isQuarantined && last == player.saves() && rig.held.count == 1)
    #expect(
      rig.versions.first?.kind == .entry && rig.versions.first?.state == entry
        && rig.versions.last?.state == player.state)
  }

  @Test("income below the limit is counted and passes")
  func income() throws {
    var (rig, player) = (Rig(), Player(1))
    try rig.enter(player)
    for _ in 0..<5 {
      player.zeny += 400_000_000
      try rig.save(player)
      rig.wait(720)
    }
    #expect(rig.findings.isEmpty && rig.created(.zeny) == 2_000_000_000)
  }

  @Test("a rich bystander delays the finding until its next save, or the settle time", arguments: [true, false])
  func bystander(isSaved: Bool) throws {
    var (rig, player, rich) = (Rig(), Player(1), Player(2, zeny: 2_000_000_000))
    try rig.enter(player, rich)
    player.zeny = 1_000_000_000
    try rig.save(player)
    rig.wait(200)
    #expect(!rig.isQuarantined)
    if isSaved { try rig.save(rich) }
    rig.wait(isSaved ? 5 : 710)
    #expect(rig.isQuarantined)
  }

  @Test(
    "bank and cash variables are limited, however their names are spelt",
    arguments: ["#BANKVAULT", "#cashPoints ", "#KAFRAPOINTS"])
  func variables(name: String) throws {
    var (rig, player) = (Rig(), Player(1))
    try rig.enter(player)
    guard case .replace(let passed) = try rig.send(player.variableSave([("quest", 3), (name, 1_000_000_000)])) else {
      throw WireError.invalid
    }
    let kept = player.variableSave([("quest", 3)]).dropFirst(14)
    #expect(
      rig.isQuarantined && passed.dropFirst(14).starts(with: kept) && passed.last == 1,
      "the variable is deleted, which is 0")
    #expect(rig.held.first?.differences(.stock).map(\.after) == [1_000_000_000])
  }

  @Test("class 0 is only observed, and a frame that another host relayed quarantines nobody", arguments: [true, false])
  func origins(isTrusted: Bool) throws {
    var (rig, player) = (Rig(), Player(1))
    try rig.enter(player)
    (rig.isTrusted, rig.isRelayed, player.zeny) = (isTrusted, !isTrusted, 1_000_000_000)
    #expect(try (rig.save(player) == player.saves()) == isTrusted)
    rig.wait(60)
    #expect(rig.findings.map(\.response) == [isTrusted ? .alert : .hold] && !rig.isQuarantined)
  }

  @Test("hourly limits cover every asset and only alert by default", arguments: Asset.allCases)
  func rates(asset: Asset) throws {
    var (rig, player) = (Rig(), Player(1))
    rig.firewall.settings.rateLimits = [asset: 10]
    try rig.enter(player)
    (player.zeny, player.cash, player.experience, player.level, player.inventory) = (
      11, 11, 11, 12, [Item(id: 501, amount: 11)]
    )
    #expect(try rig.save(player) == player.saves())
    rig.wait(1_000)
    #expect(rig.created(asset) == 11 && !rig.findings.isEmpty)
    #expect(rig.findings.allSatisfy { $0.rule == .rateLimit && $0.response == .alert })
  }

  @Test("negative amounts are impossible and do not pass", arguments: [true, false])
  func negative(isZeny: Bool) throws {
    var (rig, player) = (Rig(), Player(1, zeny: 5))
    try rig.enter(player)
    let before = player
    if isZeny { player.zeny = -1 } else { player.inventory = [Item(id: 501, amount: -1)] }
    #expect(try rig.save(player) == before.saves() && rig.findings.map(\.rule) == [.impossibleValue])
  }

  @Test("a held save keeps its losses, so holding one side of a trade duplicates nothing")
  func heldTrade() throws {
    var (rig, giver, receiver) = (Rig(.hold), Player(1, zeny: 50), Player(2))
    giver.inventory = [sword, Item(id: 501, amount: 10)]
    try rig.enter(giver, receiver)
    receiver.inventory = [sword, Item(id: 501, amount: 4)]
    #expect(try rig.save(receiver) == receiver.saves())
    var expected = giver
    (giver.zeny, giver.level, giver.x) = (1_000_000_000, 1, 120)
    try rig.send(giver.statusSave())
    (giver.level, giver.inventory) = (99, [Item(id: 607, amount: 9), Item(id: 501, amount: 6)])
    (expected.x, expected.inventory) = (120, [Item(id: 0, amount: 0), Item(id: 501, amount: 6)])
    #expect(try rig.save(giver) == expected.saves())
    #expect(rig.held.count == 1)
    #expect(rig.held.first?.differences(.stock).map(\.field) == ["zeny", "base level", "inventory: item 607"])
  }

  @Test("held zeny cannot be passed on by trade or mail")
  func laundering() throws {
    var (rig, minter, friend) = (Rig(.hold), Player(1), Player(2))
    try rig.enter(minter, friend)
    minter.zeny = 1_000_000_000
    try rig.save(minter)
    rig.wait(800)
    #expect(try rig.send(mail(from: minter.key.account, to: 5, zeny: 1_000)) == .refund)
    let before = friend
    (friend.zeny, minter.zeny) = (minter.zeny, 0)
    try rig.save(minter)
    #expect(try rig.save(friend) == before.saves())
  }

  @Test("a quarantine holds every gain at that host until it is lifted, but not a player who only walks")
  func quarantine() throws {
    var (rig, hunter, walker, late) = (Rig(), Player(1), Player(2), Player(3))
    try rig.enter(hunter, walker, late)
    rig.firewall.inherit(Rig.host, since: 1)
    (hunter.experience, walker.x, late.zeny) = (5, 7, 5)
    #expect(try rig.save(hunter) != hunter.saves() && rig.save(walker) == walker.saves())
    #expect(rig.held.map(\.player) == [hunter.key])
    rig.firewall.lift(Rig.host, into: &rig.effects)
    #expect(try rig.save(late) == late.saves() && rig.save(hunter) != hunter.saves())
  }

  @Test("without a baseline, a save from a quarantined host is held whole")
  func withoutBaseline() throws {
    var (rig, player) = (Rig(), Player(1, zeny: 7))
    rig.firewall.inherit(Rig.host, since: 1)
    #expect(try rig.send(player.statusSave(isFinal: true)) == .withhold)
    #expect(rig.held.first?.claimed.status == player.state.status && rig.held.first?.needsOverwrite == true)
  }

  @Test("a hold survives a restart during the session")
  func resumed() throws {
    var (rig, player) = (Rig(.hold), Player(1, zeny: 1_000_000_000))
    rig.firewall.resume([(player.key, Rig.host)])
    rig.firewall.adopt(player.key, at: Rig.host)
    #expect(try rig.send(player.statusSave()) == .withhold)
  }

  @Test("the acknowledgement waits for the disk, and a full host keeps its frame")
  func durability() throws {
    var (rig, player) = (Rig(), Player(1))
    try rig.enter(player)
    player.zeny = 1_000_000_000
    _ = rig.firewall.setFull([Rig.host])
    #expect(try rig.send(player.statusSave()) == .noRoom && rig.held.isEmpty)
    #expect(rig.firewall.setFull([]) == [Rig.host])
    try rig.send(player.statusSave())
    player.zeny += 1
    try rig.send(player.statusSave())
    let delays = [rig.firewall.delays(9, of: Rig.reign(Rig.host)), rig.firewall.delays(9, of: Rig.reign(Rig.other))]
    #expect(delays == [true, false])
    #expect(rig.firewall.stored(through: 1).isEmpty)
    #expect(rig.firewall.stored(through: 2).map(\.sequence) == [9] && !rig.firewall.isAwaitingDisk)
  }

  @Test(
    "script mail counts as created, and gets the rate response when its receiver is elsewhere",
    arguments: [Response.alert, .quarantine])
  func scriptMail(response: Response) throws {
    var (rig, here) = (Rig(.quarantine), Player(1))
    rig.firewall.settings.rateResponse = response
    try rig.enter(here)
    #expect(try rig.send(mail(from: 0, to: here.key.character, zeny: 70)) == .pass)
    #expect(try rig.send(mail(from: 0, to: 9, zeny: 0)) == .pass && rig.findings.isEmpty)
    #expect(
      try rig.send(mail(from: 0, to: 9, zeny: 0, items: [Item(id: 501)])) == (response == .alert ? .pass : .withhold))
    rig.wait(1_000)
    #expect(rig.created(.zeny) == 70 && rig.findings.map(\.rule) == [.scriptMail] && !rig.isQuarantined)
  }

  @Test("a mail that an earlier bridge may have delivered is not held for a release")
  func repeatedMail() throws {
    var rig = Rig(.quarantine)
    rig.firewall.settings.rateResponse = .quarantine
    #expect(try rig.send(mail(from: 0, to: 9, zeny: 70), mayBeRepeated: true) == .refund)
    #expect(!rig.firewall.isAwaitingDisk)
  }

  @Test("a copied unique item is found once both are saved with it, and leaves the copy's next save")
  func duplicate() throws {
    var (rig, owner, cheat) = (Rig(), Player(1), Player(2))
    owner.cart = [sword]
    try rig.enter(owner, cheat)
    let before = cheat
    cheat.inventory = [sword]
    try rig.save(cheat)
    rig.wait(60)
    #expect(rig.findings.isEmpty)
    for player in [owner, cheat] {
      try rig.save(player)
      rig.wait(5)
    }
    #expect(rig.findings.map(\.rule) == [.duplicateItem] && rig.findings.first?.player == cheat.key)
    #expect(try rig.save(cheat) == before.saves() && rig.save(owner) == owner.saves())
  }

  @Test("more owners than the search keeps still prove a duplicate")
  func manyCopies() throws {
    var rig = Rig()
    var players: [Player] = (1..<21 as Range<UInt32>).map { Player($0) }
    for index in 0..<19 { players[index].cart = [sword] }
    for player in players { try rig.enter(player) }
    players[19].inventory = [sword]
    try rig.save(players[19])
    rig.wait(60)
    for player in players { try rig.save(player) }
    rig.wait(10)
    #expect(rig.findings.map(\.rule) == [.duplicateItem])
    #expect(rig.findings.first?.player == players[19].key)
  }

  @Test("repeated crashes between the saves of a trade do not mint without limit")
  func deliberateCrashes() throws {
    var rig = Rig()
    for round in 0..<2 as Range<UInt32> {
      var (giver, receiver) = (Player(1, zeny: 2_000_000_000), Player(2 + round))
      try rig.enter(giver, receiver)
      receiver.zeny = giver.zeny
      try rig.save(receiver, isFinal: true)
      rig.end(giver)
      rig.wait(10)
      #expect(rig.isQuarantined == (round == 1))
    }
  }

  @Test("an unknown layout is counted and not guessed; a measured one is used")
  func layouts() throws {
    var (rig, player) = (Rig(), Player(1))
    rig.firewall.use(["mmo_charstatus.zeny": 48, "item": 90])
    try rig.enter(player)
    (player.zeny, player.inventory) = (1_000_000_000, [sword])
    #expect(try rig.save(player) == player.saves() && rig.firewall.counters.unknownLayout == 2)
    let fields = ["zeny": 24, "base_exp": 300, "job_exp": 308, "class_": 44, "job_level": 200]
    rig.firewall.use(Dictionary(uniqueKeysWithValues: fields.map { ("mmo_charstatus." + $0, $1) }))
    player.experience = 900_000_000
    try rig.save(player)
    #expect(rig.isQuarantined && rig.created(.zeny) == 900_000_000)
  }
}
