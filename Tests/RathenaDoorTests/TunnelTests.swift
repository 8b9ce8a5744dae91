import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct DoorTunnelTests {
  private let entry = MapDoorRig.accountID + MapDoorRig.accepted

  private func claim(in rig: TunnelRig) -> DoorReport { .claim(MapDoorRig.player, from: rig.reports[0].door) }

  /// The link and the client's connection fail at different moments, and packets are cut anywhere.
  @Test(arguments: 1...40 as ClosedRange<UInt64>)
  func bothDirectionsContinueAtTheExactByte(seed: UInt64) {
    var (rig, chance) = (TunnelRig(), Chance(seed: seed))
    var (served, toServe, toSend) = (entry, [UInt8](), [UInt8]())
    var (tunnel, count) = (0, UInt32(0))
    func traffic(_ rounds: Int) {
      for _ in 0..<rounds {
        count += 1
        toServe +=
          chance.below(9) == 0
          ? written(10) {
            $0.append([UInt8](hex: "8800 80841e00")); $0.u32(count)
          } : []
        toServe += MapDoorRig.tick(count)
        toSend += [0x60, 0x03] + written(4) { $0.u32(count) }
        let (down, up) = (1 + chance.below(toServe.count), 1 + chance.below(toSend.count))
        served += toServe[..<down]
        rig.serve(Array(toServe[..<down]))
        rig.play(Array(toSend[..<up]), on: tunnel)
        toServe.removeFirst(down)
        toSend.removeFirst(up)
        rig.pass(milliseconds: UInt64(chance.below(300)))
      }
    }
    for next in [TunnelRig.second, TunnelRig.third] {
      traffic(chance.below(40))
      let door = rig.tunnels[tunnel].door
      if chance.below(2) == 0 { rig.cutLinks.insert(door) } else { rig.cutClients.insert(door) }
      traffic(chance.below(5))
      rig.kill(door)
      if chance.below(2) == 0 { rig.tellOwner(.linkDown(door)) }
      traffic(chance.below(10))
      tunnel = rig.resume(tunnel, at: next)
      #expect(rig.tunnels[tunnel].isResumed)
      #expect(rig.reports.last?.report == .tookOver(MapDoorRig.player))
    }
    traffic(5)
    if !toServe.isEmpty { rig.serve(toServe) }
    rig.play(toSend, on: tunnel)
    #expect(rig.received == served + toServe)
    #expect(rig.atServer == rig.sent && !rig.isServerClosed)
  }

  @Test func theOldDoorLetsGoWithoutALogout() {
    var rig = TunnelRig()
    rig.resume(0, at: TunnelRig.second)
    #expect(rig.tunnels[0].isClosed && rig.tunnels[0].endReason == nil && !rig.isServerClosed)
    #expect(rig.doors[TunnelRig.first]?.guests == [])
  }

  @Test func aLostStreamIsClaimedAndReEntered() {
    var rig = TunnelRig()
    rig.serve(MapDoorRig.mapChange("geffen", 10, 20))
    rig.kill(TunnelRig.first)
    rig.cutLinks.insert(TunnelRig.owner)
    let tunnel = rig.resume(0, at: TunnelRig.second)
    rig.tell(TunnelRig.second, .linkDown(TunnelRig.owner))
    #expect(rig.reports.last?.report == claim(in: rig))
    rig.answer(.notYet)
    rig.pass(milliseconds: 100)
    #expect(rig.reports.suffix(2).map(\.report) == [claim(in: rig), claim(in: rig)] && !rig.tunnels[tunnel].isResumed)
    rig.answer(.granted)
    #expect(rig.tunnels[tunnel].isResumed)
    #expect(rig.reports.last?.report == MapDoorRig.question(.lost, "geffen", 10, 20, from: TunnelRig.reign))
  }

  @Test(arguments: [true, false])
  func aTakeoverDoesNotWaitForTheLinkOfADeadOwner(hasSuccessor: Bool) {
    var rig = TunnelRig()
    rig.cutLinks.insert(TunnelRig.owner)
    rig.resume(0, at: TunnelRig.second)
    #expect(rig.reports.last?.report != claim(in: rig))
    if hasSuccessor {
      let next = Made.reign(1, host: 5, epoch: 2)
      rig.mesh.placements = [ShardPlacement(shard: next.shard, owner: next, members: [], succession: [])]
      rig.tell(TunnelRig.second, .placementChanged)
    } else {
      rig.mesh.dead = [TunnelRig.owner]
      rig.pass(milliseconds: 1_000)
    }
    #expect(rig.reports.last?.report == claim(in: rig))
  }

  @Test func aClaimIsGivenUpWhileTheOldDoorHasTheSession() {
    var rig = TunnelRig()
    rig.crashMapServer()
    let tunnel = rig.resume(0, at: TunnelRig.second)
    for _ in 0...30 {
      rig.answer(.notYet)
      rig.pass(milliseconds: 100)
    }
    #expect(rig.tunnels[tunnel].endReason == 3 && !rig.tunnels[0].isClosed)
  }

  @Test func aClientDoesNotWaitForTheLinkOfASilentBridge() {
    var rig = TunnelRig()
    rig.crashMapServer()
    let tunnel = rig.resume(0, at: TunnelRig.second)
    for _ in 1...8 { rig.pass(milliseconds: 1_000) }
    #expect(!rig.tunnels[tunnel].isResumed)
    for _ in 1...3 { rig.pass(milliseconds: 1_000) }
    #expect(rig.tunnels[tunnel].isResumed && !rig.tunnels[tunnel].isClosed)
  }

  @Test func withoutABridgeTheClientWaitsButGetsNoTicket() {
    var rig = TunnelRig()
    rig.crashMapServer()
    rig.tell(TunnelRig.second, .bridgeClosed)
    let tunnel = rig.resume(0, at: TunnelRig.second)
    rig.play(MapDoorRig.askTick, on: tunnel)
    #expect(rig.tunnels[tunnel].isResumed && rig.tunnels[tunnel].gameBytes.starts(with: [0x7f, 0]))
    #expect(rig.tunnels[tunnel].tickets.isEmpty)
    rig.tell(TunnelRig.second, .bridgeOpened)
    #expect(rig.reports.last?.report == claim(in: rig))
    rig.answer(.refused)
    #expect(rig.tunnels[tunnel].isClosed)
  }

  @Test func aKickDuringTheOutageReachesTheNewDoor() {
    var rig = TunnelRig()
    rig.kill(TunnelRig.first)
    rig.serve([0x81, 0, 15])
    rig.socket(.closed)
    rig.resume(0, at: TunnelRig.second)
    #expect(rig.reports.last?.report == MapDoorRig.question(.dismissed, from: TunnelRig.reign))
  }

  @Test func anUnansweredResumeCanBeRepeatedAtAnyDoor() {
    var rig = TunnelRig()
    rig.kill(TunnelRig.first)
    let unanswered = rig.resume(0, at: TunnelRig.second)
    rig.cutClients.insert(TunnelRig.second)
    rig.serve(MapDoorRig.tick(1))
    let repeated = rig.resume(0, at: TunnelRig.third)
    rig.play(MapDoorRig.askTick, on: repeated)
    #expect(rig.tunnels[unanswered].gameBytes.isEmpty && rig.doors[TunnelRig.second]?.guests == [])
    #expect(rig.tunnels[repeated].isResumed && rig.tunnels[repeated].gameBytes == MapDoorRig.tick(1))
    #expect(rig.atServer == rig.sent && !rig.isServerClosed)
  }

  @Test func aSilentSessionLastsAsLongAsOnPlainTCP() {
    var rig = TunnelRig()
    rig.cutClients.insert(TunnelRig.first)
    rig.pass(milliseconds: 58_000)
    #expect(!rig.isServerClosed)
    rig.pass(milliseconds: 4_000)
    #expect(rig.isServerClosed)
  }

  @Test func aBlockedAccountCannotResume() {
    var rig = TunnelRig()
    let block = ClientBlock(.account(MapDoorRig.player.key.account), seconds: 60, cause: nil)
    rig.tell(TunnelRig.second, .blocks(BlockList(acknowledged: 0, blocks: [block])))
    let attempt = rig.resume(0, at: TunnelRig.second)
    #expect(rig.tunnels[attempt].endReason == 4 && !rig.tunnels[attempt].isResumed)
  }

  @Test func aRestartedDoorDeclinesUntilItHasTheKey() throws {
    var (rig, door) = (TunnelRig(), Door())
    door.settings = try #require(rig.doors[TunnelRig.second]?.settings)
    rig.doors[TunnelRig.second] = door
    rig.kill(TunnelRig.first)
    let early = rig.resume(0, at: TunnelRig.second)
    #expect(rig.tunnels[early].endReason == 3)
    rig.tell(TunnelRig.second, .spares(SpareDoors(key: TunnelRig.key, entries: [])))
    let late = rig.resume(0, at: TunnelRig.second)
    #expect(rig.tunnels[late].isResumed)
  }

  @Test func foreignEditedAndExpiredTicketsAreRefused() {
    var rig = TunnelRig()
    var attempts = [
      rig.resume(0, at: TunnelRig.second, key: [UInt8](repeating: 8, count: 32)),
      rig.resume(0, at: TunnelRig.second, challenge: rig.tunnels[1].challenge),
      rig.resume(0, at: TunnelRig.volunteer),
      rig.resume(0, at: TunnelRig.second) { $0 = [] },
    ]
    for place in rig.tunnels[0].tickets.last?.bytes.indices ?? 0..<0 {
      attempts.append(rig.resume(0, at: TunnelRig.second) { $0[place] ^= 1 })
    }
    rig.mesh.now.wall += Nanoseconds.seconds(61)
    attempts.append(rig.resume(0, at: TunnelRig.second))
    #expect(attempts.count > 100 && attempts.allSatisfy { rig.tunnels[$0].endReason == 2 })
    #expect(!rig.tunnels[0].isClosed && rig.reports.allSatisfy { $0.door.host == TunnelRig.first })
  }

  @Test func onlyDoorsOfTheSameOrABetterClassAreOffered() {
    let doors = TunnelRig().tunnels[0].frames.last { $0.kind == 0x85 }?.body
    #expect(doors == [UInt8](hex: "02 0400000000000000 00000004 591b 0500000000000000 00000005 591b"))
  }

  @Test(arguments: [true, false])
  func anUnclaimedSessionEndsAfterFifteenSeconds(doorDies: Bool) {
    var rig = TunnelRig()
    if doorDies {
      rig.kill(TunnelRig.first)
      rig.tellOwner(.linkDown(TunnelRig.first))
    } else {
      rig.handle(.closed, on: 0)
    }
    rig.pass(milliseconds: 14_000)
    #expect(!rig.isServerClosed)
    rig.pass(milliseconds: 2_000)
    #expect(rig.isServerClosed)
  }

  @Test func aClientResumesAtItsOwnDoorAfterLosingTheConnection() {
    var rig = TunnelRig()
    rig.handle(.closed, on: 0)
    rig.serve(MapDoorRig.tick(1))
    let tunnel = rig.resume(0, at: TunnelRig.first)
    rig.pass(milliseconds: 16_000)
    #expect(rig.tunnels[tunnel].gameBytes == MapDoorRig.tick(1) && !rig.isServerClosed)
  }

  @Test func aDoorWhoseLinkReturnsDoesNotWaitForItsOldStreams() {
    var rig = TunnelRig()
    rig.tellOwner(.linkDown(TunnelRig.first))
    rig.tellOwner(.linkUp(TunnelRig.first))
    #expect(rig.isServerClosed)
  }

  @Test func byeEndsTheSessionAtOnce() {
    var rig = TunnelRig()
    rig.send(7, on: 0)
    #expect(rig.isServerClosed && rig.reports.last?.report == .closed)
  }

  @Test func aGameClientWhoseFirstByteMatchesThePreambleIsServed() {
    var rig = TunnelRig()
    let client = rig.accept(at: TunnelRig.second)
    rig.write([0xff], on: client)
    rig.write([0x12] + MapDoorRig.first[2...], on: client)
    #expect(rig.reports.contains { $0.door.host == TunnelRig.second && $0.report == .enter(MapDoorRig.player) })
  }

  @Test func brokenAndSilentTunnelsAreClosed() {
    var rig = TunnelRig()
    let (long, silent) = (rig.connect(to: TunnelRig.second), rig.connect(to: TunnelRig.second))
    rig.write([2, 0, 0, 0, 1], on: long)
    rig.send(99, [1, 2, 3], on: silent)
    #expect(rig.tunnels[long].endReason == 4 && !rig.tunnels[silent].isClosed)
    rig.pass(milliseconds: 21_000)
    #expect(rig.tunnels[silent].isClosed)
  }

  @Test func downloadsAreRateLimited() throws {
    var rig = TunnelRig()
    for _ in 1...6 {
      rig.fetches = []
      rig.send(5, [2] + TunnelRig.key, on: 0)
      for object in rig.fetches {
        rig.tell(TunnelRig.first, .fetched(rig.tunnels[0].id, object, [UInt8](repeating: 0, count: 64 << 10)))
      }
    }
    #expect(rig.tunnels[0].frames.filter { $0.kind == 0x87 }.map { $0.body[33] } == [0, 0, 0, 0, 2, 2])
  }

  @Test func reportsReachTheBridge() {
    var (rig, report) = (TunnelRig(), ClientReport())
    (report.roundTripMicroseconds, report.fileCheck, report.differingFiles) = (41_000, .failed, 2)
    rig.send(6, written(ClientReport.size) { report.write(into: &$0) }, on: 0)
    for _ in 1...2 {
      rig.tell(TunnelRig.first, .tick(canReport: true))
      rig.pass(milliseconds: 5_000)
    }
    var tally = ReportTally()
    (tally.good, tally.filesFailed) = (1, 1)
    #expect(rig.checkReports.map(\.tally) == [tally])
  }
}
