import RathenaProtocol
import Wire

/// Tracks which requests for new companions a bridge has accepted, and which of them the char-server has yet to answer.
struct Creations {
  /// Each shard's last accepted request. Its host may hand a request in again after the answer has been given and erased.
  private var marks: [ShardID: HandledMark] = [:]
  /// On the present link, oldest first. Each was in `KeptAnswers`, whose limits therefore apply.
  ///
  /// It outlasts a receipt and this bridge's term, because an answer that nobody expects would go to the player.
  private var asked: [KeptAnswer] = []

  mutating func restore(_ mark: HandledMark, of shard: ShardID) { marks[shard] = mark }

  mutating func stopServing() { marks = [:] }

  mutating func charServerLost() { asked = [] }

  /// False if a bridge has accepted this frame before.
  mutating func accept(_ sequence: UInt64, of reign: Reign, _ step: inout Step) -> Bool {
    let mark = HandledMark(reign.epoch, sequence: sequence)
    guard marks[reign.shard].map({ $0 < mark }) ?? true else { return false }
    marks[reign.shard] = mark
    step.effects.creationMarks.append((reign.shard, mark))
    return true
  }

  /// Leaves out requests that are under way. They overtake the backlog, because no save concerns a row that does not exist.
  mutating func ask(_ requests: [KeptAnswer], _ upstream: inout Upstream, _ step: inout Step) {
    guard upstream.isReady else { return }
    let underWay = Set(asked.map(\.number))
    for request in requests where !underWay.contains(request.number) {
      request.frame.asFrame(step.dialect.toCharServer) {
        upstream.send($0, stream: nil, reign: nil, &step)
        asked.append(request)
      }
    }
  }

  @discardableResult
  mutating func takeRequest(answeredBy frame: Frame) -> KeptAnswer? {
    guard !asked.isEmpty, let ids = frame.beneficiary else { return nil }
    let index = asked.firstIndex { Command.mirrored($0.command) == frame.command && ids.names($0.player) }
    return index.map { asked.remove(at: $0) }
  }
}
