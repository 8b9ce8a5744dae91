import CSodium
import Hashing

// Bytes that lie at other hosts and that only one host can read: libsodium's sealed boxes (X25519, XSalsa20-Poly1305).

extension HostKey {
  /// 48 bytes more than what is sealed; `nil` for a key that libsodium refuses. The box has a key of its own, which
  /// libsodium draws from the system: simulations seal nothing.
  package func seal(_ bytes: [UInt8]) -> [UInt8]? {
    var sealed = [UInt8](repeating: 0, count: bytes.count + crypto_box_sealbytes())
    return crypto_box_seal(&sealed, bytes, UInt64(bytes.count), exchange) == 0 ? sealed : nil
  }
}

extension Identity {
  /// What somebody has sealed for this host; `nil` for anything else.
  package func open(_ sealed: [UInt8]) -> [UInt8]? {
    guard sealed.count >= crypto_box_sealbytes() else { return nil }
    var bytes = [UInt8](repeating: 0, count: sealed.count - crypto_box_sealbytes())
    let status = exchange.withPrivateBytes {
      crypto_box_seal_open(&bytes, sealed, UInt64(sealed.count), key.exchange, $0.octets)
    }
    return status == 0 ? bytes : nil
  }
}
