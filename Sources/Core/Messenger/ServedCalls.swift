package import Wire

/// Stands for a call or a fetch that this host has yet to answer.
package struct CallTicket: Hashable, Sendable {
  /// The caller.
  package let host: HostID
  let subject: UInt8
  let route: Route
  let serial: Serial

  func parcel(_ kind: Envelope.Kind, _ body: [UInt8]) -> Parcel {
    Parcel(envelope: Envelope(kind: kind, subject: subject, serial: serial, body: body), route: route.back, host: host)
  }

  func refusal(_ reason: String) -> Parcel { parcel(.refusal, Array(reason.utf8.prefix(MessengerCore.reasonLimit))) }
}

package enum CallOutcome<Answer: Sendable>: Sendable {
  case answer(Answer)
  case refusal(String)
  /// The call has had no effect. The caller repeats it, and it is handled again.
  case postponed
}

/// A host and one of its subjects.
struct Source: Hashable, Sendable {
  let host: HostID
  let subject: UInt8
}

/// Recognises repeated calls. A host has one call of a subject under way, so it is enough to remember the last.
struct ServedCalls: Sendable {
  enum State: Sendable {
    /// The call is to be handled when it comes.
    case open
    case working
    case answered(Parcel)
    /// The caller has gone on to a later one.
    case superseded
  }

  private var last: [Source: (serial: Serial, state: State)] = [:]

  func state(of ticket: CallTicket) -> State {
    guard let known = last[Source(host: ticket.host, subject: ticket.subject)] else { return .open }
    if known.serial == ticket.serial { return known.state }
    return ticket.serial.precedes(known.serial) ? .superseded : .open
  }

  mutating func set(_ state: State, for ticket: CallTicket) {
    last[Source(host: ticket.host, subject: ticket.subject)] = (ticket.serial, state)
  }
}
