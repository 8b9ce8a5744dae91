import Hashing
import RathenaProtocol
import Wire

/// What a client presents to continue its session at another door. The client can read it, but not change it.
struct ResumeTicket {
  static let sizeLimit: Int = 512
  static let firstPacketLimit: Int = 255

  /// Wall clock.
  var issued: UInt64
  var clientKey: [UInt8]
  var session: ResumedSession
  /// The issuing door's stream to the owner, and the secret for taking it over.
  var stream: UInt64
  var token: UInt64
  /// Bytes of that stream that the checkpoint includes.
  var serverOffset: UInt64
  /// Game bytes that the client has been sent up to the checkpoint.
  var written: UInt64
  /// Where the client's backlog starts.
  var acknowledged: UInt64

  fileprivate func write(into writer: inout Writer) {
    let state = session.checkpoint
    for value in [issued, session.door.number, stream, token, serverOffset, written, acknowledged] { writer.u64(value) }
    writer.append(clientKey)
    writer.hostID(session.door.host)
    writer.reign(state.reign)
    writer.doorPlace(state.place)
    for flag in [state.isDead, state.isServed, state.isLoading, state.isRepeatingLogin] { writer.u8(flag ? 1 : 0) }
    writer.u32(session.tick)
    writer.u8(UInt8(session.first.count))
    writer.append(session.first)
  }
}

extension ResumeTicket {
  fileprivate init(from reader: inout Reader) throws(WireError) {
    issued = try reader.u64()
    let number = try reader.u64()
    (stream, token, serverOffset) = (try reader.u64(), try reader.u64(), try reader.u64())
    (written, acknowledged) = (try reader.u64(), try reader.u64())
    clientKey = [UInt8](try reader.take(TunnelRequest.keySize))
    let door = DoorID(host: try reader.hostID(), number: number)
    var state = DoorCheckpoint(reign: try reader.reign(), place: try reader.doorPlace())
    (state.isDead, state.isServed) = (try reader.u8() != 0, try reader.u8() != 0)
    (state.isLoading, state.isRepeatingLogin) = (try reader.u8() != 0, try reader.u8() != 0)
    let tick = try reader.u32()
    session = ResumedSession(
      door: door, first: [UInt8](try reader.take(Int(try reader.u8()))), checkpoint: state, tick: tick)
  }
}

/// The keys that bridges have given to this door.
struct TicketKeys {
  /// Each start of a bridge brings a key, and doors do not hear of it at the same moment.
  private static let limit: Int = 4
  private static let lifetime: UInt64 = Nanoseconds.seconds(60)

  /// Newest first.
  private var keys: [[UInt8]] = []

  var isEmpty: Bool { keys.isEmpty }

  mutating func add(_ key: [UInt8]) { keys = Array(([key] + keys.filter { $0 != key }).prefix(TicketKeys.limit)) }

  /// Nil until a bridge has sent a key.
  func seal(_ ticket: ResumeTicket) -> [UInt8]? {
    guard let key = keys.first, ticket.session.first.count <= ResumeTicket.firstPacketLimit else { return nil }
    let body = written(ResumeTicket.sizeLimit) { ticket.write(into: &$0) }
    return body + TicketKeys.tag(of: body, key: key)
  }

  /// Nil for a forged or expired ticket.
  func open(_ bytes: [UInt8], now: Now) -> ResumeTicket? {
    let (body, tag) = (Array(bytes.dropLast(Digest.size)), bytes.suffix(Digest.size))
    // Without an early exit, the time taken says nothing about the right tag.
    let isAuthentic = keys.contains { key in
      zip(TicketKeys.tag(of: body, key: key), tag).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
    guard !body.isEmpty, isAuthentic else { return nil }
    let ticket = body.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      return try? ResumeTicket(from: &reader)
    }
    return ticket.flatMap { max($0.issued, now.wall) - $0.issued <= TicketKeys.lifetime ? $0 : nil }
  }

  private static func tag(of body: [UInt8], key: [UInt8]) -> [UInt8] {
    key.withUnsafeBytes { key -> [UInt8] in
      var hash = Blake2b(key: key)
      hash.update("resume-ticket/1")
      hash.update(body)
      return hash.finish()
    }
  }
}
