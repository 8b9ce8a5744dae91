import Configuration
package import Control
import KeyStore

/// Paths as rAthena's configuration writes them: absolute, or relative to the root of the tree.
package enum TreePath {
  package static func resolved(_ path: String, in root: String) -> String {
    path.hasPrefix("/") ? path : "\(root)/\(path)"
  }

  /// Without empty components, `.`, and inner `..`.
  package static func normalized(_ path: String) -> String {
    var parts: [Substring] = []
    for part in path.split(separator: "/") where part != "." {
      if part == "..", let last = parts.last, last != ".." { parts.removeLast() } else { parts.append(part) }
    }
    return (path.hasPrefix("/") ? "/" : "") + parts.joined(separator: "/")
  }

  /// Whether a normalized path stays inside the tree and outside hidden folders.
  static func isInside(_ path: String) -> Bool {
    !path.hasPrefix("/") && !path.split(separator: "/").contains { $0.hasPrefix(".") }
  }

  /// `nil` if the file does not exist.
  static func content(_ path: String, in root: String) throws(Fault) -> [UInt8]? {
    try content(path, in: root, limit: FolderWalk.sizeLimit)
  }

  package static func content(_ path: String, in root: String, limit: Int) throws(Fault) -> [UInt8]? {
    let place = resolved(path, in: root)
    switch SystemFiles().read(place, limit: limit) {
    case .found(let facts, let bytes):
      // rAthena reads nothing from a folder or from /dev/null.
      guard facts.isRegular else { return nil }
      guard bytes.count <= limit else {
        throw Fault(.cannotRead, ["file": place, "reason": "it is larger than \(limit >> 20) MiB"], at: place)
      }
      return bytes
    case .missing: return nil
    case .failed(let reason): throw Fault(.cannotRead, ["file": place, "reason": reason], at: place)
    }
  }
}
