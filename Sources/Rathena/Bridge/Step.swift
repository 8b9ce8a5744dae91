import RathenaProtocol
import Wire

/// The time, counters and effects of one input to the multiplexer, shared by all its parts.
///
/// A frame that does not fit into the effects' buffer is counted and lost: the caller has let the buffer run full.
struct Step {
  let now: Now
  let dialect: LinkDialect
  var counters: MultiplexerCounters
  var effects: MultiplexerEffects
  /// Set if the input is a host's frame.
  var sequence: UInt64 = 0
  /// Something has changed that can let map-servers in or fence them. Most frames change nothing of that.
  var wakesMapServers: Bool = false
  /// Something has changed that can answer the doors' open questions.
  var wakesDoors: Bool = false
  var hasProvenSaves: Bool = false
  /// Shards whose earlier saves of some character no longer count.
  var leftShards: [ShardID] = []
  /// Kept answers that have gone to another host than before, for the firewall's ledger.
  var givenAnswers: [(answer: KeptAnswer, host: HostID)] = []

  var time: UInt64 { now.monotonic }

  mutating func sendUp(upTo maximum: Int, _ body: (inout Writer) -> Void) {
    guard var message = effects.buffer.append(maximum: maximum, body) else { return hitLimit(.buffer) }
    let frame = UnsafeRawBufferPointer(effects.buffer.bytes(of: message))
    if let native = dialect.storage.written(frame, table: dialect.toCharServer) {
      guard let stored = native.withUnsafeBytes({ effects.buffer.append($0) }) else { return hitLimit(.buffer) }
      message = stored
    }
    counters.passedUp &+= 1
    effects.upstream.append(message)
  }

  mutating func sendUp(_ frame: [UInt8]) { sendUp(upTo: frame.count) { $0.append(frame) } }

  /// The receivers share one copy.
  mutating func send(to receivers: some Collection<StreamID>, upTo maximum: Int, _ body: (inout Writer) -> Void) {
    guard !receivers.isEmpty else { return }
    guard let message = effects.buffer.append(maximum: maximum, body) else { return hitLimit(.buffer) }
    for stream in receivers {
      counters.passedDown &+= 1
      effects.downstream.append(MultiplexerEffects.Downstream(stream: stream, message: message))
    }
  }

  mutating func send(to stream: StreamID, upTo maximum: Int, _ body: (inout Writer) -> Void) {
    send(to: CollectionOfOne(stream), upTo: maximum, body)
  }

  mutating func send(_ frame: [UInt8], to stream: StreamID) { send(to: stream, upTo: frame.count) { $0.append(frame) } }

  /// Sends a frame in place of the char-server.
  mutating func answer(_ stream: StreamID, upTo maximum: Int, _ body: (inout Writer) -> Void) {
    counters.answeredHere &+= 1
    send(to: stream, upTo: maximum, body)
  }

  mutating func kick(_ account: UInt32, from stream: StreamID) {
    send(to: stream, upTo: 7) { $0.kickFrame(account: account, reason: KickReason.someoneElseLoggedIn) }
  }

  /// Uses a whisper number that the char-server never gives, so the map-server's answer ends at the bridge.
  mutating func whisper(_ text: String, from sender: String, to name: [UInt8], at stream: StreamID) {
    let size = 60 + text.utf8.count + 1
    send(to: stream, upTo: size) {
      $0.command(Command.whisperToServers)
      $0.u16(UInt16(size))
      $0.u32(.max)
      $0.u32(0)
      $0.linkText(sender, size: 24)
      $0.append(Array(name.prefix(23)))
      $0.zeros(60 - $0.count)
      $0.linkText(text, size: text.utf8.count + 1)
    }
  }

  mutating func schedule(_ kind: MultiplexerTimer, after delay: UInt64, subject: UInt64 = 0, token: UInt32 = 0) {
    effects.deadlines.append(
      Deadline(at: time &+ delay, timer: Timer(kind: kind.rawValue, subject: subject, token: token)))
  }

  mutating func report(_ event: MultiplexerEvent) { effects.events.append(event) }

  mutating func reach(_ branch: RareBranch) { counters.rareBranches.insert(branch) }

  mutating func hitLimit(_ limit: MultiplexerLimit) {
    counters.limitsHit &+= 1
    report(.limitHit(limit))
  }
}

enum MultiplexerTimer: UInt8 {
  case keepalive = 1
  /// More waits for the char-server than one call may send.
  case flush
  /// A door's question has waited.
  case door
  /// Doors have had time to report the players they hold.
  case doorsKnown
  /// A player whose client left during a crossing has had time to come through another door.
  case crossing
  /// Saves have been sent, and nothing has been asked since.
  case proof
  /// This bridge has stopped serving, and the char-server has had time to answer it.
  case leftovers
  /// An unreachable door no longer holds its player.
  case doorAway
  /// A client that was sent to another door has had time to arrive.
  case doorChange
  /// A parked frame has waited long enough for its evidence.
  case parked
  /// A shard's delayed saves are due.
  case round
  /// `leftovers` follows in a later turn of the event loop.
  case lastRead
  /// Some sessions have yet to log out.
  case lateLogouts
}

extension [UInt8] {
  /// A frame whose fields all have four bytes.
  static func frame(_ command: UInt16, _ fields: UInt32...) -> [UInt8] {
    Wire.written(2 + 4 * fields.count) {
      $0.command(command)
      for field in fields { $0.u32(field) }
    }
  }

  /// Reads a frame that the bridge has made or kept.
  @discardableResult
  func asFrame<Result>(_ table: FrameTable, _ body: (Frame) -> Result) -> Result? {
    withUnsafeBytes { bytes in (try? Frame(bytes, table: table)).map(body) }
  }
}
