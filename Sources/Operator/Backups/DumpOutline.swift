import Control

/// A dump without its rows. All methods block.
///
/// Its tables are loaded under other names, so that no account can use one before all are whole.
struct DumpOutline {
  /// For views, routines, triggers and events together.
  private static let sizeLimit: Int = 256 << 20

  /// Quoted.
  private(set) var tables: [String] = []
  private(set) var definers: Set<AccountName> = []
  /// Those in which the events were defined, so it is empty if there is no event.
  private(set) var timeZones: Set<String> = []
  /// For a dump that `mariadb-dump` has written for an earlier release.
  private(set) var earlier: EarlierDump?
  private var lines: [(part: DumpReader.Part, bytes: [UInt8])] = []
  private let backup: Backup
  private let file: String
  private let number: Int

  /// - Parameter number: tells the files of one database apart.
  init(_ file: String, number: Int, isOfEarlierRelease: Bool, of backup: Backup) throws(Fault) {
    (self.backup, self.file, self.number) = (backup, file, number)
    earlier = isOfEarlierRelease ? EarlierDump() : nil
    var size = 0
    try DumpReader.read(file, of: backup) { line, part, isFirst throws(Fault) in
      if isFirst, line.begins("CREATE TABLE "), let name = DumpOutline.table(in: line) { tables.append(name.text) }
      guard part != .tables else {
        earlier?.noteDefinition(line, isFirst: isFirst)
        return
      }
      size += line.count
      guard size <= DumpOutline.sizeLimit else {
        throw Fault(.backupUnusable, ["folder": backup.folder, "reason": "\(file) has over 256 MiB of definitions"])
      }
      note(line, of: part)
    }
  }

  /// It needs no quotes.
  func hiddenName(ofTable index: Int) -> String { "mesh_restoring_\(number)_\(index)" }

  /// - Parameter table: quoted. A sequence keeps its name.
  func nameWhileLoading(_ table: String) -> String { tables.firstIndex(of: table).map(hiddenName) ?? table }

  /// Gives the tables in a server's message their real names.
  func revealing(_ message: String) -> String {
    tables.indices.reduce(message) { $0.replacing("`\(hiddenName(ofTable: $1))`", with: tables[$1].printable()) }
  }

  func script(_ part: DumpReader.Part) -> [UInt8] {
    lines.filter { $0.part == part || $0.part == .session }.flatMap(\.bytes)
  }

  /// Hands over the statements that create and fill the hidden tables, in pieces.
  func writeTables(to write: ([UInt8]) throws(Fault) -> Void) throws(Fault) {
    var piece: [UInt8] = []
    var earlier: EarlierDump? = self.earlier
    try DumpReader.read(file, of: backup) { line, part, isFirst throws(Fault) in
      guard part == .tables || part == .session else { return }
      // Hidden tables need no lock, and under one a column's default cannot use a sequence.
      if isFirst, line.begins("LOCK TABLES ") { return }
      let name = isFirst ? DumpOutline.table(in: line) : nil
      if let name {
        piece += line[..<name.place.lowerBound]
        piece += nameWhileLoading(name.text).utf8
      }
      let rest = DumpReader.Line(rebasing: line[(name?.place.upperBound ?? 0)...])
      if isFirst { earlier?.begin(insertInto: line.begins("INSERT ") ? name?.text : nil) }
      if let repaired = earlier?.repair(rest) { piece += repaired } else { piece += rest }
      guard piece.count >= 1 << 16 else { return }
      try write(piece)
      piece.removeAll(keepingCapacity: true)
    }
    try write(piece)
  }

  private mutating func note(_ line: DumpReader.Line, of part: DumpReader.Part) {
    var bytes = Array(line)
    let text = String(decoding: line.prefix(1_024), as: UTF8.self)
    if line.begins("/*!50003 CREATE*/", "/*!50106 CREATE*/", "/*!50013 DEFINER=", "CREATE DEFINER="),
      let start = text.firstRange(of: "DEFINER=")?.upperBound
    {
      let name = String(text[start...]).splitOutsideQuotes(at: " ")[0].splitOutsideQuotes(at: "*")[0]
      definers.insert(AccountName(quoted: name))
    }
    if line.begins("/*!50003 SET time_zone "), let zone = text.split(separator: "'").dropFirst().first {
      timeZones.insert(String(zone))
    }
    // A replica disables the events that it has received, and the restored server is no replica.
    if part == .events, line.begins("/*!50106 CREATE*/", "CREATE DEFINER="),
      let start = bytes.firstRange(of: Array(" PRESERVE ".utf8))?.upperBound,
      case let state = "DISABLE ON SLAVE".utf8, bytes[start...].starts(with: state)
    {
      bytes.replaceSubrange(start..<start + state.count, with: "ENABLE".utf8)
    }
    lines.append((part, bytes))
  }

  /// Names what a line of a `script` begins to create, such as "the view `v`".
  static func object(atLine line: Int, of script: [UInt8]) -> String {
    let lines = script.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).dropFirst(line).prefix(3)
    let words: [String] = lines.flatMap { $0.prefix(1_024).text.splitOutsideQuotes(at: " ") }.filter { !$0.isEmpty }
    let kinds: Set<String> = ["view", "trigger", "function", "procedure", "package", "event"]
    let found = words.drop { !kinds.contains($0.lowercased()) }.prefix(2)
    guard found.count == 2, let kind = found.first, let name = found.last else { return "a definition" }
    return "the \(kind.lowercased()) \(name.printable())"
  }

  private static func table(in line: DumpReader.Line) -> (text: String, place: Range<Int>)? {
    let quote = UInt8(ascii: "`")
    guard line.begins("INSERT ", "REPLACE ", "CREATE TABLE ", "DROP TABLE ", "/*!40000 ALTER TABLE "),
      let start = line.firstIndex(of: quote)
    else { return nil }
    var end = start
    // A quote in the name is doubled.
    while line[end...].first == quote, let next = line[(end + 1)...].firstIndex(of: quote) { end = next + 1 }
    return (String(decoding: line[start..<end], as: UTF8.self), start..<end)
  }
}
