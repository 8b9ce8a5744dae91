package import Wire

/// A request that one node passes to another, and its answer. Layout: {kind 1, number 8, fields, line to the end}.
package enum ForwardedMessage: Equatable {
  /// The line has no line feed.
  case request(number: UInt64, user: UInt32, line: [UInt8])
  /// A piece of an answer's line. No further line follows one whose pieces have `isLast`.
  case answer(number: UInt64, isLast: Bool, piece: [UInt8])
  /// The client has gone.
  case cancel(number: UInt64)

  package static let pieceSize: Int = 128 << 10

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    switch try (reader.u8(), reader.u64()) {
    case (0, let number):
      self = try .request(number: number, user: reader.u32(), line: [UInt8](reader.take(reader.remaining)))
    case (let kind, let number) where kind == 1 || kind == 2:
      self = try .answer(number: number, isLast: kind == 2, piece: [UInt8](reader.take(reader.remaining)))
    case (3, let number): self = .cancel(number: number)
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  package var bytes: [UInt8] {
    let (kind, number, user, rest): (UInt8, UInt64, UInt32?, [UInt8]) =
      switch self {
      case .request(let number, let user, let line): (0, number, user, line)
      case .answer(let number, let isLast, let piece): (isLast ? 2 : 1, number, nil, piece)
      case .cancel(let number): (3, number, nil, [])
      }
    return written(13 + rest.count) { writer in
      writer.u8(kind)
      writer.u64(number)
      if let user { writer.u32(user) }
      writer.append(rest)
    }
  }
}
