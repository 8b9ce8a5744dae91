package import RathenaBridge
import RathenaFirewall
package import RathenaProtocol
import Wire

/// The bridge's multiplexer with one map-server of a class 1 host, in virtual time. The caller is the char-server's socket.
package final class VolunteerBridge {
  package private(set) var multiplexer: Multiplexer = Multiplexer(
    settings: MultiplexerSettings(user: "s1", password: "p1"))
  package var toCharServer: (UnsafeRawBufferPointer) -> Void = { _ in }
  package var toMapServer: (Frame) -> Void = { _ in }
  private let dialect: LinkDialect
  private let reign: Reign = Reign(shard: ShardID(rawValue: 1), host: HostID(rawValue: 1), epoch: Epoch(1))
  private var effects: MultiplexerEffects = MultiplexerEffects(buffer: MessageBuffer())
  private var now: Now = Now(monotonic: Nanoseconds.seconds(1), wall: Nanoseconds.seconds(1_800_000_000))
  private var deadlines: [Deadline] = []
  private var cutter: FrameCutter
  private var sequence: UInt64 = 0
  private var pendingLogin: (() -> Void)?

  package init(_ dialect: LinkDialect) { (self.dialect, cutter) = (dialect, FrameCutter(table: dialect.toMapServer)) }

  package var isServing: Bool { multiplexer.isLinked && multiplexer.server(of: reign.shard) != nil }

  /// The shard has Prontera and castle 1. The char-server sends clients to a map-server that has connected earlier.
  package func start(saveFacts: [[Int]] = []) {
    guard let map = LinkMapName("prontera") else { preconditionFailure("the name fits") }
    let address = LinkAddress(ipv4: 0x7f00_0001, port: 1)
    var rules = WorldRules(castles: [1: map])
    rules.saveLimits = SaveLimits(lists: saveFacts)
    let inputs: [MultiplexerInput] = [
      .dialect(dialect), .world([ServedShard(shard: reign.shard, maps: [map])]),
      .worldRules(rules),
      .host(reign.host, trustClass: 1), .active(true), .upstreamOpened, .owner(reign.shard, reign),
      .caughtUp(reign),
    ]
    inputs.forEach(handle)
    pendingLogin = { [unowned self] in
      handle(.streamOpened(StreamID(1), reign, process: ProcessNumber(1), door: address))
      // Each save must reach the char-server, so none is merged.
      handle(.streamExtended(StreamID(1), isLogged: false))
      send(written(60) { $0.loginFrame(user: "s1", password: "p1", address: address) })
      send(written(20) { $0.mapListFrame([map]) })
    }
  }

  /// Asks for the character as a shop, which needs no client. Only class 0 may do that unasked.
  package func admit(_ player: PlayerKey) {
    handle(.host(reign.host, trustClass: 0))
    send(
      written(20) {
        $0.u16(Command.authRequest)
        $0.u32(player.account)
        $0.u32(player.character)
        $0.zeros(9)
        $0.u8(1)
      })
    handle(.host(reign.host, trustClass: 1))
  }

  /// Asks for the loan without which the bridge takes no save of a guild's storage.
  package func borrowStorage(ofGuild guild: UInt32, for player: PlayerKey) {
    var request: RelayMessage = StorageMessage(.use, guild: guild).relayed
    request.actor = player.character
    handle(.relay(request, StreamID(1)))
  }

  /// A frame of the map-server.
  package func send(_ frame: [UInt8]) {
    sequence += 1
    frame.withUnsafeBytes { handle(.frame($0, StreamID(1), reign.epoch, sequence: sequence)) }
  }

  /// Bytes of the char-server.
  package func receive(_ bytes: [UInt8]) throws {
    var frames: [[UInt8]] = []
    try bytes.withUnsafeBytes { try cutter.cut($0) { frames.append(Array($0)) } }
    for var frame in frames {
      if frame.withUnsafeBytes(Command.of) == Command.authAccepted {
        // The bridge admits a shop only on its shard, wherever the last save has left it.
        let start = try frame.withUnsafeBytes {
          dialect.character.entry.characterStart(in: try Frame($0, table: dialect.toMapServer))
        }
        frame.overwrite(at: start + dialect.character.lastPoint) { $0.linkText("prontera", size: LinkMapName.size) }
      }
      frame.withUnsafeBytes { handle(.upstream($0)) }
    }
    if multiplexer.isLinked { pendingLogin.take()?() }
  }

  package func pass(milliseconds: UInt64) {
    now.monotonic += Nanoseconds.milliseconds(milliseconds)
    let due = deadlines.filter { $0.at <= now.monotonic }
    deadlines.removeAll { [now] in $0.at <= now.monotonic }
    for deadline in due { handle(.deadline(deadline.timer)) }
    handle(.firewall(.tick))
  }

  private func handle(_ input: MultiplexerInput) {
    multiplexer.handle(input, now: now, into: &effects)
    for message in effects.upstream { toCharServer(UnsafeRawBufferPointer(effects.buffer.bytes(of: message))) }
    for answer in effects.downstream {
      let bytes = UnsafeRawBufferPointer(effects.buffer.bytes(of: answer.message))
      if let frame = try? Frame(bytes, table: dialect.toMapServer) { toMapServer(frame) }
    }
    deadlines += effects.deadlines
    let ticket = effects.commitTicket
    effects.removeAll()
    if let ticket { handle(.committed(ticket: ticket)) }
  }
}
