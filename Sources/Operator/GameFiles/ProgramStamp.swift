import Hashing
import KeyStore
import RathenaTree
import WorldData

/// Remembers the address of home's map-server program, which takes a second to read and hash.
struct ProgramStamp {
  private let path: String
  /// `nil` if the program is missing or has just changed.
  private let identity: String?

  /// Create it before reading the program, so that a change during the reading outdates the stamp.
  init(root: String, store: ReleaseStore, now: Int) {
    path = store.folder + "/program-stamp"
    identity = FileMemo.identity(of: "\(root)/\(ReleasePath.program)", now: now)
  }

  func matches(_ file: Release.File) -> Bool {
    guard let line = line(for: file) else { return false }
    return (try? TreePath.content(path, in: ".", limit: line.count)) == line
  }

  /// A stamp that cannot be written only makes the next deploy read the program.
  func record(_ file: Release.File) {
    if let line = line(for: file) { try? PrivateFile.replace(path, with: line) }
  }

  private func line(for file: Release.File) -> [UInt8]? { identity.map { Array("\($0) \(file.address.hex)\n".utf8) } }
}
