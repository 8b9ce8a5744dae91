import RathenaProtocol
import Wire

/// Tracks which requests for companions a bridge has accepted, and which of them the char-server has yet to answer.
struct Creations {
  /// Each shard's last accepted request. Its host may hand a request in again after the answer has been given and erased.
  private var marks: [ShardID: HandledMark] = [:]
  /// On the present link, oldest first. Each was in `KeptAnswers`, whose limits therefore apply.
  ///
  /// It outlasts a receipt and this bridge's term, because an answer that nobody expects would go to the player.
  private var asked: [KeptAnswer] = []
  /// Loads that wait for saves, under the same limits.
  private var loads: [KeptAnswer] = []

  mutating func restore(_ mark: HandledMark, of shard: ShardID) { marks[shard] = mark }

  mutating func stopServing() { (marks, loads) = ([:], []) }

  mutating func charServerLost() { (asked, loads) = ([], []) }

  /// False if a bridge has accepted this frame before.
  mutating func accept(_ sequence: UInt64, of reign: Reign, _ step: inout Step) -> Bool {
    let mark = HandledMark(reign.epoch, sequence: sequence)
    guard marks[reign.shard].map({ $0 < mark }) ?? true else { return false }
    marks[reign.shard] = mark
    step.effects.creationMarks.append((reign.shard, mark))
    return true
  }

  /// Leaves out requests that are under way. A creation overtakes the backlog, because no save concerns a row that does
  /// not exist. A load waits for `sendLoads`.
  mutating func ask(_ requests: [KeptAnswer], _ upstream: inout Upstream, _ step: inout Step) {
    guard upstream.isReady else { return }
    let underWay = Set((asked + loads).map(\.number))
    for request in requests where !underWay.contains(request.number) {
      if PaidRequest(request.command) == .load { loads.append(request) } else { send(request, &upstream, &step) }
    }
  }

  /// An outdated pet could still wear an accessory that has been taken off. The backlog may have the save of an egg's
  /// previous owner.
  mutating func sendLoads(_ sessions: Sessions, _ backend: inout Backend, _ step: inout Step) {
    guard !backend.upstream.hasBacklog else { return }
    for load in exchange(&loads, with: []) {
      if sessions.awaitsSaves(of: load.player.account, backend) {
        loads.append(load)
      } else {
        send(load, &backend.upstream, &step)
      }
    }
  }

  /// A receipt has made room for another request.
  mutating func cancelLoad(_ number: UInt64) { loads.removeAll { $0.number == number } }

  @discardableResult
  mutating func takeRequest(answeredBy frame: Frame) -> KeptAnswer? {
    guard !asked.isEmpty, let ids = frame.beneficiary else { return nil }
    let index = asked.firstIndex {
      Command.mirrored($0.command) == frame.command && ids.names($0.player) && !Creations.isOtherPet(frame, than: $0)
    }
    return index.map { asked.remove(at: $0) }
  }

  /// An entry loads the pet that the player already has. A failure names no pet.
  private static func isOtherPet(_ answer: Frame, than request: KeptAnswer) -> Bool {
    guard request.command == PaidRequest.loadPet, let pet = try? answer.u32(at: 17), pet != 0 else { return false }
    return request.frame.asFrame(.toCharServer) { (try? $0.u32(at: 10)) == pet } != true
  }

  private mutating func send(_ request: KeptAnswer, _ upstream: inout Upstream, _ step: inout Step) {
    request.frame.asFrame(step.dialect.toCharServer) {
      upstream.send($0, stream: nil, reign: nil, &step)
      asked.append(request)
    }
  }
}
