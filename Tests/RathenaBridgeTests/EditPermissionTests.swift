import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct EditPermissionTests {
  private let player: PlayerKey = Made.player(1)

  private func mayEdit(_ rig: Rig) -> Bool { rig.multiplexer.mayEdit(account: player.account) }

  /// The client is back at character select before its final save has come.
  private func stage() -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 2)
    rig.handle(.editWanted(account: player.account))
    return rig
  }

  @Test func anEditWaitsForTheFinalSaveAndItsStoredAcknowledgement() throws {
    var rig = stage()
    rig.commits = false
    rig.send(Made.save(player, final: true))
    #expect(rig.lastTicket == nil)
    rig.prove()
    #expect(!mayEdit(rig))
    let ticket = try #require(rig.lastTicket)
    rig.handle(.committed(ticket: ticket))
    #expect(mayEdit(rig))
  }

  @Test func anEditWaitsForASaveThatTheNextLinkRepeats() {
    var rig = stage()
    rig.send(Made.save(player, final: true))
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(!mayEdit(rig))
    rig.down(Made.saveAnswer(player))
    #expect(mayEdit(rig))
  }

  @Test func anEditWaitsForTheSavesInAFailedHostsLog() {
    var rig = stage()
    rig.ownersCatchUp = false
    let successor = Made.reign(2, host: 9, epoch: 2)
    rig.handle(.owner(successor.shard, successor))
    #expect(!mayEdit(rig))
    Made.save(player, final: true).withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 10)) }
    rig.handle(.caughtUp(successor))
    #expect(!mayEdit(rig))
    rig.prove()
    #expect(mayEdit(rig))
  }

  @Test(arguments: [(2, false), (77, true)])
  func anUnknownEpochDelaysAnEditOnlyInAShardOfTheWorld(shard: Int, isAllowed: Bool) {
    var rig = stage()
    rig.send(Made.save(player, final: true))
    rig.prove()
    rig.handle(.inherit(.holder(character: player.character, Made.reign(.init(shard), host: 9, epoch: 5))))
    rig.handle(.editWanted(account: player.account))
    #expect(mayEdit(rig) == isAllowed)
  }

  @Test func aPermissionDoesNotCoverTheNextStay() {
    var rig = Rig.stage(serving: 2)
    rig.handle(.editWanted(account: player.account))
    #expect(mayEdit(rig))
    rig.enter(player, at: 2)
    rig.handle(.editWanted(account: player.account))
    #expect(!mayEdit(rig))
  }

  /// The next bridge must repeat the kept save, and only that one.
  @Test(arguments: [false, true]) func anotherAccountsKeptSaveDelaysNoEdit(hasNewOwner: Bool) {
    let (victim, reign) = (Made.player(2), BridgeRig.reign)
    var rig = BridgeRig(checksSaves: true)
    rig.startMapServer()
    for person in [victim, player] { rig.enter(person, group: 0) }
    for (ticket, person) in zip(UInt32(1)..., [victim, player]) {
      rig.up(Made.save(person, final: true))
      rig.down(Made.saveAnswer(person))
      let failure = SQLFailure(number: 1_644, table: "char", message: "no")
      rig.down(SQLMarker(.after, .char, ticket: ticket).answer(person == victim ? failure : nil))
    }
    let owner = Reign(shard: reign.shard, host: reign.host, epoch: Epoch(reign.epoch.rawValue + (hasNewOwner ? 1 : 0)))
    rig.mesh.placements = [ShardPlacement(shard: reign.shard, owner: owner, members: [], succession: [])]
    rig.handle(.ownerChanged(owner.shard))
    for person in [victim, player] { rig.handle(.editWanted(account: person.account)) }
    #expect([victim, player].map { rig.bridge.multiplexer.mayEdit(account: $0.account) } == [false, true])

    var stored: [[UInt8]: [UInt8]] = [:]
    for write in rig.effects.writes { stored[write.key] = write.value }
    var mesh = rig.mesh
    mesh.stored = stored.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    var next = BridgeRig { $0 = mesh }
    for (sequence, person) in zip(UInt64(4)..., [victim, player]) {
      Made.save(person, final: true).withUnsafeBytes {
        next.receive(.left(reign, by: reign.epoch, sequence: sequence, $0))
      }
      #expect(next.bridge.multiplexer.counters.leftSavesPassed == 1)
    }
    #expect(next.bridge.multiplexer.counters.repeated == 1)
  }

  /// The bridge crashes before the periodic write of its acknowledgements.
  @Test func theNextBridgeRepeatsNoSaveAfterAPermission() {
    let save = Made.save(player, final: true)
    var rig = BridgeRig()
    rig.startMapServer()
    rig.enter(player, group: 0)
    rig.up(save)
    rig.down(Made.saveAnswer(player))
    rig.handle(.editWanted(account: player.account))
    #expect(rig.bridge.multiplexer.mayEdit(account: player.account))

    var stored: [[UInt8]: [UInt8]] = [:]
    for write in rig.effects.writes { stored[write.key] = write.value }
    var mesh = rig.mesh
    mesh.stored = stored.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    var next = BridgeRig { $0 = mesh }
    save.withUnsafeBytes { next.receive(.left(BridgeRig.reign, by: BridgeRig.reign.epoch, sequence: 4, $0)) }
    #expect(next.bridge.multiplexer.counters.leftSavesPassed == 0)
    #expect(next.bridge.multiplexer.counters.repeated == 1)
  }
}
