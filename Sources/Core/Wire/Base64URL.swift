import CSodium

/// Unpadded base64url (RFC 4648, 5). One byte string has one text: stray bits at the end are refused.
package enum Base64URL {
  private static let variant: Int32 = sodium_base64_VARIANT_URLSAFE_NO_PADDING

  package static func text(of bytes: [UInt8]) -> String {
    var text = [CChar](repeating: 0, count: sodium_base64_encoded_len(bytes.count, variant))
    return text.withUnsafeMutableBufferPointer {
      String(cString: sodium_bin2base64($0.baseAddress.unsafelyUnwrapped, $0.count, bytes, bytes.count, variant))
    }
  }

  package static func isDigit(_ character: UInt8) -> Bool {
    (character | 0x20) &- UInt8(ascii: "a") < 26 || character &- UInt8(ascii: "0") < 10 || "-_".utf8.contains(character)
  }

  /// `nil` for a character outside of the alphabet, an impossible length or stray bits.
  package static func bytes(of text: some Sequence<UInt8>) -> [UInt8]? {
    let digits = text.map(CChar.init(truncatingIfNeeded:))
    var bytes = [UInt8](repeating: 0, count: digits.count * 3 / 4)
    // libsodium 1.0.18 reads every byte above ASCII as `_`.
    guard digits.allSatisfy({ $0 > 0 }),
      sodium_base642bin(&bytes, digits.count * 3 / 4, digits, digits.count, nil, nil, nil, variant) == 0
    else { return nil }
    return bytes
  }
}
