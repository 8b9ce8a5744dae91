import CLZ4

/// Compression of stored values. The caller keeps the original size, and limits it.
package enum LZ4Block {
  package static func compress(_ plain: [UInt8]) -> [UInt8] {
    let room = LZ4_compressBound(Int32(plain.count))
    return [UInt8](unsafeUninitializedCapacity: Int(room)) { buffer, count in
      count = plain.withUnsafeBytes {
        Int(LZ4_compress_default($0.baseAddress, UnsafeMutableRawPointer(buffer.baseAddress), Int32($0.count), room))
      }
    }
  }

  /// Nil unless the block holds exactly `size` bytes.
  package static func decompress(_ block: UnsafeRawBufferPointer, size: Int) -> [UInt8]? {
    guard size > 0, !block.isEmpty else { return nil }
    let plain = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      let target = UnsafeMutableRawPointer(buffer.baseAddress)
      count = max(0, Int(LZ4_decompress_safe(block.baseAddress, target, Int32(block.count), Int32(size))))
    }
    return plain.count == size ? plain : nil
  }
}
