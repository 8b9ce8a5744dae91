import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct ShopEntryTests {
  private let keeper: PlayerKey = Made.player(1)
  /// Shard 1 has failed over while home was away.
  private let successor: Reign = Made.reign(1, host: 2, epoch: 2)

  private func rigAfterReboot(_ row: PresenceRow) -> Rig {
    var rig = Rig.stage(serving: 0)
    rig.handle(.restore([row]))
    rig.handle(.owner(successor.shard, successor))
    rig.handle(.streamOpened(StreamID(1), successor, process: ProcessNumber(1), door: Made.door(2)))
    rig.up(StreamID(1), successor, Made.login(.virtual))
    rig.up(StreamID(1), successor, Made.mapList(Rig.shardMaps(1)))
    rig.forget()
    return rig
  }

  private func reopens(_ rig: inout Rig) -> Bool {
    rig.up(StreamID(1), successor, Made.authRequest(keeper, loginID1: 0, autotrade: true))
    return rig.commandsUp.contains(Command.authRequest)
  }

  @Test func aShopReopensWhileANewBridgeWaitsForTheDoors() {
    var rig = rigAfterReboot(PresenceRow(player: keeper, reign: Rig.reign(1)))
    #expect(reopens(&rig))
    rig.down(Made.authAccepted(keeper, loginID1: 0))
    rig.pass(Nanoseconds.seconds(40))
    #expect(rig.row(keeper) == PresenceRow(player: keeper, reign: successor))
    #expect(!rig.commandsUp.contains(Command.characterOffline))
  }

  @Test func aPlayerWhoWaitsAtADoorOrWasOnAnotherShardIsNoShop() {
    var rig = rigAfterReboot(PresenceRow(player: keeper, reign: Rig.reign(1)))
    let login = KnownLogin(player: Made.doorPlayer(1), loginID2: 88, sex: 1, clientAddress: 0, group: 0, savePoint: nil)
    rig.handle(.restoreLogins([login]))
    rig.handle(.door(Made.doorID(1), .holds(Made.doorPlayer(1))))
    #expect(!reopens(&rig))
    rig = rigAfterReboot(PresenceRow(player: keeper, reign: Rig.reign(3)))
    #expect(!reopens(&rig))
  }

  @Test func theLoginOfAnotherCharacterEndsTheAccountsShop() {
    var rig = Rig.stage(serving: 2)
    let sibling = PlayerKey(account: keeper.account, character: keeper.character + 500)
    rig.enter(sibling, at: 2)
    rig.up(StreamID(2), Rig.reign(2), Made.offline(sibling))
    rig.forget()
    rig.up(StreamID(1), Rig.reign(1), Made.authRequest(keeper, autotrade: true))
    #expect(rig.upstream.isEmpty && rig.takeDownstream(StreamID(1)) == [Made.authRefused(keeper, loginID1: 0)])
  }
}

@Suite struct PlainOperationTests {
  private let shard: ShardID = BridgeRig.reign.shard
  private let epoch: Epoch = BridgeRig.reign.epoch

  private func sent(_ message: CharLinkMessage.FromBridge, _ rig: BridgeRig) -> Bool {
    var effects = rig.effects
    return effects.takeToHosts().contains(message.encoded())
  }

  @Test func aClosedGameDisconnectsEverybodyAndTellsTheHosts() {
    var rig = BridgeRig { $0.admit(3, .door, class: 0) }
    let door = HostID(rawValue: 3)
    rig.startMapServer()
    rig.receive(.door(number: 1, .holds(Made.doorPlayer(1))), from: door)
    rig.enter(Made.player(1), group: 0)
    #expect(rig.bridge.acceptsLogins)
    rig.handle(.close)
    #expect(!rig.bridge.acceptsLogins && sent(.verdict(door: 1, .refused), rig))
    rig.receive(.door(number: 2, .enter(Made.doorPlayer(2))), from: door)
    #expect(sent(.verdict(door: 2, .refused), rig))
    // The logout is still saved.
    rig.up(Made.save(Made.player(1), final: true))
    #expect(rig.bridge.multiplexer.presence.row(account: Made.player(1).account)?.state == .leaving)
    _ = rig.effects.takeToHosts()
    rig.handle(.site(DoorSite()))
    #expect(sent(.reply(topic: .gameClosure, UnsafeRawBufferPointer(start: nil, count: 0)), rig))
  }

  @Test func aClosureLastsUntilItsBridgeIsBackAndSilent() {
    var (mesh, closure) = (FakeMesh(), GameClosure())
    let home = mesh.admit(2, .bridge, class: 0)
    closure.note(from: home, now: mesh.now)
    closure.tick(mesh)
    #expect(closure.isClosed)
    mesh.dead = [home]
    mesh.now.monotonic += Nanoseconds.seconds(86_400)
    closure.tick(mesh)
    #expect(closure.isClosed)
    mesh.dead = []
    closure.tick(mesh)
    #expect(!closure.isClosed)
  }

  @Test func aFreshStartErasesTheGameButKeepsQuarantines() {
    let (variable, quarantine) = (Array("@var/x".utf8), Array("@quarantine/".utf8) + [9, 0, 0, 0, 0, 0, 0, 0])
    let rig = BridgeRig(freshStart: SavedGame()) {
      $0.stored = [(quarantine, [1, 0, 0, 0, 0, 0, 0, 0]), (variable, [1])]
    }
    #expect(rig.effects.writes.filter { $0.value == nil }.map(\.key) == [variable])
    #expect(Array(rig.bridge.multiplexer.firewall.quarantined.keys) == [HostID(rawValue: 9)])
  }

  @Test func aFreshStartHearsOtherHostsOnlyAfterHomeHasServed() {
    var rig = BridgeRig(freshStart: SavedGame()) { $0.admit(1, [.bridge, .host], class: 0) }
    let (home, next) = (rig.mesh.ownHost, Epoch(2))
    rig.startMapServer()
    rig.receive(.open(stream: 2, shard, epoch, ProcessNumber(2)))
    #expect(sent(.stop(shard, epoch), rig))
    rig.handle(.site(DoorSite()))
    #expect(rig.bridge.multiplexer.server(of: shard) == nil && sent(.successor(shard, epoch, home), rig))

    let reign = Reign(shard: shard, host: home, epoch: next)
    rig.mesh.placements = [ShardPlacement(shard: shard, owner: reign, members: [], succession: [])]
    rig.handle(.ownerChanged(shard))
    rig.receive(.caughtUp(shard, next), from: home)
    rig.receive(.open(stream: 1, shard, next, ProcessNumber(1)), from: home)
    for frame in [Made.login(.virtual), Made.mapList(["map2", "in2"])] {
      frame.withUnsafeBytes { rig.receive(.frame(stream: 1, next, sequence: 0, $0), from: home) }
    }
    rig.handle(.site(DoorSite()))
    #expect(rig.bridge.multiplexer.server(of: shard) != nil && rig.bridge.isStartingFresh && !sent(.serving, rig))
    rig.mesh.now.monotonic += Nanoseconds.seconds(10)
    rig.handle(.site(DoorSite()))
    #expect(!rig.bridge.isStartingFresh && sent(.serving, rig))
  }
}
