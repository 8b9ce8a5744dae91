/// What a part of a frame may contain when a volunteer sends it.
package indirect enum FieldType: Sendable {
  case number(NumberType)
  /// Ends with a zero inside the field. Any encoding passes, and so do uninitialised bytes after the zero.
  case text(Int)
  /// Empty, or up to 11 printable ASCII bytes without quotes or backslashes. The char-server does not escape it.
  case mapName
  /// Nobody reads these bytes, or only with a length.
  case opaque(Int)
  case record(RecordType)
  case array(FieldType, Int)
}

package struct NumberType: Sendable {
  package enum Role: Sendable {
    /// No honest map-server leaves the range.
    case bounded
    /// Players and scripts can leave the range, so the nearest value passes without a refusal.
    case clamped
    /// Zeny or an amount of items, which the firewall counts.
    case value
  }

  package var size: Int
  /// Nil if every value is harmless.
  package var range: ClosedRange<Int64>?
  package var role: Role = .bounded
  /// The build's constant that ends the range. Without it in the profile, the range starts at 0.
  package var limit: String?

  static func largest(ofSize size: Int) -> Int64 { .max >> (64 - 8 * size) }
}

/// One of rAthena's structs, with upstream's members in upstream's order.
package struct RecordType: Sendable {
  package let name: String
  package let fields: [FieldGroup]
  let isPacked: Bool
  /// In an array, an element whose key is 0 is empty, and its other bytes are not read.
  let key: String?
  /// The key is a primary key in SQL.
  let isUnique: Bool

  init(_ name: String, isPacked: Bool = false, key: String? = nil, isUnique: Bool = false, _ fields: [FieldGroup]) {
    (self.name, self.fields, self.isPacked, self.key, self.isUnique) = (name, fields, isPacked, key, isUnique)
  }
}

/// Consecutive fields of one type. The factories take their names with spaces between them, and sizes in bytes.
package struct FieldGroup: Sendable {
  package let names: [String]
  package let type: FieldType

  init(_ names: String, _ type: FieldType) {
    (self.names, self.type) = (names.split(separator: " ").map(String.init), type)
  }

  /// The char-server prints ids with a sign into unsigned columns.
  static func id(_ names: String) -> Self { number(names, 4, 0...0x7fff_ffff) }
  static func flag(_ names: String) -> Self { number(names, 1, 0...1) }
  static func name(_ names: String) -> Self { text(names, 24) }
  static func text(_ names: String, _ size: Int) -> Self { Self(names, .text(size)) }
  static func map(_ names: String) -> Self { Self(names, .mapName) }
  static func opaque(_ names: String, _ size: Int) -> Self { Self(names, .opaque(size)) }
  static func record(_ names: String, _ type: RecordType) -> Self { Self(names, .record(type)) }
  static func array(_ name: String, _ type: RecordType, _ count: Int) -> Self { record(name, type).times(count) }

  static func number(_ names: String, _ size: Int, _ range: ClosedRange<Int64>? = nil, limit: String? = nil) -> Self {
    Self(names, .number(NumberType(size: size, range: range, limit: limit)))
  }

  /// Map-servers use a level as an array index.
  static func level(_ names: String, _ size: Int) -> Self { number(names, size, 1...0x7fff, limit: "MAX_LEVEL") }

  static func clamped(_ names: String, _ size: Int, from least: Int64 = 0, upTo most: Int64? = nil) -> Self {
    let range = least...(most ?? NumberType.largest(ofSize: size))
    return Self(names, .number(NumberType(size: size, range: range, role: .clamped)))
  }

  static func value(_ names: String, _ size: Int, from least: Int64 = 0) -> Self {
    Self(names, .number(NumberType(size: size, range: least...NumberType.largest(ofSize: size), role: .value)))
  }

  func times(_ count: Int) -> Self { Self(names.joined(separator: " "), .array(type, count)) }
}

/// What follows the fields of fixed size, up to the end of the frame.
package enum FrameTail<Record: Sendable>: Sendable {
  case nothing
  case opaque
  /// A text that includes its zero.
  case line(upTo: Int)
  case record(Record)
  /// If `isCounted`, the last field before it has the number of records, and unused room may follow them.
  case list(Record, isCounted: Bool)
  /// See `VariableRules`.
  case variables
}
