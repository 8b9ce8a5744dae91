import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

/// A player with his map-server, a strange host, and what each may say.
enum FuzzPlayers {
  static let home = Reign(shard: ShardID(rawValue: 1), host: HostID(rawValue: 1), epoch: Epoch(1))
  /// Host 2 and its shard.
  static let stranger = Reign(shard: ShardID(rawValue: 2), host: HostID(rawValue: 2), epoch: Epoch(1))
  static let player = DoorPlayer(key: PlayerKey(account: 2_000_000, character: 150_000), loginID1: 0x2e1c_06ed)
  static let accountBytes = withUnsafeBytes(of: player.key.account.littleEndian) { [UInt8]($0) }
  static let map = name("prontera")
  static let strangersMap = name("geffen")

  private static func name(_ text: String) -> LinkMapName {
    guard let name = LinkMapName(text) else { preconditionFailure("not a map's name") }
    return name
  }

  static let authRequest = written(20) {
    $0.command(Command.authRequest)
    $0.u32(player.key.account)
    $0.u32(player.key.character)
    $0.u32(player.loginID1)
    $0.zeros(6)
  }

  /// A struct `mmo_charstatus`, cut short: nothing here looks behind its head.
  private static func status(into writer: inout Writer) {
    writer.u32(player.key.character)
    writer.u32(player.key.account)
    writer.zeros(192)
  }

  static let authAccepted = written(225) {
    $0.command(Command.authAccepted)
    $0.u16(225)
    $0.u32(player.key.account)
    $0.u32(player.loginID1)
    $0.zeros(13)
    status(into: &$0)
  }

  private static let save = written(213) {
    $0.command(Command.saveCharacter)
    $0.u16(213)
    $0.u32(player.key.account)
    $0.u32(player.key.character)
    $0.u8(1)
    status(into: &$0)
  }

  /// Of a map-server, about a player who is not on it.
  static var frames: [[UInt8]] {
    let list = written(14) { $0.userListFrame([player.key]) }
    let offline = written(10) { $0.characterFrame(Command.characterOffline, player.key) }
    let castles = written(6) {
      $0.command(Command.askCastles)
      $0.u16(6)
      $0.u16(1)
    }
    let whisper = written(60) {
      $0.command(Command.whisper)
      $0.u16(60)
      $0.linkText("One", size: 24)
      $0.linkText("Two", size: 24)
      $0.zeros(8)
    }
    return [authRequest, save, list, offline, [], castles, whisper]
  }

  /// Pieces of a client that comes to play, and of the map-server that lets him in and is lost.
  static var connection: [UInt8] {
    let first =
      [0x36, 0x04] + accountBytes + [0xf0, 0x49, 2, 0, 0xed, 6, 0x1c, 0x2e, 0xad, 4, 0xcb, 2, 0, 0, 0, 0, 1] as [UInt8]
    let accepted = [0x83, 2] + accountBytes + [0xeb, 2, 0x7e, 0x8c, 0x3a, 0, 0x1d, 4, 0x90, 5, 5, 0, 0] as [UInt8]
    let isServers: UInt8 = 0x80
    return [UInt8(first.count), 0] + first + [UInt8(accepted.count), isServers] + accepted
      + [2, 0, 0x7d, 0, 3, isServers, 0x81, 0, 1, 0, 0, 6, 0, 0x60, 3, 1, 2, 3, 4]
  }

  static var linkMessages: [[UInt8]] {
    let frame: [UInt8] = authRequest
    let place = DoorPlace(map: map, x: 116, y: 73)
    let fromHost = frame.withUnsafeBytes { frame in
      [
        .begin, .open(stream: 1, home.shard, home.epoch, ProcessNumber(4)),
        .frame(stream: 1, home.epoch, sequence: 1, frame), .left(home, by: home.epoch, sequence: 1, frame),
        .caughtUp(home.shard, home.epoch), .close(stream: 1), .gone(home.shard, home.epoch),
        .moving(home.shard, home.epoch, to: stranger.host), .leaving(home.shard, home.epoch), .prepare(home.shard),
        .chosen(player.key, map, isExposed: false), .hello, .request(topic: .logRows, frame),
        .door(number: 1, .enter(player)), .door(number: 1, .closed),
        .door(number: 1, .movable(.lan(1))), .door(number: 1, .tookOver(player)),
        .door(number: 1, .claim(player, from: DoorID(host: stranger.host, number: 1))),
        .offer(DoorOffer(publicPort: 1, local: [.virtual], checks: [DoorOffer.Check(.virtual, isOpen: true)])),
        .clients(ClientsFuzz.report),
        .door(number: 1, .reenter(player, from: home, place: place, isDead: false, cause: .lost)),
      ].map { (message: CharLinkMessage.FromHost) in message.encoded() }
    }
    let spares = SpareDoors(
      key: [UInt8](repeating: 1, count: SpareDoors.keySize), entries: [.init(host: home.host, address: .virtual)])
    let fromBridge = frame.withUnsafeBytes { frame in
      [
        .frame(stream: 1, frame), .taken(home, sequence: 1),
        .taken(home, sequence: 1, except: [SaveTarget(Command.saveCharacter, of: 1)]),
        .close(stream: 1, isOutdated: true),
        .verdict(door: 1, .route(home, map: map)), .verdict(door: 1, .notYet),
        .verdict(door: 1, .resume(from: home, place, isDead: true)),
        .order(.check([.virtual])), .order(.clearance(DoorClearance(moving: 1))),
        .verdict(door: 1, .redirect(.virtual, place)), .verdict(door: 1, .leave(atOnce: true)),
        .order(.spares(spares)), .verdict(door: 1, .granted), .verdict(door: 1, .outage),
        .kill(home.shard, home.epoch), .stop(home.shard, home.epoch),
        .empty(home.shard, home.epoch), .successor(home.shard, home.epoch, stranger.host), .reign(home), .serving,
        .blocks(BlockList(acknowledged: 1, blocks: ClientsFuzz.report.blocks)),
        .reply(topic: .logRows, frame),
      ].map { (message: CharLinkMessage.FromBridge) in message.encoded() }
    }
    let players = frame.withUnsafeBytes { frame in
      [
        PlayerMessage.open(1, home.shard, home.epoch), .toServer(1, frame), .leave(1), .opened(1), .toClient(1, frame),
        .keep(1, token: 2), .mark(1, offset: 2), .takenOver(1, delivered: 2), .passedOn(1), .forcedOut(1),
        .takeOver(2, from: PlayerStream(door: home.host, number: 1), token: 2, offset: 0),
      ]
      .map { $0.encoded() }
    }
    let bundle: [UInt8] = [OutputBundle.kind, 1, 0, 0, 0, 0, 0, 0, 0, 5, 0x40, 2, 0x80, 0, 5, 0x80, 1, 0, 9, 0, 0]
    return fromHost + fromBridge + players + [bundle, PlayFrame.open(PlainConnectionID(1), address: 2).encoded()]
  }
}

/// A bridge that is linked to its char-server and serves `FuzzPlayers.player` on `FuzzPlayers.home`; a stranger has begun
/// a char-link beside.
struct FuzzBridge {
  private var multiplexer = Multiplexer(settings: MultiplexerSettings(user: "s1", password: "p1"))
  private var effects = MultiplexerEffects(buffer: MessageBuffer())
  private var now = FuzzWorld.shared.now
  private var deadlines: [Deadline] = []
  private var sequence: UInt64 = 0

  /// Frames that were not passed on.
  private(set) var refused = 0

  init(strangerOwnsShard: Bool) {
    let (home, stranger) = (FuzzPlayers.home, FuzzPlayers.stranger)
    handle(
      .world([
        ServedShard(shard: home.shard, maps: [FuzzPlayers.map]),
        ServedShard(shard: stranger.shard, maps: [FuzzPlayers.strangersMap]),
      ]))
    for host in [home.host, stranger.host] { handle(.host(host, trustClass: 1)) }
    handle(.active(true))
    handle(.upstreamOpened)
    // Taken; how storages are called; welcome to a server; no fame yet.
    say([0xf9, 0x2a, 0, 0x8c, 0x38, 4, 0])
    say(
      written(61) {
        $0.command(Command.welcome)
        $0.u16(53)
        $0.zeros(49)
        $0.append([0x1b, 0x2b, 8, 0, 8, 0, 8, 0])
      })
    start(home, map: FuzzPlayers.map, isOwner: true)
    _ = hear(FuzzPlayers.authRequest, from: home)
    say(FuzzPlayers.authAccepted)
    precondition(multiplexer.presence.row(account: FuzzPlayers.player.key.account) != nil, "the player is not in")
    start(stranger, map: FuzzPlayers.strangersMap, isOwner: strangerOwnsShard)
  }

  private mutating func start(_ reign: Reign, map: LinkMapName, isOwner: Bool) {
    if isOwner {
      handle(.owner(reign.shard, reign))
      handle(.caughtUp(reign))
    }
    let address = LinkAddress(ipv4: 0x7f00_0001, port: 17_000)
    handle(.streamOpened(StreamID(reign.host.rawValue), reign, process: ProcessNumber(1), door: address))
    handle(.streamExtended(StreamID(reign.host.rawValue), isLogged: false))
    _ = hear(written(60) { $0.loginFrame(user: "s1", password: "p1", address: address) }, from: reign)
    _ = hear(written(64) { $0.mapListFrame([map]) }, from: reign)
  }

  /// Bytes of the char-server.
  mutating func say(_ bytes: [UInt8]) { bytes.withUnsafeBytes { _ = handle(.upstream($0)) } }

  /// A frame of a map-server; what the char-server hears of it.
  mutating func hear(_ frame: [UInt8], from reign: Reign) -> [[UInt8]] {
    sequence += 1
    return frame.withUnsafeBytes {
      handle(.frame($0, StreamID(reign.host.rawValue), reign.epoch, sequence: sequence))
    }
  }

  /// A message of the host's extension; what all extensions get.
  mutating func relay(_ message: RelayMessage, from reign: Reign) -> [RelayMessage] {
    for host in [FuzzPlayers.home.host, FuzzPlayers.stranger.host] {
      handle(.streamExtended(StreamID(host.rawValue), isLogged: true))
    }
    multiplexer.handle(.relay(message, StreamID(reign.host.rawValue)), now: now, into: &effects)
    defer { effects.removeAll() }
    return effects.relays.map(\.message)
  }

  mutating func pass(seconds: UInt64) {
    now.monotonic += Nanoseconds.seconds(seconds)
    let due = deadlines.filter { $0.at <= now.monotonic }
    deadlines.removeAll { $0.at <= now.monotonic }
    for deadline in due { handle(.deadline(deadline.timer)) }
  }

  @discardableResult
  private mutating func handle(_ input: MultiplexerInput) -> [[UInt8]] {
    multiplexer.handle(input, now: now, into: &effects)
    defer { effects.removeAll() }
    deadlines += effects.deadlines
    refused += effects.journal.count
    return effects.upstream.map { [UInt8](effects.buffer.bytes(of: $0)) }
  }
}
