import Configuration
import KeyStore
package import WorldData

/// Reads files by the paths that rAthena's configuration gives: absolute, or relative to its root.
package struct TreeFolder {
  private let root: String
  private let sizeLimit: Int

  /// A file above `sizeLimit` is read to one byte beyond the limit, so that the caller can refuse it.
  package init(root: String, sizeLimit: Int) { (self.root, self.sizeLimit) = (root, sizeLimit) }

  /// Like rAthena, treats anything but a regular file as missing.
  package func read(_ path: String) -> MapList.Reading {
    switch SystemFiles().read(path.hasPrefix("/") ? path : "\(root)/\(path)", limit: sizeLimit) {
    case .found(let facts, let bytes): facts.isRegular ? .found(bytes) : .missing
    case .missing: .missing
    case .failed(let reason): .failed(reason)
    }
  }
}
