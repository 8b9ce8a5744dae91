import RathenaDoor
import RathenaProtocol
import Testing

@Suite struct HeldEditTests {
  private let account: UInt32 = 2_000_000
  /// Its content looks like an edit.
  private let ping: [UInt8] = [0x87, 0x01, 0xd4, 0x08, 0, 0]
  private let move: [UInt8] = [0xd4, 0x08, 0, 0, 1, 0, 1, 0]

  private func stage() -> GuardRig {
    var rig = GuardRig()
    rig.logIn(account, to: .char)
    rig.acceptAtCharServer()
    rig.toCharServer = []
    return rig
  }

  @Test(arguments: 1...19) func anEditAndLaterPacketsWaitWhereverAReadEnds(cut: Int) {
    var rig = stage()
    let all: [UInt8] = ping + move + ping
    rig.send(Array(all[..<cut]))
    rig.send(Array(all[cut...]))
    let questions: [UInt32] = rig.door.takeEditQuestions()
    #expect(questions == [account])
    rig.handle(.editAllowed(account: account + 1))
    let passed: [UInt8] = Array(all.prefix(cut == 7 ? 7 : 6))
    #expect(rig.toCharServer == passed)
    rig.handle(.editAllowed(account: account))
    #expect(rig.toCharServer == all)
    rig.send(move)
    #expect(rig.toCharServer == all + move)
    #expect(rig.door.accountsWithHeldEdits.isEmpty)
  }

  @Test func aSelectionAndAForksPacketDoNotWait() {
    var rig = stage()
    let packets: [UInt8] = [0x66, 0, 0, 0x55, 0x55, 1]
    rig.send(packets)
    rig.send(move)
    #expect(rig.toCharServer == packets)
  }

  @Test(arguments: [
    (0x0068, 46), (0x01fb, 56), (0x0827, 6), (0x0829, 12), (0x082b, 6), (0x028f, 6), (0x08fc, 30), (0x08d4, 8),
  ])
  func anEditBehindAForksPacketWaits(command: Int, size: Int) {
    var rig = stage()
    let custom: [UInt8] = [0x55, 0x55, 1]
    rig.send(custom + [UInt8(command & 0xff), UInt8(command >> 8)] + [UInt8](repeating: 0, count: size - 2))
    #expect(rig.toCharServer == custom && rig.door.takeEditQuestions() == [account])
  }

  @Test(arguments: [true, false]) func aWaitHasLimits(isTooLong: Bool) {
    var rig = stage()
    rig.send(move)
    if isTooLong { rig.pass(milliseconds: 20_000) } else { rig.send(ping, times: 200) }
    #expect(!rig.clients[0].isOpen)
    #expect(rig.door.accountsWithHeldEdits.isEmpty)
    #expect(rig.toCharServer.isEmpty)
  }
}
