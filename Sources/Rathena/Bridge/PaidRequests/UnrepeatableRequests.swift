import DequeModule
import RathenaProtocol
import Wire

/// Requests with value that have been sent, have no answer yet, and must not be sent again.
///
/// Each also waits for its proof in `Upstream`, whose limits therefore apply.
struct UnrepeatableRequests {
  struct Request {
    fileprivate let frame: [UInt8]
    fileprivate let subject: Subject
    /// The number of the request whose answer shows that the char-server has handled this one.
    fileprivate let proof: UInt64
    let stream: StreamID?
    let reign: Reign
  }

  /// What an answer repeats of its request.
  fileprivate struct Subject: Equatable {
    let answer: UInt16
    let character: UInt32?
    let mail: UInt32?
  }

  private var requests: Deque<Request> = []

  var isEmpty: Bool { requests.isEmpty }

  mutating func note(_ frame: Frame, stream: StreamID?, reign: Reign, proof: UInt64) {
    let subject = Subject(
      answer: Command.mirrored(frame.command),
      character: try? frame.subject().character,
      mail: frame.command == Command.takeAttachment ? try? frame.u32(at: 6) : nil)
    requests.append(Request(frame: Array(frame.bytes), subject: subject, proof: proof, stream: stream, reign: reign))
  }

  func request(answeredBy answer: Frame) -> Request? { index(of: answer).map { requests[$0] } }

  @discardableResult
  mutating func end(by answer: Frame) -> Request? { index(of: answer).map { requests.remove(at: $0) } }

  /// The char-server says nothing about a mail that has no attachment, for example.
  mutating func end(provenBy settled: UInt64) {
    while let first = requests.first, first.proof <= settled { requests.removeFirst() }
  }

  /// No answer can come any more, so only the operator can find out what has become of them.
  mutating func giveUp(_ step: inout Step) {
    for request in exchange(&requests, with: []) {
      request.frame.asFrame(step.dialect.toCharServer) {
        step.record(unanswered: $0, of: request.reign)
      }
    }
  }

  private func index(of answer: Frame) -> Int? {
    guard !isEmpty, let character = answer.beneficiary?.character else { return nil }
    let mail = answer.command == Command.attachment ? try? answer.u32(at: 8) : nil
    let subject = Subject(answer: answer.command, character: character, mail: mail)
    return requests.firstIndex { $0.subject == subject }
  }
}
