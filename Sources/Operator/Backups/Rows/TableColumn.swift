import RathenaTree

/// A column that can be written, and the SQL that reads its values exactly.
struct TableColumn {
  private static let numberTypes: Set<String> = ["tinyint", "smallint", "mediumint", "int", "bigint", "decimal"]
  private static let byteTypes: Set<String> = [
    "binary", "varbinary", "tinyblob", "blob", "mediumblob", "longblob", "geometry", "point", "linestring", "polygon",
    "multipoint", "multilinestring", "multipolygon", "geometrycollection", "geomcollection", "vector",
  ]
  /// Their text can be ambiguous.
  private static let countedTypes: Set<String> = ["bit", "enum", "set"]
  /// Their values compare alike in every session.
  private static let locatingTypes: Set<String> = numberTypes.union([
    "char", "varchar", "binary", "varbinary", "date", "datetime", "uuid", "inet4", "inet6",
  ])
  /// No row has so many values of this size that they exceed `max_allowed_packet` together.
  private static let narrowWidths: ClosedRange<Int> = 1...16_384

  let name: String
  let type: String
  /// The type with its length and collation.
  var declaration: String = ""
  var characterSet: String = ""
  /// In bytes; 0 unless it is a string.
  var width: Int = 0
  var isNullable: Bool = false

  var sql: String { Quoting.sqlName(name) }
  var canLocate: Bool { TableColumn.locatingTypes.contains(type) }
  var isNumber: Bool { TableColumn.numberTypes.contains(type) || TableColumn.countedTypes.contains(type) }
  var hasBytes: Bool { !characterSet.isEmpty || TableColumn.byteTypes.contains(type) }
  /// MySQL's own type, which takes only text. In MariaDB, `JSON` means `LONGTEXT`.
  var isJSON: Bool { type == "json" }

  /// Its values may be too large for the server to write them as literals.
  var isWide: Bool { isJSON || hasBytes && !isNumber && type != "vector" && !TableColumn.narrowWidths.contains(width) }

  /// An expression that gives the value as an SQL literal.
  ///
  /// - Parameter qualifier: goes before the column's name.
  func literalExpression(_ qualifier: String = "") -> String {
    let value: String = qualifier + sql
    var text: String = "QUOTE(CAST(\(value) AS CHAR))"
    if type == "float" {
      // The server prints only six digits of a `FLOAT`, but all of a product. MariaDB neither prints nor reads a negative
      // zero, which only an underflow gives.
      text = "IF(\(value) = 0 AND ATAN2(\(value), -1) < 0, '-1e-99', QUOTE(CAST(\(value) * 1e0 AS CHAR)))"
    } else if isNumber {
      text = TableColumn.countedTypes.contains(type) ? "CAST(\(value) AS UNSIGNED)" : value
    } else if hasBytes {
      // Text is often in another encoding than its column claims. MySQL's QUOTE would convert it.
      text = #"CONCAT("_binary'", REPLACE(REPLACE(CAST(\#(value) AS BINARY), '\\', '\\\\'), "'", "''"), "'")"#
    }
    return isNullable ? "IF(\(value) IS NULL, 'NULL', \(text))" : text
  }
}
