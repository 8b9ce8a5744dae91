import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The firewall inside the bridge")
struct FirewallGateTests {
  private let player: PlayerKey = Made.player(1)
  private let reign: Reign = Rig.reign(1)
  private let stream: StreamID = StreamID(1)

  /// Host 1 has class 1.
  private func stage() -> Rig {
    var (rig, settings) = (Rig.stage(serving: 2), FirewallSettings())
    (settings.hardResponse, settings.hardLimits) = (.quarantine, [.zeny: 1_000])
    rig.handle(.host(reign.host, trustClass: 1))
    rig.handle(.firewall(.settings(settings)))
    return rig
  }

  private func save(zeny: UInt32, final: Bool = false) -> [UInt8] {
    Made.save(player, final: final, value: zeny, size: 8_856)
  }

  private func enter(_ rig: inout Rig, at number: UInt64) {
    rig.handle(.chosen(player, Made.map("map1"), isExposed: false))
    rig.up(StreamID(number), Rig.reign(number), Made.authRequest(player))
    rig.down(Made.authAccepted(player, value: 5, size: 8_856))
  }

  @Test("a held final save passes without its gain, and is acknowledged only once it is stored")
  func heldFinalSave() throws {
    var rig = stage()
    enter(&rig, at: 1)
    try #require(rig.row(player)?.reign == reign)
    rig.forget()
    rig.up(stream, reign, save(zeny: 5_000, final: true))
    #expect(rig.upstream == [save(zeny: 5, final: true)])
    rig.prove()
    #expect(rig.commandsDown(stream) == [Command.saveAnswer] && rig.row(player) == nil)
    #expect(rig.taken.isEmpty)
    rig.handle(.firewall(.stored(write: 1)))
    #expect(rig.taken.map(\.reign) == [reign])
  }

  @Test("a final save that is held whole still ends the session")
  func withheldFinalSave() {
    var rig = stage()
    rig.handle(.restore([PresenceRow(player: player, reign: reign)]))
    rig.up(stream, reign, Made.users([player]))
    rig.handle(.firewall(.inherit(reign.host, since: 1)))
    rig.forget()
    rig.up(stream, reign, save(zeny: 5_000, final: true))
    #expect(rig.upstream.contains(Made.offline(player)) && !rig.commandsUp.contains(Command.saveCharacter))
    #expect(rig.takeDownstream(stream) == [Made.saveAnswer(player)] && rig.row(player) == nil && rig.taken.isEmpty)
  }

  @Test("a host with too many held saves keeps the next one, and is called when there is room")
  func full() {
    var rig = stage()
    enter(&rig, at: 1)
    rig.handle(.firewall(.full([reign.host])))
    rig.forget()
    rig.up(stream, reign, save(zeny: 5_000))
    #expect(rig.upstream.isEmpty && rig.taken.isEmpty && rig.journal.isEmpty)
    rig.handle(.firewall(.full([])))
    #expect(rig.calledAnew == [reign.host])
  }

  @Test("the same save passes from class 0")
  func trusted() {
    var rig = stage()
    enter(&rig, at: 2)
    rig.forget()
    rig.up(StreamID(2), Rig.reign(2), save(zeny: 5_000))
    #expect(rig.upstream == [save(zeny: 5_000)] && rig.multiplexer.firewall.quarantined.isEmpty)
  }
}
