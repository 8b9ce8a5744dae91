import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The host's link: players who come and go at the wrong moment")
struct ArrivalTests {
  private let player = Made.player(1)
  private let keepalive = [UInt8](hex: "232b")

  /// The first steps of an entry, with a ping under way at each.
  private func entered(steps: Int) -> HostLinkRig {
    var rig = HostLinkRig.serving()
    rig.up(Made.authRequest(player))
    rig.handle(.ping)
    rig.down(Made.authAccepted(player))
    rig.up(keepalive)
    if steps > 0 { rig.up(Made.askRegistry(player)) }
    for scope: UInt8 in 1...3 where steps > scope {
      rig.handle(.ping)
      rig.down(Made.registry(player, scope: scope, isText: false, ("QUEST", Made.number(7))))
      rig.up(keepalive)
    }
    if steps > 4 { rig.up(Made.askStorage(player, table: 1)) }
    #expect(rig.link.userCount == 1)
    rig.forget()
    return rig
  }

  @Test(
    "whom a map-server has forgotten without a word is set offline; who waits for an answer is not", arguments: 0...5)
  func forgotten(steps: Int) {
    var rig = entered(steps: steps)
    for _ in 1...2 {
      rig.handle(.ping)
      rig.up(keepalive)
    }
    #expect(rig.toBridge.map(\.bytes) == (steps == 0 || steps == 4 ? [Made.offline(player)] : []))
  }

  @Test(
    "a player who was dropped during an entry and is refused the next time is set offline", arguments: [true, false])
  func refusedAfterAnUnfinishedEntry(isRefused: Bool) {
    var rig = entered(steps: 0)
    rig.up(Made.authRequest(player))
    rig.down(isRefused ? Made.authRefused(player) : Made.authAccepted(player))
    #expect(rig.toBridge.map(\.bytes) == [Made.authRequest(player)] + (isRefused ? [Made.offline(player)] : []))
  }

  @Test("an entry that follows the refusal of a repeated request is set offline")
  func acceptedAfterALateRefusal() {
    var rig = HostLinkRig.serving()
    rig.up(Made.authRequest(player))
    for input in [HostLinkInput.bridgeClosed, .bridgeOpened] { rig.handle(input) }
    rig.down(Made.welcome)
    rig.handle(.resent)
    rig.up(Made.authRequest(player))
    rig.down(Made.authRefused(player))
    rig.forget()
    rig.down(Made.authAccepted(player))
    #expect(rig.toBridge.map(\.bytes) == [Made.offline(player)] && rig.link.userCount == 0)
  }

  @Test("a save before the variables does not hide that the map-server has dropped the player")
  func savedBeforeVariables() {
    var rig = entered(steps: 3)
    rig.up(Made.save(player))
    rig.down(Made.registry(player, scope: 3, isText: false, ("QUEST", Made.number(7))))
    rig.handle(.ping)
    rig.up(keepalive)
    #expect(rig.toBridge.last?.bytes == Made.offline(player))
  }

  @Test("the hourly list of users does not take out who is just coming in")
  func list() {
    var rig = entered(steps: 1)
    rig.up(Made.users([]))
    #expect(rig.link.userCount == 1)
  }

  @Test("status changes are not saved before they have come")
  func statusChanges() {
    var rig = entered(steps: 5)
    let save = [UInt8](hex: "1c2b 0e00 81841e00 f1490200 0000")
    rig.up([UInt8](hex: "fc2a 81841e00 f1490200") + save)
    #expect(rig.saves.isEmpty)
    rig.down([0x1d] + save.dropFirst())
    rig.up(save)
    #expect(rig.saves.map(\.bytes) == [save])
  }

  @Test("a crowd comes in by and by, and who does not get on keeps nobody out")
  func crowd() {
    var rig = HostLinkRig.serving()
    for number: UInt32 in 1...48 { rig.up(Made.authRequest(Made.player(number))) }
    #expect(rig.link.isCrowded)
    rig.up(Made.offline(player))
    #expect(!rig.link.isCrowded)
    rig.up(Made.authRequest(player))
    rig.handle(.ping)
    #expect(!rig.link.isCrowded)
  }

  /// Without it a map-server turned him away for a minute.
  @Test("a final save is answered once, also when the char-server's answer does not come", arguments: [false, true])
  func finalSave(isAnswered: Bool) {
    var rig = entered(steps: 5)
    rig.up(Made.save(player, final: true))
    if isAnswered { rig.down(Made.saveAnswer(player)) }
    for _ in 1...2 { rig.handle(.ping) }
    #expect(rig.toMapServer.count { $0 == Made.saveAnswer(player) } == 1)
  }

  @Test("a final save is answered without a bridge too, before the map-server repeats it")
  func finalSaveWithoutBridge() {
    var rig = entered(steps: 5)
    rig.handle(.bridgeClosed)
    rig.up(Made.save(player, final: true))
    rig.handle(.ping)
    #expect(rig.toMapServer.contains(Made.saveAnswer(player)))
  }

  @Test("a repeated final save does not erase the lists that the map-server has freed")
  func repeatedFinalSave() {
    let lists = [Command.saveBonusScripts, Command.saveQuests, Command.saveAchievements].map {
      Made.numbers($0, player.character, 0)
    }
    let logout = [lists[0], Made.save(player, final: true), lists[1], lists[2]]
    var rig = entered(steps: 5)
    for frame in logout + logout { rig.up(frame) }
    #expect(rig.saves.map(\.bytes) == logout + [logout[1]])
    rig.down(Made.authAccepted(player))
    rig.forget()
    for frame in logout { rig.up(frame) }
    #expect(rig.saves.map(\.bytes.command) == logout.map(\.command))
  }

  @Test("a crossing that the map-server gives up still reaches the bridge", arguments: [true, false], [true, false])
  func abandonedCrossing(wasSent: Bool, isRefused: Bool) {
    let request = Made.changeServer(player, map: "map2", address: Made.door(2))
    var rig = entered(steps: 5)
    if !wasSent { rig.handle(.bridgeClosed) }
    rig.up(request + Made.offline(player))
    #expect(rig.abandoned == [player.account])
    rig.forget()
    rig.handle(.bridgeOpened)
    let expected: [[UInt8]] = [Made.users([player]), Made.askStorage(player, table: 1), request]
    #expect(rig.toBridge.map(\.bytes).suffix(3) == expected)
    rig.forget()
    rig.down(Made.changeAnswer(request, refused: isRefused))
    #expect(rig.toBridge.map(\.bytes) == (isRefused ? [Made.offline(player)] : []) && rig.link.userCount == 0)
  }

  @Test("an entry that times out ends its stream, and a refusal keeps it for the notice", arguments: [nil, 0, 1, 3, 5])
  func abandonedEntry(steps: Int?) {
    var rig = steps.map(entered) ?? HostLinkRig.serving()
    if steps == nil { rig.up(Made.authRequest(player)) }
    rig.up(Made.offline(player))
    #expect(rig.abandoned == (steps == 0 || steps == 5 ? [] : [player.account]))
    #expect(rig.toBridge.last?.bytes == Made.offline(player))
  }
}
