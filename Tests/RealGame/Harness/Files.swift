import FoundationEssentials
import Glibc
import MeshLab

enum Files {
  static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

  /// Sorted. A missing folder is empty.
  static func names(in folder: String) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()
  }

  static func makeFolder(_ path: String) throws {
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
  }

  /// A missing file is empty.
  static func bytes(_ path: String, from offset: Int = 0) -> [UInt8] {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return [] }
    defer { close(file) }
    lseek(file, off_t(offset), SEEK_SET)
    var (content, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 16 << 10))
    while case let count = read(file, &chunk, chunk.count), count > 0 { content += chunk[..<count] }
    return content
  }

  static func text(_ path: String) -> String { String(decoding: bytes(path), as: UTF8.self) }

  static func append(_ text: String, to path: String) throws { try LabFiles.write(text, to: path) }

  static func replace(_ path: String, with text: String) throws { try replace(path, with: Array(text.utf8)) }
  static func replace(_ path: String, with bytes: [UInt8]) throws { try Data(bytes).write(to: URL(filePath: path)) }

  /// Follows links.
  static func status(_ path: String) -> stat? {
    var status = stat()
    return stat(path, &status) == 0 ? status : nil
  }
}
