import Glibc

/// Follows the output files of servers, and collects the lines that report an error or a closed link.
struct Consoles {
  struct Line {
    let file: String
    let text: String
    /// The text without its numbers, which differ between two servers.
    var pattern: String { text.replacing(#/[0-9]+/#, with: "#") }
  }

  private static let levels: [String] = ["[Error]", "[Fatal Error]", "[SQL]"]
  /// rAthena reports these as a warning or a status.
  private static let closedLinks: [String] = [
    "Connection to Char Server lost", "Connection to Login Server lost", "has disconnected",
  ]

  /// Bytes read, by inode, because a full file is renamed.
  private var offsets: [ino_t: Int] = [:]

  /// Returns what has been written since the last call.
  mutating func read(_ files: [String]) -> [Line] {
    var lines: [Line] = []
    for file in files.flatMap({ [$0 + ".1", $0] }) {
      guard let status = Files.status(file) else { continue }
      let known = offsets[status.st_ino].flatMap { $0 <= status.st_size ? $0 : nil } ?? 0
      guard known < status.st_size else { continue }
      let bytes = Files.bytes(file, from: known)
      guard let end = bytes.lastIndex(of: UInt8(ascii: "\n")) else { continue }
      offsets[status.st_ino] = known + end + 1
      lines += bytes[..<end].split { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
        .compactMap(Consoles.complaint).map { Line(file: file, text: $0) }
    }
    return lines
  }

  private static func complaint(in bytes: ArraySlice<UInt8>) -> String? {
    let line = Array(bytes.filter { $0 != 0 }) + [0]
    return line.withUnsafeBytes { buffer in
      guard let start = buffer.assumingMemoryBound(to: CChar.self).baseAddress else { return nil }
      if let found = levels.lazy.compactMap({ strstr(start, $0) }).first { return String(cString: found) }
      guard closedLinks.contains(where: { strstr(start, $0) != nil }) else { return nil }
      return String(cString: strchr(start, Int32(UInt8(ascii: "["))).map { UnsafePointer($0) } ?? start)
    }
  }
}
