package import EventLoop
package import NodeCore
import RathenaBridge
import RathenaMapHost
package import RathenaProtocol
package import Wire

/// What the node hears of connections in the clear.
package protocol PlainSocketsClient: AnyObject {
  /// Whose connection it is; `nil`: a stranger's, it is closed. `login`: the first frame of a char-link.
  func guest(_ connection: PlainConnectionID, saying login: UnsafeRawBufferPointer) -> RathenaGuest?
  /// Whether a map-server's connection must wait for `admitHeldBack`.
  func holdsBack(_ login: UnsafeRawBufferPointer) -> Bool
  func accepted(_ connection: PlainConnectionID, _ guest: RathenaGuest)
  func opened(_ connection: PlainConnectionID)
  func received(_ connection: PlainConnectionID, _ bytes: UnsafeRawBufferPointer)
  /// Also for one that could not be opened; the last call for this number.
  func closed(_ connection: PlainConnectionID)
}

/// TCP connections in the clear: of this host's map-servers and the players at its doors, and to the char-server.
package final class PlainSockets {
  /// Bytes that may wait for the kernel. Map-servers get within one burst frames of up to 64 KiB for each player; a client of a
  /// game reads at once. The char-server gets all that has waited for it, and what came meanwhile.
  static let serverBacklog = 16 << 20
  static let charServerBacklog = MultiplexerSettings.usualWaitingLimit + serverBacklog
  static let clientBacklog = 1 << 20
  /// Longest time until a guest's first packet is whole, in nanoseconds: a few bytes would hold a place for ever.
  package static let greetingLimit: UInt64 = 10_000_000_000
  /// Guests of one address (IPv6: one /64) who have not said yet who they are. Clients say it at once, also when a whole café
  /// comes back; without a limit one machine could hold all places of a door.
  package static let strangersLimit = 64
  /// A map-server without an answer to its login sends only keepalives.
  private static let heldBackLimit: Int = 4 << 10
  private static let gatherLimit: Int = 64 << 10

  /// Where a connection came in.
  package enum Port: Hashable { case charLink, charDoor, mapDoor }

  /// Connections that this side has ended, by the reason for it.
  package struct TurnedAway: Hashable, Sendable {
    /// They did not say who they are within `greetingLimit`.
    package var silent: UInt64 = 0
    /// They did not read what was said to them.
    package var overfull: UInt64 = 0
    /// They came to the port of map-servers without the password of one.
    package var strangers: UInt64 = 0
    /// Too many others of their address had not said who they are.
    package var crowded: UInt64 = 0
    /// All places were taken, or the process had no file for them.
    package var withoutRoom: UInt64 = 0
  }

  private struct Guest {
    let stream: Stream
    let port: Port?
    /// Of a map-server that has not said yet who it is.
    var login: [UInt8] = []
    /// The client of these sockets hears of it.
    var isKnown: Bool
    /// Its first packet is whole.
    var hasGreeted = false
    let since: UInt64

    /// Whose place counts among `strangersLimit`.
    var stranger: Endpoint? { port == nil || port == .charLink || hasGreeted ? nil : PlainSockets.home(of: stream) }
  }

  package weak var client: (any PlainSocketsClient)?
  /// Whether `strangersLimit` does not apply to a peer.
  package var isExempt: (Endpoint) -> Bool = { _ in false }
  private var counted = TurnedAway()

  private let loop: Loop
  private var guests: [PlainConnectionID: Guest] = [:]
  private var strangers: [Endpoint: Int] = [:]
  private var listeners: [(listener: Listener, port: Port)] = []
  private var lastAccepted = PlainConnectionID.acceptedBit
  private var isClosing = false
  private var gathered: [UInt8] = []

  package init(_ loop: Loop) { self.loop = loop }

  package var turnedAway: TurnedAway {
    var all = counted
    for (listener, _) in listeners { all.withoutRoom &+= listener.refused }
    return all
  }

  /// Returns where it listens.
  package func listen(on endpoint: Endpoint, for port: Port, limit: Int) throws(UVError) -> Endpoint {
    let listener = try loop.listen(on: endpoint, limit: limit, client: self)
    listeners.append((listener, port))
    return listener.local ?? endpoint
  }

  func peer(of connection: PlainConnectionID) -> Endpoint? { guests[connection]?.stream.peer }

  func quality(of connection: PlainConnectionID) -> StreamQuality? { guests[connection]?.stream.quality }

  func open(
    _ connection: PlainConnectionID, to endpoint: Endpoint?, from source: Endpoint? = nil, backlog: Int = serverBacklog
  ) {
    guard let endpoint, !isClosing else { return closedBeforeOpen(connection) }
    do throws(UVError) {
      let stream = try loop.connect(to: endpoint, from: source, client: self)
      adopt(stream, connection, port: nil)
      stream.writeLimit = backlog
    } catch {
      closedBeforeOpen(connection)
    }
  }

  private func closedBeforeOpen(_ connection: PlainConnectionID) { client?.closed(connection) }

  private func adopt(_ stream: Stream, _ connection: PlainConnectionID, port: Port?) {
    stream.tag = connection.rawValue
    stream.writeLimit =
      port == .charDoor || port == .mapDoor ? PlainSockets.clientBacklog : PlainSockets.serverBacklog
    // A promoted map-server gets all of its shard's records at once.
    if port == .charLink { stream.writeLimit += MapJournal.bytesLimit }
    guests[connection] = Guest(stream: stream, port: port, isKnown: port != .charLink, since: loop.now.monotonic)
  }

  /// Joins consecutive writes to one connection, which then wake its reader once. A single write is not copied.
  func gather(_ bytes: UnsafeRawBufferPointer, to connection: PlainConnectionID, isLast: Bool) {
    let joins: Bool = gathered.count + bytes.count <= PlainSockets.gatherLimit && !(isLast && gathered.isEmpty)
    if joins { gathered.append(contentsOf: bytes) }
    if isLast || !joins, !gathered.isEmpty {
      gathered.withUnsafeBytes { write($0, to: connection) }
      gathered.removeAll(keepingCapacity: true)
    }
    if !joins { write(bytes, to: connection) }
  }

  package func write(_ bytes: UnsafeRawBufferPointer, to connection: PlainConnectionID) {
    // One that is broken is still read to its end.
    guard let stream = guests[connection]?.stream, stream.write(bytes) == .refused, stream.isWritable else { return }
    counted.overfull &+= 1
    stream.reset()
  }

  package func read(_ connection: PlainConnectionID, _ isWanted: Bool) {
    if isWanted { guests[connection]?.stream.resumeReading() } else { guests[connection]?.stream.pauseReading() }
  }

  func close(_ connection: PlainConnectionID) { guests[connection]?.stream.finish() }

  func reset(_ connection: PlainConnectionID) { guests[connection]?.stream.reset() }

  /// It is somebody, and may be silent from now on.
  package func greeted(_ connection: PlainConnectionID) {
    if let stranger = guests[connection]?.stranger { forget(stranger) }
    guests[connection]?.hasGreeted = true
  }

  private static func home(of stream: Stream) -> Endpoint? {
    stream.peer.map { Endpoint(high: $0.high, low: $0.isIPv4 ? $0.low : 0, port: 0) }
  }

  private func forget(_ stranger: Endpoint) {
    let rest = (strangers[stranger] ?? 0) - 1
    strangers[stranger] = rest > 0 ? rest : nil
  }

  /// Once a second: who has connected and does not say who he is gives his place to others.
  package func tick(at monotonic: UInt64) {
    for guest in guests.values
    where guest.port != nil && !guest.hasGreeted && monotonic &- guest.since > PlainSockets.greetingLimit {
      counted.silent &+= 1
      guest.stream.reset()
    }
  }

  /// Its connections stay.
  func stopListening(on endpoint: Endpoint) {
    guard let index = listeners.firstIndex(where: { $0.listener.local == endpoint }) else { return }
    counted.withoutRoom &+= listeners[index].listener.refused
    listeners.remove(at: index).listener.close()
  }

  /// Takes nobody in any more; what is open stays.
  func stopListening() {
    for (listener, _) in listeners {
      counted.withoutRoom &+= listener.refused
      listener.close()
    }
    listeners.removeAll()
  }

  package func closeAll() {
    isClosing = true
    stopListening()
    for guest in guests.values { guest.stream.finish(within: 500_000_000) }
  }
}

extension PlainSockets: ListenerClient {
  package func accepted(_ stream: Stream, by listener: Listener) -> (any StreamClient)? {
    // Until the node lives nobody would hear of it: who is turned away comes again.
    guard !isClosing, client != nil, let port = listeners.first(where: { $0.listener === listener })?.port else {
      return nil
    }
    if port != .charLink, let home = PlainSockets.home(of: stream) {
      guard strangers[home, default: 0] < PlainSockets.strangersLimit || stream.peer.map(isExempt) == true else {
        counted.crowded &+= 1
        return nil
      }
      strangers[home, default: 0] += 1
    }
    lastAccepted &+= 1
    let connection = PlainConnectionID(lastAccepted | PlainConnectionID.acceptedBit)
    adopt(stream, connection, port: port)
    switch port {
    case .charLink: break  // who it is stands in its first frame
    case .charDoor: client?.accepted(connection, .charClient)
    case .mapDoor: client?.accepted(connection, .player)
    }
    return self
  }

  package func acceptFailed(_ error: UVError, by listener: Listener) { counted.withoutRoom &+= 1 }
}

extension PlainSockets: StreamClient {
  private func connection(of stream: Stream) -> PlainConnectionID { PlainConnectionID(stream.tag) }

  package func connected(_ stream: Stream) { client?.opened(connection(of: stream)) }

  package func received(_ bytes: UnsafeRawBufferPointer, on stream: Stream) {
    let connection = connection(of: stream)
    guard let isKnown = guests[connection]?.isKnown else { return }
    guard !isKnown else {
      client?.received(connection, bytes)
      return
    }
    guests[connection]?.login.append(contentsOf: bytes)
    admit(connection)
  }

  /// Asks the client again about each connection that it has held back.
  func admitHeldBack() { for connection in guests.filter({ !$0.value.isKnown }).keys.sorted() { admit(connection) } }

  private func admit(_ connection: PlainConnectionID) {
    guard let stream = guests[connection]?.stream, let said = guests[connection]?.login, said.count >= LoginFrame.size
    else { return }
    let login: [UInt8] = Array(said.prefix(LoginFrame.size))
    if login.withUnsafeBytes({ client?.holdsBack($0) }) == true {
      return said.count <= PlainSockets.heldBackLimit ? greeted(connection) : stream.reset()
    }
    let guest: RathenaGuest? = login.withUnsafeBytes { client?.guest(connection, saying: $0) }
    guard let guest else {
      counted.strangers &+= 1
      return stream.reset()
    }
    guests[connection]?.isKnown = true
    // A stock map-server that stops saves everybody at once, 100 KB each, and closes milliseconds later with our answers unread.
    // That is a reset: only what is on this side of the kernel by then is kept.
    stream.widenReceiveBuffer()
    greeted(connection)
    guests[connection]?.login = []
    client?.accepted(connection, guest)
    said.withUnsafeBytes { client?.received(connection, $0) }
  }

  // Neither servers nor clients of the game go on in one direction only.
  package func ended(_ stream: Stream) { stream.finish() }

  package func closed(_ stream: Stream, _ error: UVError?) {
    let connection = connection(of: stream)
    guard let guest = guests.removeValue(forKey: connection) else { return }
    if let stranger = guest.stranger { forget(stranger) }
    if guest.isKnown { client?.closed(connection) }
  }
}
