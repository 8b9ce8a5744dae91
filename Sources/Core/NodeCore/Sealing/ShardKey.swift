import Hashing
import SecureChannel
package import Wire

/// Encrypts and authenticates the values that are written in one epoch of one shard.
///
/// A sealed value is the epoch (varint), a nonce (24 bytes), the ciphertext of XChaCha20-Poly1305 and its tag (16 bytes).
/// The nonce is a keyed hash of name and value, so no nonce repeats even if an epoch does, as after a lost store.
package struct ShardKey: Hashable, Sendable {
  /// The cipher's key, and then the nonce's.
  package static let size: Int = 2 * XChaChaPoly.keySize

  package let epoch: Epoch
  let bytes: [UInt8]

  package init(secret: [UInt8], shard: ShardID, epoch: Epoch) {
    var hash: Blake2b = Blake2b(outputSize: ShardKey.size)
    hash.update("mesh-shard-key/1")
    hash.update(shard.rawValue)
    hash.update(epoch.rawValue)
    hash.update(secret)
    self.epoch = epoch
    bytes = hash.finish()
  }

  init(_ reader: inout Reader) throws(WireError) {
    epoch = Epoch(try reader.u64())
    bytes = [UInt8](try reader.take(ShardKey.size))
  }

  func write(into writer: inout Writer) {
    writer.u64(epoch.rawValue)
    writer.append(bytes)
  }

  /// Nil for bytes that are no sealed value.
  static func epoch(of sealed: [UInt8]) -> Epoch? { header(of: sealed)?.epoch }

  package func seal(_ value: [UInt8], named name: [UInt8]) -> [UInt8] {
    let nonce: [UInt8] = nonce(for: value, named: name)
    let tag: [UInt8] = Array(repeating: 0, count: XChaChaPoly.tagSize)
    var sealed: [UInt8] = written(10 + nonce.count + value.count + tag.count) { writer in
      writer.varint(epoch.rawValue)
      writer.append(nonce)
      writer.append(value)
      writer.append(tag)
    }
    withCipher(nonce: nonce, name: name) { key, nonce, name in
      sealed.withUnsafeMutableBytes { bytes in
        let body = UnsafeMutableRawBufferPointer(rebasing: bytes.suffix(value.count + tag.count))
        XChaChaPoly.seal(inPlace: body, key: key, nonce: nonce, authenticating: name)
      }
    }
    return sealed
  }

  /// Nil unless this key has sealed the value under this name.
  package func open(_ sealed: [UInt8], named name: [UInt8]) -> [UInt8]? {
    guard let header = ShardKey.header(of: sealed), header.epoch == epoch else { return nil }
    var body: [UInt8] = Array(sealed[header.size...])
    let nonce: [UInt8] = Array(sealed[(header.size - XChaChaPoly.nonceSize)..<header.size])
    let isAuthentic: Bool = withCipher(nonce: nonce, name: name) { key, nonce, name in
      body.withUnsafeMutableBytes { XChaChaPoly.open(inPlace: $0, key: key, nonce: nonce, authenticating: name) != nil }
    }
    guard isAuthentic else { return nil }
    body.removeLast(XChaChaPoly.tagSize)
    return body
  }

  private static func header(of sealed: [UInt8]) -> (epoch: Epoch, size: Int)? {
    sealed.withUnsafeBytes { bytes in
      var reader: Reader = Reader(bytes)
      guard let epoch = try? reader.varint(), (try? reader.take(XChaChaPoly.nonceSize)) != nil else { return nil }
      return (Epoch(epoch), bytes.count - reader.remaining)
    }
  }

  private func nonce(for value: [UInt8], named name: [UInt8]) -> [UInt8] {
    bytes.suffix(XChaChaPoly.keySize).withUnsafeBytes { key in
      var hash: Blake2b = Blake2b(outputSize: XChaChaPoly.nonceSize, key: key)
      hash.update(UInt64(name.count))
      hash.update(name)
      hash.update(value)
      return hash.finish()
    }
  }

  private func withCipher<Result>(
    nonce: [UInt8], name: [UInt8],
    _ body: (_ key: UnsafeRawBufferPointer, _ nonce: UnsafeRawBufferPointer, _ name: UnsafeRawBufferPointer) -> Result
  ) -> Result {
    bytes.prefix(XChaChaPoly.keySize).withUnsafeBytes { key in
      nonce.withUnsafeBytes { nonce in name.withUnsafeBytes { body(key, nonce, $0) } }
    }
  }
}
