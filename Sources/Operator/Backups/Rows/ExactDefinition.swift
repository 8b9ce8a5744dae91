import Control
import RathenaTree

/// Puts back what `SHOW CREATE TABLE` loses. It blocks.
///
/// The server prints `?` for a character of an `ENUM`, a `SET` or a default that its own character set lacks, such as an
/// emoji, and only six digits of a `FLOAT`. A temporary table with the same column gives the real values.
struct ExactDefinition {
  /// Each of their characters is shown, so that a `?` is a real one.
  private static let shownCharacterSets: Set<String> = ["latin1", "utf8", "utf8mb3"]

  private(set) var bytes: [UInt8]
  /// Columns whose definition could not be checked, for want of the right to create temporary tables.
  private(set) var doubtful: [String] = []

  init(_ shown: [UInt8], of table: ObjectName, columns: [TableColumn], on session: MoveSession) throws(Fault) {
    bytes = shown
    let probe: String = ObjectName(table.schema, ObjectName.ownPrefix + "probe").sql
    // From the end, so that the places of the earlier words stay valid.
    for words in TableText.columns(in: shown).reversed() {
      guard var column = columns.first(where: { $0.sql == words[0].text }) else { continue }
      let standard: TableText.Text? = words.drop { $0.text != "DEFAULT" }.dropFirst().first.flatMap {
        ExactDefinition.mayBeInexact(default: $0, of: column) ? $0 : nil
      }
      let hasLostMembers: Bool =
        ["enum", "set"].contains(column.type) && ExactDefinition.mayLackCharacters(words[1], of: column)
      guard standard != nil || hasLostMembers else { continue }
      let creation = "CREATE TEMPORARY TABLE \(probe) SELECT \(column.sql) FROM \(table.sql) LIMIT 0"
      guard try session.refusal(of: creation) == nil else {
        doubtful.append(column.name)
        continue
      }
      column.isNullable = false
      func literal(of value: String) throws(Fault) -> String {
        try session.run("DELETE FROM \(probe)")
        try session.run("INSERT INTO \(probe) (\(column.sql)) VALUES (\(value))")
        let expression: String = column.hasBytes ? column.sql : column.literalExpression()
        let cell: [UInt8] = try session.cells("SELECT \(expression) FROM \(probe)").first ?? []
        return column.hasBytes ? Quoting.sqlBytes(cell) : cell.text
      }
      if let standard { bytes.replaceSubrange(standard.indices, with: try literal(of: "DEFAULT").utf8) }
      if hasLostMembers {
        var members: [String] = []
        for index in TableText.list(in: words[1]).indices {
          members.append(try literal(of: column.type == "set" ? "\(UInt64(1) << index)" : "\(index + 1)"))
        }
        bytes.replaceSubrange(words[1].indices, with: "\(column.type)(\(members.joined(separator: ",")))".utf8)
      }
      try session.run("DROP TEMPORARY TABLE \(probe)")
    }
  }

  private static func mayBeInexact(default word: TableText.Text, of column: TableColumn) -> Bool {
    if column.type == "float" {
      return Double(word.text.filter { $0 != "'" }) != nil && word.text.count(where: \.isNumber) >= 6
    }
    return column.hasBytes && word.first == UInt8(ascii: "'") && mayLackCharacters(word, of: column)
  }

  private static func mayLackCharacters(_ word: TableText.Text, of column: TableColumn) -> Bool {
    let isBinary: Bool = ["", "binary"].contains(column.characterSet)
    return !shownCharacterSets.contains(column.characterSet)
      && word.contains { $0 == UInt8(ascii: "?") || $0 >= 128 && isBinary }
  }
}
