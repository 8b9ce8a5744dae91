import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

// Whom a door holds, and what becomes of him when his client or the bridge goes.
extension ReEntryTests {
  @Test("who has logged in anew since, or is not known, is not let back in")
  func otherLogin() {
    var rig = stage()
    rig.handle(.door(door, Self.reenter(login: 78)))
    #expect(verdicts(rig) == [.refused])
    rig.forget()
    rig.handle(
      .door(
        door,
        .reenter(
          Made.doorPlayer(2), from: Rig.reign(1), place: DoorPlace(map: Made.map("map1"), x: 1, y: 1), isDead: false,
          cause: .lost)))
    #expect(verdicts(rig) == [.refused] && rig.upstream.isEmpty)
  }

  @Test(
    "his client goes while he has no map-server, at any moment: his session ends")
  func clientGoes() {
    // Step 4: the char-server has let him go on, and the map-server that he was to go to has died meanwhile.
    for step in 0...4 {
      var rig = stage()
      rig.handle(.streamClosed(one))
      rig.handle(.gone(Rig.reign(1)))
      if step > 0 { rig.handle(.door(door, Self.reenter(map: "map2"))) }
      if step == 4 { rig.handle(.gone(Rig.reign(2))) }
      if step > 1 { rig.down(Made.changeAnswer(Self.announcement("map2"))) }
      if step == 3 { rig.up(two, Rig.reign(2), Made.authRequest(player)) }
      rig.forget()
      rig.handle(.door(door, .closed))
      if step == 1 { rig.down(Made.changeAnswer(Self.announcement("map2"))) }
      // The map-server that has asked for him says it itself.
      if step == 3 {
        #expect(rig.upstream.isEmpty)
        rig.up(two, Rig.reign(2), Made.offline(player))
        rig.down(Made.authAccepted(player))
      }
      #expect(rig.upstream == (step == 3 ? [Made.offline(player)] : []), "step \(step)")
      #expect(rig.ended == [player], "step \(step)")
    }
  }

  @Test("a host with doors dies: all its players whom no map-server has are logged out")
  func doorsGone() {
    var rig = stage()
    rig.handle(.gone(Rig.reign(1)))
    rig.forget()
    rig.handle(.doorsGone(HostID(rawValue: 901)))
    #expect(rig.ended.isEmpty)
    rig.handle(.doorsGone(door.host))
    #expect(rig.ended == [player])
  }

  @Test("who is left at a door that was out of reach plays on when it is back, and is a stranger some time later")
  func doorsBack() {
    for isLate in [false, true] {
      var rig = stage()
      rig.handle(.doorsGone(door.host))
      rig.up(one, Rig.reign(1), Made.save(player, final: true))
      rig.up(one, Rig.reign(1), Made.offline(player))
      rig.prove()
      #expect(rig.row(player) == nil)
      rig.pass(Nanoseconds.seconds(isLate ? 130 : 60))
      rig.forget()
      rig.handle(.door(door, Self.reenter()))
      if isLate {
        #expect(rig.doors.map(\.verdict) == [.refused])
      } else {
        #expect(rig.upstream == [Self.announcement()] && rig.doors.isEmpty)
      }
    }
  }

  @Test("the char-server wants him out while he has no map-server: his door closes")
  func kicked() {
    var rig = stage()
    rig.handle(.gone(Rig.reign(1)))
    rig.forget()
    rig.down(Made.kick(player))
    #expect(verdicts(rig) == [.refused] && rig.events.isEmpty)
    #expect(rig.ended == [player], "also if the door has vanished")
  }

  @Test("of two doors with the same client the later one counts; the earlier one ends nothing")
  func twoDoors() {
    var rig = stage()
    rig.handle(.door(Made.doorID(2), .enter(Made.doorPlayer(1))))
    rig.handle(.gone(Rig.reign(1)))
    rig.forget()
    rig.handle(.door(door, .closed))
    #expect(rig.ended.isEmpty && rig.row(player)?.state == .atDoor)
    // Also when it was the earlier one that had asked for him.
    var asked = stage()
    asked.handle(.gone(Rig.reign(1)))
    asked.handle(.door(door, Self.reenter(map: "map2")))
    asked.handle(.door(Made.doorID(2), .holds(Made.doorPlayer(1))))
    asked.forget()
    asked.handle(.door(door, .closed))
    #expect(asked.ended.isEmpty && asked.row(player) != nil)
    rig.handle(.door(Made.doorID(2), .closed))
    #expect(rig.ended == [player])
    // A stranger who only says that he is the player holds nobody.
    rig = stage()
    rig.handle(.door(door, .closed))
    rig.handle(.door(door, .holds(Made.doorPlayer(1, loginID1: 78))))
    rig.forget()
    rig.handle(.gone(Rig.reign(1)))
    #expect(rig.ended == [player])
  }

  @Test("the next bridge knows logins and rows; doors have time to say whom they hold")
  func nextBridge() {
    let old = stage()
    var first = Rig.stage(serving: 2)
    first.handle(.chosen(player, Made.map("map1")))
    first.enter(player, at: 1)
    first.enter(Made.player(2), at: 1)
    let logins = first.logins.compactMap { if case .login(_, let login?) = $0 { login } else { nil } }
    #expect(logins.map(\.player) == [Made.doorPlayer(1), Made.doorPlayer(2)] && old.logins.isEmpty)

    var rig = Rig()
    rig.handle(
      .world((1...3).map { ServedShard(shard: ShardID(rawValue: $0), maps: Rig.shardMaps($0).map(Made.map)) }))
    rig.handle(.owner(next.shard, Rig.reign(1)))
    rig.handle(.restoreLogins(logins))
    rig.handle(.restore([player, Made.player(2)].map { PresenceRow(player: $0, reign: Rig.reign(1)) }))
    rig.handle(.active(true))
    rig.connect()
    succeed(&rig)
    #expect(rig.ended.isEmpty)
    rig.forget()
    rig.pass(Nanoseconds.seconds(5))
    rig.handle(.door(door, Self.reenter()))
    #expect(rig.upstream == [Self.announcement()])
    rig.down(Made.changeAnswer(Self.announcement()))
    rig.pass(Nanoseconds.seconds(25))
    // Nobody has said a word of the other one.
    #expect(rig.ended == [Made.player(2)])
    #expect(verdicts(rig) == [Self.route(next)])
  }

  @Test("an inherited crossing ends when the host lists the player, and only then")
  func inheritedCrossing() {
    var rig = Rig.stage(serving: 1)
    let other = Made.player(2)
    rig.handle(.restore([player, other].map { PresenceRow(player: $0, reign: Rig.reign(1), state: .crossing) }))
    rig.up(StreamID(1), Rig.reign(1), Made.users([player]))
    #expect(rig.row(player)?.state == .playing && rig.row(other)?.state == .crossing)
    // A later list may be older than a crossing that this bridge has seen.
    rig.up(StreamID(1), Rig.reign(1), Made.users([player, other]))
    #expect(rig.row(other)?.state == .crossing)
  }

  @Test("an inherited crossing or logout without a client ends on a map-server that goes on", arguments: [PresenceRow.State.crossing, .leaving])
  func inheritedWithoutClient(state: PresenceRow.State) {
    var rig = Rig.stage(serving: 1)
    rig.handle(.restore([PresenceRow(player: player, reign: Rig.reign(1), state: state)]))
    rig.up(StreamID(1), Rig.reign(1), Made.users([]))
    rig.pass(Nanoseconds.seconds(29))
    #expect(rig.row(player)?.state == state)
    rig.pass(Nanoseconds.seconds(2))
    #expect(rig.row(player) == nil && rig.upstream.contains(Made.offline(player)) == (state == .crossing))
  }

  @Test("a resent final save from before a re-entry does not end the new stay", arguments: [true, false])
  func resentFinalSave(isStillThere: Bool) {
    var rig = Rig.stage(serving: 1)
    rig.handle(.restore([PresenceRow(player: player, reign: Rig.reign(1))]))
    Made.users([player]).withUnsafeBytes { rig.handle(.frame($0, StreamID(1), Rig.reign(1).epoch, sequence: 0)) }
    rig.forget()
    rig.up(StreamID(1), Rig.reign(1), Made.save(player, final: true))
    #expect(rig.upstream == [Made.save(player)] && rig.row(player)?.state == .playing)
    rig.up(StreamID(1), Rig.reign(1), Made.users(isStillThere ? [player] : []))
    rig.prove()
    rig.pass(Nanoseconds.seconds(31))
    #expect((rig.row(player) != nil) == isStillThere && rig.upstream.contains(Made.offline(player)) == !isStillThere)
  }

  @Test("who logs in anew while the next bridge waits for doors need not wait with it")
  func newLogin() {
    var rig = Rig.stage(serving: 1)
    rig.handle(.caughtUp(Rig.reign(1)))
    rig.handle(.restore([PresenceRow(player: player, reign: Rig.reign(1), state: .atDoor)]))
    rig.up(StreamID(1), Rig.reign(1), Made.users([]))
    rig.pass(Nanoseconds.seconds(1))
    rig.forget()
    rig.down(Made.kick(player))
    #expect(rig.upstream == [Made.offline(player)] && rig.row(player) == nil)
  }

  @Test("a kick that a late entry of the last bridge has caused does not end the session")
  func lateEntry() {
    var rig = Rig.stage(serving: 1)
    rig.handle(.caughtUp(Rig.reign(1)))
    rig.handle(.restore([PresenceRow(player: player, reign: Rig.reign(1), state: .crossing)]))
    rig.forget()
    rig.down(Made.kick(player))
    #expect(rig.upstream == [Made.online(player)] && rig.downstream.isEmpty && rig.row(player)?.state == .crossing)
  }
}
