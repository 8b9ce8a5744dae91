import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct MapHostRoleTests {
  @Test(arguments: [true, false])
  func aStandbyOutlastsAHandoverOrABriefLossOfItsCopy(isNamedOwner: Bool) {
    var (mesh, host) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)))
    let (shard, both) = (ShardID(rawValue: 1), [HostID(rawValue: 2), mesh.ownHost])
    mesh.placements = [ShardPlacement(shard: shard, owner: Made.reign(1, host: 2), members: both, succession: both)]
    #expect(Array(host.seats(standbys: 1, in: mesh).keys) == [shard])
    let members = [both[isNamedOwner ? 1 : 0]]
    let owner = Reign(shard: shard, host: members[0], epoch: Epoch(2))
    mesh.placements = [ShardPlacement(shard: shard, owner: owner, members: members, succession: members)]
    #expect(Array(host.seats(standbys: 1, in: mesh).keys) == [shard])
    mesh.now.monotonic += Nanoseconds.seconds(61)
    #expect(host.seats(standbys: 1, in: mesh).isEmpty)
  }

  @Test func aPauseKeepsLoadedStandbysAndThoseOfAMove() {
    var (mesh, host) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)))
    var effects = RathenaEffects()
    let both = [HostID(rawValue: 2), mesh.ownHost]
    let all = [1, 2, 3].map {
      ShardPlacement(shard: ShardID(rawValue: $0), owner: Made.reign($0, host: 2), members: both, succession: both)
    }
    mesh.placements = [all[0]]
    _ = host.seats(standbys: 3, in: mesh)
    mesh.placements = all
    for input in [MapHostInput.begin, .prepare(all[2].shard, from: both[0])] {
      host.handle(input, in: mesh, into: &effects)
    }
    #expect(host.seats(standbys: 3, mayLoad: false, in: mesh).keys.sorted() == [all[0].shard, all[2].shard])
    #expect(host.seats(standbys: 3, in: mesh).count == 3)
  }

  @Test func heirsLoadInTurnForAsLongAsTheOwnerIsSilent() {
    var (mesh, host, effects) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)), RathenaEffects())
    let (shard, owner) = (ShardID(rawValue: 1), Made.reign(1, host: 2))
    let order = [owner.host, HostID(rawValue: 3), mesh.ownHost]
    mesh.placements = [ShardPlacement(shard: shard, owner: owner, members: order, succession: order)]
    mesh.dead = [owner.host]
    for input in [MapHostInput.begin, .suspected(owner.host)] { host.handle(input, in: mesh, into: &effects) }
    func isAwaited(after seconds: UInt64, isFirstHeirLoaded: Bool = false) -> Bool {
      mesh.now.monotonic += Nanoseconds.seconds(seconds)
      return host.seats(standbys: 0, in: mesh) { _, _ in isFirstHeirLoaded }[shard]?.isAwaited == true
    }
    #expect(!isAwaited(after: 4) && isAwaited(after: 1) && isAwaited(after: 100))
    #expect(!isAwaited(after: 0, isFirstHeirLoaded: true))
    (mesh.dead, mesh.lapsed) = ([], [shard])
    #expect(isAwaited(after: 0))
    mesh.lapsed = []
    #expect(!isAwaited(after: 0))
  }

  /// Host 1 follows a shard of host 2. Each step is the seconds until it, the heirs, and whether host 3 shows a standby.
  private func standbys(_ steps: [(UInt64, [UInt64], Bool?)], listed: [UInt64] = [1, 3]) -> [Int] {
    var (mesh, host) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)))
    let owner = Made.reign(1, host: 2)
    return steps.map { seconds, heirs, isLoaded in
      let order = [owner.host] + heirs.map { HostID(rawValue: $0) }
      mesh.now.monotonic += Nanoseconds.seconds(seconds)
      let absentees = listed.filter { !heirs.contains($0) }.map { HostID(rawValue: $0) }
      mesh.placements = [
        ShardPlacement(shard: owner.shard, owner: owner, members: order, succession: order, absentees: absentees)
      ]
      return host.seats(standbys: 1, in: mesh) { _, _ in isLoaded }.count
    }
  }

  @Test func aBriefAbsenceOfTheFirstHeirLoadsNoSecondStandby() {
    #expect(standbys([(0, [3, 1], true), (59, [1], nil), (1, [1], nil)]) == [0, 0, 1])
    #expect(standbys([(0, [3, 1], true), (1, [1], true)], listed: [1]) == [0, 1])
  }

  @Test func aStandbyThatHasEndedIsReplacedAtOnce() {
    #expect(standbys([(0, [1, 3], true), (1, [1, 3], false)]) == [0, 1])
  }

  @Test func aStandbyStaysWhenAnotherHostBecomesTheFirstHeir() {
    #expect(standbys([(0, [3, 1], true), (1, [1, 3], true), (1_000, [1, 3], true)]) == [0, 0, 0])
  }

  @Test func theFirstHeirLoadsForASilentOwnerOnlyIfNoMemberHasAStandby() {
    var (mesh, host, effects) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)), RathenaEffects())
    let (owner, holder) = (Made.reign(1, host: 2), HostID(rawValue: 3))
    func isAwaited(after seconds: UInt64, isHolderMember: Bool) -> Bool {
      let order = [owner.host, mesh.ownHost] + (isHolderMember ? [holder] : [])
      let absentees = isHolderMember ? [] : [holder]
      mesh.placements = [
        ShardPlacement(shard: owner.shard, owner: owner, members: order, succession: order, absentees: absentees)
      ]
      mesh.now.monotonic += Nanoseconds.seconds(seconds)
      return host.seats(standbys: 1, in: mesh) { $1 == holder }[owner.shard] != nil
    }
    #expect(!isAwaited(after: 0, isHolderMember: true))
    mesh.dead = [owner.host]
    for input in [MapHostInput.begin, .suspected(owner.host)] { host.handle(input, in: mesh, into: &effects) }
    #expect(!isAwaited(after: 4, isHolderMember: false) && !isAwaited(after: 1, isHolderMember: true))
    #expect(isAwaited(after: 0, isHolderMember: false))
  }

  @Test func theOnlyStandbyOutlastsAStallOfItsHost() {
    let steps: [(UInt64, [UInt64], Bool?)] = [(0, [1, 3], false), (1, [3, 1], false), (100, [3], false)]
    #expect(standbys(steps) == [1, 1, 1] && standbys(steps, listed: [3]) == [1, 1, 0])
  }

  @Test func aShardThatCameAndWentIsNotLoadedAgain() {
    var (mesh, host) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)))
    var effects = RathenaEffects()
    let (shard, owner) = (ShardID(rawValue: 1), Made.reign(1, host: 2))
    mesh.placements = [ShardPlacement(shard: shard, owner: owner, members: [owner.host], succession: [owner.host])]
    let counts = [MapHostInput.begin, .prepare(shard, from: owner.host), .acting(shard, Epoch(2)), .lost(shard)].map {
      host.handle($0, in: mesh, into: &effects)
      return host.seats(standbys: 1, in: mesh).count
    }
    #expect(counts == [0, 1, 1, 0])
  }

  @Test func theTargetOfAMoveThatDoesNotHappenKeepsTheOnlyStandby() {
    var (mesh, host, effects) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)), RathenaEffects())
    let (owner, first) = (Made.reign(1, host: 2), HostID(rawValue: 3))
    let order = [owner.host, first, mesh.ownHost]
    mesh.placements = [ShardPlacement(shard: owner.shard, owner: owner, members: order, succession: order)]
    for input in [MapHostInput.begin, .prepare(owner.shard, from: owner.host)] {
      host.handle(input, in: mesh, into: &effects)
    }
    #expect(host.seats(standbys: 0, in: mesh).count == 1)
    mesh.now.monotonic += Nanoseconds.seconds(91)
    var (withoutRoom, besideAnother) = (host, host)
    #expect(host.seats(standbys: 1, in: mesh).count == 1)
    #expect(withoutRoom.seats(standbys: 0, in: mesh).isEmpty)
    #expect(besideAnother.seats(standbys: 1, in: mesh) { $1 == first }.isEmpty)
  }

  @Test func aSecondStandbyEndsOnceTheFirstHeirHasOne() {
    var (mesh, host) = (FakeMesh(), MapHost(host: HostID(rawValue: 1)))
    let (shard, owner, other) = (ShardID(rawValue: 1), Made.reign(1, host: 2), HostID(rawValue: 3))
    for order in [[owner.host, mesh.ownHost, other], [owner.host, other, mesh.ownHost]] {
      mesh.placements = [ShardPlacement(shard: shard, owner: owner, members: order, succession: order)]
      #expect(host.seats(standbys: 1, in: mesh) { _, _ in order[1] == other }.count == 1)
    }
    mesh.now.monotonic += Nanoseconds.seconds(61)
    #expect(host.seats(standbys: 1, in: mesh) { _, _ in false }.count == 1)
    #expect(host.seats(standbys: 1, in: mesh) { _, host in host == other }.isEmpty)
  }

  @Test(arguments: [Roles.door, .host, .bridge, []])
  func playerStreamsNeedTheDoorRole(roles: Roles) {
    var mesh = FakeMesh()
    let (peer, shard) = (mesh.admit(2, roles, class: 0), ShardID(rawValue: 1))
    let link = PlainConnectionID(PlainConnectionID.acceptedBit | 1)
    var (host, effects) = (MapHost(host: mesh.ownHost), RathenaEffects())
    func handle(_ input: MapHostInput) { host.handle(input, in: mesh, into: &effects) }
    for input in [
      MapHostInput.begin, .acting(shard, Epoch(1)), .bridgeOpened(peer), .mapServer(link, shard, ProcessNumber(1)),
    ] {
      handle(input)
    }
    for frame in [[UInt8](hex: "f92a 00"), Made.welcome] {
      frame.withUnsafeBytes { handle(.bridge(.frame(stream: 1, $0))) }
    }
    #expect(host.links.sights.map(\.state) == [.serving])

    handle(.stream(.open(7, shard, Epoch(1)), from: peer))
    let isDoor = roles == .door
    #expect(effects.opened.count == (isDoor ? 1 : 0))
    #expect(effects.takeToPlayerLinks() == (isDoor ? [] : [PlayerMessage.ended(7).encoded()]))
    #expect(host.events.contains { if case .notADoor(peer) = $0 { true } else { false } } == !isDoor)
  }
}
