import MapShard
import Testing
import Wire

/// What happens without a voter, without members, after everybody's restart, and by order (E7, E9 "the long bridge outage").
@Suite struct HoldTests {
  private func isHeld(_ world: TestWorld, _ number: Int) -> HoldReason? {
    for item in world.events.reversed() where item.host == world.host(number) {
      switch item.event {
      case .held(_, _, let reason): return reason
      case .acting: return nil
      default: continue
      }
    }
    return nil
  }

  @Test func withoutTheVoterPlayGoesOnWhileAllMembersLive() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.crash(1)
    for round in 0..<20 {
      world.run(1_000)
      let request = world.write(2, "k", "\(round)")
      world.run(50)
      #expect(world.isAcknowledged(request))
    }
    // A short break heals without the voter.
    world.cut(2, 3)
    world.run(1_500)
    #expect(world.acting == [])
    world.heal(2, 3)
    #expect(world.run(atMost: 1_200) { world.acts(2) })
    #expect(world.violations == [])
  }

  @Test(arguments: [false, true]) func membersKeepTheLeaseOfAnOwnerWithAnotherProfile(stalls: Bool) {
    let world = TestWorld(hosts: 4)
    world.settings = .wan
    world.restart(2)
    world.place([2, 3, 4])
    #expect(world.run(atMost: 10_000) { world.acts(2) && world.view(2)?.rec?.record.members.count == 3 })
    world.run(2_000)
    for other in [1, 3, 4] { world.cut(2, other) }
    if stalls { for member in [3, 4] { world.input(world.host(member), .stall(1_000)) } }
    #expect(world.run(atMost: 10_000) { world.acts(3) || world.acts(4) })
    #expect(!world.acts(2) && world.violations == [])
  }

  /// Seconds of loading are more than a place in the list.
  @Test func whoCanServeAtOnceTakesOverFirst() {
    for ready in [3, 4] {
      let world = TestWorld.settled(4, list: [2, 3, 4])
      for number in [3, 4] { world.delay(number, whileLinked: 0, turns: number == ready ? 0 : 1) }
      world.crash(2)
      #expect(world.run(atMost: 3_000) { world.acts(3) || world.acts(4) })
      #expect(world.acts(ready))
      #expect(world.violations == [])
    }
    let world = TestWorld.settled(4, list: [2, 3, 4])
    for number in [3, 4] { world.delay(number, whileLinked: nil, turns: 1) }
    world.crash(2)
    #expect(world.run(atMost: 3_000) { world.acts(3) }, "somebody must")
  }

  @Test func aLinkedOwnerGetsAsLongAsATakeoverWouldCost() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.delay(3, whileLinked: nil, turns: 0)
    world.delay(4, whileLinked: Nanoseconds.milliseconds(3_500), turns: 0)
    let version = world.view(2)?.rec?.record.version
    world.pause(2)
    for number in [3, 4] { world.input(world.host(number), .advice(world.host(2), .suspect)) }
    world.run(4_000)
    world.input(world.host(2), .stall(Nanoseconds.seconds(4)))
    world.unpause(2)
    #expect(world.run(atMost: 100) { world.acts(2) })
    world.run(2_000)
    #expect(world.view(2)?.rec?.record.version == version, "no takeover, and no replica is dropped")
    world.pause(2)
    #expect(world.run(atMost: 5_500) { world.acts(4) })
    #expect(world.violations == [])
  }

  @Test func aHostThatKeepsStallingStillDropsADeadMember() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.pause(4)
    for _ in 0..<10 {
      world.pause(2)
      world.run(300)
      world.input(world.host(2), .stall(Nanoseconds.milliseconds(300)))
      world.unpause(2)
      world.run(150)
    }
    #expect(world.view(2)?.rec?.record.members.map(\.host).sorted() == [world.host(2), world.host(3)])
  }

  @Test func withAMemberGoneTooItIsHeldAndGoesOnWithTheVoter() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.crash(1)
    world.crash(4)
    world.run(2_500)
    #expect(world.acting == [])
    #expect(isHeld(world, 2) == .silent([world.host(4)], voterAnswers: false))
    #expect(world.reply(world.write(2, "k", "1")) == .refused(.held(.silent([world.host(4)], voterAnswers: false))))
    world.restart(1)
    let start = world.time
    #expect(world.run(atMost: 1_000) { world.acts(2) || world.acts(3) })
    #expect(world.time - start < Nanoseconds.milliseconds(50))
    #expect(world.violations == [])
  }

  @Test func anOwnerThatWasReplacedHearsOfItFromItsFollowers() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.cut(2, 1)
    world.run(3_000)
    world.cut(2, 4)
    #expect(world.run(atMost: 10_000) { world.acts(3) || world.acts(4) })
    world.run(1_200)
    #expect(world.view(2)?.isOwner == false)
    #expect(world.violations == [])
  }

  @Test func anOwnerWithoutVotersReleasesToMembersThatHaveOne() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.cut(2, 1)
    world.run(500)
    // Its fellow dies, too: the owner is held and cannot drop it. The other member never missed a heartbeat.
    world.crash(4)
    #expect(world.run(atMost: 6_000) { world.acts(3) })
    #expect(world.nodes[world.host(2)]!.core.counters.releases == 1)
    #expect(world.violations == [])
  }

  @Test func anOwnerKeepsItsShardWhileTheVoterIsDownForEverybody() {
    let world = TestWorld.settled(3, list: [2, 1, 3])
    world.crash(1)
    world.input(world.host(2), .advice(world.host(1), .dead))
    world.run(20_000)
    world.input(world.host(2), .advice(world.host(1), .alive))
    world.run(1_000)
    world.restart(1)
    #expect(world.run(atMost: 1_000) { world.acts(2) })
    #expect(world.nodes[world.host(2)]?.core.counters.releases == 0 && world.violations == [])
  }

  @Test(arguments: [true, false]) func aSoleVoterThatHasLostEverybodyWaitsAMinute(isHealed: Bool) {
    let world = TestWorld.settled(3, list: [2, 1, 3])
    world.place([1, 2, 3], ShardID(rawValue: 8))
    world.run(3_000)
    for other in [2, 3] {
      world.input(world.host(other), .advice(world.host(1), .dead))
      world.cut(1, other)
    }
    #expect(!world.run(atMost: 55_000) { world.acts(1) })
    for other in [3, 2] where isHealed {
      world.heal(1, other)
      world.run(400)
    }
    world.run(10_000)
    #expect(world.acting == [isHealed ? 2 : 1] && world.violations == [])
  }

  @Test func hostsThatAbstainTakeAReleasedShardOnlyAfterwards() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    for number in [3, 4] { world.command(world.host(number), .abstain(true)) }
    world.command(world.host(2), .releaseAll)
    world.run(3_000)
    #expect(world.acting == [])
    for number in [3, 4] { world.command(world.host(number), .abstain(false)) }
    #expect(world.run(atMost: 3_000) { world.acts(3) || world.acts(4) })
    #expect(world.violations == [])
  }

  @Test func aCleanStopHandsOverAtOnce() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    let start = world.time
    #expect(!world.nodes[world.host(2)]!.core.isGivingAway)
    world.command(world.host(2), .releaseAll)
    #expect(world.nodes[world.host(2)]!.core.isGivingAway)
    #expect(world.run(atMost: 1_000) { world.acts(3) || world.acts(4) })
    #expect(world.time - start < Nanoseconds.milliseconds(100))
    world.run(500)
    #expect(!world.nodes[world.host(2)]!.core.isGivingAway)
    #expect(world.violations == [])
  }

  /// Nobody could drop the only voter once it has gone, so the shard would pause until its return.
  @Test func theSuccessorDoesNotTakeAStoppingOwnerBack() {
    let world = TestWorld.settled(3, list: [1, 2, 3])
    #expect(world.acting == [1])
    world.command(world.host(1), .releaseAll)
    #expect(world.run(atMost: 1_000) { world.acts(2) || world.acts(3) })
    let successor = world.host(world.acts(2) ? 2 : 3)
    let isMemberAgain = world.run(atMost: 3_000) {
      world.nodes[successor]?.core.newestRecord(of: world.shard)?.members.contains { $0.host == world.host(1) } == true
    }
    #expect(!isMemberAgain && world.violations == [])
  }

  /// The last saves of a map-server were lost when its node was stopped: the successor took the shard before they came.
  @Test func aCleanStopHandsOverTheLastWrites() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.holdsBack = { if case .append(let append) = $0.replica { !append.entries.isEmpty } else { false } }
    world.write(2, "k", "1", .normal)
    world.command(world.host(2), .releaseAll)
    world.run(50)
    #expect(world.acting == [])
    world.holdsBack = { _ in false }
    world.letGo()
    #expect(world.run(atMost: 200) { world.acts(3) || world.acts(4) })
    #expect(world.read(world.acts(3) ? 3 : 4, "k") == .value(Array("1".utf8), sequence: 1))
    // Who cannot get them holds nobody up.
    world.holdsBack = { if case .append(let append) = $0.replica { !append.entries.isEmpty } else { false } }
    let owner = world.acts(3) ? 3 : 4
    world.write(owner, "k", "2", .normal)
    world.command(world.host(owner), .releaseAll)
    #expect(world.run(atMost: 1_000) { world.acting.contains { $0 != owner } })
    #expect(world.violations == [])
  }

  /// Its records stood where the log is lost: an empty log is no log, and may not stand although nobody has a longer one.
  @Test func whatStoodInTheLostPartOfALogDoesNotRecoverFromNothing() {
    let world = TestWorld.settled(2, list: [2])
    let request = world.write(2, "k", "1")
    #expect(world.run(atMost: 200) { world.isAcknowledged(request) })
    world.crash(2)
    world.nodes[world.host(2)]!.disk.lose(world.shard)
    world.nodes[world.host(2)]!.disk.strayLoss = StoreFault(
      kind: .segmentHead, file: "log-0000000000000001", offset: 0, shards: nil)
    world.restart(2)
    world.run(5_000)
    #expect(world.view(2)?.rec != nil)
    #expect(world.acting == [])
    #expect(world.view(2)?.isDamaged == true)
  }

  @Test func anEmptyDiskOfTheLastMemberDoesNotEraseOlderCopies() {
    let world = TestWorld.settled(3, list: [2, 3])
    let request = world.write(2, "k", "1")
    #expect(world.run(atMost: 200) { world.isAcknowledged(request) })
    world.crash(3)
    #expect(world.run(atMost: 3_000) { world.view(2)?.rec?.record.members.count == 1 })
    world.restart(2, store: 99)
    world.restart(3)
    world.run(5_000)
    // Nor in its next life, in which the disk is not new any more.
    world.restart(2)
    world.run(5_000)
    #expect(world.acting == [])
    #expect(world.view(3)?.log.last.sequence == 1)
  }

  /// The log keeps all its files for a damaged shard, until that has a snapshot or is forgotten.
  @Test(arguments: [[2, 3, 4], [2, 3]]) func aDamagedCopyWithoutEntriesLetsGoOfTheLog(list: [Int]) {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.crash(4)
    world.nodes[world.host(4)]!.disk.lose(world.shard)
    world.nodes[world.host(4)]!.disk.strayLoss = StoreFault(
      kind: .segmentHead, file: "log-0000000000000001", offset: 0, shards: nil)
    world.place(list)
    world.restart(4)
    world.run(list.contains(4) ? 10_000 : 620_000)
    #expect(world.nodes[world.host(4)]!.disk.durable.count { $0 == .forget(world.shard) } == 1)
  }

  /// Its owner has all entries and sends no snapshot; the copy is whole again when it has a seat.
  @Test func aDamagedCopyThatCaughtUpIsNotDamagedAnyMore() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    let request = world.write(2, "k", "1")
    #expect(world.run(atMost: 200) { world.isAcknowledged(request) })
    world.crash(4)
    world.nodes[world.host(4)]!.disk.lose(world.shard)
    world.nodes[world.host(4)]!.disk.strayLoss = StoreFault(
      kind: .segmentHead, file: "log-0000000000000001", offset: 0, shards: nil)
    world.restart(4)
    #expect(world.view(4)?.isDamaged != false)
    #expect(world.run(atMost: 10_000) { world.view(4)?.isDamaged == false })
    let members = world.view(2)?.rec?.record.members ?? []
    #expect(members.contains { $0 == world.nodes[world.host(4)]!.core.me })
    #expect(world.violations == [])
  }

  @Test func afterEverybodysRestartTheLongestLogIsFound() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    var critical: UInt64 = 0
    for number in 0..<10 { critical = world.write(2, "c\(number)", "1") }
    #expect(world.run(atMost: 200) { world.isAcknowledged(critical) })
    world.nodes[world.host(2)]!.disk.isStuck = true
    world.nodes[world.host(4)]!.disk.isStuck = true
    let normal = world.write(2, "n", "1", .normal)
    world.run(200)
    #expect(world.isAcknowledged(normal))
    for number in 2...4 { world.crash(number) }
    for number in 2...4 {
      world.nodes[world.host(number)]!.disk.isStuck = false
      world.restart(number)
    }
    #expect(world.run(atMost: 10_000) { !world.acting.isEmpty })
    // Only host 3 had the normal entry on its disk.
    #expect(world.acting == [3])
    #expect(world.holds(3, "n"))
    for number in 0..<10 { #expect(world.holds(3, "c\(number)")) }
    #expect(world.run(atMost: 10_000) { world.view(3)?.rec?.record.members.count == 3 })
    world.run(500)
    world.expectSame()
    #expect(world.view(3)?.rec?.record.lastLoss == Epoch(2))
    #expect(world.violations == [])
  }

  @Test func afterEverybodysRestartTheOwnerIsWhoWasIt() {
    let world = TestWorld.settled(4, list: [4, 2, 3])
    let request = world.write(4, "k", "1")
    #expect(world.run(atMost: 200) { world.isAcknowledged(request) })
    for number in 2...4 { world.crash(number) }
    for number in 2...4 { world.restart(number) }
    #expect(world.run(atMost: 5_000) { !world.acting.isEmpty })
    #expect(world.acting == [4] && world.holds(4, "k"))
    #expect(world.violations == [])
  }

  @Test func whileOneMemberIsMissingNobodyRecovers() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.crash(2)
    world.crash(3)
    world.crash(4)
    world.restart(3)
    world.restart(4)
    world.run(10_000)
    #expect(world.acting == [])
    world.restart(2)
    #expect(world.run(atMost: 5_000) { !world.acting.isEmpty })
    #expect(world.violations == [])
  }

  /// It answered when it still seemed to be a member: nobody waits for a log that recovers nothing any more.
  @Test func whoWasDroppedIsNotWaitedFor() {
    let world = TestWorld.settled(4, list: [3, 2, 4])
    let request = world.write(3, "k", "1")
    #expect(world.run(atMost: 200) { world.isAcknowledged(request) })
    // The owner drops 2, and nobody but the voter hears of it before all restart.
    world.holdsBack = { if case .record = $0.register { true } else { false } }
    world.cut(2, 3)
    world.run(1_200)
    for number in 2...4 { world.crash(number) }
    world.heal(2, 3)
    for number in 2...4 { world.restart(number) }
    world.run(1_000)
    #expect(world.view(3)?.rec?.record.members.count == 3)
    world.holdsBack = { _ in false }
    world.held = []
    #expect(world.run(atMost: 5_000) { world.acts(3) })
    #expect(world.holds(3, "k"))
    #expect(world.violations == [])
  }

  @Test func theOperatorsOrderTakesAShardFromTheDead() {
    let world = TestWorld.settled(4, list: [2, 3])
    world.run(500)
    world.crash(2)
    world.crash(3)
    world.restart(3)
    world.run(3_000)
    #expect(world.acting == [])
    let version = world.view(3)!.rec!.record.version
    // Asked for what is left: the dead one is silent, the other says what it has.
    world.command(world.host(1), .inquire(world.shard))
    world.run(200)
    let left = world.nodes[world.host(1)]!.core.inquiry(of: world.shard) ?? [:]
    #expect(left[world.host(2)] == nil && left[world.host(3)]?.version == version)
    #expect(left[world.host(3)]?.isUsable == true && left[world.host(3)]?.last == world.view(3)?.last)
    #expect(world.view(3)?.rec?.record.members.contains { $0.life == left[world.host(3)]?.life } == false)
    #expect(
      UncleanOrder(shard: world.shard, version: version, host: world.host(3)).signedBytes()
        == Array("mesh-unclean/1".utf8) + order(TestSigner.operatorKey, version).dropLast(64))
    func order(_ key: HostID, _ version: UInt64) -> [UInt8] {
      var bytes: [UInt8] = []
      for value in [world.shard.rawValue, version, UInt64(3)] {
        withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
      }
      let signature = (Array("mesh-unclean/1".utf8) + bytes).withUnsafeBytes { TestSigner.sign($0, as: key) }
      return bytes + signature.withBytes { [UInt8]($0) }
    }
    world.command(world.host(3), .unclean(world.shard, signed: order(world.host(3), version)))
    world.command(world.host(3), .unclean(world.shard, signed: order(TestSigner.operatorKey, version + 1)))
    world.run(1_000)
    #expect(world.acting == [])
    world.command(world.host(3), .unclean(world.shard, signed: order(TestSigner.operatorKey, version)))
    #expect(world.run(atMost: 1_000) { world.acts(3) })
    #expect(world.view(3)?.rec?.record.reason == .unclean)
  }

  @Test func aFailedStoreGivesTheShardAway() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    world.input(world.host(2), .admission(.failed))
    #expect(world.run(atMost: 1_000) { world.acts(3) || world.acts(4) })
    #expect(world.violations == [])
  }

  @Test func theOnlyHolderServesAgainWhenItsStoreWorks() {
    let world = TestWorld.settled(3, list: [2])
    world.input(world.host(2), .admission(.failed))
    world.run(5_000)
    #expect(world.acting == [])
    world.input(world.host(2), .admission(.open))
    #expect(world.run(atMost: 5_000) { world.acts(2) })
    #expect(world.violations == [])
  }

  @Test func aMemberWithAFailedStoreIsNotWaitedFor() {
    let world = TestWorld.settled(3, list: [2, 3])
    world.input(world.host(3), .admission(.failed))
    world.run(500)
    world.restart(2)
    #expect(world.run(atMost: 5_000) { world.acts(2) })
    #expect(world.violations == [])
  }

  @Test func whoseAnswersAlwaysComeTooLateIsDropped() {
    let world = TestWorld.settled(4, list: [2, 3, 4])
    let late = world.host(4)
    world.delay = { $0.from == late || $0.to == late ? Nanoseconds.milliseconds(650) : 0 }
    world.run(2_000)
    #expect(world.run(atMost: 3_000) { world.acts(2) })
    #expect(world.view(2)?.rec?.record.members.count == 2)
    #expect(world.violations == [])
  }

  /// Held without hope, an owner gives up his reign. When no other member lives, there is nobody to
  /// wait for.
  @Test func anOwnerWithoutHeirsBeginsItsReignAnewAtOnce() {
    let world = TestWorld.settled(3, list: [2, 3])
    world.cut(2, 1)
    world.restart(3)
    #expect(
      world.run(atMost: 8_000) { world.events.contains { $0.host == world.host(2) && $0.event.isHeldAsReleased } })
    world.heal(2, 1)
    #expect(world.run(atMost: 2_000) { world.acts(2) })
    #expect(world.violations == [])
  }
}

extension ShardEvent {
  fileprivate var isHeldAsReleased: Bool {
    if case .held(_, _, .released) = self { true } else { false }
  }
}
