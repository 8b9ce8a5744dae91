import RathenaProtocol
import SimKernel
import StandIn
import Wire

/// Makes the char-server wait for its database after it has carried out a request, and before it answers.
///
/// rAthena has one thread, so everything behind that answer waits too. A crash in that time loses the answers.
package struct LateAnswer: Hashable, Sendable {
  /// The answers that end a stay, begin one, or carry value.
  static let commands: [UInt16] = [
    Command.saveAnswer, Command.changeServerAnswer, Command.authAccepted, Command.attachment, Command.boundItems,
    Command.mirrored(Command.sendMail), Command.mirrored(Command.deleteMail),
  ]

  let command: UInt16
  let delay: UInt64
  /// These are timed from the moment at which the char-server has carried the request out.
  var faults: [TimedFault] = []
}

package struct TimedFault: Hashable, Sendable {
  let after: UInt64
  let fault: GameFault
}

extension Simulation {
  /// Call with each piece that the char-server sends. True if the piece must wait.
  func delays(_ answer: [UInt8], of server: GamePart, _ game: Game) -> Bool {
    guard server.unsent.isEmpty else { return true }
    guard !game.lateAnswers.isEmpty, answer.count >= FrameTable.smallest else { return false }
    let command: UInt16 = answer.withUnsafeBytes(Command.of)
    guard let index = game.lateAnswers.firstIndex(where: { $0.command == command }) else { return false }
    let late: LateAnswer = game.lateAnswers.remove(at: index)
    game.ledger.note("the char-server's \(String(command, radix: 16)) is \(seconds(late.delay)) s late", at: time)
    game.ledger.unrest(until: time + max(late.delay, late.faults.map { $0.after }.max() ?? 0))
    game.verdicts.lastFault = time
    for timed in late.faults { queue.insert(.whole(.game(.fault(timed.fault))), at: time + timed.after) }
    server.stalledUntil = max(server.stalledUntil, time + late.delay)
    return late.delay > 0
  }
}
