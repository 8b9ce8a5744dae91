import Hashing
package import SecureChannel
import WorldData

/// Who has made a backup, and why. That decides who may remove it.
package struct BackupOrigin: Codable, Hashable, Sendable {
  package enum Kind: String, Codable, Sendable {
    /// At the schedule's time.
    case scheduled
    /// By hand, without a folder.
    case extra
    /// By hand, into a folder that the command has named.
    case named
  }

  package let installation: String
  package let kind: Kind

  package init(installation: String, kind: Kind) { (self.installation, self.kind) = (installation, kind) }
}

extension Network {
  /// The same on all hosts. A restored game keeps its network's id, but gets a new secret and so another value here.
  package var installation: String {
    var hash = Blake2b()
    hash.update("mesh-installation/1")
    secret.withBytes { hash.update($0) }
    return String(Digest(of: hash).hex.prefix(16))
  }
}
