import Glibc

/// Follows the output files of servers, and collects the lines that report an error or a closed link.
struct Consoles {
  struct Line {
    let file: String
    let text: String
    /// The text without its numbers, which differ between two servers.
    var pattern: String { String(decoding: text.utf8.filter { isdigit(Int32($0)) == 0 }, as: UTF8.self) }
  }

  /// The char-server loses the bridge. The next bridge repeats unconfirmed saves, and the char-server refuses a second
  /// copy of a cooldown.
  static let bridgeRestart: [String] = ["Map-server #0 has disconnected", "-5014' for key 'PRIMARY'"]

  /// Plain rAthena prints these too when a player leaves before the char-server has answered, which is a matter of timing.
  private static let lateAnswers: [String] = [
    "intif_parse_Mail_inboxreceived: char not found", "intif_parse_Mail_delete: char not found",
    "chrif_load_scdata: Player of AID", "chrif_bsdata_received: Player with CID",
    "intif_parse_StorageReceived: No player online",
  ]
  /// A script's syntax error follows an empty error line.
  private static let levels: [String] = ["[Error]", "[Fatal Error]", "[SQL]: DB error", "script error on"]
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
      // An incomplete line waits for the next call.
      while case let count = getline(&buffer, &capacity, stream), count > 0, let line = buffer, line[count - 1] == 10 {
        offsets[status.st_ino] = ftell(stream)
        line[count - 1] = 0
        if let text = Consoles.complaint(in: line) { lines.append(Line(file: file, text: text)) }
      }
    }
    return lines
  }

  private static func complaint(in line: UnsafeMutablePointer<CChar>) -> String? {
    if let found = levels.lazy.compactMap({ strstr(line, $0) }).first {
      return lateAnswers.contains { strstr(line, $0) != nil } ? nil : String(cString: found)
    }
    guard closedLinks.contains(where: { strstr(line, $0) != nil }) else { return nil }
    return String(cString: strchr(line, Int32(UInt8(ascii: "["))) ?? line)
  }
}
