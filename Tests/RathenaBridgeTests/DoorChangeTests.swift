import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// The owner on host 2 has a class 1 door, host 3 one of class 0, and host 4 another of class 1.
private struct DoorsRig {
  static let player: DoorPlayer = Made.doorPlayer(1)
  static let place: DoorPlace = DoorPlace(map: Made.map("map2"), x: 30, y: 40)

  var rig: BridgeRig
  private var accounts: UInt32 = 1

  init(prefersNearDoors: Bool = true) {
    rig = BridgeRig(prefersNearDoors: prefersNearDoors) {
      $0.admit(2, [.host, .door], class: 1)
      $0.admit(3, .door, class: 0)
      $0.admit(4, .door, class: 1)
    }
    rig.startMapServer()
  }

  var counters: MultiplexerCounters { rig.bridge.multiplexer.counters }

  static func redirect(to host: UInt32) -> DoorVerdict {
    .redirect(LinkAddress(ipv4: 0x0a00_0000 | host, port: 7_001), place)
  }

  mutating func offer(
    _ host: UInt64, _ state: DoorOffer.State = .open, milliseconds: UInt16? = nil, upload: DoorOffer.Upload? = nil
  ) {
    var offer = DoorOffer()
    offer.upload = upload
    (offer.state, offer.roundTrips[BridgeRig.owner]) = (state, milliseconds)
    rig.receive(.offer(offer), from: HostID(rawValue: host))
  }

  /// The verdicts since the last call.
  @discardableResult mutating func report(_ report: DoorReport?, from host: UInt64 = 3) -> [DoorVerdict] {
    if let report { rig.receive(.door(number: 1, report), from: HostID(rawValue: host)) }
    return rig.effects.takeToHosts().compactMap { message in
      message.withUnsafeBytes {
        if case .verdict(_, let verdict)? = try? CharLinkMessage.FromBridge($0) { verdict } else { nil }
      }
    }
  }

  /// One second passes. Returns whether the extension was told "at once" in each request, and the door's verdicts.
  mutating func second(_ state: DoorOffer.State) -> (requests: [Bool], verdicts: [DoorVerdict]) {
    rig.mesh.now.monotonic += Nanoseconds.seconds(1)
    _ = rig.effects.takeToHosts()
    offer(3, state)
    var (requests, verdicts) = ([Bool](), [DoorVerdict]())
    for message in rig.effects.takeToHosts() {
      switch message.withUnsafeBytes({ try? CharLinkMessage.FromBridge($0) }) {
      case .verdict(_, let verdict)?: verdicts.append(verdict)
      case .relay(_, let request)? where request.topic == RelayTopic.doorChange.rawValue:
        #expect(request.actor == DoorsRig.player.key.character)
        requests.append(request.body == [1])
      default: break
      }
    }
    return (requests, verdicts)
  }

  static func playing() -> DoorsRig {
    var doors = DoorsRig()
    doors.play()
    return doors
  }

  /// The player plays through the door of host 3.
  mutating func play(group: UInt8 = 0, isMovable: Bool = true) {
    report(.holds(DoorsRig.player))
    if isMovable { report(.movable(.unknown)) }
    rig.enter(DoorsRig.player.key, group: group)
  }

  /// The player leaves the map-server, which saves.
  mutating func reenter(_ cause: LimboCause) -> [DoorVerdict] {
    rig.up(Made.save(DoorsRig.player.key, final: true))
    return report(.reenter(DoorsRig.player, from: BridgeRig.reign, place: DoorsRig.place, isDead: false, cause: cause))
  }

  /// Selects a character, and connects to the host that `arrival` makes of the chosen one. Returns the chosen one.
  @discardableResult mutating func logIn(
    _ number: UInt32, from source: UInt32? = nil, arrivingAt arrival: (UInt64) -> UInt64?
  ) -> UInt64 {
    let (player, map) = (Made.doorPlayer(number), Made.map("map2"))
    let alias = source.map { AddressAlias(of: Endpoint(ipv4: $0, port: 1), key: []) }
    let address = rig.bridge.chooseDoor(
      for: player.key, on: map, from: .unknown, source: alias, in: rig.mesh, into: &rig.effects)
    rig.receive(.chosen(player.key, map, isExposed: false), from: rig.mesh.ownHost)
    let chosen = UInt64((address?.ipv4 ?? 0) & 0xff)
    if let host = arrival(chosen) {
      rig.receive(.door(number: 100 + UInt64(number), .enter(player)), from: HostID(rawValue: host))
    }
    _ = rig.effects.takeToHosts()
    return chosen
  }

  mutating func pass(_ seconds: UInt64) {
    rig.mesh.now.monotonic += Nanoseconds.seconds(seconds)
    rig.handle(.site(DoorSite()))
  }

  /// The bridge has a door too, which is far from the owner.
  static func withOwnDoor() -> DoorsRig {
    var doors = DoorsRig()
    doors.rig.mesh.admit(1, [.bridge, .door], class: 0)
    doors.rig.mesh.endpoints[doors.rig.mesh.ownHost] = Endpoint(ipv4: 0x0a00_0001, port: 7_000)
    for host: UInt64 in [1, 3, 4] { doors.offer(host, milliseconds: 40) }
    // The login-server answers, so there is no outage.
    doors.rig.down(Made.registry(PlayerKey(account: 0, character: 0), scope: 1, isText: false))
    return doors
  }

  /// New accounts each time, because the bridge remembers clients that have not arrived.
  mutating func loginDoors() -> Set<UInt32?> {
    accounts += 32
    return Set((accounts - 31...accounts).map { rig.choice(for: Made.player($0)).host })
  }

  func clearance(of host: UInt64) -> DoorClearance? { rig.bridge.clearance(of: HostID(rawValue: host), in: rig.mesh) }

  /// The player has been sent from host 3 to host 4.
  static func underWay() -> DoorsRig {
    var doors = DoorsRig()
    doors.play()
    doors.offer(4, milliseconds: 1)
    #expect(doors.second(.stopping) == ([true], []))
    #expect(doors.reenter(.crossing) == [redirect(to: 4)])
    doors.report(.closed)
    return doors
  }
}

@Suite struct DoorChangeTests {
  /// The orders among the messages before the first route.
  private func aliasOrders(_ doors: inout DoorsRig) throws -> [AliasOrder] {
    var orders: [AliasOrder] = []
    let route: [UInt8]? = doors.rig.effects.takeToHosts().first { message in
      message.withUnsafeBytes {
        switch try? CharLinkMessage.FromBridge($0) {
        case .reply(.alias, let body)?: if let order = try? AliasOrder(body) { orders.append(order) }
        case .verdict(_, .route)?: return true
        default: break
        }
        return false
      }
    }
    try #require(route != nil)
    return orders
  }

  @Test(arguments: [3, 4] as [UInt64])
  func onlyAVolunteersDoorIsToldTheAliasThatTheCharDoorSaw(host: UInt64) throws {
    var doors = DoorsRig()
    let (player, map) = (DoorsRig.player, DoorsRig.place.map)
    let alias = AddressAlias(of: Endpoint(ipv4: 0xcb00_7101, port: 1), key: [1])
    _ = doors.rig.bridge.chooseDoor(
      for: player.key, on: map, from: .unknown, source: alias, in: doors.rig.mesh, into: &doors.rig.effects)
    doors.rig.receive(.chosen(player.key, map, isExposed: false), from: doors.rig.mesh.ownHost)
    doors.rig.receive(.door(number: 7, .enter(player)), from: HostID(rawValue: host))
    #expect(try aliasOrders(&doors) == (host == 4 ? [AliasOrder(session: 7, alias: alias)] : []))
  }

  @Test func aBridgeThatHasNotSeenTheSelectionTakesTheAliasFromTheStoredLogin() throws {
    var doors = DoorsRig()
    let (player, alias) = (DoorsRig.player, try #require(AddressAlias(ipv4: 0x7f01_0203)))
    doors.report(.holds(player), from: 4)
    var request: [UInt8] = Made.authRequest(player.key)
    request.replaceSubrange(15..<19, with: [0x7f, 1, 2, 3])
    doors.rig.up(request)
    doors.rig.down(Made.authAccepted(player.key))
    doors.rig.up(Made.save(player.key, final: true))
    let report: DoorReport = .reenter(
      player, from: BridgeRig.reign, place: DoorsRig.place, isDead: false, cause: .crossing)
    doors.rig.receive(.door(number: 1, report), from: HostID(rawValue: 4))
    doors.rig.down(Made.changeAnswer(ReEntryTests.announcement("map2")))
    #expect(try aliasOrders(&doors) == [AliasOrder(session: 1, alias: alias)])
  }

  @Test func doorsShareACrowdByTheirUploadUntilTheyAreBusy() throws {
    var doors = DoorsRig()
    doors.offer(3, milliseconds: 1, upload: .init(megabits: 10, isBusy: false))
    doors.offer(4, milliseconds: 1, upload: .init(megabits: 30, isBusy: false))
    var counts: [UInt32: Int] = [:]
    for number in 1...80 {
      let player = Made.doorPlayer(numericCast(number))
      let chosen = doors.rig.choice(for: player.key).host
      let host = try #require(chosen)
      doors.rig.receive(.door(number: UInt64(number), .holds(player)), from: HostID(rawValue: UInt64(host)))
      counts[host, default: 0] += 1
    }
    #expect(counts == [3: 20, 4: 60])
    for host: UInt64 in [3, 4] { doors.offer(host, milliseconds: 1, upload: .init(megabits: 30, isBusy: true)) }
    #expect(doors.loginDoors() == [2])
  }

  @Test func aLoginUsesTheOwnersDoorUnlessAnotherIsWithinFiveMilliseconds() {
    var doors = DoorsRig()
    doors.offer(3, milliseconds: 40)
    doors.offer(4, milliseconds: 6)
    #expect(doors.loginDoors() == [2])
    doors.offer(4, milliseconds: 5)
    #expect(doors.loginDoors() == [4])
    doors.offer(4, .full, milliseconds: 5)
    #expect(doors.loginDoors() == [2])
    doors.offer(4, milliseconds: 20)
    doors.offer(2, .draining)
    #expect(doors.loginDoors() == [4])
  }

  @Test func fixedDoorsIgnoreLatency() {
    var doors = DoorsRig(prefersNearDoors: false)
    for host: UInt64 in [3, 4] { doors.offer(host, milliseconds: 40) }
    #expect(doors.loginDoors() == [3, 4])
    doors.play()
    #expect(doors.reenter(.crossing).isEmpty && doors.counters.announced == 1)
  }

  @Test(arguments: [(40, 0, true), (5, 0, false), (40, 99, false)] as [(UInt16, UInt8, Bool)])
  func aCrossingChangesDoorsIfThatIsShorter(milliseconds: UInt16, group: UInt8, changes: Bool) {
    var doors = DoorsRig()
    doors.offer(3, milliseconds: milliseconds)
    doors.logIn(2, arrivingAt: { $0 })
    doors.play(group: group)
    #expect(doors.reenter(.crossing) == (changes ? [DoorsRig.redirect(to: 2)] : []))
    #expect(doors.counters.announced == (changes ? 0 : 1))
  }

  @Test func noChangeIsRiskedBeforeAClientHasReachedAnotherHost() {
    var doors = DoorsRig()
    doors.offer(3, milliseconds: 40)
    doors.play()
    #expect(doors.reenter(.crossing).isEmpty && doors.counters.announced == 1)
  }

  @Test(arguments: [UInt64?.none, 1]) func aClientThatMissesItsDoorGetsTheBridgesForADay(arrival: UInt64?) {
    var doors = DoorsRig.withOwnDoor()
    #expect(doors.logIn(1, from: 7) { _ in arrival } == 2)
    #expect(doors.logIn(1, from: 7) { $0 } == 1)
    // Another account behind the same proxy, and one elsewhere.
    #expect([doors.logIn(2, from: 7) { $0 }, doors.logIn(3, from: 8) { $0 }] == [1, 2])
    doors.pass(24 * 3_600)
    #expect(doors.logIn(4, from: 7) { $0 } == 2)
  }

  @Test func oneClosedClientDoesNotMarkAnAddressThatHasFollowed() {
    var doors = DoorsRig.withOwnDoor()
    doors.logIn(1, from: 7) { $0 }
    doors.logIn(2, from: 7) { _ in nil }
    doors.pass(30)
    #expect([doors.logIn(2, from: 7) { $0 }, doors.logIn(3, from: 7) { $0 }] == [1, 2])
  }

  @Test func threeMissedArrivalsNameTheirAddressAndStep() {
    var doors = DoorsRig.withOwnDoor()
    func missed() -> [String] { doors.rig.bridge.missedArrivals.map { "\($0.count) \($0.address) \($0.step)" } }
    for number: UInt32 in 1...3 {
      #expect(missed().isEmpty)
      doors.logIn(number) { _ in nil }
      doors.pass(30)
    }
    #expect(missed() == ["3 10.0.0.2:7001 door"])
    doors.logIn(4) { $0 }
    doors.rig.receive(.door(number: 104, .closed), from: BridgeRig.owner)
    #expect(missed() == ["4 10.0.0.2:7001 map"])
    doors.logIn(5) { $0 }
    doors.rig.enter(Made.player(5), group: 0)
    doors.pass(1)
    #expect(missed().isEmpty)
  }

  @Test func aDeadDoorIsNotBlamedOnItsClients() {
    var doors = DoorsRig.withOwnDoor()
    for number: UInt32 in 1...3 { doors.logIn(number) { _ in nil } }
    doors.rig.mesh.dead = [BridgeRig.owner]
    doors.pass(30)
    doors.rig.mesh.dead = []
    doors.rig.handle(.probed(LinkAddress(ipv4: 0x0a00_0002, port: 7_001), isOpen: true))
    #expect(doors.rig.bridge.missedArrivals.isEmpty && doors.logIn(1) { $0 } == 2)
  }

  @Test func aClientThatKeepsTheAddressReEntersAtItsOldDoor() {
    var doors = DoorsRig.underWay()
    doors.rig.receive(.door(number: 2, .enter(DoorsRig.player)), from: HostID(rawValue: 3))
    #expect(doors.report(nil) == [.resume(from: BridgeRig.reign, DoorsRig.place, isDead: false)])
  }

  @Test func aClientThatIgnoresTheChangeReEntersWhereItIs() {
    var doors = DoorsRig()
    doors.play()
    doors.offer(4, milliseconds: 1)
    _ = doors.second(.draining)
    #expect(doors.reenter(.crossing) == [DoorsRig.redirect(to: 4)])
    #expect(doors.report(.holds(DoorsRig.player)).isEmpty && doors.rig.bridge.playersChangingDoors == 0)
    let question = DoorReport.reenter(
      DoorsRig.player, from: BridgeRig.reign, place: DoorsRig.place, isDead: false, cause: .lost)
    #expect(doors.report(question).isEmpty && doors.counters.announced == 1)
    #expect(doors.report(.enter(DoorsRig.player), from: 4) == [.refused])
  }

  @Test func theLoginAtTheNewDoorIsAReEntry() {
    var doors = DoorsRig.underWay()
    doors.rig.handle(.linkDown(HostID(rawValue: 3)))
    #expect(doors.clearance(of: 3) == DoorClearance(moving: 1) && doors.counters.announced == 0)
    let resume = DoorVerdict.resume(from: BridgeRig.reign, DoorsRig.place, isDead: false)
    #expect(doors.report(.enter(DoorsRig.player), from: 4) == [resume] && doors.counters.announced == 1)
    doors.rig.down(Made.changeAnswer(ReEntryTests.announcement("map2")))
    #expect(doors.report(nil) == [.route(BridgeRig.reign, map: DoorsRig.place.map)])
    doors.rig.enter(DoorsRig.player.key, group: 0)
    #expect(doors.clearance(of: 3) == DoorClearance() && doors.counters.setOffline == 0)
    #expect(doors.rig.bridge.multiplexer.player(account: DoorsRig.player.key.account)?.door == HostID(rawValue: 4))
  }

  @Test func aChangeContinuesWhenTheBridgeServesAgain() {
    var doors = DoorsRig.underWay()
    var stored: [[UInt8]: [UInt8]] = [:]
    for write in doors.rig.effects.writes { stored[write.key] = write.value }
    doors.rig.mesh.stored = stored.map { ($0.key, $0.value) }
    doors.rig.handle(.serve(false))
    #expect(doors.rig.bridge.playersChangingDoors == 0)
    doors.rig.handle(.serve(true))
    let resume = DoorVerdict.resume(from: BridgeRig.reign, DoorsRig.place, isDead: false)
    #expect(doors.report(.enter(DoorsRig.player), from: 4) == [resume])
  }

  @Test func anotherDoorOrLoginCannotTakeThePlace() {
    var doors = DoorsRig.underWay()
    #expect(doors.report(.enter(Made.doorPlayer(1, loginID1: 78)), from: 4) == [.refused])
    #expect(doors.report(.enter(DoorsRig.player), from: 2) == [.refused] && doors.counters.announced == 0)
  }

  @Test func aKickOnTheWayIsEnforcedAtTheNewDoor() {
    var doors = DoorsRig.underWay()
    doors.rig.down(Made.saveAnswer(DoorsRig.player.key) + Made.kick(DoorsRig.player.key))
    doors.report(nil)
    #expect(doors.report(.enter(DoorsRig.player), from: 4) == [.refused] && doors.counters.announced == 0)
  }

  @Test func aClientThatNeverArrivesIsForgotten() {
    var doors = DoorsRig.underWay()
    doors.rig.mesh.now.monotonic += Nanoseconds.seconds(30)
    for due in doors.rig.effects.deadlines where due.timer.subject == UInt64(DoorsRig.player.key.account) {
      doors.rig.handle(.deadline(due.timer))
    }
    #expect(doors.rig.bridge.playersChangingDoors == 0 && doors.clearance(of: 3) == DoorClearance())
    #expect(doors.report(.enter(DoorsRig.player), from: 4) == [.refused])
  }

  @Test(arguments: [(99, true), (0, false)] as [(UInt8, Bool)])
  func aGMWithoutAnotherTrustedDoorAndAnUnreadableClientStay(group: UInt8, isMovable: Bool) {
    var doors = DoorsRig()
    doors.play(group: group, isMovable: isMovable)
    doors.offer(3, .draining)
    #expect(doors.report(nil).isEmpty && doors.clearance(of: 3) == DoorClearance(staying: 1))
  }

  @Test func anExtensionGetsThirtySecondsForAQuietMomentBeforeTheDoorActs() {
    var doors = DoorsRig.playing()
    for _ in 0..<30 { #expect(doors.second(.draining) == ([false], [])) }
    for _ in 0..<2 { #expect(doors.second(.draining) == ([true], [])) }
    #expect(doors.second(.draining) == ([], [.leave(atOnce: false)]))
  }

  @Test func aStopWaitsOnlyBrieflyForAnExtensionThatDoesNotAct() {
    var doors = DoorsRig.playing()
    #expect(doors.second(.draining) == ([false], []))
    for _ in 0..<2 { #expect(doors.second(.stopping) == ([true], [])) }
    #expect(doors.second(.stopping) == ([], [.leave(atOnce: true)]))
  }

  @Test func aDrainWaitsWhileHomeMoves() {
    var doors = DoorsRig.playing()
    doors.rig.handle(.homeMoves(within: Nanoseconds.seconds(2)))
    #expect(doors.second(.draining).requests.isEmpty)
    #expect(doors.second(.draining).requests == [false])
  }

  @Test(arguments: [DoorOffer.State.draining, .stopping])
  func onlyAStopSendsAPlayerAwayWhileHomeMoves(state: DoorOffer.State) {
    var doors = DoorsRig.playing()
    _ = doors.second(state)
    doors.rig.handle(.homeMoves(within: Nanoseconds.seconds(2)))
    #expect(doors.reenter(.crossing).isEmpty == (state == .draining))
  }

  @Test func aCancelledDrainDoesNotHurryTheNextOne() {
    var doors = DoorsRig.playing()
    #expect(doors.second(.draining) == ([false], []))
    for _ in 0..<60 { #expect(doors.second(.open) == ([], [])) }
    #expect(doors.second(.draining) == ([false], []))
  }

  @Test func aDrainOrderedAtTheStewardEmptiesTheDoor() {
    var (doors, site) = (DoorsRig(), DoorSite())
    doors.play()
    site.drained = [HostID(rawValue: 3)]
    doors.rig.handle(.site(site))
    #expect(doors.second(.open) == ([false], []) && !doors.loginDoors().contains(3))
  }
}
