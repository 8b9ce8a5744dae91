import Control
import Hashing
import SecureChannel
import SystemPackage

/// What runs here, so that everybody can see who runs something else: a hash of the program itself, which two builds of
/// one version do not share.
package enum ProgramDigest {
  /// First 16 bytes of BLAKE2b-256 over the file; `nil` when it cannot be read. Takes some 10 ms for 30 MB: for the pool.
  package static func measure(_ path: String = "/proc/self/exe") -> [UInt8]? {
    var hash = Blake2b()
    guard (try? FileDescriptor.reading(path) { try $0.pieces { hash.update($0) } }) != nil else { return nil }
    return Digest(of: hash).withBytes { Array($0.prefix(16)) }
  }
}
