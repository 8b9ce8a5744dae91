package import Wire

package enum MessengerEffect: Sendable {
  case send([UInt8], by: Route, to: HostID)
  /// A `Call` or a `Fetch`, which needs an `answer`.
  case called(any ServiceMessage, CallTicket)
  /// Each call and fetch ends once.
  case ended(CallID, Result<CallResponse, CallFailure>)
  /// The count for this reason has reached a power of two. The latest message was this host's.
  case dropped(DropReason, from: HostID, count: UInt64)
}

package enum DropReason: Hashable, Sendable {
  case unreadable, wrongRoute, tooLarge, tooFrequent, tooManyKeys
}

/// Carries the messages of services between hosts: calls, publications and fetches.
package struct MessengerCore: Sendable {
  /// Of a message or an answer. With its envelope, it fits into a request of the link.
  package static let bodyLimit: Int = 255 << 10
  /// Of a fetched piece. Saves share the link, and wait for at most this much.
  package static let pieceSize: Int = 128 << 10
  /// Open calls of one subject.
  package static let callLimit: Int = 32
  /// Of one subject and publisher.
  package static let keyLimit: Int = 64
  /// In bytes, of a refusal's text.
  static let reasonLimit: Int = 1_000
  /// What a host may send to the bridge about one subject in a tick, and what the smallest message counts.
  private static let (bytesPerTick, leastCost): (Int, Int) = (256 << 10, 4 << 10)

  private var types: [UInt8: any ServiceMessage.Type] = [:]
  private var serials: Serial
  private var open: OpenCalls = OpenCalls()
  private var served: ServedCalls = ServedCalls()
  private var sent: SentValues = SentValues()
  private var received: ReceivedValues = ReceivedValues()
  private var spentBytes: [Source: Int] = [:]
  private var drops: [DropReason: UInt64] = [:]
  private var effects: [MessengerEffect] = []

  /// - Parameter run: differs from that of this host's previous messenger.
  package init(run: UInt64) { serials = Serial(run: run) }

  /// Other messages are ignored, and other calls refused.
  package mutating func accept(_ type: any ServiceMessage.Type) {
    precondition(types[type.subject.rawValue] == nil && type.sizeLimit <= MessengerCore.bodyLimit)
    types[type.subject.rawValue] = type
  }

  package mutating func takeEffects() -> [MessengerEffect] {
    defer { effects = [] }
    return effects
  }

  /// Once a second.
  package mutating func tick(in view: MessengerView) {
    spentBytes = [:]
    received.expire(at: view.time)
    effects += open.expire(at: view.time).map { .ended($0.id, $0.result) }
    sendCalls(in: view)
    post(sent.takeDue(in: view), in: view)
  }

  /// What was on the previous link may be lost, so the next tick repeats it.
  package mutating func linkBegan(to host: HostID) {
    open.linkBegan(to: host)
    sent.linkBegan(to: host)
  }

  // MARK: Calls and fetches

  package mutating func call<Question: Call>(_ call: Question, to destination: Destination, in view: MessengerView)
    -> CallID
  {
    begin(call, at: [destination], patience: Question.patience, in: view)
  }

  /// Asks the hosts in turn, until one has the piece.
  package mutating func fetch<Question: Fetch>(_ fetch: Question, from hosts: [HostID], in view: MessengerView)
    -> CallID
  {
    begin(fetch, at: hosts.map(Destination.host), patience: Question.patience, in: view)
  }

  package mutating func answer(
    call ticket: CallTicket, with outcome: CallOutcome<some Encodable>, in view: MessengerView
  ) {
    finish(ticket, outcome, isKept: true, in: view) {
      MessageCoding.encode($0).flatMap { $0.count <= MessengerCore.bodyLimit ? $0 : nil }
    }
  }

  /// Pieces are large, so a repeated fetch is handled again.
  package mutating func answer(fetch ticket: CallTicket, with outcome: CallOutcome<[UInt8]>, in view: MessengerView) {
    finish(ticket, outcome, isKept: false, in: view) { $0.count <= MessengerCore.pieceSize ? $0 : nil }
  }

  private mutating func begin<Question: ServiceMessage>(
    _ question: Question, at destinations: [Destination], patience: Duration?, in view: MessengerView
  ) -> CallID {
    let id = CallID(number: serials.next().count)
    guard let body = MessengerCore.body(of: question) else { return refuse(id, .notEncodable) }
    guard !destinations.isEmpty else { return refuse(id, .noHost) }
    guard open.count(of: Question.subject) < MessengerCore.callLimit else { return refuse(id, .tooManyCalls) }
    open.add(
      OpenCalls.Entry(
        id: id, subject: Question.subject, route: Question.route, body: body, patience: patience,
        destinations: destinations[...]))
    sendCalls(in: view)
    return id
  }

  private mutating func refuse(_ id: CallID, _ cause: CallFailure.Cause) -> CallID {
    effects.append(.ended(id, .failure(CallFailure(cause))))
    return id
  }

  private mutating func finish<Answer>(
    _ ticket: CallTicket, _ outcome: CallOutcome<Answer>, isKept: Bool, in view: MessengerView,
    encode: (Answer) -> [UInt8]?
  ) {
    guard case .working = served.state(of: ticket) else { return }
    let parcel: Parcel
    switch outcome {
    case .postponed: return served.set(.open, for: ticket)
    case .refusal(let reason): parcel = ticket.refusal(reason)
    case .answer(let answer):
      parcel = encode(answer).map { ticket.parcel(.answer, $0) } ?? ticket.refusal("the answer is too large or invalid")
    }
    served.set(isKept ? .answered(parcel) : .open, for: ticket)
    post([parcel], in: view)
  }

  private mutating func sendCalls(in view: MessengerView) { post(open.takeDue(in: view, serials: &serials), in: view) }

  // MARK: Publications

  /// Replaces what this host has published under the same keys. Different receivers may get different values.
  package mutating func publish<Value: Publication>(
    _ versions: [(value: Value, destinations: [Destination])], in view: MessengerView
  ) {
    for version in versions { sent.remove(keyOf: version.value) }
    for (value, destinations) in versions {
      guard let body = MessengerCore.body(of: value) else {
        drop(.tooLarge, from: view.host)
        continue
      }
      let envelope = Envelope(kind: .publication, subject: Value.subject.rawValue, serial: serials.next(), body: body)
      if !sent.add(value, as: envelope, for: destinations, at: view.time) { drop(.tooManyKeys, from: view.host) }
    }
    post(sent.takeDue(in: view), in: view)
  }

  /// By host and key.
  package func latest<Value: Publication>(_ type: Value.Type, now: Now) -> [Published<Value>] {
    received.latest(type, at: .nanoseconds(now.monotonic))
  }

  // MARK: The link

  package mutating func receive(_ bytes: [UInt8], from host: HostID, by route: Route, in view: MessengerView) {
    guard let envelope = try? Envelope(bytes) else { return drop(.unreadable, from: host) }
    if route == .toBridge {
      let source = Source(host: host, subject: envelope.subject)
      let spent: Int = spentBytes[source, default: 0] + max(bytes.count, MessengerCore.leastCost)
      guard spent <= MessengerCore.bytesPerTick else { return drop(.tooFrequent, from: host) }
      spentBytes[source] = spent
    }
    deliver(envelope, from: host, by: route, in: view)
  }

  private mutating func deliver(_ envelope: Envelope, from host: HostID, by route: Route, in view: MessengerView) {
    switch envelope.kind {
    case .answer, .refusal:
      if let ending = open.receive(envelope, from: host, by: route) { effects.append(.ended(ending.id, ending.result)) }
      sendCalls(in: view)
    case .call:
      serve(
        envelope, CallTicket(host: host, subject: envelope.subject, route: route, serial: envelope.serial), in: view)
    case .publication:
      guard let type = types[envelope.subject] as? any Publication.Type,
        let value = read(type, from: envelope, of: host, by: route) as? any Publication
      else { return }
      if !received.store(value, of: envelope, from: host, view) { drop(.tooManyKeys, from: host) }
    }
  }

  private mutating func serve(_ envelope: Envelope, _ ticket: CallTicket, in view: MessengerView) {
    guard let type = types[envelope.subject], !(type is any Publication.Type) else {
      return post([ticket.refusal("its release does not know this call")], in: view)
    }
    switch served.state(of: ticket) {
    case .working, .superseded: break
    case .answered(let parcel): post([parcel], in: view)
    case .open:
      guard let call = read(type, from: envelope, of: ticket.host, by: ticket.route) else {
        return post([ticket.refusal("the call is invalid")], in: view)
      }
      served.set(.working, for: ticket)
      effects.append(.called(call, ticket))
    }
  }

  private mutating func read(_ type: any ServiceMessage.Type, from envelope: Envelope, of host: HostID, by route: Route)
    -> (any ServiceMessage)?
  {
    if route != type.route {
      drop(.wrongRoute, from: host)
    } else if envelope.body.count > type.sizeLimit {
      drop(.tooLarge, from: host)
    } else if let message = MessageCoding.decode(type, from: envelope.body) {
      return message
    } else {
      drop(.unreadable, from: host)
    }
    return nil
  }

  private mutating func post(_ parcels: [Parcel], in view: MessengerView) {
    for parcel in parcels {
      if parcel.host == view.host {
        deliver(parcel.envelope, from: view.host, by: parcel.route, in: view)
      } else if view.receiver(at: .host(parcel.host), by: parcel.route) != nil {
        effects.append(.send(parcel.envelope.bytes, by: parcel.route, to: parcel.host))
      }
    }
  }

  private mutating func drop(_ reason: DropReason, from host: HostID) {
    let count: UInt64 = drops[reason, default: 0] + 1
    drops[reason] = count
    if count.nonzeroBitCount == 1 { effects.append(.dropped(reason, from: host, count: count)) }
  }

  private static func body<Value: ServiceMessage>(of message: Value) -> [UInt8]? {
    MessageCoding.encode(message).flatMap { $0.count <= min(Value.sizeLimit, bodyLimit) ? $0 : nil }
  }
}
