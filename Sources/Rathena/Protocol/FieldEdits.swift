package import Wire

extension [UInt8] {
  /// Overwrites a field of a frame or struct. Nothing is written beyond the end.
  package mutating func overwrite(at offset: Int, _ body: (inout Writer) -> Void) {
    withUnsafeMutableBytes { bytes in
      var writer = Writer(UnsafeMutableRawBufferPointer(rebasing: bytes.dropFirst(offset)))
      body(&writer)
    }
  }
}
