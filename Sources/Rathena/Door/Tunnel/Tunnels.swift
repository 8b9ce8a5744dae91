import Hashing
import RathenaProtocol
import Wire

/// Where a client has connected from.
struct ClientOrigin {
  var alias: AddressAlias?
  /// The IPv4 address behind the alias.
  let address: UInt32?
  let side: PlayerSide
}

/// The connections of `libmeshclient` at one door. It answers what needs no session, and checks tickets.
struct Tunnels {
  /// What a tunnel asks of the door's sessions.
  enum Order {
    /// A new session, or one that is resumed.
    case open(TunnelSession, ClientOrigin)
    case data([UInt8])
    case report(ClientReport)
    /// A ticket may be due.
    case ping
    case bye
  }

  private struct Tunnel {
    let origin: ClientOrigin
    var lastHeard: UInt64
    var reader: TunnelReader = TunnelReader()
    /// Known after `hello`.
    var client: (key: [UInt8], challenge: [UInt8])?
    var session: UInt64?
    var budget: ByteBudget = ByteBudget(bytesPerSecond: 128 << 10)
    var isFetching: Bool = false
  }

  private static let silenceLimit: UInt64 = Nanoseconds.seconds(20)
  /// With the time in which the client can still resume, this is as long as rAthena waits for a silent client.
  private static let sessionSilenceLimit: UInt64 = Nanoseconds.seconds(60) - LinkLimits.resumption
  private static let challengeSize: Int = 16
  private static let offeredDoorLimit: Int = 8

  /// Random bytes that only this run of the node knows.
  var secret: [UInt8] = []
  private(set) var keys: TicketKeys = TicketKeys()

  private var tunnels: [PlainConnectionID: Tunnel] = [:]
  private var spareDoors: [SpareDoors.Entry] = []
  private var catalogue: (version: UInt64, root: Digest)?
  private var budget: ByteBudget = ByteBudget(bytesPerSecond: 1 << 20)
  private var draws: UInt64 = 0

  var count: Int { tunnels.count }
  var hasSpareDoors: Bool { !spareDoors.isEmpty }

  func session(on id: PlainConnectionID) -> UInt64? { tunnels[id]?.session }

  mutating func open(_ id: PlainConnectionID, from origin: ClientOrigin, now: Now) {
    tunnels[id] = Tunnel(origin: origin, lastHeard: now.monotonic)
  }

  mutating func attach(
    _ session: UInt64, to id: PlainConnectionID, _ effects: inout RathenaEffects
  ) {
    tunnels[id]?.session = session
    offerDoors(on: id, &effects)
  }

  /// Returns the tunnel's session. Without a reason, the client takes the tunnel for lost.
  @discardableResult
  mutating func close(_ id: PlainConnectionID, _ reason: TunnelEnd?, _ effects: inout RathenaEffects) -> UInt64? {
    guard let tunnel = tunnels.removeValue(forKey: id) else { return nil }
    if let reason { TunnelReply.end(reason).send(to: id, &effects) }
    effects.actions.append(.close(id))
    return tunnel.session
  }

  /// The connection has closed. Returns its session.
  mutating func forget(_ id: PlainConnectionID) -> UInt64? { tunnels.removeValue(forKey: id)?.session }

  func silent(now: Now) -> [PlainConnectionID] {
    tunnels.compactMap { id, tunnel in
      now.monotonic &- tunnel.lastHeard >= (tunnel.session == nil ? Tunnels.silenceLimit : Tunnels.sessionSilenceLimit)
        ? id : nil
    }.sorted()
  }

  // MARK: Requests

  mutating func read(_ bytes: UnsafeRawBufferPointer, on id: PlainConnectionID, now: Now) throws(WireError)
    -> [TunnelRequest]
  {
    tunnels[id]?.lastHeard = now.monotonic
    return try tunnels[id]?.reader.read(bytes) ?? []
  }

  /// - Throws: the reason for which the tunnel must be closed.
  mutating func handle(
    _ request: TunnelRequest, on id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) throws(TunnelEnd) -> [Order] {
    guard let tunnel = tunnels[id] else { return [] }
    guard let client = tunnel.client else {
      guard case .hello(let key) = request else { throw .protocolError }
      welcome(id, key: key, mesh, &effects)
      return []
    }
    switch request {
    case .hello: throw .protocolError
    case .data(let bytes):
      guard tunnel.session == nil else { return [.data(bytes)] }
      return [.open(TunnelSession(clientKey: client.key, token: draw().low), tunnel.origin), .data(bytes)]
    case .ping(let token):
      TunnelReply.pong(token).send(to: id, &effects)
      return [.ping]
    case .resume(let bytes, let signature, let received, let backlog):
      guard tunnel.session == nil else { throw .protocolError }
      // A door that has just started cannot judge the ticket.
      guard !keys.isEmpty else { throw .tryAgain }
      guard let ticket = keys.open(bytes, now: mesh.now), received >= ticket.written,
        mesh.verify(signature, of: Array("mesh-resume/1".utf8) + client.challenge + bytes, key: ticket.clientKey),
        mesh.host(mesh.ownHost).trustClass <= mesh.host(ticket.session.door.host).trustClass
      else { throw .ticketRefused }
      return [.open(TunnelSession(resuming: ticket, received: received, backlog: backlog), tunnel.origin)]
    case .fetch(let object):
      if tunnel.isFetching || !tunnel.budget.isAvailable(now: mesh.now) || !budget.isAvailable(now: mesh.now) {
        TunnelReply.object(object, .busy).send(to: id, &effects)
      } else {
        tunnels[id]?.isFetching = true
        effects.actions.append(.fetch(id, object))
      }
      return []
    case .report(let report): return [.report(report)]
    case .bye: return [.bye]
    }
  }

  private mutating func welcome(
    _ id: PlainConnectionID, key: [UInt8], _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let challenge = draw().withBytes { Array($0.prefix(Tunnels.challengeSize)) }
    tunnels[id]?.client = (key, challenge)
    effects.actions.append(.greeted(id))
    TunnelReply.welcome(mesh.ownHost, challenge: challenge).send(to: id, &effects)
    if let catalogue { TunnelReply.world(version: catalogue.version, root: catalogue.root).send(to: id, &effects) }
  }

  /// The shell's answer to `fetch`.
  mutating func deliver(
    _ bytes: [UInt8]?, as object: ClientObject, on id: PlainConnectionID, now: Now, _ effects: inout RathenaEffects
  ) {
    guard tunnels[id]?.isFetching == true else { return }
    tunnels[id]?.isFetching = false
    // A miss costs a disk access too.
    let cost = max(bytes?.count ?? 0, 4_096)
    tunnels[id]?.budget.spend(cost, now: now)
    budget.spend(cost, now: now)
    let payload = bytes.map { bytes in [bytes.withUnsafeBytes { effects.buffer.store($0) }] } ?? []
    TunnelReply.object(object, bytes == nil ? .unknown : .found).send(to: id, payload: payload, &effects)
  }

  private mutating func draw() -> Digest {
    draws &+= 1
    return secret.withUnsafeBytes { [draws] secret -> Digest in
      var hash = Blake2b(key: secret)
      hash.update("tunnel/1")
      hash.update(draws)
      return Digest(of: hash)
    }
  }

  // MARK: News for clients

  mutating func note(_ spares: SpareDoors, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    keys.add(spares.key)
    let ownClass = mesh.host(mesh.ownHost).trustClass
    let usable = spares.entries.filter { $0.host != mesh.ownHost && mesh.host($0.host).trustClass <= ownClass }
    guard Set(usable) != Set(spareDoors) else { return }
    spareDoors = usable.sorted { mesh.roundTrip(to: $0.host) ?? .max < mesh.roundTrip(to: $1.host) ?? .max }
    for id in tunnels.keys.sorted() { offerDoors(on: id, &effects) }
  }

  mutating func noteCatalogue(version: UInt64, root: Digest, _ effects: inout RathenaEffects) {
    guard catalogue?.root != root else { return }
    catalogue = (version, root)
    for id in tunnels.keys.sorted() where tunnels[id]?.client != nil {
      TunnelReply.world(version: version, root: root).send(to: id, &effects)
    }
  }

  private func offerDoors(on id: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard let tunnel = tunnels[id], tunnel.session != nil else { return }
    let reachable = spareDoors.filter { tunnel.origin.side != .internet || $0.address.isPublic }
    TunnelReply.doors(Array(reachable.prefix(Tunnels.offeredDoorLimit))).send(to: id, &effects)
  }
}

/// A rate limit for downloads, with a burst of two seconds. An object of any size may go while the budget lasts.
private struct ByteBudget {
  private static let burst: UInt64 = Nanoseconds.seconds(2)

  private let bytesPerSecond: UInt64
  private var spentUntil: UInt64 = 0

  init(bytesPerSecond: UInt64) { self.bytesPerSecond = bytesPerSecond }

  func isAvailable(now: Now) -> Bool { spentUntil < now.monotonic &+ ByteBudget.burst }

  mutating func spend(_ bytes: Int, now: Now) {
    spentUntil = max(spentUntil, now.monotonic) &+ Nanoseconds.seconds(UInt64(bytes)) / bytesPerSecond
  }
}
