import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct BoundItemRequestTests {
  private let player: PlayerKey = Made.player(1)

  private var inventory: [UInt8] { Made.saveStorage(player, table: 1, item: 501) }
  private var load: [UInt8] { Made.askStorage(player, table: 1) }
  private var removal: [UInt8] {
    Made.frame(Command.returnBoundItems, [2: player.character, 6: player.account], u16: [10: 7])
  }

  /// The player is on shard 2, and the char-server has not yet confirmed the inventory.
  private func stage() -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 2)
    rig.send(inventory)
    rig.forget()
    return rig
  }

  @Test func theRemovalWaitsUntilTheLogoutIsStored() throws {
    var rig = stage()
    rig.commits = false
    rig.send(Made.save(player, final: true))
    #expect(rig.send(removal) == .withheld)
    #expect(rig.lastTicket == nil)
    rig.prove()
    #expect(rig.row(player) == nil)
    #expect(rig.send(removal, from: 1) == .withheld)
    #expect(rig.send(Made.authRequest(Made.player(2))) == .passed)
    #expect(!rig.upstream.contains(removal))
    let ticket = try #require(rig.lastTicket)
    rig.forget()
    rig.handle(.committed(ticket: ticket))
    #expect(rig.upstream == [removal])
  }

  /// The next bridge would not know that the inventory is written.
  @Test(arguments: [true, false]) func aRefusedWriteSettlesNothing(entersAgain: Bool) throws {
    var rig = stage()
    rig.commits = false
    rig.send(Made.save(player, final: true))
    rig.send(removal)
    rig.prove()
    rig.handle(.committed(ticket: try #require(rig.lastTicket), isRefused: true))
    rig.pass(Nanoseconds.seconds(21))
    if entersAgain {
      rig.enter(player, at: 2)
      #expect(rig.send(load) == .passed)
    }
    #expect(!rig.upstream.contains(removal))
    rig.handle(.committed(ticket: try #require(rig.lastTicket)))
    #expect(rig.upstream.contains(removal) == !entersAgain)
  }

  /// The bridge crashes before the periodic write of its acknowledgements, and the shard's log still has the save.
  @Test(arguments: [false, true]) func theNextBridgeDoesNotWriteTheInventoryAgain(isOrphaned: Bool) {
    let reign = isOrphaned ? Made.reign(2, host: 2, epoch: 0) : BridgeRig.reign
    let save = inventory
    func handIn(to rig: inout BridgeRig) {
      save.withUnsafeBytes { rig.receive(.left(reign, by: BridgeRig.reign.epoch, sequence: 4, $0)) }
    }
    var rig = BridgeRig()
    if isOrphaned { handIn(to: &rig) }
    rig.startMapServer()
    // Another player's logout confirms the orphaned save.
    let leaver = isOrphaned ? Made.player(2) : player
    rig.enter(leaver, group: 0)
    if !isOrphaned { rig.up(save) }
    rig.up(Made.save(leaver, final: true))
    rig.down(Made.saveAnswer(leaver))
    let sent = rig.bridge.multiplexer.counters.passedUp
    rig.up(removal)
    #expect(rig.bridge.multiplexer.counters.passedUp == sent + 1)

    var stored: [[UInt8]: [UInt8]] = [:]
    for write in rig.effects.writes { stored[write.key] = write.value }
    var mesh = rig.mesh
    mesh.stored = stored.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    var next = BridgeRig { $0 = mesh }
    handIn(to: &next)
    #expect(next.bridge.multiplexer.counters.leftSavesPassed == 0)
    #expect(next.bridge.multiplexer.counters.repeated == 1)
  }

  @Test func theRemovalFollowsTheSavesInAFailedHostsLog() {
    var rig = Rig.stage(serving: 2)
    rig.ownersCatchUp = false
    let successor = Made.reign(1, host: 9, epoch: 2)
    rig.handle(.owner(successor.shard, successor))
    #expect(rig.send(removal) == .withheld)
    inventory.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(1), sequence: 10)) }
    rig.handle(.caughtUp(successor))
    #expect(rig.upstream.contains(inventory))
    #expect(!rig.upstream.contains(removal))
    rig.prove()
    #expect(rig.upstream.contains(removal))
  }

  @Test func aCrossingMemberLosesTheItemsJustBeforeTheLoad() {
    var rig = stage()
    let crossing = Made.changeServer(player, map: "map1", address: Made.door(1))
    rig.send(crossing)
    #expect(rig.send(removal) == .withheld)
    rig.follow(player, from: 2, to: 1)
    rig.enter(player, at: 1)
    #expect(!rig.upstream.contains(removal))
    rig.forget()
    rig.send(load, from: 1)
    #expect(rig.upstream == [removal, load])
  }

  @Test(arguments: [true, false]) func aReEntryOnTheSameHostNeedsTheStoredAcknowledgement(isStored: Bool) throws {
    var rig = stage()
    rig.commits = false
    #expect(rig.send(removal) == .withheld)
    rig.enter(player, at: 2)
    let ticket = try #require(rig.lastTicket)
    if isStored { rig.handle(.committed(ticket: ticket)) }
    rig.forget()
    rig.send(load)
    let expected: [[UInt8]] = isStored ? [removal, load] : [load]
    #expect(rig.upstream == expected)
  }

  @Test func aLoadBehindAnUnconfirmedSaveEndsTheRequest() {
    var rig = stage()
    rig.send(removal)
    #expect(rig.send(load) == .passed)
    rig.send(Made.save(player, final: true))
    rig.prove()
    #expect(rig.row(player) == nil)
    #expect(!rig.upstream.contains(removal))
  }

  @Test func aRequestOutlastsAnOutageOfTheCharServer() {
    var rig = Rig.stage(serving: 2)
    rig.handle(.upstreamClosed)
    #expect(rig.send(removal) == .withheld)
    rig.connect()
    #expect(rig.upstream.contains(removal))
  }
}
