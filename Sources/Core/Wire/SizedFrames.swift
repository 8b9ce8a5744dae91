/// Cuts a stream into messages that each follow a 32-bit length.
public struct SizedFrames {
  private let limit: Int
  private var buffer: [UInt8] = []

  public init(limit: Int) { self.limit = limit }

  public static func framed(_ message: [UInt8]) -> [UInt8] {
    written(4) { $0.u32(UInt32(message.count)) } + message
  }

  /// Returns the messages that are now complete.
  public mutating func append(_ bytes: some Sequence<UInt8>) throws(WireError) -> [[UInt8]] {
    buffer += bytes
    var (messages, start) = ([[UInt8]](), 0)
    while buffer.count - start >= 4 {
      let size = buffer[start..<start + 4].reversed().reduce(0) { $0 << 8 | Int($1) }
      guard size <= limit else { throw .tooLarge }
      guard buffer.count - start >= 4 + size else { break }
      messages.append(Array(buffer[start + 4..<start + 4 + size]))
      start += 4 + size
    }
    if start > 0 { buffer = Array(buffer[start...]) }
    return messages
  }
}
