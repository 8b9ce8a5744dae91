import Gossip
import TestTier
import Testing
import Wire

/// Small meshes in virtual time: what must happen, and within what time.
@Suite(.soak) struct MeshTests {
  // MARK: Join

  @Test(arguments: [2, 3, 8, 32]) func joinsThroughOneSeed(count: Int) {
    let mesh = TestMesh.joined(count, seed: 11)
    #expect(mesh.allAgree, "seed \(mesh.seed)")
    for node in mesh.nodes { #expect(node.count(isJoined) == 1) }
    #expect(mesh.run(until: 10) { mesh.nodes.allSatisfy { $0.count(isSynchronized) == 1 } })
    // A restart finds the mesh through what it remembers, also when the power goes soon.
    #expect(mesh.run(until: 5) { mesh.nodes.allSatisfy { $0.peerBook.count == count - 1 } })
  }

  @Test func joinsWithoutRosterTransfers() {
    let mesh = TestMesh(seed: 12)
    mesh.rostersWork = false
    for index in 0..<16 { mesh.add(contributor: UInt32(index % 3)) }
    for index in 0..<16 { mesh.start(index, through: index == 0 ? [] : [0]) }
    #expect(mesh.run(until: 30) { mesh.allAgree }, "seed \(mesh.seed)")
  }

  @Test func joinsUnderHeavyLoss() {
    let mesh = TestMesh(seed: 13)
    mesh.loss = 0.2
    for _ in 0..<12 { mesh.add() }
    for index in 0..<12 { mesh.start(index, through: index == 0 ? [] : [0]) }
    #expect(mesh.run(until: 60) { mesh.nodes.allSatisfy { $0.membership.liveCount == 12 } }, "seed \(mesh.seed)")
  }

  @Test func whoeverIsAloneGoesOnTrying() {
    let mesh = TestMesh(seed: 14)
    mesh.add()
    mesh.add()
    mesh.start(1, through: [0])
    mesh.run(until: 95)
    mesh.start(0, through: [])
    #expect(mesh.run(until: 35) { mesh.allAgree }, "the longest pause between attempts is 30 s")
  }

  /// The Join of the second is lost, because the first had not begun. That of the first makes it known to the second, and
  /// tells it no address: it came through a session that the second had opened.
  @Test func ofTwoThatStartAtOnceNoneStaysUnknown() {
    let mesh = TestMesh(seed: 17)
    mesh.add()
    mesh.add()
    let start = mesh.now
    mesh.isBlocked = { from, _ in from == 1 && mesh.now < start + 100_000_000 }
    mesh.isOwnSession = { _, to in to != 1 }
    mesh.start(0, through: [1])
    mesh.start(1, through: [0])
    #expect(mesh.run(until: 10) { mesh.allAgree })
  }

  @Test func ownEndpointIsWhatTwoOfThreePeersSee() {
    let mesh = TestMesh.joined(4, seed: 15)
    for node in mesh.nodes { #expect(node.membership.endpoint == node.endpoint) }
  }

  @Test func whoeverIsFollowedToAnotherAddressHearsOfIt() {
    let mesh = TestMesh.joined(4, seed: 16)
    mesh.run(until: 5)
    let before = mesh.nodes[3].endpoint
    mesh.nodes[3].endpoint = TestMesh.endpoint(98)
    mesh.input(.command(.peerMoved(mesh.peer(3))), to: 1)
    mesh.run(until: 2)
    #expect(mesh.nodes[3].membership.endpoint == before, "one peer alone may lie")
    mesh.input(.command(.peerMoved(mesh.peer(3))), to: 2)
    #expect(
      mesh.run(until: 5) {
        mesh.nodes.allSatisfy { node in
          node === mesh.nodes[3] || node.membership.member(mesh.nodes[3].host)?.endpoint == TestMesh.endpoint(98)
        }
      })
    #expect(mesh.nodes[3].membership.endpoint == TestMesh.endpoint(98))
  }

  @Test func twoOfThreeThatMoveAtOnceMeetAgain() {
    let mesh = TestMesh.joined(3, seed: 18)
    mesh.run(until: 5)
    mesh.isBlocked = { from, to in
      from != 0 && to != 0
        && mesh.nodes[from].membership.member(mesh.nodes[to].host)?.endpoint != mesh.nodes[to].endpoint
    }
    for moved in 1...2 {
      mesh.nodes[moved].endpoint = TestMesh.endpoint(90 + moved)
      mesh.input(.command(.peerMoved(mesh.peer(moved))), to: 0)
    }
    #expect(mesh.run(until: 40) { mesh.nodes.allSatisfy { $0.membership.endpoint == $0.endpoint } && mesh.allAgree })
  }

  @Test func ofTwoHostsEachBelievesTheOther() {
    let mesh = TestMesh.joined(2, seed: 17)
    mesh.nodes[1].endpoint = TestMesh.endpoint(98)
    mesh.input(.command(.peerMoved(mesh.peer(1))), to: 0)
    #expect(mesh.run(until: 5) { mesh.nodes[1].membership.endpoint == TestMesh.endpoint(98) })
  }

  // MARK: Crash

  /// Bounds: the slowest of the reference figures for this size at p99, with room for 20 seeds.
  @Test(arguments: [(3, 12.0), (8, 9.0), (32, 11.0)]) func crashIsKnownToAll(count: Int, bound: Double) {
    var times: [Double] = []
    for seed in 1...UInt64(count > 8 ? 5 : 20) {
      let mesh = TestMesh.joined(count, seed: seed)
      mesh.loss = 0.01
      mesh.run(until: 10)
      let start = mesh.now
      mesh.crash(count - 1)
      let known = mesh.run(until: 40) { mesh.observers(holding: count - 1, .dead) == count - 1 }
      #expect(known, "seed \(seed)")
      times.append(Double(mesh.now - start) / 1e9)
      #expect(mesh.evictionsOfRunning() == 0, "seed \(seed)")
    }
    times.sort()
    #expect(times[times.count - 1] <= bound, "\(times)")
  }

  @Test func halfOfEightCrash() {
    let mesh = TestMesh.joined(8, seed: 21)
    mesh.run(until: 5)
    for index in 4..<8 { mesh.crash(index) }
    #expect(mesh.run(until: 40) { mesh.allAgree }, "seed \(mesh.seed)")
    #expect(mesh.evictionsOfRunning() == 0)
  }

  @Test func crashesCloseTogetherFallTogether() {
    let mesh = TestMesh.joined(24, seed: 22)
    mesh.run(until: 20)
    for index in 14..<24 { mesh.crash(index) }
    #expect(mesh.run(until: 60) { mesh.allAgree })
    mesh.run(until: 1)
    let falls = mesh.nodes[0].events.compactMap { if case .stableDown(let hosts) = $0.event { hosts } else { nil } }
    #expect(falls.map(\.count).reduce(0, +) == 10)
    #expect(falls.count < 10, "deaths close together are told together: \(falls.map(\.count))")
  }

  // MARK: Freeze, loss, one way

  @Test(arguments: [2.0, 4.9, 20.0]) func aFrozenNodeHarmsNobody(seconds: Double) {
    let mesh = TestMesh.joined(12, seed: 31)
    mesh.run(until: 5)
    mesh.freeze(3, seconds: seconds)
    mesh.run(until: seconds)
    #expect(mesh.run(until: 30) { mesh.allAgree }, "seed \(mesh.seed)")
    for observer in mesh.nodes {
      for subject in mesh.nodes where subject.index != 3 {
        #expect(
          observer.count { if case .dead(subject.host, _, _) = $0 { true } else { false } } == 0,
          "\(observer.index) evicted \(subject.index)")
      }
    }
    // Shorter than the shortest suspicion: not even the frozen one is given up.
    if seconds < 3 { #expect(mesh.evictionsOfRunning() == 0) }
  }

  @Test func oneInAHundredLostForAnHourEvictsNobody() {
    let mesh = TestMesh.joined(8, seed: 32)
    mesh.loss = 0.01
    mesh.run(until: 3_600)
    #expect(mesh.evictionsOfRunning() == 0)
    #expect(mesh.allAgree)
  }

  @Test func aHostThatIsHeardThroughOthersOnlyIsImpaired() {
    let mesh = TestMesh.joined(8, seed: 33)
    mesh.run(until: 10)
    // Nodes 0 and 1 do not hear node 7; the rest does.
    mesh.isBlocked = { from, to in from == 7 && to <= 1 }
    func everybodySays(_ wanted: Bool) -> Bool {
      mesh.nodes.allSatisfy { node in
        node.index == 7 || node.membership.impairedHosts.contains(mesh.nodes[7].host) == wanted
      }
    }
    #expect(mesh.run(until: 120) { everybodySays(true) })
    #expect(mesh.evictionsOfRunning() == 0)
    mesh.isBlocked = { _, _ in false }
    #expect(mesh.run(until: 200) { everybodySays(false) }, "a mark lasts two minutes")
    let changes = mesh.nodes[3].events.compactMap { if case .impaired(_, let is0) = $0.event { is0 } else { nil } }
    #expect(changes == [true, false])
  }

  // MARK: Partition

  @Test(arguments: [(8, 30.0), (24, 120.0), (9, 2_000.0)]) func aPartitionHeals(count: Int, seconds: Double) {
    let mesh = TestMesh.joined(count, seed: 41)
    mesh.run(until: 20)
    let half = count / 2
    mesh.isBlocked = { from, to in (from < half) != (to < half) }
    mesh.run(until: seconds)
    #expect(mesh.nodes[0].membership.liveCount == half)
    #expect(mesh.nodes[count - 1].membership.liveCount == count - half)
    mesh.isBlocked = { _, _ in false }
    let mended = mesh.now
    // Three heal ticks and an exchange.
    #expect(mesh.run(until: 100) { mesh.allAgree }, "seed \(mesh.seed)")
    for node in mesh.nodes {
      let own = node.index < half
      for (at, event) in node.events where at > mended {
        if case .dead(let host, _, _) = event,
          let subject = mesh.nodes.first(where: { $0.host == host }), (subject.index < half) == own
        {
          Issue.record("the merge evicted \(subject.index) at \(node.index)")
        }
      }
    }
  }

  @Test func oneNodeCutOffForLongComesBack() {
    let mesh = TestMesh.joined(6, seed: 42, settings: .slow)
    mesh.run(until: 20)
    // Longer than half the life of a tombstone: the generation is buried.
    mesh.isBlocked = { from, to in (from == 5) != (to == 5) }
    mesh.run(until: 14 * 3_600)
    let before = mesh.nodes[5].membership.incarnation.generation
    #expect(mesh.nodes[0].membership.member(mesh.nodes[5].host)?.isBuried == true)
    mesh.isBlocked = { _, _ in false }
    #expect(mesh.run(until: 200) { mesh.allAgree }, "seed \(mesh.seed)")
    #expect(mesh.nodes[5].membership.incarnation.generation > before, "a buried generation does not rise")
    #expect(mesh.nodes[0].membership.incarnation.refutation > 0, "the others refute, their lives go on")
    #expect(mesh.nodes[5].persistedGeneration == mesh.nodes[5].membership.incarnation.generation)
  }

  // MARK: Restart and leave

  @Test func massRestartWithTenPercentOfStateLost() {
    let mesh = TestMesh.joined(30, seed: 51)
    #expect(mesh.run(until: 60) { mesh.nodes.allSatisfy { $0.peerBook.count == 29 } })
    for index in 0..<30 { mesh.crash(index) }
    mesh.run(until: 2)
    for index in 0..<30 {
      mesh.restart(index, losingState: index % 10 == 0)
      mesh.run(until: 0.33)
    }
    #expect(mesh.run(until: 30) { mesh.allAgree }, "seed \(mesh.seed)")
  }

  @Test func restartOnANewAddressWithoutSeeds() {
    let mesh = TestMesh.joined(5, seed: 52)
    #expect(mesh.run(until: 60) { mesh.nodes[2].peerBook.count == 4 })
    mesh.crash(2)
    mesh.run(until: 20)
    let moved = Endpoint(ipv4: 0x0a09_0909, port: 7123)
    mesh.restart(2, at: moved)
    #expect(mesh.run(until: 15) { mesh.allAgree })
    #expect(mesh.nodes[0].membership.member(mesh.nodes[2].host)?.endpoint == moved)
  }

  @Test func aRestartFindsPeersThatWereStoppedMeanwhile() {
    let mesh = TestMesh.joined(3, seed: 54)
    #expect(mesh.run(until: 60) { mesh.nodes[0].peerBook.count == 2 })
    for index in [1, 2] { mesh.input(.command(.leave), to: index) }
    mesh.run(until: 70)
    mesh.crash(0)
    for index in [1, 2] {
      mesh.nodes[index].hasEnded = false
      mesh.restart(index, through: [3 - index])
    }
    mesh.restart(0)
    #expect(mesh.run(until: 30) { mesh.allAgree })
  }

  @Test func leavesAndComesBackInANewLife() {
    let mesh = TestMesh.joined(8, seed: 53)
    mesh.run(until: 10)
    let node = mesh.nodes[4]
    let generation = node.membership.incarnation.generation
    mesh.input(.command(.leave), to: 4)
    #expect(mesh.run(until: 3) { mesh.observers(holding: 4, .left) == 7 })
    mesh.run(until: 30)
    #expect(node.count { $0 == .leaveFinished } == 1)
    #expect(mesh.evictionsOfRunning() == 0, "a leaver is not suspected to death")
    mesh.start(4, through: [1])
    #expect(mesh.run(until: 10) { mesh.allAgree })
    #expect(node.membership.incarnation.generation > generation)
  }

  @Test func tombstonesAreForgottenInTime() {
    let mesh = TestMesh.joined(4, seed: 54, settings: .slow)
    mesh.run(until: 10)
    mesh.input(.command(.leave), to: 2)
    mesh.crash(3)
    mesh.run(until: 1_200)
    #expect(mesh.status(0, of: 2) == .left)
    #expect(mesh.status(0, of: 3) == .dead)
    mesh.run(until: 3_600)
    #expect(mesh.status(0, of: 2) == nil)
    #expect(mesh.status(0, of: 3) == .dead)
    #expect(mesh.nodes[0].membership.root == mesh.nodes[1].membership.root)
    mesh.run(until: 24 * 3_600)
    #expect(mesh.status(0, of: 3) == nil)
    #expect(mesh.nodes[0].signer.metadataVersion(of: mesh.nodes[3].host) == nil)
    #expect(mesh.nodes[0].membership.root == mesh.nodes[1].membership.root)
  }

  @Test func lossIsToldPerMember() {
    let mesh = TestMesh.joined(3, seed: 56)
    mesh.run(until: 60)
    for other in 1...2 { #expect(mesh.nodes[0].membership.member(mesh.nodes[other].host)?.loss == 0) }
    mesh.isBlocked = { from, to in (from, to) == (0, 1) && mesh.now / 1_000_000_000 % 2 == 0 }
    mesh.run(until: 120)
    let losses = (1...2).map { mesh.nodes[0].membership.member(mesh.nodes[$0].host)?.loss ?? -1 }
    #expect(losses[0] > 0.2 && losses[0] < 0.8 && losses[1] == 0, "\(losses)")
  }

  @Test func oneIdentityOnTwoMachines() {
    let mesh = TestMesh.joined(6, seed: 55)
    mesh.run(until: 10)
    let clone = mesh.add(as: 3)
    mesh.start(clone.index, through: [0])
    let ended = mesh.run(until: 60) {
      mesh.nodes.contains { $0.count { $0 == .identityConflict } > 0 }
    }
    #expect(ended)
    #expect(mesh.nodes.filter { $0.host == clone.host && $0.membership.isRunning }.count <= 1)
  }

  // MARK: Revocation, metadata

  @Test func aRevocationReachesEverybody() {
    let mesh = TestMesh.joined(20, seed: 61)
    mesh.run(until: 10)
    mesh.input(.command(.revoke(TestSigner.revocation(of: mesh.nodes[7].host))), to: 0)
    #expect(mesh.run(until: 2) { mesh.observers(holding: 7, .revoked) == 19 }, "2 s")
    mesh.run(until: 20)
    // Nothing brings it back, and joiners hear of it first.
    mesh.restart(7, through: [1])
    let late = mesh.add()
    mesh.start(late.index, through: [2])
    mesh.run(until: 20)
    #expect(mesh.observers(holding: 7, .revoked) == 20)
    #expect(late.signer.isRevoked(mesh.nodes[7].host))
    #expect(mesh.nodes[1].membership.counters.fromRevoked > 0)
  }

  @Test func theRevokedHostItselfEnds() {
    let mesh = TestMesh.joined(3, seed: 62)
    mesh.input(.command(.revoke(TestSigner.revocation(of: mesh.nodes[2].host))), to: 2)
    #expect(!mesh.nodes[2].membership.isRunning)
  }

  @Test func newMetadataIsPulledByAll() {
    let mesh = TestMesh.joined(16, seed: 63)
    mesh.run(until: 10)
    mesh.nodes[5].signer.renew(9)
    mesh.input(.command(.metadataChanged(version: 9)), to: 5)
    let everywhere = mesh.run(until: 10) {
      mesh.nodes.allSatisfy { $0.signer.metadataVersion(of: mesh.nodes[5].host) == 9 }
    }
    #expect(everywhere)
    #expect(mesh.run(until: 5) { mesh.allAgree })
    #expect(mesh.nodes[0].count { $0 == .metadataAdopted(mesh.nodes[5].host, version: 9) } == 1)
  }

  // MARK: Load, quiet

  @Test func loadIsFreshEverywhere() {
    let mesh = TestMesh.joined(32, seed: 71)
    for round in 0..<30 {
      for index in 0..<32 {
        mesh.input(
          .command(.setLoad(LoadRecord(processor: UInt8(20 * (round % 10)), players: UInt32(round)))), to: index)
      }
      mesh.run(until: 1)
    }
    var ages: [UInt64] = []
    for node in mesh.nodes {
      for member in node.membership.members() where member.host != node.host {
        if let age = member.loadAge { ages.append(age) } else { ages.append(.max) }
      }
    }
    ages.sort()
    #expect(ages.count == 32 * 31)
    // Reference figures for 32 hosts: 0.7 and 2.1 s.
    let (median, high) = (ages[ages.count / 2], ages[ages.count * 99 / 100])
    #expect(median <= 1_000_000_000, "p50 \(median) ns")
    #expect(high <= 3_000_000_000, "p99 \(high) ns")
  }

  @Test(arguments: [4, 24]) func nothingButPingsAndAcksWhenNothingChanges(count: Int) {
    let mesh = TestMesh.joined(count, seed: 72)
    mesh.run(until: 60)
    for node in mesh.nodes {
      node.sent = [:]
      node.bytesSent = 0
    }
    mesh.run(until: 600)
    for node in mesh.nodes { #expect(node.sent.keys.sorted() == [1, 2], "\(node.sent)") }
    let perSecond = mesh.nodes.map(\.bytesSent).reduce(0, +) / count / 600
    #expect(perSecond < 60, "\(perSecond) bytes per second and node")
  }
}

extension MembershipSettings {
  /// For tests of what takes hours: a probe a minute.
  static var slow: MembershipSettings {
    var settings = MembershipSettings.lan
    settings.probeInterval = 60_000_000_000
    return settings
  }
}

func isJoined(_ event: MembershipEvent) -> Bool { if case .joined = event { true } else { false } }
func isSynchronized(_ event: MembershipEvent) -> Bool { if case .synchronized = event { true } else { false } }
