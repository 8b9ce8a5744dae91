import DequeModule
import RathenaProtocol
import Wire

/// Saves of `##` variables that the login-server may not have written yet.
///
/// The char-server only passes them on, so its later answers prove nothing. Each such save is therefore followed by a
/// question for the login-server, about account 0 and with a number in place of the character.
struct LoginWrites {
  private var open: Deque<(number: UInt32, request: UInt64, sentAt: UInt64)> = []
  private var lastNumber: UInt32 = 0

  /// When the oldest open question was sent.
  var oldest: UInt64? { open.first?.sentAt }

  /// The last request whose answer counts as a proof.
  func limit(_ settled: UInt64) -> UInt64 { min(settled, open.first.map { $0.request - 1 } ?? .max) }

  /// For each frame that has just been sent. A value that contains `##` only causes a needless question.
  mutating func follow(_ frame: Frame, provenBy request: UInt64, _ step: inout Step) {
    guard frame.command == Command.saveRegistry, frame.bytes.dropFirst(14).firstRange(of: "##".utf8) != nil else {
      return
    }
    lastNumber = lastNumber % .max + 1
    open.append((lastNumber, request, step.time))
    step.sendUp(upTo: 13) { [lastNumber] in
      $0.command(Command.askRegistry)
      $0.u32(0)
      $0.u32(lastNumber)
      for isWanted: UInt8 in [1, 0, 0] { $0.u8(isWanted) }
    }
  }

  /// True if the frame answers a question. The login-server sends several frames for one.
  mutating func takes(_ frame: Frame) -> Bool {
    guard frame.command == Command.registry, (try? frame.u32(at: 4)) == 0, let number = try? frame.u32(at: 8),
      number != 0
    else { return false }
    if open.first?.number == number { open.removeFirst() }
    return true
  }
}
