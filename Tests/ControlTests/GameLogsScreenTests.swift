import Control
import Testing

@Suite("The screen of forwarded game logs")
struct GameLogsScreenTests {
  static let reply: GameLogsReply = GameLogsReply(
    at: Samples.now,
    hosts: [
      host("prt-2", .failed, reason: "no such table\u{1b}[2J", waiting: 1_200, lag: 340), host("home", .shared),
      host("gef-1", .current, waiting: 3, lag: 2),
    ], refusedUploads: 4)

  private static func host(
    _ name: String, _ state: GameLogsReply.State, reason: String? = nil, waiting: UInt64 = 0, lag: UInt64 = 0
  ) -> GameLogsReply.Host {
    GameLogsReply.Host(
      host: HostName(id: "00000000000000aa", name: name), state: state, reason: reason, reportedAt: Samples.now,
      waitingRows: waiting, lagSeconds: lag, storedRows: waiting * 100, rejectedRows: 0, alteredValues: 0)
  }

  @Test("it shows lag and errors, and no control character that a host has sent")
  func screen() {
    let text = GameLogsScreen(GameLogsScreenTests.reply, for: Terminal(isTerminal: true)).text
    Golden.expect(text, is: "bridge-logs")
    #expect(GameLogsScreenTests.reply.health == .degraded && !text.contains("\u{1b}[2J"))
  }
}
