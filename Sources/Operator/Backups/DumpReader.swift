import Control
import Glibc
import KeyStore
import SystemPackage

/// Sorts the lines of a backup's dump by the step of a restore that runs them. It blocks.
struct DumpReader {
  enum Part {
    /// Settings, which every step needs.
    case session
    case tables
    /// Triggers, routines, and the placeholders that let views name each other.
    case definitions
    case views
    case events
  }

  typealias Line = UnsafeRawBufferPointer

  /// Begins each line of a definition that was broken when the backup was made. A restore tries it, but a plain load of the
  /// dump would stop there.
  static let brokenMark: String = "-- broken: "

  private var part: Part = .session
  private var isInStatement: Bool = false
  /// Between two `DELIMITER` lines, where the text is the operator's.
  private var isInProgram: Bool = false
  /// With its line end.
  private var delimiter: [UInt8] = []
  /// The last line has ended with it.
  private var mayLeaveProgram: Bool = false
  /// MariaDB 11 puts an event's settings outside its `DELIMITER` lines, where they look like a trigger's.
  private var isAmongEvents: Bool = false
  /// The real views follow the second `USE`.
  private var uses: Int = 0

  /// - Parameter body: gets each line with its end, and whether it begins a statement.
  static func read(_ name: String, of backup: Backup, _ body: (Line, Part, Bool) throws(Fault) -> Void) throws(Fault) {
    let input = try backup.open(name)
    defer { close(input) }
    let (near, far) = try Tool.channel()
    guard let stream = fdopen(near, "r") else { preconditionFailure("out of memory") }
    defer { fclose(stream) }
    let gzip: Subprocess
    do {
      defer { close(far) }
      gzip = try Subprocess(["gzip", "--decompress"], input: input, output: .descriptor(far))
    }
    defer { gzip.stop(within: .seconds(5)) }
    var (reader, capacity) = (DumpReader(), 0)
    var buffer: UnsafeMutablePointer<CChar>?
    defer { free(buffer) }
    func hand(_ line: Line) throws(Fault) {
      let isFirst: Bool = !reader.isInStatement && !reader.isInProgram
      if let part = reader.sort(line) { try body(line, part, isFirst) }
    }
    // The beginning of a line that has a line end inside a name.
    var start: [UInt8] = []
    while case let count = getline(&buffer, &capacity, stream), count > 0 {
      var line = Line(start: buffer, count: count)
      if reader.uses > 1, line.begins(brokenMark) { line = Line(rebasing: line.dropFirst(brokenMark.utf8.count)) }
      guard !start.isEmpty || !reader.isInProgram && !line.begins("--", "(") && line.endsInsideName else {
        try hand(line)
        continue
      }
      start += line
      guard !start.withUnsafeBytes({ $0.endsInsideName }) else { continue }
      try start.withUnsafeBytes { whole in Result { () throws(Fault) in try hand(whole) } }.get()
      start = []
    }
    guard feof(stream) != 0 else { throw gzip.failure("cannot be read: \(Errno.last)") }
    try gzip.finish(within: Tool.timeLimit)
  }

  /// `nil` for a comment.
  private mutating func sort(_ line: Line) -> Part? {
    if isInProgram {
      isInProgram = !(mayLeaveProgram && line.begins("DELIMITER ;\n"))
      mayLeaveProgram = line.suffix(delimiter.count).elementsEqual(delimiter)
      return part
    }
    if !isInStatement {
      if line.begins("--", "\n") { return nil }
      // It turns the client's sandbox on, and has no semicolon.
      if line.begins("/*M!999999", "/*!999999") { return .session }
      if line.begins("USE ") { uses += 1 }
      if line.begins("/*!50106 ") { isAmongEvents = !line.begins("/*!50106 SET TIME_ZONE") }
      part = part(beginningWith: line)
      isInProgram = line.begins("DELIMITER ;;")
      if isInProgram { (delimiter, mayLeaveProgram) = (Array(line.dropFirst("DELIMITER ".utf8.count)), true) }
    }
    isInStatement = !line.suffix(2).elementsEqual(";\n".utf8)
    return part
  }

  private func part(beginningWith line: Line) -> Part {
    if isAmongEvents || line.begins("/*!50106 ") { return .events }
    if line.begins("/*!50001 ", "DELIMITER ") { return uses > 1 ? .views : .definitions }
    if line.begins("/*!50003 ", "/*!50032 ", "ALTER DATABASE ") { return .definitions }
    let statement = line.begins("/*") ? Line(rebasing: line.drop { $0 != UInt8(ascii: " ") }.dropFirst()) : line
    return statement.begins("SET ") ? .session : .tables
  }
}

extension DumpReader.Line {
  func begins(_ texts: String...) -> Bool { texts.contains { starts(with: $0.utf8) } }

  /// It does not look at an `INSERT`'s values, which are long and have no names.
  fileprivate var endsInsideName: Bool {
    var quotes = TableText.Quotes()
    for index in indices where quotes.isOutside(self[index]) {
      if self[index] == UInt8(ascii: "V"), self[index...].starts(with: "VALUES".utf8) { return false }
    }
    return quotes.open == "`"
  }
}
