/// The columns that a log table has in one database. rAthena has added some over the years, and so do forks.
struct LogLayout {
  static let extraLimit: Int = 24

  /// For each of the table's stock columns.
  let presence: [Bool]
  /// A fork's own columns, and stock number columns that hold text here.
  let extras: [String]
  /// The indices of the stock columns that are present and not among `extras`.
  let stock: [Int]
  /// By name, with the types that they have here.
  let actual: [String: LogColumn]

  init(_ table: LogTable, columns: [(name: String, type: String)]) {
    let known = table.columns
    let presence = known.map { stock in columns.contains { $0.name == stock.name } }
    let extras = columns.filter { name, type in
      known.first { $0.name == name }.map { $0.isInteger && type.contains("char") }
        ?? (name != table.idColumn && name != table.timeColumn)
    }.prefix(LogLayout.extraLimit).map(\.name)
    (self.presence, self.extras) = (presence, extras)
    actual = columns.reduce(into: [:]) { $0[$1.name] = LogColumn($1.name, sqlType: $1.type) }
    stock = known.indices.filter { presence[$0] && !extras.contains(known[$0].name) }
  }
}
