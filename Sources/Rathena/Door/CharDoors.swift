package import RathenaProtocol
import Wire

/// A client that has selected a character and needs a map door.
package struct CharSelection {
  package let client: PlainConnectionID
  package let question: CharDoorQuestion
  package let side: PlayerSide
  package let source: AddressAlias?
}

/// The clients at this host's char door, and their connections to the char-server.
struct CharDoors {
  private struct Session {
    var door: CharDoor
    let alias: AddressAlias?
    let side: PlayerSide
    var isIdentified: Bool = false
    var server: PlainConnectionID?
    /// Nil from the first edit on. The account cannot play during this connection, so later edits need not wait.
    var scanner: EditScanner? = EditScanner()
  }

  /// A packet that a late save could undo, and all that the client has sent since.
  private struct HeldEdit {
    let account: UInt32
    let server: PlainConnectionID
    let since: UInt64
    var bytes: [UInt8]
  }

  /// Clients leave the char door within seconds.
  private static let limit: Int = 4_096
  /// The login-server forgets a login after 30 s.
  private static let waitLimit: UInt64 = Nanoseconds.seconds(20)

  /// The caller empties these lists.
  var editQuestions: [UInt32] = []
  var rejections: [CharDoorEnd] = []
  var questions: [CharSelection] = []

  private var sessions: [PlainConnectionID: Session] = [:]
  /// The client of each open connection, on either side.
  private var clients: [PlainConnectionID: PlainConnectionID] = [:]
  private var lastConnection: UInt64 = RathenaRole.door.connectionBase
  /// The clients that may not reach the char-server yet, and since when.
  private var waiting: [PlainConnectionID: UInt64] = [:]
  private var edits: [PlainConnectionID: HeldEdit] = [:]

  var hasWaiting: Bool { !waiting.isEmpty }
  var accountsWithHeldEdits: [UInt32] { edits.isEmpty ? [] : edits.values.map(\.account).sorted() }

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

  mutating func releaseEdits(of account: UInt32, _ effects: inout RathenaEffects) {
    for client in edits.filter({ $0.value.account == account }).keys.sorted() {
      guard let edit = edits.removeValue(forKey: client) else { continue }
      edit.bytes.withUnsafeBytes { effects.write($0, to: edit.server) }
    }
  }

  mutating func closeOverdue(now: Now, _ effects: inout RathenaEffects) {
    for client in waiting.filter({ now.monotonic &- $0.value >= CharDoors.waitLimit }).keys.sorted() {
      close(client, for: .noCharServer, &effects)
    }
    for client in edits.filter({ now.monotonic &- $0.value.since >= CharDoors.waitLimit }).keys.sorted() {
      close(client, for: .unsettledSaves, &effects)
    }
  }

  private mutating func close(_ client: PlainConnectionID, for reason: CharDoorEnd, _ effects: inout RathenaEffects) {
    let server = sessions.removeValue(forKey: client)?.server
    (waiting[client], edits[client]) = (nil, nil)
    for case let connection? in [client, server] { effects.actions.append(.close(connection)) }
    if reason != .clientClosed, reason != .serverClosed { rejections.append(reason) }
  }

  private mutating func forward(
    _ message: MessageRange, of client: PlainConnectionID, now: Now, _ effects: inout RathenaEffects
  ) {
    guard let server = sessions[client]?.server, let account = sessions[client]?.door.account else { return }
    let bytes = [UInt8](effects.bytes(of: message))
    if edits[client] != nil {
      edits[client]?.bytes.append(contentsOf: bytes)
    } else if let start = sessions[client]?.scanner?.findEdit(in: bytes) {
      if start > 0 { effects.actions.append(.write(server, MessageRange(offset: message.offset, count: start))) }
      sessions[client]?.scanner = nil
      edits[client] = HeldEdit(account: account, server: server, since: now.monotonic, bytes: Array(bytes[start...]))
      editQuestions.append(account)
    } else {
      effects.actions.append(.write(server, message))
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
    for message in output.toServer { forward(message, of: client, now: now, &effects) }
    for message in output.toClient { effects.actions.append(.write(client, message)) }
    if let reason = output.closes {
      checks.note(reason, of: client, at: now.monotonic)
      close(client, for: reason, &effects)
    } else if let edit = edits[client], edit.bytes.count > CharDoor.earlyLimit {
      close(client, for: .tooMuch, &effects)
    } else if let question = output.asksForDoor, let session = sessions[client] {
      questions.append(CharSelection(client: client, question: question, side: session.side, source: session.alias))
    }
  }
}
