/// The columns by which a changed row is found again. They need not be unique.
struct Locator {
  /// The web-server's keys begin with the world's name, which all rows share.
  private static let keyLimit: Int = 2

  /// The first columns of an index. A journal has them as `k0` and `k1`.
  let keys: [TableColumn]
  /// Leaves out the rows that are older than every changed one, such as an address's earlier logins in `loginlog`.
  let time: TableColumn?

  /// - Parameter index: `nil` for a part that cannot be searched.
  init?(index: [TableColumn?], isUnique: Bool, among columns: [TableColumn]) {
    keys = index.prefix(Locator.keyLimit).prefix { $0?.canLocate == true }.compactMap { $0 }
    time = isUnique ? nil : columns.first { $0.type == "datetime" && !$0.isNullable }
    if keys.isEmpty { return nil }
  }

  /// The columns of a journal, with their names there.
  var recorded: [(name: String, column: TableColumn)] {
    Array(zip(keyNames, keys)) + (time.map { [("moment", $0)] } ?? [])
  }

  var keyNames: [String] { keys.indices.map { "k\($0)" } }

  /// Joins the table `t` and its journal `j`.
  var match: String { zip(keyNames, keys).map { "j.\($0) <=> t.\($1.sql)" }.joined(separator: " AND ") }
}
