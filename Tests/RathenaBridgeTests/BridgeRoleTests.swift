import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A serving bridge on host 1, linked to its char-server. Host 2 owns shard 2.
struct BridgeRig {
  static let owner: HostID = HostID(rawValue: 2)
  static let reign: Reign = Made.reign(2, host: 2)

  var mesh: FakeMesh = FakeMesh()
  var bridge: Bridge
  var effects: RathenaEffects = RathenaEffects()
  /// The replicas of `@bridge` confirm each write at once.
  var commits: Bool = true
  private var sequence: UInt64 = 0

  init(
    serves: Bool = true, rules: WorldRules = WorldRules(), prefersNearDoors: Bool = true, ticketKey: [UInt8]? = nil,
    freshStart: SavedGame? = nil, checksSaves: Bool = false, isReplicated: Bool = false,
    _ admit: (inout FakeMesh) -> Void = { _ in }
  ) {
    var settings = MultiplexerSettings(user: "s1", password: "p1")
    (settings.prefersNearDoors, settings.ticketKey) = (prefersNearDoors, ticketKey)
    (settings.checksSaves, settings.isDatabaseReplicated) = (checksSaves, isReplicated)
    settings.hostSecret = "host 1"
    bridge = Bridge(settings: settings, freshStart: freshStart)
    mesh.admit(1, .bridge, class: 0)
    mesh.admit(2, .host, class: 0)
    admit(&mesh)
    mesh.placements = [
      ShardPlacement(shard: BridgeRig.reign.shard, owner: BridgeRig.reign, members: [], succession: [])
    ]
    handle(.begin)
    handle(.world([ServedShard(shard: BridgeRig.reign.shard, maps: [Made.map("map2"), Made.map("in2")])], rules))
    handle(.serve(serves))
    charServer(.opened)
    down([UInt8](hex: "f92a 00") + Made.storageTable + Made.welcome + Made.fameLists)
    for address in bridge.addressesToProbe(in: mesh) { handle(.probed(address, isOpen: true)) }
    _ = effects.takeToHosts()
  }

  var missingRoles: [Roles] {
    bridge.events.compactMap { if case .missingRole(_, let role) = $0 { role } else { nil } }
  }

  mutating func handle(_ input: BridgeInput) {
    bridge.handle(input, in: mesh, into: &effects)
    if commits { commit() }
  }

  mutating func commit() {
    while !effects.barriers.isEmpty {
      bridge.commit(through: effects.barriers.removeFirst().number, in: mesh, into: &effects)
    }
  }

  mutating func charServer(_ input: SocketInput) {
    bridge.handle(input, on: effects.opened[effects.opened.count - 1], in: mesh, into: &effects)
    if commits { commit() }
  }

  mutating func down(_ bytes: [UInt8]) { bytes.withUnsafeBytes { charServer(.received($0)) } }

  mutating func receive(_ message: CharLinkMessage.FromHost, from host: HostID = owner) {
    message.encoded().withUnsafeBytes { handle(.message($0, from: host)) }
    // As in `Rig`.
    if case .open(let stream, _, _, _) = message { receive(.extended(stream: stream, isLogged: false), from: host) }
  }

  mutating func up(_ frame: [UInt8], in reign: Reign = BridgeRig.reign) {
    sequence += 1
    frame.withUnsafeBytes { receive(.frame(stream: 1, reign.epoch, sequence: sequence, $0), from: reign.host) }
  }

  /// A reign without an epoch makes a standby.
  mutating func startMapServer(in reign: Reign = BridgeRig.reign, maps: [String] = ["map2", "in2"]) {
    if reign.epoch != Epoch.none { receive(.caughtUp(reign.shard, reign.epoch), from: reign.host) }
    receive(.open(stream: 1, reign.shard, reign.epoch, ProcessNumber(1)), from: reign.host)
    up(Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_000)), in: reign)
    up(Made.mapList(maps), in: reign)
  }

  mutating func enter(_ player: PlayerKey, group: UInt8) {
    var accepted = Made.authAccepted(player)
    accepted[20] = group
    up(Made.authRequest(player))
    down(accepted)
  }

  /// The host of the door that the char door would name, and whether the serving bridge is told that it is exposed.
  mutating func choice(for player: PlayerKey) -> (host: UInt32?, isExposed: Bool) {
    let map = Made.map("map2")
    let address = bridge.chooseDoor(
      for: player, on: map, from: .unknown, in: mesh, into: &effects)
    let exposed = CharLinkMessage.FromHost.chosen(player, map, isExposed: true).encoded()
    return (address.map { $0.ipv4 & 0xff }, effects.takeToBridge() == [exposed])
  }

  /// The host of the door in the 2b06 for a player who crosses to another map.
  mutating func crossingDoor(for player: PlayerKey) -> UInt8? {
    let request = Made.changeServer(player, map: "in2", address: .virtual)
    _ = effects.takeToHosts()
    up(request)
    let frames = effects.takeToHosts().map { Array($0.dropFirst(5)) }
    return frames.first { $0.count > 2 && $0.command == Command.changeServerAnswer }?[
      ChangeServerFrame.addressOffset + 3]
  }
}

@Suite struct BridgeRoleTests {
  private let players: [PlayerKey] = (1...16).map(Made.player)

  @Test(arguments: [true, false])
  func onlyASoleBridgeRepeatsTheWritesThatItsShardHasLost(isAlone: Bool) {
    var rig = BridgeRig { if !isAlone { $0.admit(3, .bridge, class: 0) } }
    rig.startMapServer()
    rig.enter(players[0], group: 0)
    let lost = Set(rig.effects.writes.filter { $0.value != nil }.map(\.key))
    #expect(!lost.isEmpty)
    rig.handle(.serve(false))
    rig.effects.writes = []
    rig.handle(.serve(true))
    #expect((rig.bridge.multiplexer.player(account: players[0].account) != nil) == isAlone)
    #expect(lost.isSubset(of: rig.effects.writes.map(\.key)) == isAlone)
  }

  @Test func aMapServerWithTheExtensionIsStoppedWithItsPlayersForAMove() {
    var rig = BridgeRig { $0.admit(3, [.host, .door], class: 0) }
    let (shard, epoch, next) = (BridgeRig.reign.shard, BridgeRig.reign.epoch, HostID(rawValue: 3))
    rig.startMapServer()
    rig.receive(.extended(stream: 1, isLogged: true))
    rig.receive(.door(number: 1, .holds(Made.doorPlayer(1))), from: next)
    rig.enter(players[0], group: 0)
    rig.receive(.moving(shard, epoch, to: next))
    rig.receive(.open(stream: 1, shard, .none, ProcessNumber(1)), from: next)
    Made.login(.virtual).withUnsafeBytes { rig.receive(.frame(stream: 1, .none, sequence: 0, $0), from: next) }
    _ = rig.effects.takeToHosts()
    Made.mapList(["map2"]).withUnsafeBytes { rig.receive(.frame(stream: 1, .none, sequence: 0, $0), from: next) }
    #expect(rig.effects.takeToHosts() == [CharLinkMessage.FromBridge.stop(shard, epoch).encoded()])
    rig.receive(.gone(shard, epoch))
    #expect(rig.effects.takeToHosts().contains(CharLinkMessage.FromBridge.empty(shard, epoch).encoded()))
  }

  @Test func doorsGetTheTicketKeyWhenServingBeginsAndWhenTheirLinkComesUp() {
    let key = [UInt8](repeating: 7, count: SpareDoors.keySize)
    var rig = BridgeRig(serves: false, ticketKey: key) {
      $0.admit(3, .door, class: 0)
      $0.unlinked = [$0.admit(4, .door, class: 0)]
    }
    func keys(after input: BridgeInput) -> [[UInt8]] {
      rig.handle(input)
      return rig.effects.takeToHosts().compactMap { bytes in
        let message = bytes.withUnsafeBytes { try? CharLinkMessage.FromBridge($0) }
        return if case .order(.spares(let spares))? = message { spares.key } else { nil }
      }
    }
    let door = HostID(rawValue: 3)
    #expect(keys(after: .linkUp(door)) == [])
    #expect(keys(after: .serve(true)) == [key])
    #expect(keys(after: .linkUp(door)) == [key])
    #expect(keys(after: .linkUp(BridgeRig.owner)) == [])
    #expect(keys(after: .serve(false)) == [] && keys(after: .linkUp(door)) == [])
  }

  @Test func aHostStartsOverWhenTheBridgeLacksTheBaseOfAnUpdate() {
    var (rig, history) = (BridgeRig(), SaveHistory())
    rig.startMapServer()
    rig.enter(players[0], group: 0)
    _ = rig.effects.takeToHosts()
    for value in [1, 2] as [UInt32] {
      _ = Made.save(players[0], value: value).withUnsafeBytes { save in
        history.encode(save) {
          if value == 2 { rig.receive(.update(stream: 1, BridgeRig.reign.epoch, sequence: 9, $0)) }
        }
      }
    }
    #expect(
      rig.effects.takeToHosts() == [CharLinkMessage.FromBridge.serving, .reign(BridgeRig.reign)].map { $0.encoded() })
  }

  @Test func quarantinedHostIsNoDoorUntilReleased() {
    var rig = BridgeRig { for host in 3...4 as ClosedRange<UInt64> { $0.admit(host, .door, class: 1) } }
    rig.handle(.firewall(.inherit(HostID(rawValue: 3), since: 1)))
    #expect(Set(players.map { rig.choice(for: $0).host }) == [4])
    rig.handle(.firewall(.lift(HostID(rawValue: 3))))
    #expect(Set(players.map { rig.choice(for: $0).host }) == [3, 4])
  }

  /// A class 0 door on host 3, and class 1 and 2 doors on hosts 4 and 5.
  private func doors(_ mesh: inout FakeMesh) {
    for number: UInt8 in 0...2 { mesh.admit(UInt64(3 + number), .door, class: number) }
  }

  @Test func messagesWaitForTheCertificateOfTheirSender() {
    var rig = BridgeRig()
    let door = HostID(rawValue: 3)
    rig.startMapServer()
    rig.enter(players[0], group: 0)
    rig.receive(.offer(DoorOffer(publicPort: 443)), from: door)
    rig.receive(.door(number: 9, .holds(Made.doorPlayer(1))), from: door)
    rig.mesh.admit(3, .door, class: 0)
    rig.handle(.hostChanged(door))
    #expect(rig.missingRoles.isEmpty && rig.bridge.multiplexer.player(account: players[0].account)?.door == door)
    #expect(rig.bridge.addressesToProbe(in: rig.mesh).map(\.port) == [443])
  }

  @Test func aDoorHearsOfATakeoverThatCameBeforeItsFirstReport() {
    var rig = BridgeRig { for host: UInt64 in [3, 4] { $0.admit(host, [.host, .door], class: 0) } }
    for epoch: UInt64 in [2, 3] {
      let successor = Made.reign(2, host: epoch + 1, epoch: epoch)
      rig.handle(.serve(false))
      rig.mesh.placements = [ShardPlacement(shard: successor.shard, owner: successor, members: [], succession: [])]
      rig.handle(.ownerChanged(successor.shard))
      rig.handle(.serve(true))
      _ = rig.effects.takeToHosts()
      for number: UInt64 in [1, 2] {
        rig.receive(.door(number: number, .holds(Made.doorPlayer(UInt32(number)))), from: HostID(rawValue: 3))
      }
      let news = CharLinkMessage.FromBridge.reign(successor).encoded()
      #expect(rig.effects.takeToHosts().count { $0 == news } == 1)
    }
  }

  @Test func doorReportsNeedTheDoorRole() {
    var rig = BridgeRig { $0.admit(3, .door, class: 1) }
    rig.receive(.door(number: 9, .holds(Made.doorPlayer(1))))
    #expect(rig.missingRoles == [.door])
    #expect(rig.effects.takeToHosts() == [CharLinkMessage.FromBridge.verdict(door: 9, .refused).encoded()])
    rig.receive(.door(number: 9, .enter(Made.doorPlayer(1))), from: HostID(rawValue: 3))
    #expect(rig.missingRoles == [.door])
  }

  @Test(arguments: [Roles.door, .observer, .bridge, []])
  func streamsNeedTheHostRole(roles: Roles) {
    var rig = BridgeRig { $0.admit(2, roles, class: 0) }
    rig.startMapServer()
    #expect(rig.bridge.multiplexer.server(of: BridgeRig.reign.shard) == nil)
    #expect(Set(rig.missingRoles) == [.host])
    #expect(
      Set(rig.effects.takeToHosts()) == [CharLinkMessage.FromBridge.close(stream: 1, isOutdated: false).encoded()])
  }

  @Test(arguments: [UInt8(1), 2], [UInt8(1), 2])
  func classTwoServesOnlyWhereTheWorldAllowsIt(trustClass: UInt8, allowed: UInt8) {
    // The certificate changes after the bridge has begun to serve.
    var rig = BridgeRig(rules: WorldRules(ownersTrustClass: allowed))
    rig.mesh.admit(2, .host, class: trustClass)
    rig.startMapServer()
    #expect((rig.bridge.multiplexer.server(of: BridgeRig.reign.shard) != nil) == (trustClass <= allowed))
  }

  @Test func onlyTheOwnersStreamServes() {
    var rig = BridgeRig { $0.admit(3, .host, class: 0) }
    let other = HostID(rawValue: 3)
    rig.receive(.caughtUp(BridgeRig.reign.shard, .none), from: other)
    rig.receive(.open(stream: 1, BridgeRig.reign.shard, .none, ProcessNumber(1)), from: other)
    for frame in [Made.login(Made.door(3)), Made.mapList(["map2", "in2"])] {
      frame.withUnsafeBytes { rig.receive(.frame(stream: 1, .none, sequence: 0, $0), from: other) }
    }
    #expect(rig.bridge.multiplexer.server(of: BridgeRig.reign.shard) == nil)
    rig.startMapServer()
    #expect(rig.bridge.multiplexer.server(of: BridgeRig.reign.shard) != nil)
  }

  @Test func losingTheHostRoleEndsTheStream() {
    var rig = BridgeRig()
    rig.startMapServer()
    rig.enter(players[0], group: 0)
    rig.mesh.admit(2, .door, class: 0)
    rig.up(Made.save(players[0]))
    #expect(rig.bridge.multiplexer.server(of: BridgeRig.reign.shard) == nil && rig.missingRoles == [.host])
  }

  @Test func requestsNeedTheHostRole() {
    var rig = BridgeRig(doors)
    for host in [BridgeRig.owner, HostID(rawValue: 3)] {
      [UInt8(5)].withUnsafeBytes { rig.receive(.request(topic: .logRows, $0), from: host) }
    }
    let senders = rig.bridge.events.compactMap { if case .request(.logRows, let host, [5]) = $0 { host } else { nil } }
    #expect(senders == [BridgeRig.owner] && rig.missingRoles == [.host])
  }

  @Test func aStandbyTakesOnlyItsOwnTopicFromHosts() {
    var rig = BridgeRig(serves: false, doors)
    for topic in [Topic.logRows, .standbyLogRows] {
      [UInt8(5)].withUnsafeBytes {
        rig.receive(.request(topic: topic, $0), from: BridgeRig.owner)
        rig.receive(.request(topic: topic, $0), from: HostID(rawValue: 3))
      }
    }
    let topics = rig.bridge.events.compactMap { if case .request(let topic, _, _) = $0 { topic } else { nil } }
    #expect(topics == [.standbyLogRows] && rig.missingRoles == [.host])
  }

  @Test func onlyBridgesReportChoices() {
    var rig = BridgeRig()
    rig.receive(.chosen(players[0], Made.map("map2"), isExposed: false))
    #expect(rig.missingRoles == [.bridge])
    #expect(!rig.effects.commands.contains { if case .report(BridgeRig.owner) = $0 { true } else { false } })
  }

  @Test func playersUseEveryDoorAndNoOtherHost() {
    var rig = BridgeRig(doors)
    let choices = players.map { rig.choice(for: $0) }
    #expect(Set(choices.map(\.host)) == [3, 4, 5])
    #expect(choices.allSatisfy { $0.isExposed == ($0.host != 3) })
  }

  @Test func gameMastersUseClassZeroDoors() {
    var rig = BridgeRig(doors)
    rig.startMapServer()
    for player in players { rig.enter(player, group: 99) }
    #expect(Set(players.map { rig.choice(for: $0).host }) == [3])
    #expect(Set(players.map { rig.crossingDoor(for: $0) }) == [3])
  }

  @Test func aStandbyUsesClassZeroDoorsThenItsOwnThenAny() {
    var rig = BridgeRig(serves: false, doors)
    #expect(players.allSatisfy { rig.choice(for: $0) == (3, false) })
    rig.handle(.probed(LinkAddress(ipv4: 0x0a00_0003, port: 7_001), isOpen: false))
    #expect(players.allSatisfy { [4, 5].contains(rig.choice(for: $0).host) && rig.choice(for: $0).isExposed })
    rig.mesh.admit(1, [.bridge, .door], class: 1)
    #expect(players.allSatisfy { rig.choice(for: $0) == (1, true) })
    rig.mesh.dead = Set(rig.mesh.hosts.keys)
    #expect(rig.choice(for: players[0]).host == nil)
  }
}
