import Hashing
package import Wire

/// The two public keys that make a host's identity, 64 bytes: X25519 (handshakes) then Ed25519 (records).
///
/// People paste it as 86 characters of unpadded base64url: that is the `public-key` of a bootstrap line.
package struct HostKey: Hashable, Sendable {
  package static let size = 64
  /// Characters of the text form.
  package static let textSize = 86
  /// X25519 public key, 32 bytes.
  package let exchange: [UInt8]
  /// Ed25519 public key, 32 bytes.
  package let signing: [UInt8]
  /// The first 8 bytes of BLAKE2b-256("mesh-id/1" ‖ exchange ‖ signing), read big-endian.
  package let hostID: HostID

  /// `nil` unless both are 32 bytes.
  package init?(exchange: [UInt8], signing: [UInt8]) {
    guard exchange.count == 32, signing.count == 32 else { return nil }
    self.exchange = exchange
    self.signing = signing
    var hash = Blake2b()
    hash.update("mesh-id/1")
    hash.update(exchange)
    hash.update(signing)
    hostID = HostID(rawValue: Digest(of: hash).low.byteSwapped)
  }

  /// True for another host that shares a key or the id with this one. Sessions go by the X25519 key and records by the
  /// id: each of the two would be taken for the other, and be expelled with it.
  package func collides(with other: HostKey) -> Bool {
    self != other && (exchange == other.exchange || signing == other.signing || hostID == other.hostID)
  }
}

extension HostKey: CustomStringConvertible, LosslessStringConvertible {
  package var description: String { Base64URL.text(of: exchange + signing) }

  /// Reads 86 characters of base64url; anything else is `nil`.
  package init?(_ text: String) {
    guard text.utf8.count == HostKey.textSize, let bytes = Base64URL.bytes(of: text.utf8), bytes.count == HostKey.size
    else { return nil }
    self.init(exchange: [UInt8](bytes[..<32]), signing: [UInt8](bytes[32...]))
  }
}

extension Reader {
  package mutating func hostKey() throws(WireError) -> HostKey {
    let exchange = [UInt8](try take(32))
    let signing = [UInt8](try take(32))
    guard let key = HostKey(exchange: exchange, signing: signing) else { throw .invalid }
    return key
  }
}

extension Writer {
  package mutating func hostKey(_ key: HostKey) {
    append(key.exchange)
    append(key.signing)
  }
}
