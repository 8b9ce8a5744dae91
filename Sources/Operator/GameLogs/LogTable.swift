/// The stock log tables that are forwarded, in the order in which messages list them.
package enum LogTable: String, CaseIterable, Sendable {
  case picklog, zenylog, atcommandlog

  /// The key of log_athena.conf that can rename the table.
  var setting: String {
    switch self {
    case .picklog: "log_pick_db"
    case .zenylog: "log_zeny_db"
    case .atcommandlog: "log_gm_db"
    }
  }

  var idColumn: String { self == .atcommandlog ? "atcommand_id" : "id" }
  var timeColumn: String { self == .atcommandlog ? "atcommand_date" : "time" }

  /// All but the id and the time. Messages depend on this order.
  package var columns: [LogColumn] {
    switch self {
    case .picklog: LogTable.pickColumns
    case .zenylog: LogTable.zenyColumns
    case .atcommandlog: LogTable.commandColumns
    }
  }

  /// Commands are rare, and the ids of their table end at 16.7 million.
  func dailyLimit(_ setting: Int) -> Int { self == .atcommandlog ? max(1, setting / 100) : setting }

  private static let map: LogColumn = LogColumn(name: "map", kind: .text(characters: 11))
  private static let type: LogColumn = LogColumn(name: "type", kind: .text(characters: 1))

  private static let pickColumns: [LogColumn] = {
    var columns: [LogColumn] = [
      LogColumn("char_id", Int32.self), type, LogColumn("nameid", UInt32.self), LogColumn("amount", Int32.self),
      LogColumn("refine", UInt8.self),
    ]
    for slot in 0..<4 { columns.append(LogColumn("card\(slot)", UInt32.self)) }
    for slot in 0..<5 {
      columns.append(LogColumn("option_id\(slot)", Int16.self))
      columns.append(LogColumn("option_val\(slot)", Int16.self))
      columns.append(LogColumn("option_parm\(slot)", Int8.self))
    }
    return columns + [
      LogColumn("unique_id", UInt64.self), map, LogColumn("bound", UInt8.self), LogColumn("enchantgrade", UInt8.self),
    ]
  }()

  private static let zenyColumns: [LogColumn] = [
    LogColumn("char_id", Int32.self), LogColumn("src_id", Int32.self), type, LogColumn("amount", Int32.self), map,
  ]

  private static let commandColumns: [LogColumn] = [
    LogColumn("account_id", UInt32.self), LogColumn("char_id", UInt32.self),
    LogColumn(name: "char_name", kind: .text(characters: 25)), map,
    LogColumn(name: "command", kind: .text(characters: 255)),
  ]
}

/// A column with its stock type.
package struct LogColumn: Sendable {
  enum Kind {
    case integer(lowest: Int64, highest: UInt64)
    case text(characters: Int)
  }

  package let name: String
  let kind: Kind

  var isInteger: Bool { if case .integer = kind { true } else { false } }
  /// The value of a column that an older rAthena lacks.
  package var defaultValue: String { isInteger ? "0" : "" }

  /// One character more than any valid value has, so that a longer value stays invalid when it is cut.
  var readLimit: Int { if case .text(let characters) = kind { characters + 1 } else { 21 } }

  /// The value as an SQL literal, or `nil` if it does not fit the column.
  package func literal(_ value: String) -> String? {
    switch kind {
    case .integer(let lowest, let highest):
      let canonical: String? =
        value.hasPrefix("-")
        ? Int64(value).flatMap { $0 >= lowest ? String($0) : nil }
        : UInt64(value).flatMap { $0 <= highest ? String($0) : nil }
      return canonical == value ? canonical : nil
    case .text(let characters): return value.unicodeScalars.count <= characters ? SQL.text(value) : nil
    }
  }
}

extension LogColumn {
  fileprivate init<Value: FixedWidthInteger>(_ name: String, _ type: Value.Type) {
    self.init(name: name, kind: .integer(lowest: Int64(Value.min), highest: UInt64(Value.max)))
  }
}
