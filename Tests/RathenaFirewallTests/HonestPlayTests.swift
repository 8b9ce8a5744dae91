import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@Suite("Honest play")
struct HonestPlayTests {
  private let sword: Item = Item(id: 1_101, unique: 99 << 32 | 5)

  @Test("a trade creates nothing, whichever side is saved first", arguments: [true, false], [0, 4, 300] as [UInt64])
  func trade(isReceiverFirst: Bool, gap: UInt64) throws {
    var (rig, giver, receiver) = (Rig(), Player(1, zeny: 2_000_000_000), Player(2))
    giver.inventory = [sword, Item(id: 501, amount: 300)]
    try rig.enter(giver, receiver)
    (receiver.zeny, receiver.inventory, giver.zeny, giver.inventory) = (giver.zeny, giver.inventory, 0, [])
    let (first, second) = isReceiverFirst ? (receiver, giver) : (giver, receiver)
    #expect(try rig.save(first) == first.saves())
    rig.wait(gap)
    #expect(try rig.save(second) == second.saves())
    rig.wait(2_000)
    #expect(rig.findings.isEmpty && rig.created(.zeny) == 0 && rig.created(.items) == 0)
  }

  @Test("bank, storage, cart and guild storage only move things")
  func ownContainers() throws {
    var (rig, player) = (Rig(), Player(1, zeny: 2_000_000_000))
    player.inventory = [sword]
    try rig.enter(player)
    (player.bank, player.zeny, player.storage, player.inventory) = (2_000_000_000, 0, [sword], [])
    try rig.save(player)
    rig.wait(1_000)
    (player.bank, player.zeny, player.storage, player.cart) = (0, 2_000_000_000, [], [sword])
    try rig.save(player)
    let guild = bytes(player.key.account) + bytes(UInt32(3))
    try rig.handOut(frame(0x3818, guild + [1] + box([])))
    try rig.send(frame(0x3019, guild + box([sword])))
    rig.wait(10)
    player.cart = []
    try rig.save(player)
    rig.wait(2_000)
    #expect(rig.findings.isEmpty && rig.created(.zeny) == 0 && rig.created(.items) == 0)
  }

  @Test("guild-bound items of a member who has logged out reach a storage that the bridge has added to")
  func returnedItems() throws {
    var (rig, player) = (Rig(), Player(1))
    player.inventory = [sword]
    try rig.enter(player)
    let (guild, returned) = (bytes(player.key.account) + bytes(UInt32(3)), Item(id: 501, amount: 30_000))
    try rig.handOut(frame(0x3818, guild + [1] + box([])))
    player.inventory = []
    try rig.save(player, isFinal: true)
    rig.end(player)
    rig.wait(5)
    try rig.handOut(frame(0x3818, bytes(UInt32(0)) + bytes(UInt32(3)) + [1] + box([returned])))
    #expect(try rig.send(frame(0x3019, bytes(UInt32(0)) + bytes(UInt32(3)) + box([returned, sword]))) == .pass)
    rig.wait(2_000)
    #expect(rig.findings.isEmpty && rig.created(.items) == 0)
  }

  @Test("mail, a failed mail, an attachment and a refunded bid create nothing")
  func mailAndAuctions() throws {
    var (rig, sender, receiver) = (Rig(), Player(1, zeny: 2_000_000_000), Player(2))
    sender.inventory = [sword]
    try rig.enter(sender)
    try rig.enter(receiver, at: Rig.other)
    let letter = mail(from: sender.key.account, to: receiver.key.character, zeny: 2_000_000_000, items: [sword])
    #expect(try rig.send(letter) == .pass)
    try rig.handOut(frame(0x384d, message(to: 0, zeny: 2_000_000_000, items: [sword])))
    try rig.save(sender)
    #expect(try rig.send(letter) == .pass)
    (sender.zeny, sender.inventory) = (0, [])
    try rig.save(sender)
    try rig.handOut(attachment(for: receiver, zeny: 2_000_000_000, items: [sword]), to: Rig.other)
    rig.wait(300)
    (receiver.zeny, receiver.inventory) = (2_000_000_000, [sword])
    try rig.save(receiver, from: Rig.other)
    let bid = frame(
      0x3055, bytes(receiver.key.character) + bytes(UInt32(1)) + bytes(receiver.zeny) + [UInt8](repeating: 0, count: 24)
    )
    #expect(try rig.send(bid, from: Rig.other) == .pass)
    try rig.handOut(bytes(UInt16(0x3855)) + bytes(receiver.key.character) + bytes(receiver.zeny) + [0], to: Rig.other)
    try rig.save(receiver, from: Rig.other)
    rig.wait(2_000)
    #expect(rig.findings.isEmpty && rig.created(.zeny) == 0 && rig.created(.items) == 0)
  }

  @Test("a host may mail back an attachment whose receiver has left")
  func returnedAttachment() throws {
    var (rig, player) = (Rig(), Player(1))
    try rig.handOut(attachment(for: player, zeny: 900_000_000, items: [sword]))
    let letter = mail(from: 0, to: player.key.character, zeny: 900_000_000, items: [sword])
    #expect(try rig.send(letter) == .pass && rig.findings.isEmpty)
    #expect(try rig.send(letter) == .withhold, "only once")
  }

  @Test("level-ups and a rebirth count only the experience that was earned")
  func experience() throws {
    var (rig, player) = (Rig(), Player(1))
    (player.level, player.experience) = (98, 9_000)
    try rig.enter(player)
    for (level, job, experience) in [(98, 0, 9_500), (99, 0, 30), (99, 0, 20), (1, 4_001, 0), (1, 4_001, 7)] {
      (player.level, player.job, player.experience) = (UInt32(level), UInt16(job), UInt64(experience))
      try rig.save(player)
    }
    #expect(rig.created(.experience) == 537 && rig.created(.levels) == 1)
  }

  @Test("a crash between the two saves of a trade only alerts")
  func failover() throws {
    var (rig, giver, receiver) = (Rig(), Player(1, zeny: .max), Player(2))
    giver.inventory = [sword]
    try rig.enter(giver, receiver)
    (receiver.zeny, receiver.inventory) = (.max, [sword])
    try rig.save(receiver)
    try rig.enter(giver, receiver, at: Rig.other)
    for player in [giver, receiver] { try rig.save(player, from: Rig.other) }
    rig.wait(2_000)
    #expect(rig.findings.contains { $0.rule == .lostSave })
    #expect(rig.findings.allSatisfy { $0.response == .alert } && rig.held.isEmpty && !rig.isQuarantined)
  }

  @Test("an id that is issued again after a failover is no duplicate")
  func reissuedID() throws {
    var (rig, smith, friend) = (Rig(), Player(1), Player(2))
    let knife = Item(id: 1_201, unique: UInt64(smith.key.character) << 32 | 4)
    (smith.itemCounter, friend.inventory) = (4, [knife])
    try rig.enter(smith, friend)
    (smith.itemCounter, smith.inventory) = (5, [knife])
    for player in [smith, friend] { try rig.save(player) }
    rig.wait(60)
    #expect(rig.findings.isEmpty)
  }

  @Test("an item that is lent and returned on the ground, between saves, is no duplicate")
  func lent() throws {
    var (rig, owner, friend) = (Rig(), Player(1), Player(2))
    owner.inventory = [sword]
    try rig.enter(owner, friend)
    let empty = friend
    friend.inventory = [sword]
    for player in [friend, owner, empty] {
      try rig.save(player)
      rig.wait(100)
    }
    #expect(rig.findings.isEmpty)
  }

  @Test("after a restart, players without a baseline may pay and withdraw", arguments: [true, false])
  func restart(isReceiverFirst: Bool) throws {
    var (rig, giver, receiver) = (Rig(), Player(1), Player(2))
    rig.firewall.adopt(giver.key, at: Rig.host)
    try rig.enter(receiver)
    receiver.zeny = 2_000_000_000
    for player in isReceiverFirst ? [receiver, giver] : [giver, receiver] {
      try rig.send(player.statusSave())
      rig.wait(10)
    }
    rig.wait(2_000)
    giver.zeny = 2_000_000_000
    try rig.save(giver)
    rig.wait(2_000)
    #expect(rig.findings.isEmpty && rig.created(.zeny) == 0 && rig.firewall.counters.withoutBaseline > 0)
  }

  @Test("older saves that come along with a player during an outage are not counted again")
  func replay() throws {
    var (rig, player) = (Rig(), Player(1, zeny: 1_000_000_000))
    let old = player.statusSave()
    player.zeny = 0
    try rig.enter(player)
    rig.firewall.expectReplay(PackedStruct(old))
    #expect(try rig.send(old) == .pass && rig.findings.isEmpty)
    #expect(try rig.send(old) != .pass, "only once")
  }

  @Test("random transfers, saves and changes of host create nothing", arguments: 1...8 as ClosedRange<UInt64>)
  func random(seed: UInt64) throws {
    var (rig, state) = (Rig(), seed)
    func pick(_ count: Int) -> Int {
      state &+= 0x9e37_79b9_7f4a_7c15
      return Int(mix64(state) % UInt64(count))
    }
    rig.firewall.settings.hardLimits[.zeny] = 1
    var players = (0..<5).map { Player($0, zeny: 400_000_000) }
    var hosts = players.map { _ in Rig.host }
    for index in players.indices {
      players[index].inventory = (0..<3).map { Item(id: 1_101, unique: 9 << 32 | UInt64(index * 3 + $0)) }
      try rig.enter(players[index])
    }
    for step in 0..<300 {
      let (one, two) = (pick(5), pick(5))
      switch pick(6) {
      case 0, 1:
        guard hosts[one] == hosts[two] else { break }
        let amount = Int32(pick(Int(players[one].zeny) + 1))
        players[one].zeny -= amount
        players[two].zeny += amount
        if let item = players[one].inventory.popLast() { players[two].inventory.insert(item, at: 0) }
        for index in pick(2) == 0 ? [one, two] : [two, one] {
          try rig.save(players[index], from: hosts[index])
          rig.wait(UInt64(pick(12)))
        }
      case 2:
        let amount = Int64(pick(Int(Int64(players[one].zeny) + players[one].bank) + 1)) - players[one].bank
        players[one].bank += amount
        players[one].zeny -= Int32(amount)
        (players[one].storage, players[one].inventory) = (players[one].inventory, players[one].storage)
      case 3:
        try rig.save(players[one], isFinal: true, from: hosts[one])
        rig.end(players[one])
        hosts[one] = pick(2) == 0 ? Rig.host : Rig.other
        try rig.enter(players[one], at: hosts[one])
      default: try rig.save(players[one], from: hosts[one])
      }
      rig.wait(UInt64(pick(8)))
      // Autosave.
      if step.isMultiple(of: 10) { try rig.save(players[step / 10 % 5], from: hosts[step / 10 % 5]) }
    }
    for (player, host) in zip(players, hosts) { try rig.save(player, from: host) }
    rig.wait(1_000)
    #expect(rig.findings.filter { $0.response > .alert } == [] && rig.created(.zeny) == 0, "seed \(seed)")
  }
}
