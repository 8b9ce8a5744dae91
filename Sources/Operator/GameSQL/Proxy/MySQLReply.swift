import Wire

/// The packets of one answer in MySQL's client protocol. Every column is text, which client libraries convert.
struct MySQLReply {
  static let packetLimit: Int = 0xff_ffff
  /// The client wants to hear of a new character set.
  static let sessionTracking: UInt32 = 1 << 23
  /// Long passwords and flags, a database name, protocol 4.1, transactions, secure and plugin authentication.
  private static let capabilities: UInt32 = 0x0008_a20d | sessionTracking
  private static let autocommit: UInt16 = 2
  private static let stateChanged: UInt16 = 0x4000
  /// ER_UNKNOWN_ERROR. Clients treat their own codes, from 2000 on, as a malformed packet.
  private static let ownError: UInt16 = 1_105

  private(set) var bytes: [UInt8] = []
  private var sequence: UInt8

  init(sequence: UInt8) { self.sequence = sequence }

  mutating func greeting() {
    var body: [UInt8] = [10] + "5.7.0-athena-mesh\0".utf8
    body.put(UInt32(1))
    body += "unchecke\0".utf8
    body.put(UInt16(truncatingIfNeeded: MySQLReply.capabilities))
    body.append(SessionSettings().collation)
    body.put(MySQLReply.autocommit, UInt16(MySQLReply.capabilities >> 16))
    body += [21] + [UInt8](repeating: 0, count: 10)
    packet(body + "d-challenge.\0mysql_native_password\0".utf8)
  }

  /// - Parameter characterSet: a new one, by which the client escapes strings from now on.
  mutating func ok(_ result: SQLResult = SQLResult(), characterSet: String? = nil) {
    var body: [UInt8] = [0]
    body.put(length: result.affectedRows)
    body.put(length: result.insertID)
    body.put(MySQLReply.autocommit | (characterSet == nil ? 0 : MySQLReply.stateChanged), 0)
    if let characterSet {
      var variable: [UInt8] = []
      for text in ["character_set_client", characterSet] { variable.put(counted: text.utf8) }
      body.append(0)
      body.put(counted: [0, UInt8(variable.count)] + variable)
    }
    packet(body)
  }

  mutating func error(_ reason: String) { error(MySQLReply.ownError, Array("athena-mesh: \(reason)".utf8)) }

  /// Columns are announced only with the result, as a server does for `CALL`.
  mutating func prepared(id: UInt32, parameters: UInt16) {
    var body: [UInt8] = [0]
    body.put(id)
    body.put(0, parameters)
    packet(body + [0, 0, 0])
    if parameters > 0 { columns([[UInt8]](repeating: Array("?".utf8), count: Int(parameters))) }
  }

  /// - Parameter isBinary: it answers a prepared statement.
  mutating func outcome(_ outcome: SQLOutcome, isBinary: Bool) {
    switch outcome {
    case .done(let result): if result.columns.isEmpty { ok(result) } else { rows(result, isBinary: isBinary) }
    case .error(let code, let message): error(code, message)
    case .unreachable(let reason), .lost(let reason), .refused(let reason): error(reason)
    }
  }

  private mutating func rows(_ result: SQLResult, isBinary: Bool) {
    var body: [UInt8] = []
    body.put(length: UInt64(result.columns.count))
    packet(body)
    columns(result.columns)
    result.forEachRow { cells in
      // A binary row starts with a zero, and marks NULLs in a bitmap from bit 2 on.
      body = [UInt8](repeating: 0, count: isBinary ? 1 + (cells.count + 9) / 8 : 0)
      for (index, cell) in cells.enumerated() {
        if let cell {
          body.put(counted: cell)
        } else if isBinary {
          body[1 + (index + 2) / 8] |= 1 << UInt8((index + 2) % 8)
        } else {
          body.append(0xfb)
        }
      }
      packet(body)
    }
    endOfList()
  }

  private mutating func columns(_ names: [[UInt8]]) {
    for name in names {
      var body: [UInt8] = []
      for part in [Array("def".utf8), [], [], [], name, name] { body.put(counted: part) }
      // The size of the rest, latin1, the greatest length, VAR_STRING, and no flags.
      packet(body + [12, 8, 0, 0xff, 0xff, 0, 0, 0xfd, 0, 0, 0, 0, 0])
    }
    endOfList()
  }

  private mutating func endOfList() { packet([0xfe, 0, 0, UInt8(MySQLReply.autocommit), 0]) }

  private mutating func error(_ code: UInt16, _ message: [UInt8]) {
    var body: [UInt8] = [0xff]
    body.put(code)
    packet(body + "#HY000".utf8 + message)
  }

  private mutating func packet(_ body: [UInt8]) {
    for start in stride(from: 0, through: body.count, by: MySQLReply.packetLimit) {
      let part = body[start...].prefix(MySQLReply.packetLimit)
      bytes.put(UInt32(part.count) | UInt32(sequence) << 24)
      bytes += part
      sequence &+= 1
    }
  }
}

extension [UInt8] {
  fileprivate mutating func put(length: UInt64) {
    guard length > 250 else { return append(UInt8(length)) }
    // A row that starts with 0xfe could be taken for the end of the result.
    if length <= MySQLReply.packetLimit { return put(UInt32(length) << 8 | 0xfd) }
    append(0xfe)
    put(length)
  }

  fileprivate mutating func put(counted bytes: some Collection<UInt8>) {
    put(length: UInt64(bytes.count))
    self += bytes
  }
}
