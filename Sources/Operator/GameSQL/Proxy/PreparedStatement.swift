import Wire

/// A prepared statement of a MySQL client. The proxy puts the values in, which saves a round trip.
struct PreparedStatement {
  private let parts: [[UInt8]]
  /// Clients send the types only when they change.
  private var types: [(code: UInt8, isUnsigned: Bool)] = []

  init(_ text: [UInt8]) { parts = SQLLexer.parts(ofPrepared: text) }

  var parameterCount: Int { parts.count - 1 }

  /// Reads `COM_STMT_EXECUTE` after the statement's id.
  mutating func bind(_ reader: inout Reader) throws(WireError) -> SQLStatement {
    _ = try reader.take(5)
    guard parameterCount > 0 else { return SQLStatement(parts[0]) }
    let nulls = try reader.take((parameterCount + 7) / 8)
    if try reader.u8() == 1 {
      types = []
      for _ in 0..<parameterCount { types.append(try (reader.u8(), reader.u8() & 0x80 != 0)) }
    }
    guard types.count == parameterCount else { throw .invalid }
    var pieces: [SQLStatement.Piece] = [.sql(parts[0])]
    for (index, type) in types.enumerated() {
      let isNull = nulls[index / 8] >> UInt8(index % 8) & 1 == 1
      pieces.append(try PreparedStatement.value(isNull ? 6 : type.code, isUnsigned: type.isUnsigned, &reader))
      pieces.append(.sql(parts[index + 1]))
    }
    return SQLStatement(pieces: pieces)
  }

  /// The codes are those of `enum_field_types`.
  private static func value(_ code: UInt8, isUnsigned: Bool, _ reader: inout Reader) throws(WireError)
    -> SQLStatement.Piece
  {
    func literal(_ value: some CustomStringConvertible) -> SQLStatement.Piece { .sql(Array(" \(value) ".utf8)) }
    func integer(_ size: Int) throws(WireError) -> SQLStatement.Piece {
      let (value, unused) = (try unsigned(size, &reader), 64 - 8 * size)
      return isUnsigned ? literal(value) : literal(Int64(bitPattern: value << unused) >> unused)
    }
    switch code {
    case 1: return try integer(1)
    case 2, 13: return try integer(2)
    case 3, 9: return try integer(4)
    case 8: return try integer(8)
    case 4: return literal(Double(Float(bitPattern: try reader.u32())))
    case 5: return literal(Double(bitPattern: try reader.u64()))
    case 6: return literal("NULL")
    case 0, 15, 245...248, 253, 254: return .text(try counted(&reader))
    case 249...252: return .sql(SQLStatement.hexadecimal(try counted(&reader)))
    // Dates and times, which rAthena's SqlStmt cannot bind.
    default: throw .invalid
    }
  }

  private static func unsigned(_ size: Int, _ reader: inout Reader) throws(WireError) -> UInt64 {
    try reader.take(size).reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }

  private static func counted(_ reader: inout Reader) throws(WireError) -> [UInt8] {
    let first = try reader.u8()
    let length = first < 0xfc ? UInt64(first) : try unsigned(first == 0xfc ? 2 : first == 0xfd ? 3 : 8, &reader)
    return Array(try reader.take(Int(clamping: length)))
  }
}
