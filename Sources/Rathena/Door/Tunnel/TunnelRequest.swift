import Hashing
package import RathenaProtocol
package import Wire

/// A frame that `libmeshclient` sends to a door (`docs/design/protocols.md`): {kind 1, body length 4, body}.
///
/// Numbers are little-endian. Both sides skip unknown kinds, and ignore bytes after the known fields.
///
///     1 hello   version 1, Ed25519 public key 32. The first frame; the key is new for each session.
///     2 data    game bytes. The first one starts a session.
///     3 ping    token 8. Every 250 ms during a session, and every 5 s otherwise.
///     4 resume  ticket length 2, ticket, signature 64, game bytes received 8, the bytes sent since `acknowledged`.
///               The signature covers "mesh-resume/1", this tunnel's challenge and the ticket.
///     5 fetch   type 1 (1 catalogue, 2 map), hash 32. One at a time.
///     6 report  a `ClientReport`. Every 10 s during a session.
///     7 bye     empty. The game client has closed, so the door need not keep the session.
package enum TunnelRequest: Hashable {
  case hello(key: [UInt8])
  case data([UInt8])
  case ping(UInt64)
  case resume(ticket: [UInt8], Signature, received: UInt64, backlog: [UInt8])
  case fetch(ClientObject)
  case report(ClientReport)
  case bye

  package static let keySize: Int = 32

  /// Nil for a kind that a later client has added.
  init?(kind: UInt8, body: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(body)
    switch kind {
    case 1:
      guard try reader.u8() != 0 else { throw .invalid }
      self = .hello(key: [UInt8](try reader.take(TunnelRequest.keySize)))
    case 2: self = .data([UInt8](body))
    case 3: self = .ping(try reader.u64())
    case 4:
      let ticket = [UInt8](try reader.take(Int(try reader.u16())))
      self = try .resume(
        ticket: ticket, reader.signature(), received: reader.u64(), backlog: [UInt8](reader.take(reader.remaining)))
    case 5:
      let type = try reader.u8()
      guard let hash = Digest(bytes: try reader.take(Digest.size)) else { throw .invalid }
      self = .fetch(ClientObject(type: type, hash: hash))
    case 6: self = .report(try ClientReport(from: &reader))
    case 7: self = .bye
    default: return nil
    }
  }
}

/// Cuts the stream that follows the preamble into requests.
package struct TunnelReader {
  package static let preamble: [UInt8] = [0xff, 0xff, 0x4d, 0x45, 0x53, 0x48, 0x0d, 0x0a]
  package static let headerSize: Int = 5
  package static let bodyLimit: Int = 66_560

  private var pending: [UInt8] = []

  package init() {}

  /// The requests that these bytes complete.
  package mutating func read(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> [TunnelRequest] {
    pending.append(contentsOf: bytes)
    var requests: [TunnelRequest] = []
    let result = pending.withUnsafeBytes { bytes in
      Result { () throws(WireError) in try TunnelReader.cut(bytes, into: &requests) }
    }
    pending.removeFirst(try result.get())
    return requests
  }

  /// Returns the number of bytes used.
  private static func cut(_ bytes: UnsafeRawBufferPointer, into requests: inout [TunnelRequest]) throws(WireError)
    -> Int
  {
    var reader = Reader(bytes)
    while reader.remaining >= headerSize {
      let (kind, length) = (try reader.u8(), Int(try reader.u32()))
      guard length <= bodyLimit else { throw .tooLarge }
      guard length <= reader.remaining else { return bytes.count - reader.remaining - headerSize }
      if let request = try TunnelRequest(kind: kind, body: reader.take(length)) { requests.append(request) }
    }
    return bytes.count - reader.remaining
  }
}
