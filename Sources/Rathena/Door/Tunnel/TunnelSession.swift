import RathenaProtocol
import Wire

/// The tunnel's side of one session: it frames the output of a `MapDoor`, counts both directions and issues tickets.
struct TunnelSession {
  private static let ticketPeriod: UInt64 = Nanoseconds.seconds(1)
  /// Packets that this door has forwarded may die with it, so the client keeps them for at least this long.
  private static let acknowledgementDelay: UInt64 = Nanoseconds.seconds(2)

  /// The secret for taking over this session's streams.
  let token: UInt64
  var report: ClientReport?
  /// When the tunnel closed without `bye`.
  var lostAt: UInt64?
  /// Until the client has been told that the session continues here.
  private(set) var resumption: (ticket: ResumeTicket, backlog: [UInt8])?

  private let clientKey: [UInt8]
  /// The position of the door's output among the session's game bytes.
  private var written: UInt64 = 0
  /// The client has the game bytes up to here from an earlier door.
  private var received: UInt64 = 0
  /// The positions of the first bytes that the `MapDoor` got from the client and from its current stream.
  private var clientBase: UInt64 = 0
  private var serverBase: UInt64 = 0
  private var acknowledged: (offset: UInt64, next: UInt64, since: UInt64) = (0, 0, 0)
  private var issued: (checkpoint: DoorCheckpoint, stream: UInt64?, at: UInt64)?

  init(clientKey: [UInt8], token: UInt64) {
    self.clientKey = clientKey
    self.token = token
  }

  init(resuming ticket: ResumeTicket, received: UInt64, backlog: [UInt8]) {
    self.init(clientKey: ticket.clientKey, token: ticket.token)
    resumption = (ticket, backlog)
    (written, self.received) = (ticket.written, received)
  }

  var hasTicket: Bool { issued != nil }

  func isAbandoned(now: Now) -> Bool { lostAt.map { now.monotonic &- $0 >= LinkLimits.resumption } ?? false }

  /// Nil when the session continues elsewhere.
  func reason(for end: MapDoorEnd) -> TunnelEnd? {
    switch end {
    case .passedOn: nil
    case .heldElsewhere: .tryAgain
    default: resumption == nil ? .sessionOver : .ticketRefused
    }
  }

  /// The end of the client's last whole packet.
  func clientOffset(of door: borrowing MapDoor) -> UInt64 { clientBase &+ door.offsets.client }

  mutating func beginStream() { serverBase = 0 }

  /// Ends the resumption, and returns the client's bytes that no map-server has had.
  ///
  /// - Parameter delivered: how far the map-server has the client's bytes. Nil when the stream is gone.
  mutating func confirm(delivered: UInt64?, to client: PlainConnectionID, _ effects: inout RathenaEffects) -> [UInt8] {
    guard let (ticket, backlog) = resumption.take() else { return [] }
    let known = min(max(delivered ?? 0, ticket.acknowledged) - ticket.acknowledged, UInt64(backlog.count))
    clientBase = ticket.acknowledged &+ known
    acknowledged = (clientBase, clientBase, 0)
    if delivered == nil { written = received } else { serverBase = ticket.serverOffset }
    if lostAt == nil { TunnelReply.resumed.send(to: client, &effects) }
    return Array(backlog.dropFirst(Int(known)))
  }

  /// Sends the output of one step of the door, with a ticket if one is due.
  mutating func send(
    _ output: MapDoorEffects, of door: borrowing MapDoor, stream: UInt64?, keys: TicketKeys,
    to client: PlainConnectionID, now: Now, _ effects: inout RathenaEffects
  ) {
    guard lostAt == nil, resumption == nil else { return }
    let payload = output.toClient.compactMap { unseenPart(of: $0) }
    for case .redirected(let address) in output.events {
      return TunnelReply.transfer(address).send(to: client, payload: payload, &effects)
    }
    let former = issued?.checkpoint
    // Another door could repeat only the map-server's bytes after a ticket.
    if let ticket = issueTicket(for: door, stream: stream, isDue: output.answersForServer, keys: keys, now: now) {
      TunnelReply.ticket(acknowledged: acknowledged.offset, ticket).send(to: client, payload: payload, &effects)
    } else if !payload.isEmpty {
      TunnelReply.data.send(to: client, payload: payload, &effects)
    }
    if let state = issued?.checkpoint, (state.reign.host, state.place.map) != (former?.reign.host, former?.place.map) {
      TunnelReply.place(owner: state.reign.host, state.place.map).send(to: client, &effects)
    }
  }

  private mutating func unseenPart(of message: MessageRange) -> MessageRange? {
    let seen = Int(min(max(received, written) - written, UInt64(message.count)))
    written &+= UInt64(message.count)
    return seen == message.count ? nil : MessageRange(offset: message.offset + seen, count: message.count - seen)
  }

  private mutating func issueTicket(
    for door: borrowing MapDoor, stream: UInt64?, isDue: Bool, keys: TicketKeys, now: Now
  ) -> [UInt8]? {
    guard let checkpoint = door.checkpoint else { return nil }
    let stream = checkpoint.isServed ? stream : nil
    if !isDue, let issued, issued.checkpoint == checkpoint, issued.stream == stream,
      now.monotonic &- issued.at < TunnelSession.ticketPeriod
    {
      return nil
    }
    var next = acknowledged
    let offset = clientOffset(of: door)
    if stream != issued?.stream {
      // Earlier packets were meant for another map-server.
      next = (offset, offset, now.monotonic)
    } else if now.monotonic &- next.since >= TunnelSession.acknowledgementDelay {
      next = (next.next, offset, now.monotonic)
    }
    let ticket = ResumeTicket(
      issued: now.wall, clientKey: clientKey, session: door.session(at: checkpoint, now: now), stream: stream ?? 0,
      token: token, serverOffset: serverBase &+ door.offsets.server, written: written, acknowledged: next.offset)
    guard let bytes = keys.seal(ticket) else { return nil }
    (issued, acknowledged) = ((checkpoint, stream, now.monotonic), next)
    return bytes
  }
}
