import Configuration
import Control
import KeyStore

/// A small file that the operator may have put into the tree.
enum TypedFile {
  private static let sizeLimit: Int = 1 << 20

  /// Empty if the file is missing.
  static func content(of file: String) throws(Fault) -> [UInt8] {
    switch SystemFiles().read(file, limit: sizeLimit) {
    case .found(let facts, let bytes) where facts.isRegular && bytes.count <= sizeLimit: return bytes
    case .found:
      throw Fault(.cannotRead, ["file": file, "reason": "it is not a regular file of at most 1 MiB"], at: file)
    case .failed(let reason): throw Fault(.cannotRead, ["file": file, "reason": reason], at: file)
    case .missing: return []
    }
  }
}
