import RathenaProtocol
import Wire

/// The clients at this host's char door, and their connections to the char-server.
struct CharDoors {
  private struct Session {
    var door: CharDoor
    let alias: AddressAlias?
    let side: PlayerSide
    var isIdentified: Bool = false
    var server: PlainConnectionID?
  }

  /// Clients leave the char door within seconds.
  private static let limit: Int = 4_096
  /// The login-server forgets a login after 30 s.
  private static let waitLimit: UInt64 = Nanoseconds.seconds(20)

  /// The caller empties both lists.
  var rejections: [CharDoorEnd] = []
  var questions: [(client: PlainConnectionID, question: CharDoorQuestion, side: PlayerSide)] = []

  private var sessions: [PlainConnectionID: Session] = [:]
  /// The client of each open connection, on either side.
  private var clients: [PlainConnectionID: PlainConnectionID] = [:]
  private var lastConnection: UInt64 = RathenaRole.door.connectionBase
  /// The clients that may not reach the char-server yet, and since when.
  private var waiting: [PlainConnectionID: UInt64] = [:]

  var hasWaiting: Bool { !waiting.isEmpty }

  func contains(_ connection: PlainConnectionID) -> Bool { clients[connection] != nil }

  /// - Parameter mapServers: the address that the bridge has announced to the char-server.
  mutating func accept(
    _ client: PlainConnectionID, from alias: AddressAlias?, side: PlayerSide, mapServers: LinkAddress,
    waitingSince: UInt64?, _ effects: inout RathenaEffects
  ) {
    guard sessions.count < CharDoors.limit else { return effects.actions.append(.close(client)) }
    clients[client] = client
    sessions[client] = Session(door: CharDoor(mapServers: mapServers), alias: alias, side: side)
    waiting[client] = waitingSince
  }

  mutating func admitWaiting(_ effects: inout RathenaEffects) {
    for client in waiting.keys.sorted() where sessions[client]?.isIdentified == true { connect(client, &effects) }
    waiting = [:]
  }

  mutating func closeOverdue(now: Now, _ effects: inout RathenaEffects) {
    for client in waiting.filter({ now.monotonic &- $0.value >= CharDoors.waitLimit }).keys.sorted() {
      (sessions[client], waiting[client]) = (nil, nil)
      effects.actions.append(.close(client))
      rejections.append(.noCharServer)
    }
  }

  private mutating func connect(_ client: PlainConnectionID, _ effects: inout RathenaEffects) {
    lastConnection += 1
    let server = PlainConnectionID(lastConnection)
    clients[server] = client
    sessions[client]?.server = server
    effects.actions.append(.open(server, .charServer(from: sessions[client]?.alias)))
  }

  mutating func handle(
    _ input: SocketInput, on id: PlainConnectionID, checks: inout ClientGuard, now: Now, _ effects: inout RathenaEffects
  ) {
    guard let client = clients[id] else { return }
    switch input {
    case .opened: if id != client { run(.serverOpened, client, checks: &checks, now: now, &effects) }
    case .received(let bytes):
      run(id == client ? .client(bytes) : .server(bytes), client, checks: &checks, now: now, &effects)
    case .closed:
      clients[id] = nil
      run(id == client ? .clientClosed : .serverClosed, client, checks: &checks, now: now, &effects)
    }
  }

  mutating func run(
    _ input: CharDoorInput, _ client: PlainConnectionID, checks: inout ClientGuard, now: Now,
    _ effects: inout RathenaEffects
  ) {
    var output = CharDoorEffects(buffer: effects.buffer)
    sessions[client]?.door.handle(input, into: &output)
    if output.opensServer, let account = sessions[client]?.door.account {
      guard checks.identify(client, as: account, at: now.monotonic) else {
        (sessions[client], waiting[client]) = (nil, nil)
        return effects.actions.append(.reset(client))
      }
      sessions[client]?.isIdentified = true
      effects.actions.append(.greeted(client))
      if waiting[client] == nil { connect(client, &effects) }
    }
    let server = sessions[client]?.server
    if let server { for message in output.toServer { effects.actions.append(.write(server, message)) } }
    for message in output.toClient { effects.actions.append(.write(client, message)) }
    if let reason = output.closes {
      checks.note(reason, of: client, at: now.monotonic)
      (sessions[client], waiting[client]) = (nil, nil)
      for case let connection? in [client, server] { effects.actions.append(.close(connection)) }
      if reason != .clientClosed, reason != .serverClosed { rejections.append(reason) }
    } else if let question = output.asksForDoor, let side = sessions[client]?.side {
      questions.append((client, question, side))
    }
  }
}
