import SecureChannel
import Wire

/// Relay frames from a linked host, each led by its length. Length 0 lets a second pass.
enum TunnelFuzz {
  /// Every kind of frame, to and from a relay.
  static var seeds: [[UInt8]] {
    let id = [UInt8](repeating: 9, count: 8)
    let zeros = [UInt8](repeating: 0, count: 48)
    let contents: [[UInt8]] = [[1] + zeros, [2] + id, [3] + id + zeros, [4] + id + [0, 0, 0, 0], [5] + id]
    return [1, 2].map { (leg: UInt8) in
      contents.flatMap { (content: [UInt8]) -> [UInt8] in
        [UInt8(9 + content.count), content[0] == 1 ? 0x80 : 0, leg] + id + content
      }
    }
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    let host = HostileHost.met()
    guard let link = host.open(nil) else { preconditionFailure("no link") }
    var pieces = Pieces(Reader(bytes))
    while let (piece, isDatagram) = pieces.next() {
      guard !piece.isEmpty else {
        host.pass(seconds: 1)
        continue
      }
      let body = [UInt8](piece.prefix(16_000))
      body.withUnsafeBytes { if let frame = try? RelayFrame($0) { precondition(frame.bytes == body, "two encodings") } }
      let channel = (isDatagram ? LinkChannel.relayedDatagrams : .relayedStreams).rawValue
      let header = host.bytes(7) { writer in
        writer.append([channel, channel, 0])
        writer.u32(UInt32(body.count))
      }
      host.receive(link.chunk(header + body, isLast: false), on: link.connection)
    }
    for case .linkFrame in host.takeEvents() { preconditionFailure("a relay frame has left the channel") }
    keep(host.channel.counters[.relayRefused])
  }
}
