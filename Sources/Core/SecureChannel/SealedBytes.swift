import CSodium
import Hashing
package import Wire

// Bytes that lie at other hosts and that only one host can read: libsodium's sealed boxes (X25519, XSalsa20-Poly1305).

extension HostKey {
  /// 48 bytes more than what is sealed; `nil` for a key that libsodium refuses.
  ///
  /// This is the construction of `crypto_box_seal`, which cannot be called here: it draws the box's ephemeral key from the
  /// system, so a simulation could not be repeated.
  package func seal(_ bytes: [UInt8], entropy: any Entropy) -> [UInt8]? {
    withTemporaryBytes(crypto_box_secretkeybytes()) { privateKey -> [UInt8]? in
      entropy.fill(privateKey)
      var publicKey = [UInt8](repeating: 0, count: crypto_box_publickeybytes())
      guard crypto_scalarmult_base(&publicKey, privateKey.octets) == 0 else { return nil }
      let (keys, nonceSize) = (publicKey + exchange, crypto_box_noncebytes())
      var nonce = [UInt8](repeating: 0, count: nonceSize)
      var box = [UInt8](repeating: 0, count: bytes.count + crypto_box_macbytes())
      guard crypto_generichash(&nonce, nonceSize, keys, UInt64(keys.count), nil, 0) == 0,
        crypto_box_easy(&box, bytes, UInt64(bytes.count), nonce, exchange, privateKey.octets) == 0
      else { return nil }
      return publicKey + box
    }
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
