/// The stock log tables that are forwarded, in the order in which messages list them.
package enum LogTable: String, CaseIterable, Sendable {
  case picklog, zenylog, atcommandlog, branchlog, cashlog, chatlog, feedinglog, mvplog, npclog
  /// The only one in the game's database.
  case guildStorage = "guild_storage_log"

  /// A database may lack the others.
  var isRequired: Bool { [.picklog, .zenylog, .atcommandlog].contains(self) }

  /// The key of rAthena's configuration that can rename the table.
  package var setting: String {
    switch self {
    case .picklog: "log_pick_db"
    case .zenylog: "log_zeny_db"
    case .atcommandlog: "log_gm_db"
    case .branchlog: "log_branch_db"
    case .cashlog: "log_cash_db"
    case .chatlog: "log_chat_db"
    case .feedinglog: "log_feeding_db"
    case .mvplog: "log_mvpdrop_db"
    case .npclog: "log_npc_db"
    case .guildStorage: "guild_storage_log"
    }
  }

  package var idColumn: String { hasShortIDs ? rawValue.dropLast(3) + "_id" : "id" }
  package var timeColumn: String { hasShortIDs ? rawValue.dropLast(3) + "_date" : "time" }

  /// All but the id and the time. Messages depend on this order.
  package var columns: [LogColumn] {
    switch self {
    case .picklog: LogTable.pickColumns
    case .zenylog: LogTable.zenyColumns
    case .atcommandlog: LogTable.commandColumns
    default: LogTable.otherColumns[self] ?? []
    }
  }

  func dailyLimit(_ setting: Int) -> Int { hasShortIDs ? max(1, setting / (self == .npclog ? 10 : 100)) : setting }

  /// They end at 16.7 million.
  private var hasShortIDs: Bool { [.atcommandlog, .branchlog, .mvplog, .npclog].contains(self) }

  private static let otherColumns: [LogTable: [LogColumn]] = [
    .branchlog: wide("account_id char_id", texts: "char_name map"),
    .cashlog: wide("char_id amount", texts: "type cash_type map"),
    .chatlog: wide("type_id src_charid src_accountid src_map_x src_map_y", texts: "type src_map dst_charname message"),
    .feedinglog: wide("char_id target_id target_class intimacy item_id x y", texts: "type map"),
    .mvplog: wide("kill_char_id monster_id prize mvpexp", texts: "map"),
    .npclog: wide("account_id char_id", texts: "char_name map mes"),
    .guildStorage: wide("guild_id identify attribute expire_time", texts: "name") + pickColumns.filter(\.isInteger),
  ]

  /// Wider than the stock types, which operators often enlarge.
  private static func wide(_ integers: String, texts: String) -> [LogColumn] {
    integers.split(separator: " ").map { LogColumn(name: String($0), kind: .integer(lowest: .min, highest: .max)) }
      + texts.split(separator: " ").map { LogColumn(name: String($0), kind: .text(characters: 256)) }
  }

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
  /// `nil` for a type that is neither an integer nor text.
  init?(_ name: String, sqlType: String) {
    let words = sqlType.split { !$0.isLetter && !$0.isNumber }
    let unusedBits: [Substring: Int] = ["tinyint": 56, "smallint": 48, "mediumint": 40, "int": 32, "bigint": 0]
    guard let type = words.first else { return nil }
    if let shift = unusedBits[type] {
      let sign = words.contains("unsigned") ? 0 : 1
      self.init(
        name: name, kind: .integer(lowest: sign == 0 ? 0 : Int64.min >> shift, highest: UInt64.max >> (shift + sign)))
    } else if type.hasSuffix("char") || type.hasSuffix("text") {
      self.init(name: name, kind: .text(characters: words.dropFirst().first.flatMap { Int($0) } ?? Cell.sizeLimit))
    } else {
      return nil
    }
  }

  fileprivate init<Value: FixedWidthInteger>(_ name: String, _ type: Value.Type) {
    self.init(name: name, kind: .integer(lowest: Int64(Value.min), highest: UInt64(Value.max)))
  }
}
