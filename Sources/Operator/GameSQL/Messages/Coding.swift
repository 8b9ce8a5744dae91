import Wire

extension [UInt8] {
  mutating func put(sized bytes: some Collection<UInt8>) {
    put(UInt32(bytes.count))
    self += bytes
  }

  /// The first flag is the lowest bit.
  mutating func put(flags: Bool...) { append(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) }) }

  mutating func put(_ statement: SQLStatement) {
    for piece in statement.pieces {
      switch piece {
      case .sql(let bytes): self += [0] + SizedFrames.framed(bytes)
      case .text(let bytes): self += [1] + SizedFrames.framed(bytes)
      }
    }
  }

  mutating func put(_ settings: SessionSettings) {
    self += [settings.collation, UInt8(settings.statements.count)]
    for statement in settings.statements { put(sized: statement) }
  }
}

extension Reader {
  mutating func sized() throws(WireError) -> [UInt8] { Array(try take(Int(try u32()))) }

  mutating func flags() throws(WireError) -> [Bool] {
    let byte = try u8()
    return (0..<8).map { byte >> $0 & 1 == 1 }
  }

  mutating func settings() throws(WireError) -> SessionSettings {
    var settings = SessionSettings()
    settings.collation = try u8()
    for _ in 0..<(try u8()) { settings.remember(try sized()) }
    return settings
  }

  /// Reads to the end.
  mutating func statement() throws(WireError) -> SQLStatement {
    var pieces: [SQLStatement.Piece] = []
    while !isAtEnd { pieces.append(try u8() == 0 ? .sql(try sized()) : .text(try sized())) }
    return SQLStatement(pieces: pieces)
  }
}
