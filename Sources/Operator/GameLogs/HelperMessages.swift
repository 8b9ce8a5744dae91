package import Wire

/// The framing between a node and its `mesh-logs`: a 32-bit length, then the message.
package struct HelperMessages {
  private static let sizeLimit: Int = LogUpload.sizeLimit + 1_024

  private var buffer: [UInt8] = []

  package init() {}

  package static func framed(_ message: [UInt8]) -> [UInt8] { written(4) { $0.u32(UInt32(message.count)) } + message }

  /// Returns the messages that are now complete.
  package mutating func append(_ bytes: some Sequence<UInt8>) throws(WireError) -> [[UInt8]] {
    buffer += bytes
    var messages: [[UInt8]] = []
    while buffer.count >= 4 {
      let size = buffer.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
      guard size <= HelperMessages.sizeLimit else { throw .tooLarge }
      guard buffer.count >= 4 + size else { break }
      messages.append(Array(buffer[4..<4 + size]))
      buffer.removeFirst(4 + size)
    }
    return messages
  }
}

/// An upload with the sender that the bridge's node has authenticated.
package struct LogDelivery {
  package let host: HostID
  package let name: String
  /// An encoded `LogUpload`, not checked yet.
  package let upload: [UInt8]

  package init(host: HostID, name: String, upload: [UInt8]) {
    (self.host, self.name, self.upload) = (host, name, upload)
  }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.withUnsafeBytes { bytes in
      Result { () throws(WireError) -> LogDelivery in
        var reader = Reader(bytes)
        let host = try reader.hostID()
        let name = String(decoding: try reader.take(Int(reader.u8())), as: UTF8.self)
        return LogDelivery(host: host, name: name, upload: Array(try reader.take(reader.remaining)))
      }
    }.get()
  }

  package var bytes: [UInt8] {
    let name = name.utf8.prefix(64)
    return written(8) { $0.hostID(host) } + [UInt8(name.count)] + name + upload
  }
}
