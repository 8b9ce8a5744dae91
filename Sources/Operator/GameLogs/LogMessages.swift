package import Database
import Hashing
package import Wire

/// One row of a host's log table.
package struct LogRow: Hashable, Sendable {
  static let digestSize: Int = 16

  /// In the host's table; above 0.
  package var id: UInt64
  /// As the host's database shows it. Part of the row's identity, which a change of time zone must not alter.
  package var localTime: String
  package var unixTime: UInt32
  /// One for each of `LogTable.columns`, not validated yet.
  package var values: [String]
  /// By column, in the upload's code page: a fork's values, and text beyond ASCII, which Unicode may not preserve.
  package var exact: [String: [UInt8]] = [:]

  package init(id: UInt64, localTime: String, unixTime: UInt32, values: [String]) {
    (self.id, self.localTime, self.unixTime, self.values) = (id, localTime, unixTime, values)
  }

  /// With the id, identifies the row even after the host's ids have restarted.
  var digest: String { LogRow.digest(of: [localTime] + values) }

  /// At least the encoded size.
  var size: Int {
    let stock: Int = values.reduce(17 + localTime.utf8.count) { $0 + 2 + $1.utf8.count }
    return exact.reduce(stock) { $0 + 4 + $1.key.utf8.count + $1.value.count }
  }

  /// In upper-case hexadecimal, as SQL's `HEX()` returns it.
  static func digest(of values: [String]) -> String {
    var hash = Blake2b(outputSize: digestSize)
    for value in values {
      hash.update(UInt64(value.utf8.count))
      hash.update(Array(value.utf8))
    }
    return hash.finish().hex.uppercased()
  }
}

/// From a host to the bridge: its state, and the rows that follow the positions of the last receipt.
package struct LogUpload: Hashable, Sendable {
  package static let sizeLimit: Int = 128 << 10
  /// Of each table.
  package static let rowLimit: Int = 500

  package enum State: UInt8, Sendable {
    case forwarding
    /// The host's map-servers write into the operator's database.
    case shared
    /// The host's tree names no database.
    case off
    case failed
  }

  package var state: State
  /// Why the state is `off` or `failed`.
  package var reason: String
  /// Of the receipt against which the host checked that its database is not the operator's.
  package var session: UInt64 = 0
  /// Rows that the bridge has not acknowledged, including those in this message, and the age of the oldest.
  package var waitingRows: UInt64 = 0
  package var lagSeconds: UInt64 = 0
  package var codePage: CodePage = .utf8mb4
  /// In ascending order of id.
  package var rows: [LogTable: [LogRow]] = [:]
  /// `nil` if the host writes no log files.
  package var chunks: [LogFile: LogChunk]?
  /// With `chunks`: one of the other bridges for which lines wait.
  package var awaited: HostID?

  package init(_ state: State, reason: String = "") { (self.state, self.reason) = (state, reason) }

  /// - Parameter readsRows: false leaves the rows unread and unchecked.
  package init(_ bytes: [UInt8], readsRows: Bool = true) throws(WireError) {
    guard bytes.count <= LogUpload.sizeLimit else { throw .tooLarge }
    self = try decode(bytes) { reader throws(WireError) in
      guard let state = State(rawValue: try reader.u8()) else { throw .invalid }
      var upload = LogUpload(state, reason: try reader.text(atMost: reasonLimit))
      (upload.session, upload.waitingRows, upload.lagSeconds) = try (reader.u64(), reader.varint(), reader.varint())
      upload.codePage = try reader.codePage()
      if !readsRows { _ = try reader.take(reader.remaining) }
      for table in LogTable.allCases where readsRows {
        for _ in 0..<(try reader.count(atMost: LogUpload.rowLimit)) {
          var row = try LogRow(
            id: reader.varint(), localTime: reader.text(atMost: 32), unixTime: reader.u32(), values: [])
          guard row.id > upload.rows[table]?.last?.id ?? 0 else { throw .invalid }
          for column in table.columns { row.values.append(try reader.text(atMost: 4 * column.readLimit)) }
          for name in try reader.columnNames(atMost: 2 * LogLayout.extraLimit) {
            row.exact[name] = try reader.sizedBytes(atMost: Cell.sizeLimit)
          }
          upload.rows[table, default: []].append(row)
        }
      }
      if reader.remaining > 0 {
        (upload.chunks, upload.awaited) = try (reader.logFiles(LogChunk.init), reader.optionalHost())
      }
      return upload
    }
  }

  package var bytes: [UInt8] {
    let fileBytes: Int = (chunks ?? [:]).values.reduce(Writer.logFilesSize) { $0 + $1.bytes.count }
    return written(rows.values.joined().reduce(reasonLimit + 128 + fileBytes) { $0 + $1.size }) { writer in
      writer.u8(format)
      writer.u8(state.rawValue)
      writer.reason(reason)
      writer.u64(session)
      writer.varint(waitingRows)
      writer.varint(lagSeconds)
      writer.text(codePage.rawValue)
      for table in LogTable.allCases {
        writer.varint(UInt64(rows[table]?.count ?? 0))
        for row in rows[table] ?? [] {
          writer.varint(row.id)
          writer.text(row.localTime)
          writer.u32(row.unixTime)
          for value in row.values { writer.text(value) }
          writer.columnNames(Array(row.exact.keys))
          for value in row.exact.values { writer.sizedBytes(value) }
        }
      }
      guard let chunks else { return }
      writer.logFiles(chunks) { $0.write(into: &$1) }
      writer.optionalHost(awaited)
    }
  }
}

/// From the bridge to a host: how far each of its tables has been stored.
package struct LogReceipt: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    case collecting
    /// The operator does not collect logs.
    case off
    case failed
  }

  package struct Position: Hashable, Sendable {
    /// Of the last row that was handled; 0 before the first.
    package var id: UInt64 = 0
    package var digest: String = ""
    package var stored: UInt64 = 0
    /// Rows with a value outside its column's stock type.
    package var rejected: UInt64 = 0
    /// Values that the operator's table could not hold unchanged.
    package var altered: UInt64 = 0
    /// How many more rows the host may store today.
    package var allowance: UInt64 = 0
    /// The columns that a fork has added to the operator's table.
    package var extras: [String] = []

    package init() {}
  }

  package var state: State
  /// While collecting: why one log's rows were not stored.
  package var reason: String
  /// Identifies the collector's connection to the operator's database.
  package var session: UInt64 = 0
  package var positions: [LogTable: Position] = [:]
  /// In any state, but only in the answer to an upload with `chunks`.
  package var files: [LogFile: LogFilePosition]?

  package static let notCollected: LogReceipt = LogReceipt(
    .off, reason: "the bridge does not collect logs (bridge.log_rows_per_day is 0)")

  package init(_ state: State, reason: String = "") { (self.state, self.reason) = (state, reason) }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try decode(bytes) { reader throws(WireError) in
      guard let state = State(rawValue: try reader.u8()) else { throw .invalid }
      var receipt = LogReceipt(state, reason: try reader.text(atMost: reasonLimit))
      receipt.session = try reader.u64()
      for table in LogTable.allCases where state == .collecting {
        var position = Position()
        (position.id, position.digest) = try (reader.varint(), reader.text(atMost: 2 * LogRow.digestSize))
        (position.stored, position.rejected) = try (reader.varint(), reader.varint())
        (position.altered, position.allowance) = try (reader.varint(), reader.varint())
        position.extras = try reader.columnNames(atMost: LogLayout.extraLimit)
        receipt.positions[table] = position
      }
      if reader.remaining > 0 { receipt.files = try reader.logFiles(LogFilePosition.init) }
      return receipt
    }
  }

  package var bytes: [UInt8] {
    let fixed: Int = reasonLimit + 1_024 + Writer.logFilesSize
    return written(positions.values.flatMap(\.extras).reduce(fixed) { $0 + 2 + $1.utf8.count }) { writer in
      writer.u8(format)
      writer.u8(state.rawValue)
      writer.reason(reason)
      writer.u64(session)
      for table in LogTable.allCases where state == .collecting {
        let position = positions[table] ?? Position()
        writer.varint(position.id)
        writer.text(position.digest)
        for count in [position.stored, position.rejected, position.altered, position.allowance] { writer.varint(count) }
        writer.columnNames(position.extras)
      }
      if let files { writer.logFiles(files) { $0.write(into: &$1) } }
    }
  }
}

/// In bytes.
private let reasonLimit: Int = 1_200
private let format: UInt8 = 2

private func decode<Message>(
  _ bytes: [UInt8], _ body: (inout Reader) throws(WireError) -> Message
) throws(WireError) -> Message {
  try readAll(bytes) { reader throws(WireError) in
    guard try reader.u8() == format else { throw .invalid }
    return try body(&reader)
  }
}

/// Throws if `body` leaves any bytes unread.
func readAll<Value>(_ bytes: [UInt8], _ body: (inout Reader) throws(WireError) -> Value) throws(WireError) -> Value {
  try bytes.withUnsafeBytes { bytes in
    Result { () throws(WireError) -> Value in
      var reader = Reader(bytes)
      let value = try body(&reader)
      try reader.expectEnd()
      return value
    }
  }.get()
}

extension Writer {
  mutating func reason(_ reason: String) {
    text(reason.utf8.count <= reasonLimit ? reason : String(reason.unicodeScalars.prefix(reasonLimit / 4)))
  }
}
