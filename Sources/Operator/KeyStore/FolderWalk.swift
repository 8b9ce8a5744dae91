import Configuration
package import Control
import Glibc
import SystemPackage

/// Reads the files below a folder, in the order of their paths (bytes). Links are followed; loops end at the limits.
package enum FolderWalk {
  package static let depthLimit = 16
  package static let fileLimit = 16_384
  /// Of one file.
  package static let sizeLimit = 64 << 20

  /// Lends every file that is wanted. What is neither a file nor a folder is passed over.
  ///
  /// - Parameters:
  ///   - folders: where to begin, relative to `root`; one that is missing is passed over.
  ///   - wants: by path relative to `root`. Folders are asked about with a `/` behind.
  ///   - skipped: hears of links that lead nowhere or in a circle, and of whatever cannot be read, with the reason.
  ///     Without it, these are errors.
  package static func read(
    _ folders: [String], of root: String, wants: (String) -> Bool, skipped: ((String, String) -> Void)? = nil,
    _ body: (_ path: String, _ content: [UInt8]) throws(Fault) -> Void
  ) throws(Fault) {
    var count = 0
    for folder in folders.sorted() where PrivateFile.exists("\(root)/\(folder)") {
      try walk(folder, root, above: [], &count, wants, skipped, body)
    }
  }

  /// - Parameter above: device and inode of the folders between the start and `folder`.
  private static func walk(
    _ folder: String, _ root: String, above: [[UInt]], _ count: inout Int, _ wants: (String) -> Bool,
    _ skipped: ((String, String) -> Void)?, _ body: (String, [UInt8]) throws(Fault) -> Void
  ) throws(Fault) {
    func skip(_ path: String, _ reason: String) throws(Fault) {
      guard let skipped else {
        throw Fault(.cannotRead, ["file": "\(root)/\(path)", "reason": reason], at: "\(root)/\(path)")
      }
      skipped(path, reason)
    }
    let place = "\(root)/\(folder)"
    var own = stat()
    stat(place, &own)
    let identity = [UInt(own.st_dev), UInt(own.st_ino)]
    guard above.count < depthLimit, !above.contains(identity) else {
      return try skip(folder, "folders are nested more than \(depthLimit) deep")
    }
    guard faccessat(AT_FDCWD, place, R_OK, AT_EACCESS) == 0 else {
      return try skip(folder, "\(Errno.last)")
    }
    for name in try names(in: place) {
      let path = "\(folder)/\(name)"
      var status = stat()
      guard stat("\(root)/\(path)", &status) == 0 else {
        let reason = name.contains("\u{fffd}") ? "its name is not UTF-8" : "\(Errno.last)"
        if skipped == nil || wants(path) { try skip(path, reason) }
        continue
      }
      switch status.st_mode & S_IFMT {
      case S_IFDIR where wants(path + "/"):
        try walk(path, root, above: above + [identity], &count, wants, skipped, body)
      case S_IFREG where wants(path):
        count += 1
        guard count <= fileLimit else {
          throw Fault(.cannotRead, ["file": root, "reason": "it has more than \(fileLimit) files"], at: root)
        }
        switch SystemFiles().read("\(root)/\(path)", limit: sizeLimit) {
        case .found(_, let bytes) where bytes.count <= sizeLimit: try body(path, bytes)
        case .found: try skip(path, "it is larger than \(sizeLimit >> 20) MiB")
        case .missing: try skip(path, "there is no such file")
        case .failed(let reason): try skip(path, reason)
        }
      default: break
      }
    }
  }

  package static func names(in folder: String) throws(Fault) -> [String] {
    do {
      return try Paths.names(in: folder).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    } catch {
      throw .unreadable(folder, error)
    }
  }
}
