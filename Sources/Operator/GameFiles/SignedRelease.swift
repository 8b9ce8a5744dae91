package import Control
package import Hashing
package import Wire

/// A release with the operator's signature: {body, operator key id 4, signature 64}.
package struct SignedRelease: Sendable {
  /// Whether the signature of `domain` and the body is by a trusted operator key with this id.
  package typealias Verification = @Sendable (UInt32, Signature, UnsafeRawBufferPointer) -> Bool

  package static let domain: StaticString = "mesh-release/1"
  /// Holds the longest paths at the limit of files.
  package static let sizeLimit: Int = 5 << 20
  private static let trailerSize: Int = 4 + Signature.size

  package let release: Release
  package let bytes: [UInt8]
  package let address: Digest

  package init(_ release: Release, keyID: UInt32, sign: (UnsafeRawBufferPointer) -> Signature) {
    let body = release.body
    let signature = body.withUnsafeBytes(sign)
    self.release = release
    bytes =
      body
      + written(SignedRelease.trailerSize) { writer in
        writer.u32(keyID)
        writer.signature(signature)
      }
    address = Digest(ofFile: bytes)
  }

  /// Verifies the signature before it parses the body.
  package init(_ bytes: [UInt8], of network: NetworkID, verify: Verification) throws(Fault) {
    let release: Release? = bytes.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      guard let body = try? reader.take(max(0, bytes.count - SignedRelease.trailerSize)), let key = try? reader.u32(),
        let signature = try? reader.signature(), verify(key, signature, body)
      else { return nil }
      return try? Release(body: body)
    }
    guard let release, release.network == network else {
      throw Fault(.releaseRefused, ["reason": "their list is damaged, or not signed by this mesh's operator"])
    }
    (self.release, self.bytes, address) = (release, bytes, Digest(ofFile: bytes))
  }
}
