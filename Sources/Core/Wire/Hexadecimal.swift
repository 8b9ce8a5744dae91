import CSodium

extension UnsafeRawBufferPointer {
  /// Two hexadecimal digits a byte, in lower case.
  package var hex: String {
    guard let bytes = baseAddress?.assumingMemoryBound(to: UInt8.self) else { return "" }
    return String(unsafeUninitializedCapacity: 2 * count + 1) { text in
      sodium_bin2hex(UnsafeMutablePointer(OpaquePointer(text.baseAddress.unsafelyUnwrapped)), text.count, bytes, count)
      return 2 * count
    }
  }
}

extension [UInt8] {
  package var hex: String { withUnsafeBytes(\.hex) }

  /// `nil` unless the text is an even number of hexadecimal digits, in either case.
  package init?(hexadecimal: String) {
    let size = hexadecimal.utf8.count
    self.init(repeating: 0, count: size / 2)
    guard sodium_hex2bin(&self, size / 2, hexadecimal, size, nil, nil, nil) == 0 else { return nil }
  }
}

extension FixedWidthInteger {
  /// With leading zeros, to the width of the type.
  package var paddedHex: String { withUnsafeBytes(of: bigEndian, \.hex) }
}
