package import Database

/// The columns, keys and character set of a table. A copy needs nothing else, such as constraints or partitions.
package struct TableDefinition {
  private struct Part {
    /// Quoted, or `PRIMARY KEY`.
    let name: String
    var text: String

    var id: String { name.lowercased() }
    var isUnique: Bool { !text.hasPrefix("KEY") }

    /// MySQL and the versions of MariaDB spell the same part differently.
    func matches(_ other: Part) -> Bool {
      guard text != other.text else { return true }
      let texts = [text, other.text].map {
        $0.lowercased().replacing(/int\(\d+\)/, with: "int").replacing(#/'|\(\)| default null| using \w+/#, with: "")
      }
      return texts[0] == texts[1]
    }
  }

  private var columns: [Part] = []
  private var keys: [Part] = []
  /// The table's options `CHARSET` and `COLLATE`.
  private var characters: String = ""

  /// - Parameters:
  ///   - table: quoted.
  ///   - waits: false fails at once while the table is locked. Only MariaDB supports that.
  package static func text(of table: String, in database: any DatabaseConnection, waits: Bool = true)
    throws(DatabaseFailure) -> String
  {
    let query = (waits ? "" : "SET STATEMENT lock_wait_timeout = 0 FOR ") + "SHOW CREATE TABLE \(table)"
    let text = try database.rows(query).first?.dropFirst().first.flatMap(\.self) ?? ""
    guard text.hasPrefix("CREATE TABLE") else { throw DatabaseFailure("\(table) is not a table") }
    // The counter changes with every row.
    guard let counter = RuleText.offset(of: " AUTO_INCREMENT=", in: Array(text.utf8)) else { return text }
    let rest = text.utf8.dropFirst(counter + 1).drop { $0 != UInt8(ascii: " ") }
    return String(decoding: Array(text.utf8.prefix(counter)) + rest, as: UTF8.self)
  }

  package init(of table: String, in database: any DatabaseConnection) throws(DatabaseFailure) {
    self.init(try TableDefinition.text(of: table, in: database))
  }

  /// - Parameter text: from `SHOW CREATE TABLE`, which has a line for each column and key.
  package init(_ text: String) {
    let start = #/  (?:((?:UNIQUE )?KEY )?(`(?:[^`]|``)+`|"(?:[^"]|"")+")|PRIMARY KEY) /#
    for line in text.split(separator: "\n").dropFirst() {
      if line.hasPrefix(")") {
        characters = line.firstMatch(of: /DEFAULT CHARSET=\w+(?: COLLATE=\w+)?/).map { String($0.0) } ?? ""
        break
      }
      guard let (_, kind, name) = line.prefixMatch(of: start)?.output else { continue }
      let part = Part(
        name: String(name ?? "PRIMARY KEY"), text: String(line.dropFirst(2).dropLast(line.hasSuffix(",") ? 1 : 0)))
      if kind == nil, name != nil { columns.append(part) } else { keys.append(part) }
    }
  }

  /// With one character set for all text. Another server may lack the original's collations.
  package func using(_ characterSet: String) -> TableDefinition {
    var copy = self
    let clause = /\ (?:CHARACTER SET|COLLATE) \w+/
    for index in columns.indices { copy.columns[index].text.replace(clause, with: "") }
    copy.characters = "DEFAULT CHARSET=\(characterSet) COLLATE=\(characterSet)_bin"
    return copy
  }

  /// MyISAM, like the stock tables: the game loop must not wait for the disk.
  package func creation(of table: String) -> String {
    "CREATE TABLE \(table) (\((columns + keys).map(\.text).joined(separator: ", "))) ENGINE=MyISAM \(characters)"
  }

  /// The statement that gives a copy these columns and unique keys, or `nil` if it has them. A column that stands in the
  /// place of a vanished one counts as renamed, and keeps its values.
  ///
  /// - Parameter keepsColumns: nothing is dropped or renamed.
  package func change(of table: String, from old: TableDefinition, keepsColumns: Bool = false) -> String? {
    var surplus = keepsColumns ? [] : old.columns.filter { part in !columns.contains { $0.id == part.id } }
    let sources = columns.enumerated().map { index, column -> Int? in
      if let same = old.columns.firstIndex(where: { $0.id == column.id }) { return same }
      guard index < old.columns.count, let renamed = surplus.firstIndex(where: { $0.id == old.columns[index].id })
      else { return nil }
      surplus.remove(at: renamed)
      return index
    }
    let order = sources.compactMap(\.self)
    let restatesAll = order != order.sorted() || characters != old.characters
    var clauses = surplus.map { "DROP \($0.name)" }
    for (index, column) in columns.enumerated() {
      let source = sources[index].map { old.columns[$0] }
      guard restatesAll || source?.matches(column) != true else { continue }
      let place = index == 0 ? "FIRST" : "AFTER \(columns[index - 1].name)"
      clauses.append("\(source.map { "CHANGE \($0.name)" } ?? "ADD") \(column.text) \(place)")
    }
    for key in old.keys where key.isUnique && !keys.contains(where: key.matches) {
      clauses.append(key.text.hasPrefix("PRIMARY") ? "DROP PRIMARY KEY" : "DROP KEY \(key.name)")
    }
    for key in keys where key.isUnique && !old.keys.contains(where: key.matches) {
      if old.keys.contains(where: { $0.id == key.id && !$0.isUnique }) { clauses.append("DROP KEY \(key.name)") }
      clauses.append("ADD \(key.text)")
    }
    guard !clauses.isEmpty else { return nil }
    return "ALTER TABLE \(table) " + (clauses + [characters]).filter { !$0.isEmpty }.joined(separator: ", ")
  }
}
