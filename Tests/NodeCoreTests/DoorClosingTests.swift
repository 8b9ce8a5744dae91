import NodeCore
import Testing
import Wire

@Suite struct DoorClosingTests {
  private func now(_ seconds: UInt64) -> Now { Now(monotonic: Nanoseconds.seconds(seconds), wall: 0) }

  @Test func playersWhoCannotMoveLogOutBeforeTheMapServersStop() {
    var closing = DoorClosing()
    #expect(closing.next(moving: 2, leaving: 3, now: now(1)) == .wait)
    #expect(closing.next(moving: 0, leaving: 1, now: now(2)) == .dismiss)
    #expect(closing.next(moving: 0, leaving: 1, now: now(12)) == .dismiss)
    #expect(closing.next(moving: 0, leaving: 0, now: now(13)) == .stop)
  }

  @Test func aLogoutThatNeverEndsDoesNotHoldTheStop() {
    var closing = DoorClosing()
    #expect(closing.next(moving: 0, leaving: 1, now: now(1)) == .dismiss)
    #expect(closing.next(moving: 0, leaving: 1, now: now(14)) == .stop)
  }
}
