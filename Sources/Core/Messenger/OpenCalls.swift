package import Wire

package struct CallID: Hashable, Sendable {
  let number: UInt64
}

package struct CallFailure: Error, Hashable, Sendable {
  package enum Cause: Hashable, Sendable {
    case noAnswer
    /// The text comes from the other host.
    case refused(String)
    case unreadableAnswer
    /// Beyond its size limit, or with a value that JSON cannot express.
    case notEncodable
    case tooManyCalls
    case noHost
  }

  package struct Attempt: Hashable, Sendable {
    /// Nil if the call has reached no host.
    package let host: HostID?
    package let cause: Cause
  }

  /// One for each host that was asked, and at least one.
  package let attempts: [Attempt]
}

extension CallFailure {
  init(_ cause: Cause, at host: HostID? = nil) { attempts = [Attempt(host: host, cause: cause)] }
}

/// The answer to a call, or a fetched piece.
package struct CallResponse: Hashable, Sendable {
  package let host: HostID
  package let bytes: [UInt8]

  package func answer<Question: Call>(to type: Question.Type) throws(CallFailure) -> Question.Answer {
    guard let answer = MessageCoding.decode(Question.Answer.self, from: bytes) else {
      throw CallFailure(.unreadableAnswer, at: host)
    }
    return answer
  }
}

/// This host's calls and fetches until they end. Those with the same subject and destination go one at a time, so they
/// keep their order, and a save on the same link waits for one of them at most.
struct OpenCalls: Sendable {
  typealias Ending = (id: CallID, result: Result<CallResponse, CallFailure>)

  struct Entry: Sendable {
    let id: CallID
    let subject: MessageSubject
    let route: Route
    let body: [UInt8]
    let patience: Duration?
    /// The first is being asked.
    var destinations: ArraySlice<Destination>
    var attempts: [CallFailure.Attempt] = []
    var flight: Flight?
  }

  struct Flight: Sendable {
    let serial: Serial
    let deadline: Duration?
    /// Links are reliable, so a repeat is rarely needed, and a slow link must not fill up with repeated pieces.
    var repetition: Repetition = Repetition(pauses: .seconds(5) ... .seconds(30))
  }

  private struct Queue: Hashable {
    let subject: MessageSubject
    let destination: Destination?

    init(of entry: Entry) { (subject, destination) = (entry.subject, entry.destinations.first) }
  }

  private var entries: [Entry] = []

  func count(of subject: MessageSubject) -> Int { entries.count { $0.subject == subject } }

  mutating func add(_ entry: Entry) { entries.append(entry) }

  mutating func linkBegan(to host: HostID) {
    for index in entries.indices { entries[index].flight?.repetition.linkBegan(to: host) }
  }

  mutating func takeDue(in view: MessengerView, serials: inout Serial) -> [Parcel] {
    var busy: Set<Queue> = Set(entries.filter { $0.flight != nil }.map(Queue.init))
    var parcels: [Parcel] = []
    for (index, entry) in entries.enumerated() {
      if entry.flight == nil, busy.insert(Queue(of: entry)).inserted {
        entries[index].flight = Flight(serial: serials.next(), deadline: entry.patience.map { view.time + $0 })
      }
      guard let serial = entries[index].flight?.serial, let destination = entry.destinations.first,
        let host = view.receiver(at: destination, by: entry.route),
        entries[index].flight?.repetition.isDue(to: host, at: view.time) == true
      else { continue }
      let envelope = Envelope(kind: .call, subject: entry.subject.rawValue, serial: serial, body: entry.body)
      parcels.append(Parcel(envelope: envelope, route: entry.route, host: host))
    }
    return parcels
  }

  mutating func expire(at time: Duration) -> [Ending] {
    let late: [Int] = entries.indices.filter { entries[$0].flight?.deadline.map { $0 <= time } == true }
    return late.reversed().compactMap { fail($0, .noAnswer) }
  }

  /// Takes an answer or a refusal. Only the host that was asked last can end a call.
  mutating func receive(_ envelope: Envelope, from host: HostID, by route: Route) -> Ending? {
    let index: Int? = entries.firstIndex {
      $0.flight?.serial == envelope.serial && $0.flight?.repetition.receiver == host && $0.route.back == route
    }
    guard let index else { return nil }
    guard envelope.kind == .answer else {
      return fail(index, .refused(String(decoding: envelope.body.prefix(MessengerCore.reasonLimit), as: UTF8.self)))
    }
    return (entries.remove(at: index).id, .success(CallResponse(host: host, bytes: envelope.body)))
  }

  /// Nil if another host is left to ask.
  private mutating func fail(_ index: Int, _ cause: CallFailure.Cause) -> Ending? {
    let host: HostID? = entries[index].flight.take()?.repetition.receiver
    entries[index].attempts.append(CallFailure.Attempt(host: host, cause: cause))
    entries[index].destinations.removeFirst()
    guard entries[index].destinations.isEmpty else { return nil }
    let entry: Entry = entries.remove(at: index)
    return (entry.id, .failure(CallFailure(attempts: entry.attempts)))
  }
}
