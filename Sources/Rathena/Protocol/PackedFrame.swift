package import Wire

/// A frame that is kept, without the zeros at its end. Saves mostly consist of them: a storage has room for 600 items, and
/// what a player has saved at once takes 100 KB as frames and some KB here.
package struct PackedFrame: Equatable, Sendable {
  package let bytes: [UInt8]
  /// Of the whole frame.
  package let frameSize: Int

  package init(_ frame: Frame) {
    bytes = [UInt8](frame.bytes.withoutZerosAtEnd(keeping: Frame.variableHeader))
    frameSize = frame.count
  }

  /// `bytes` of one, or a whole frame.
  /// - Throws: as `Frame`.
  package init(stored bytes: UnsafeRawBufferPointer, table: FrameTable) throws(WireError) {
    var reader = Reader(bytes)
    switch table.length(of: try reader.u16()) {
    case .unknown: throw .invalid
    case .fixed(let length): frameSize = length
    case .variable:
      frameSize = Int(try reader.u16())
      guard frameSize >= Frame.variableHeader else { throw .truncated }
    }
    guard bytes.count <= frameSize else { throw .trailing }
    self.bytes = [UInt8](bytes)
  }

  /// A final save of somebody who plays on.
  package var notFinal: PackedFrame {
    guard bytes.count > SaveFrame.finalOffset,
      bytes.starts(with: withUnsafeBytes(of: Command.saveCharacter.littleEndian, Array.init))
    else { return self }
    var bytes = bytes
    bytes[SaveFrame.finalOffset] = 0
    return PackedFrame(bytes: bytes, frameSize: frameSize)
  }

  private init(bytes: [UInt8], frameSize: Int) {
    self.bytes = bytes
    self.frameSize = frameSize
  }

  package func write(into writer: inout Writer) {
    writer.append(bytes)
    writer.zeros(frameSize - bytes.count)
  }

  /// Hands the whole frame to `body`.
  package func unpacked<Result>(table: FrameTable, _ body: (Frame) -> Result) throws(WireError) -> Result {
    let whole = written(frameSize) { write(into: &$0) }
    let result: Swift.Result<Result, WireError> = whole.withUnsafeBytes { bytes in
      Swift.Result { () throws(WireError) in body(try Frame(bytes, table: table)) }
    }
    return try result.get()
  }
}

extension UnsafeRawBufferPointer {
  package func withoutZerosAtEnd(keeping least: Int = 0) -> UnsafeRawBufferPointer {
    var end = count
    // Most of a save is empty item slots.
    while end >= least + 128 {
      var bits: UInt64 = 0
      for word in 0..<16 { bits |= loadUnaligned(fromByteOffset: end &- 128 &+ 8 &* word, as: UInt64.self) }
      guard bits == 0 else { break }
      end -= 128
    }
    while end >= least + 8, loadUnaligned(fromByteOffset: end - 8, as: UInt64.self) == 0 { end -= 8 }
    while end > least, self[end - 1] == 0 { end -= 1 }
    return UnsafeRawBufferPointer(rebasing: self[..<end])
  }
}
