import Glibc
import MeshLab
import RathenaProtocol

/// A scripted game client for PACKETVER 20211103 and later. It logs in, follows map changes and tracks item slots by itself.
/// Scripts send packets and wait for replies; each wait throws after a timeout or a disconnect.
final class GameClient {
  /// The raw values are those of the item list packets. A guild's storage is also `storage`.
  enum Container: Int {
    case inventory, cart, storage
  }

  /// Seconds. Servers drop a client that is silent for a minute.
  private static let keepalive: Double = 10
  /// Seconds that the news of a logout may need to reach the login-server, and its refusal until then.
  private static let (logoutDelay, stillOnline): (Double, Int) = (3, 8)

  private(set) var account: Int = 0
  private(set) var character: Int = 0
  private(set) var name: String = ""
  private(set) var nameBytes: [UInt8] = []
  private(set) var map: String = ""
  /// How often a map has finished loading.
  private(set) var loads: Int = 0

  /// What the player's screen shows.
  private(set) var view: GameView = GameView()
  private(set) var isOnMapServer: Bool = false
  /// From a map change until that map has loaded.
  private(set) var isEntering: Bool = false
  /// When a packet last arrived.
  private(set) var heardAt: Double = 0
  /// Gives the local IPv4 address for a login; 0 leaves the choice to the kernel.
  var sourceAddress: (() -> UInt32)?
  /// Makes a client in a crowd cheap: most packets about units reach neither `view` nor any wait.
  var ignoresOthers: Bool = false
  /// While this is set, a loading screen does not end.
  var loadsSlowly: Bool = false { didSet { if oldValue, !loadsSlowly, isLoading { send(GamePacket(0x007d)) } } }
  /// As behind a proxy with a list of ports.
  var reachesOnlyLoginHost: Bool = false
  var recordsMapOutput: ((UnsafeRawBufferPointer) -> Void)?

  private let server: GameServer
  private let user: String
  private let password: String
  private unowned let loop: GameLoop
  private var connection: GameConnection?
  private var source: UInt32 = 0
  private var characterServer: LinkAddress
  private var questions: Int = 0
  private var tokens: (first: Int, second: Int) = (0, 0)
  private var sex: Int = 0
  private var isLoading: Bool = false
  private var lastSent: Double = 0
  private var loggedOutAt: Double = -.infinity
  /// Packets that no wait has consumed.
  private var inbox: [GamePacket] = []
  private var slots: [Container: [Int: Int]] = [:]

  init(user: String, password: String, server: GameServer, loop: GameLoop) {
    self.server = server
    characterServer = server.login
    self.user = user
    self.password = password
    self.loop = loop
  }

  var isConnected: Bool { connection?.isOpen == true }

  /// What `GameLoop` waits for.
  var interest: pollfd {
    guard let connection, connection.isOpen else { return pollfd(fd: -1, events: 0, revents: 0) }
    return pollfd(
      fd: connection.descriptor, events: Int16(POLLIN | (connection.wantsToWrite ? POLLOUT : 0)), revents: 0)
  }

  // MARK: Sessions

  func logIn() throws {
    try authenticate()
    try selectCharacter()
  }

  /// Logs in as far as the character list. The character's deletion must be due.
  func deleteCharacter(birthdate: String) throws {
    try authenticate()
    _ = try listCharacters()
    send(GamePacket(0x0829, .u32(character), .text(birthdate, size: 6)))
    try receive(0x082a) { $0.u32(at: 6) == 1 }
    disconnect()
  }

  /// Logs in, and then shows the map-server the previous login's token. Returns once the connection has closed.
  func enterWithStaleToken() throws {
    let stale = tokens.first
    try authenticate()
    let list = try listCharacters()
    tokens.first = stale
    send(GamePacket(0x0066, .u8(list.u8(at: 142))))
    try loop.wait(for: "the refusal of \(name)") { isOnMapServer && !isConnected }
  }

  /// Goes to the character list, and asks to schedule the deletion. The answer is 0828.
  func requestDeletionDate() throws {
    let list = try listCharacters()
    send(GamePacket(0x0827, .u32(list.u32(at: 4))))
  }

  /// Logs in at the login-server only.
  func authenticate() throws {
    (inbox, source) = ([], sourceAddress?() ?? server.sourceAddress ?? GameNetwork.nextPlayerAddress())
    try connect(to: LinkAddress(ipv4: server.doors?.any ?? server.login.ipv4, port: server.login.port))
    send(GamePacket(0x0064, .u32(0), .name(user), .name(password), .u8(0)))
    let accepted = try take("the login-server's answer") { $0 }
    if accepted.id != 0x0ac4, accepted.u8(at: 2) == GameClient.stillOnline,
      LabClock.now < loggedOutAt + GameClient.logoutDelay
    {
      try loop.run(for: 0.5)
      return try authenticate()
    }
    guard accepted.id == 0x0ac4 else { throw LabError("the login of \(user) was refused (\(accepted.u8(at: 2)))") }
    (account, tokens, sex) = (accepted.u32(at: 8), (accepted.u32(at: 4), accepted.u32(at: 12)), accepted.u8(at: 46))
    let games = stride(from: 64, to: accepted.bytes.count, by: 160)
    guard let game = games.first(where: { [nil, UInt16(accepted.u16(at: $0 + 4))].contains(server.charPort) }) else {
      throw LabError("the login-server does not list the game")
    }
    let listed = UInt32(accepted.u32(at: game)).byteSwapped
    characterServer = LinkAddress(
      ipv4: server.staysOnHost ? server.login.ipv4 : listed, port: UInt16(accepted.u16(at: game + 4)))
  }

  /// Returns to the character list and enters the game again, without the login-server.
  func reselectCharacter() throws {
    send(GamePacket(0x00b2, .u8(1)))
    try receive(0x00b3)
    try selectCharacter()
  }

  func logOut() throws {
    send(GamePacket(0x018a, .u16(0)))
    try receive(0x018b)
    loggedOutAt = LabClock.now
    disconnect()
  }

  func disconnect() { connection = nil }

  func awaitDisconnect() throws { try loop.wait(for: "\(name) to be disconnected") { !isConnected } }

  private func listCharacters() throws -> GamePacket {
    inbox = []
    try connect(to: characterServer, unframed: 4)
    send(GamePacket(0x0065, .u32(account), .u32(tokens.first), .u32(tokens.second), .u16(0), .u8(sex)))
    try receive(0x08b9)
    send(GamePacket(0x09a1))
    return try receive(0x0b72)
  }

  private func selectCharacter() throws {
    let list = try listCharacters()
    character = list.u32(at: 4)
    nameBytes = Array(list.bytes.dropFirst(112).prefix(24).prefix { $0 != 0 })
    name = String(decoding: nameBytes, as: UTF8.self)
    try awaitMap { send(GamePacket(0x0066, .u8(list.u8(at: 142)))) }
  }

  private func connect(to address: LinkAddress, unframed: Int = 0) throws {
    (isOnMapServer, connection) = (false, nil)
    guard !reachesOnlyLoginHost || address.ipv4 == server.login.ipv4 else { return }
    connection = try GameConnection(to: address, from: source, packets: server.packets, unframed: unframed)
  }

  // MARK: Sending and waiting

  func send(_ packet: GamePacket) { send([packet]) }

  /// In one TCP segment.
  func send(_ packets: [GamePacket]) {
    for packet in packets where isOnMapServer && isConnected { server.sentPackets?.note(packet, on: map) }
    connection?.send(GamePacket(bytes: packets.flatMap(\.bytes)))
    lastSent = LabClock.now
  }

  /// Public chat, or an @command.
  func say(_ words: String) { send(speech(words)) }
  func speech(_ words: String) -> GamePacket { GamePacket(variable: 0x00f3, .raw(nameBytes + " : \(words)".utf8)) }

  /// Calls a verb of `SceneContent`, and returns its reply.
  @discardableResult
  func ask(_ verb: String) throws -> String {
    questions += 1
    say("@parity reply\(questions) \(verb)")
    return try hear("reply\(questions)=")
  }

  /// The same for a verb without effects. It is repeated, because a command during a map change is dropped.
  func insist(_ verb: String, meanwhile: () -> Void = {}) throws -> String {
    questions += 1
    let marker = "reply\(questions)="
    var askedAt = -Double.infinity
    try wait(for: "the reply to \(verb)") {
      if inbox.contains(where: { $0.text(after: marker) != nil }) { return true }
      meanwhile()
      if LabClock.now > askedAt + 1 {
        say("@parity reply\(questions) \(verb)")
        askedAt = LabClock.now
      }
      return false
    }
    return try hear(marker)
  }

  /// Waits for the oldest unconsumed packet with this id that matches.
  @discardableResult
  func receive(_ id: Int, where matches: (GamePacket) -> Bool = { _ in true }) throws -> GamePacket {
    try take("packet \(String(id, radix: 16))") { $0.id == id && matches($0) ? $0 : nil }
  }

  /// Waits for the oldest unconsumed packet with one of these ids.
  func receive(anyOf ids: [Int]) throws -> GamePacket {
    try take("one of the packets \(ids.map { String($0, radix: 16) })") { ids.contains($0.id) ? $0 : nil }
  }

  /// Waits for any packet that contains `marker`, and returns the text after it.
  @discardableResult
  func hear(_ marker: String) throws -> String { try take("\"\(marker)\"") { $0.text(after: marker) } }

  /// Gives a reload command, and waits for its end. If nothing has changed, the mesh wants the command twice.
  func forceReload(_ part: String) throws {
    say("@reload\(part)")
    let hasRun: Bool = try take("the answer to @reload\(part)") { (packet: GamePacket) -> Bool? in
      if packet.text(after: "Nothing to reload") != nil { return false }
      // Some answers begin with this word.
      return packet.text(after: "eloaded") != nil ? true : nil
    }
    guard !hasRun else { return }
    say("@reload\(part)")
    try hear("eloaded")
  }

  /// Consumes, without waiting, every packet for which `pick` has a value.
  func takeAll<Value>(_ pick: (GamePacket) -> Value?) -> [Value] {
    defer { inbox.removeAll { pick($0) != nil } }
    return inbox.compactMap(pick)
  }

  func hasReceived(_ id: Int) -> Bool { inbox.contains { $0.id == id } }

  /// Makes later waits ignore everything received so far.
  func discardInbox() { inbox = [] }

  /// Runs `action` and waits until a map has loaded.
  func awaitMap(after action: () throws -> Void) throws {
    let before = loads
    try action()
    try wait(for: "a map") { loads > before }
  }

  /// Waits until the container has the item, and returns the index that packets use for it.
  func slot(of item: Int, in container: Container = .inventory) throws -> Int {
    try wait(for: "item \(item) in the \(container)") { slots[container]?[item] != nil }
    return slots[container]?[item] ?? 0
  }

  private func take<Value>(_ what: String, _ pick: (GamePacket) -> Value?) throws -> Value {
    while true {
      for (index, packet) in inbox.enumerated() {
        guard let value = pick(packet) else { continue }
        inbox.remove(at: index)
        return value
      }
      try wait(for: what) { inbox.contains { pick($0) != nil } }
    }
  }

  /// Fails at once after a disconnect.
  func wait(for what: String, until isDone: () -> Bool) throws {
    var context: String {
      let messages = inbox.filter { $0.id == 0x008e }.suffix(2).map {
        String(decoding: $0.bytes.dropFirst(4).prefix { $0 != 0 }, as: UTF8.self)
      }
      return "\(what) (\(user); last packets \(inbox.suffix(8).map { String($0.id, radix: 16) }), messages \(messages))"
    }
    try loop.wait(for: context) {
      if isDone() { return true }
      guard isConnected else { throw LabError("disconnected while waiting for \(context)") }
      return false
    }
  }

  // MARK: Automatic behaviour

  /// Handles what has arrived. `GameLoop` calls this.
  func serve(isReadable: Bool) throws {
    guard let current = connection, current.isOpen else { return }
    current.flush()
    if isReadable {
      let packets = try current.receive(ignoringOthers: ignoresOthers, record: isOnMapServer ? recordsMapOutput : nil)
      for packet in packets where connection === current { try handle(packet) }
    }
    if isOnMapServer, LabClock.now > lastSent + GameClient.keepalive { send(GamePacket(0x0360, .u32(0))) }
  }

  /// Acts as if the map-server had sent the player to the same place on another one.
  func redirect(to address: LinkAddress) throws {
    try handle(
      GamePacket(
        0x0ac7, .text(map + ".gat", size: 16), .u16(view.cell.x), .u16(view.cell.y),
        .u32(Int(address.ipv4.byteSwapped)), .u16(Int(address.port))))
  }

  private func handle(_ packet: GamePacket) throws {
    heardAt = LabClock.now
    try follow(packet)
    track(packet)
    view.apply(packet, at: loop.gameTime)
    inbox.append(packet)
  }

  private func follow(_ packet: GamePacket) throws {
    func mapName(at offset: Int) -> String {
      String(decoding: packet.bytes.dropFirst(offset).prefix { $0 != 0 && $0 != UInt8(ascii: ".") }, as: UTF8.self)
    }
    switch packet.id {
    case 0x0ac5, 0x0ac7:
      map = mapName(at: packet.id == 0x0ac5 ? 6 : 2)
      try connect(to: LinkAddress(ipv4: UInt32(packet.u32(at: 22)).byteSwapped, port: UInt16(packet.u16(at: 26))))
      (isOnMapServer, isEntering) = (true, true)
      send(GamePacket(0x0436, .u32(account), .u32(character), .u32(tokens.first), .u64(0), .u8(sex)))
    case 0x02eb, 0x0091:
      if packet.id == 0x0091 { map = mapName(at: 2) }
      (isLoading, isEntering) = (true, true)
      if !loadsSlowly { send(GamePacket(0x007d)) }
    case 0x0b0b where isLoading:
      (isLoading, isEntering) = (false, false)
      loads += 1
    default: break
    }
  }

  private func track(_ packet: GamePacket) {
    switch packet.id {
    case 0x0b08:
      guard let container = Container(rawValue: packet.u8(at: 4)) else { return }
      slots[container] = [:]
    case 0x0b09, 0x0b39:
      guard let container = Container(rawValue: packet.u8(at: 4)) else { return }
      for offset in stride(from: 5, to: packet.bytes.count, by: packet.id == 0x0b09 ? 34 : 68) {
        slots[container, default: [:]][packet.u32(at: offset + 2)] = packet.u16(at: offset)
      }
    case 0x0b41: slots[.inventory, default: [:]][packet.u32(at: 6)] = packet.u16(at: 2)
    case 0x0b44: slots[.storage, default: [:]][packet.u32(at: 8)] = packet.u16(at: 2)
    case 0x0b45: slots[.cart, default: [:]][packet.u32(at: 8)] = packet.u16(at: 2)
    default: break
    }
  }
}
