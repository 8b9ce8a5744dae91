import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Multiplexer: doors wait for saves that are late")
struct BacklogTests {
  private let one = StreamID(1)
  private let player = Made.player(1)
  private let door = Made.doorID(1)

  @Test("who was sent away is not taken for meant before his final save has had time to come")
  func dismissed() {
    var rig = ReEntryTests().stage()
    rig.handle(.door(door, ReEntryTests.reenter(.dismissed)))
    for _ in 1...14 { rig.pass(Nanoseconds.seconds(1)) }
    #expect(rig.doors.isEmpty)
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.doors.map(\.verdict) == [.refused])
  }

  @Test("nobody goes back while the char-server works off the final saves of a move")
  func move() {
    var rig = ReEntryTests().stage()
    for number: UInt32 in 2...20 { rig.enter(Made.player(number), at: 1) }
    rig.handle(.door(door, ReEntryTests.reenter(.moved)))
    for number: UInt32 in 1...20 {
      rig.up(one, Rig.reign(1), Made.save(Made.player(number), final: true))
      rig.down(Made.saveAnswer(Made.player(number)))
      rig.pass(Nanoseconds.milliseconds(400))
    }
    #expect(!rig.commandsUp.contains(Command.changeServer))
    rig.pass(Nanoseconds.seconds(2))
    #expect(rig.commandsUp.contains(Command.changeServer))
  }

  /// Saves that newer ones had replaced did not count, and the link overflowed.
  @Test("a char-server that is behind is not sent the saves of one player without end")
  func slowCharServer() {
    var rig = ReEntryTests().stage()
    let size = 60_000
    var save = [UInt8](hex: "8b30 60ea 01 81841e00 f1490200")
    save += [UInt8](repeating: 0, count: size - save.count)
    let room = MultiplexerSettings.usualWaitingLimit / size + 1
    var sent = 0
    for _ in 0..<room + 10 {
      rig.up(one, Rig.reign(1), save)
      sent += rig.takeUpstream().count
    }
    #expect(sent == room)
  }

  @Test("who is missing in the list behind a host's saves has left its map-server", arguments: [0, 1_000] as [UInt64])
  func list(sequence: UInt64) {
    var rig = ReEntryTests().stage()
    Made.users([]).withUnsafeBytes { rig.handle(.frame($0, one, Rig.reign(1).epoch, sequence: sequence)) }
    #expect(rig.row(player)?.state == (sequence == 0 ? .playing : .atDoor))
  }
}
