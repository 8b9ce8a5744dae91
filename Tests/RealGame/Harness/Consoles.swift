import Glibc

/// Follows the output files of servers, and collects the lines that report an error or a closed link.
struct Consoles {
  struct Line {
    let file: String
    let text: String
    /// The text without its numbers, which differ between two servers.
    let pattern: String

    /// Overwrites `bytes`. A start can print 40,000 errors, and Swift's collections are slow in the test build.
    fileprivate init(file: String, bytes: UnsafeMutablePointer<CChar>) {
      (self.file, text) = (file, String(cString: bytes))
      var (read, written) = (0, 0)
      while bytes[read] != 0 {
        bytes[written] = bytes[read]
        if isdigit(Int32(bytes[read])) == 0 { written += 1 }
        read += 1
      }
      bytes[written] = 0
      pattern = String(cString: bytes)
    }
  }

  /// A script's syntax error follows an empty error line.
  private static let levels: [String] = [
    "[Error]", "[Fatal Error]", "[SQL]: DB error", "script error on", "ERROR: AddressSanitizer",
  ]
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
      guard let stream = fopen(file, "re") else { continue }
      defer { fclose(stream) }
      fseek(stream, known, SEEK_SET)
      var (buffer, capacity): (UnsafeMutablePointer<CChar>?, Int) = (nil, 0)
      defer { free(buffer) }
      var offset = known
      defer { offsets[status.st_ino] = offset }
      // An incomplete line waits for the next call.
      while case let count = getline(&buffer, &capacity, stream), count > 0, let line = buffer, line[count - 1] == 10 {
        offset += count
        line[count - 1] = 0
        if let bytes = Consoles.complaint(in: line) { lines.append(Line(file: file, bytes: bytes)) }
      }
    }
    return lines
  }

  private static func complaint(in line: UnsafeMutablePointer<CChar>) -> UnsafeMutablePointer<CChar>? {
    func find(_ parts: [String]) -> UnsafeMutablePointer<CChar>? {
      var index = 0
      while index < parts.count {
        if let found = strstr(line, parts[index]) { return found }
        index += 1
      }
      return nil
    }
    if let found = find(levels) { return found }
    return find(closedLinks) == nil ? nil : strchr(line, Int32(UInt8(ascii: "["))) ?? line
  }
}
