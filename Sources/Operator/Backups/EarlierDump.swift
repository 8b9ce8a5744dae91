import Control

/// Mends the rows of a dump that `mariadb-dump` has written in the character set `binary`, as up to release 0.5.0.
///
/// Such a dump has the text of a UUID, an IP address or a MySQL document as a string of bytes, which the server takes for
/// the stored form. It also has values for generated columns, which MySQL refuses.
package struct EarlierDump {
  private enum Repair {
    case text
    case generated
  }

  private static let textTypes: Set<String> = ["uuid", "inet4", "inet6", "json"]
  /// The server has cut, rounded or replaced a value.
  private static let changeCodes: [Int] = [1_048, 1_263, 1_264, 1_265, 1_292, 1_300, 1_301, 1_366]
  private static let shownChanges: Int = 20
  private static let modeSetting: [UInt8] = Array("/*!40101 SET @OLD_SQL_MODE=".utf8)

  /// What such a dump cannot have.
  package private(set) var omissions: [String] = []
  /// By quoted names, for the tables that need a repair.
  private var tables: [String: [(column: String, repair: Repair?)]] = [:]
  /// The lines so far of a `CREATE TABLE`.
  private var definition: [UInt8]?
  /// The table whose `INSERT` has just begun.
  private var opening: String?
  /// For the values of the present `INSERT`.
  private var repairs: [Repair?] = []

  package init() {}

  /// In a first pass, it gets all lines that create or fill tables.
  package mutating func noteDefinition(_ line: UnsafeRawBufferPointer, isFirst: Bool) {
    if isFirst { definition = line.begins("CREATE TABLE ") ? [] : nil }
    definition? += line
    guard let whole = definition, whole.suffix(2).elementsEqual(";\n".utf8) else { return }
    definition = nil
    let words: [TableText.Text] = TableText.split(whole[...], at: " ")
    guard let table = words.dropFirst(2).first?.text else { return }
    var columns: [(column: String, repair: Repair?)] = []
    for column in TableText.columns(in: whole) {
      let (name, type) = (column[0].text, column[1].text)
      let isGenerated: Bool = column.contains { $0.text == "GENERATED" }
      columns.append((name, isGenerated ? .generated : EarlierDump.textTypes.contains(type) ? .text : nil))
      let place: String = "in the column \(name) of the table \(table)"
      if type == "float", !isGenerated { omissions.append("all but six digits of the numbers \(place)") }
      if type.hasPrefix("enum(") || type.hasPrefix("set("), type.contains("?") {
        omissions.append("any member with an emoji \(place)")
      }
    }
    if words.contains(where: { $0.starts(with: "VERSIONING".utf8) }) {
      omissions.append("the history of the table \(table)")
    }
    if columns.contains(where: { $0.repair != nil }) { tables[table] = columns }
  }

  /// In the second pass, before each statement.
  ///
  /// - Parameter table: quoted; `nil` for other statements.
  package mutating func begin(insertInto table: String?) { (opening, repairs) = (table, []) }

  /// Gets each line, the first of an `INSERT` from behind the table's name. Returns `nil` if it needs no change.
  package mutating func repair(_ line: UnsafeRawBufferPointer) -> [UInt8]? {
    if line.starts(with: EarlierDump.modeSetting) { return Array(line) + "SET \(MoveSession.exactSettings);\n".utf8 }
    let columns: [(column: String, repair: Repair?)]? = opening.flatMap { tables[$0] }
    opening = nil
    guard columns != nil || !repairs.isEmpty else { return nil }
    let bytes: [UInt8] = Array(line)
    var rows: TableText.Text = bytes[...]
    if let columns {
      let words: [TableText.Text] = TableText.split(rows, at: " ")
      guard let keyword = words.first(where: { $0.starts(with: "VALUES".utf8) }) else { return nil }
      let names: [String] = TableText.list(in: rows[..<keyword.startIndex]).map(\.text)
      repairs =
        names.isEmpty ? columns.map(\.repair) : names.map { name in columns.first { $0.column == name }?.repair }
      rows = rows[keyword.startIndex...]
    }
    var (repaired, end): ([UInt8], Int) = ([], 0)
    for row in TableText.split(rows, at: ",") {
      for case (let value, let repair?) in zip(TableText.list(in: row), repairs) {
        repaired += bytes[end..<value.startIndex]
        repaired +=
          repair == .generated ? Array("DEFAULT".utf8) : Array("CONVERT(".utf8) + value + " USING utf8mb4)".utf8
        end = value.endIndex
      }
    }
    return repaired + bytes[end...]
  }

  /// The server's warnings that a value was not stored as it is in the dump, once for each column.
  ///
  /// - Parameter output: of `mariadb --show-warnings`.
  static func changedValues(in output: [UInt8]) -> [String] {
    let starts: [String] = changeCodes.map { "Warning (Code \($0)): " }
    var seen: Set<Substring> = []
    let lines: [Substring] = output.text.split(separator: "\n").filter { line in
      guard starts.contains(where: line.hasPrefix) else { return false }
      let column: Substring = line[(line.firstRange(of: "olumn ")?.upperBound ?? line.startIndex)...]
      return seen.insert(column.split(separator: " at row ").first ?? column).inserted
    }
    let rest: [String] = lines.count > shownChanges ? ["and \(lines.count - shownChanges) more columns"] : []
    return lines.prefix(shownChanges).map { String($0.drop { $0 != ":" }.dropFirst(2)).printable(limit: 300) } + rest
  }
}
