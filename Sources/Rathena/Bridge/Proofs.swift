import RathenaProtocol
import Wire

// Saves that have gone to the char-server are lost with it if it has not read them. It works off its link frame by frame, so
// any answer shows that it has all that was sent before the request.
extension Multiplexer {
  /// Of a question that the char-server has been asked.
  struct Asker {
    let stream: StreamID
    /// Some questions have no answer when there is nothing to tell. The one of this request comes behind it
    /// (`ExpectedAnswers.settled`).
    let request: UInt64
  }

  /// A char-server that stands still is not sent without limit.
  var hasRoomToSend: Bool { sent.frameBytes < settings.waitingLimit && sent.count < WaitingFrames.countLimit }

  mutating func keepUntilProven(
    _ frame: Frame, by request: UInt64, stream: StreamID?, reigns: [Reign], into effects: inout MultiplexerEffects
  ) {
    var handled: UInt64 = 0
    if waiting.count(of: reigns[0]) == 0, case .through(let sequence) = shards.handled(of: reigns[0]) {
      handled = sequence
    }
    if sent.isEmpty { askForProofLater(into: &effects) }
    let proof = WaitingFrames.Proof(request: request, handled: handled)
    // `hasRoomToSend` has been asked: a frame more than the limit at most.
    _ = sent.append(frame, stream: stream, reigns: reigns, at: wall, limit: .max, proof: proof)
  }

  private mutating func askForProofLater(into effects: inout MultiplexerEffects) {
    let timer = Timer(kind: MultiplexerTimer.proof.rawValue, token: upstream.life)
    effects.deadlines.append(Deadline(at: monotonic &+ settings.proofWait, timer: timer))
  }

  /// Unless something else has been asked since.
  mutating func askForProof(into effects: inout MultiplexerEffects) {
    guard let first = sent.first?.proof, first.request > expected.asked else { return }
    askForSignOfLife(into: &effects)
  }

  /// The link is lost, and with it perhaps what it carried.
  mutating func sendAgain(into effects: inout MultiplexerEffects) {
    waiting.putBack(sent)
    sent.removeAll()
    for question in entryQuestions.takeAll() {
      guard let stream = streams[question.asker.stream] else { continue }
      question.bytes.withUnsafeBytes { bytes in
        guard let frame = try? Frame(bytes, table: .toCharServer),
          (try? answerFromKept(frame, from: stream, into: &effects)) != true
        else { return }
        _ = take(frame, from: stream, into: &effects)
      }
    }
  }

  /// After answers: hosts may forget what the char-server has.
  mutating func takeProven(now: Now, into effects: inout MultiplexerEffects) {
    entryQuestions.end { $0.request > expected.settled }
    let hadRoom = hasRoomToSend
    var proven: [Reign: UInt64] = [:]
    while let entry = sent.popFirst(provenBy: expected.settled) {
      proven[entry.reign] = max(proven[entry.reign] ?? 0, entry.proof?.handled ?? 0)
      for reign in entry.reigns.dropFirst() { proven[reign] = proven[reign] ?? 0 }
    }
    guard !proven.isEmpty else { return }
    for (reign, sequence) in proven.sorted(by: { ($0.key.shard, $0.key.epoch) < ($1.key.shard, $1.key.epoch) }) {
      if sent.count(of: reign) == 0 {
        acknowledge(reign, into: &effects)
      } else if sequence > 0 {
        effects.taken.append(MultiplexerEffects.Taken(reign: reign, sequence: sequence))
      }
    }
    if !sent.isEmpty { askForProofLater(into: &effects) }
    if !hadRoom { flush(now, into: &effects) }
  }
}
