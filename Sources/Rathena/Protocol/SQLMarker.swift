package import Wire

/// An error that the database's client library has returned to one of home's servers. The texts are untrusted.
package struct SQLFailure: Hashable, Sendable {
  package let number: UInt32
  /// Empty if the statement names none.
  package let table: String
  package let message: String

  package init(number: UInt32, table: String, message: String) {
    (self.number, self.table, self.message) = (number, table, message)
  }
}

/// Asks the char-server or the login-server for its first SQL error since the previous marker.
///
/// A marker reads the variables of a reserved account, which `mesh-sql-errors.so` answers in place of the database. It travels
/// among the saves, so its answer is about exactly the frames before it.
package struct SQLMarker: Hashable, Sendable {
  package enum Server: UInt32, CaseIterable, Sendable { case char, login }

  /// The raw value is the account.
  package enum Side: UInt32, Sendable {
    case before = 2_147_483_646
    case after = 2_147_483_645
  }

  package enum Outcome: Hashable, Sendable {
    case clean
    case failed(SQLFailure)
    /// The server runs without a library that this node can use.
    case unknown
  }

  package static let size: Int = 13
  package static let ticketLimit: UInt32 = 1 << 30
  private static let noRemark: String = "ok"
  private static let variable: [UInt8] = Array("mesh_sql".utf8) + [0]

  package let side: Side
  package let server: Server
  /// The answer repeats it. Below `ticketLimit`.
  package let ticket: UInt32

  package init(_ side: Side, _ server: Server, ticket: UInt32) {
    (self.side, self.server, self.ticket) = (side, server, ticket)
  }

  /// Reads a marker, or a frame of its answer. Nil for any other bytes.
  package init?(_ bytes: UnsafeRawBufferPointer) {
    var reader = Reader(bytes)
    let command = try? reader.u16()
    guard command == Command.askRegistry || command == Command.registry && (try? reader.u16()) != nil,
      let side = (try? reader.u32()).flatMap(Side.init), let number = try? reader.u32()
    else { return nil }
    self.init(side, number.isMultiple(of: 2) ? .char : .login, ticket: number / 2)
  }

  package func write(into writer: inout Writer) {
    writer.command(Command.askRegistry)
    writeIDs(into: &writer)
    for isWanted in [server == .login, server == .char, false] { writer.u8(isWanted ? 1 : 0) }
  }

  private func writeIDs(into writer: inout Writer) {
    writer.u32(side.rawValue)
    writer.u32(2 * ticket + server.rawValue)
  }

  /// An answer has a frame of texts and then one of numbers. Nil for the second.
  package static func outcome(in answer: Frame) throws(WireError) -> Outcome? { try read(answer)?.outcome }

  /// `adjusted`: the database has stored the nearest value, or left out a row.
  package static func read(_ answer: Frame) throws(WireError) -> (outcome: Outcome, adjusted: SQLFailure?)? {
    var reader = Reader(answer.bytes)
    _ = try reader.take(13)
    guard try reader.u8() == 1 else { return nil }
    guard try reader.u16() > 0, try reader.shortBytes() == variable else { return (.unknown, nil) }
    let (number, text) = try (reader.u32(), reader.shortBytes().prefix { $0 != 0 })
    if number == 0, text.elementsEqual(noRemark.utf8) { return (.clean, nil) }
    if number == 0, text.isEmpty { return (.unknown, nil) }
    let table = text.prefix { $0 != UInt8(ascii: "\t") }
    let message = String(decoding: text.dropFirst(table.count + 1), as: UTF8.self)
    let failure = SQLFailure(number: number, table: String(decoding: table, as: UTF8.self), message: message)
    return number == 0 ? (.clean, failure) : (.failed(failure), nil)
  }

  /// The frame of texts, as a server with the library sends it.
  package func answer(_ failure: SQLFailure?) -> [UInt8] {
    let text = Array((failure.map { "\($0.table)\t\($0.message)" } ?? SQLMarker.noRemark).utf8.prefix(250)) + [0]
    let size = 22 + SQLMarker.variable.count + text.count
    return written(size) {
      $0.command(Command.registry)
      $0.u16(UInt16(size))
      writeIDs(into: &$0)
      $0.append([0, 1, 1, 0])
      $0.shortBytes(SQLMarker.variable)
      $0.u32(failure?.number ?? 0)
      $0.shortBytes(text)
    }
  }
}
