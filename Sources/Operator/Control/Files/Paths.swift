import FoundationEssentials
import Glibc
import SystemPackage

/// The file system by path. Failures are `Errno`, whose text goes into messages.
package enum Paths {
  /// In no particular order.
  package static func names(in folder: String) throws -> [String] {
    do {
      return try FileManager.default.contentsOfDirectory(atPath: folder)
    } catch let error as CocoaError {
      throw (error.underlying as? POSIXError).map { Errno(rawValue: $0.code.rawValue) } ?? error
    }
  }

  /// Absolute and without links. Unlike Foundation's `resolvingSymlinksInPath`, it fails for a missing file.
  package static func resolved(_ path: String) throws -> String {
    guard let found = realpath(path, nil) else { throw Errno.last }
    defer { free(found) }
    return String(cString: found)
  }

  /// Appends random characters to the path. Unlike a folder of `FileManager`, this one is private from the start.
  package static func makeUniqueFolder(_ path: String) throws -> String {
    var template = Array("\(path)XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw Errno.last }
    return String(decoding: template.dropLast().map(UInt8.init(truncatingIfNeeded:)), as: UTF8.self)
  }

  package static func target(ofLink path: String) -> String? {
    try? FileManager.default.destinationOfSymbolicLink(atPath: path)
  }

  /// This program's own file.
  package static let program: String? = target(ofLink: "/proc/self/exe")
}
