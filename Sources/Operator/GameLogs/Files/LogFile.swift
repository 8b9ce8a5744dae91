import Control
import KeyStore
import RathenaTree
import Wire

/// A text file to which a stock map-server logs.
package enum LogFile: Hashable, Sendable {
  /// With `sql_logs: no`, the file in the place of this table.
  case game(LogTable)
  /// The file of `console_msg_log`.
  case console

  /// Messages depend on this order.
  static let all: [LogFile] = LogTable.allCases.filter { $0 != .guildStorage }.map(LogFile.game) + [.console]

  package var name: String { if case .game(let table) = self { table.rawValue } else { "console" } }

  /// Where the tree's configuration wants these lines. Lines may still arrive after it has gone over to SQL logs.
  func path(in root: String) throws(Fault) -> String {
    let path: String
    switch self {
    case .game(let table): path = try LogFile.settings(of: root)?[table.setting]?.value ?? "log/\(name).log"
    case .console:
      path =
        try ServerConfiguration("conf/map_athena.conf", of: root)["console_log_filepath"]?.value
        ?? "log/map-msg_log.log"
    }
    return TreePath.resolved(path, in: root)
  }

  static let configurationFile: String = "conf/log_athena.conf"

  /// `nil` unless the tree logs to files.
  static func settings(of root: String) throws(Fault) -> ServerConfiguration? {
    guard PrivateFile.exists("\(root)/\(configurationFile)") else { return nil }
    let settings = try ServerConfiguration(configurationFile, of: root, dialect: .plain)
    return settings.isOn("sql_logs", byDefault: false) ? nil : settings
  }
}

/// Consecutive bytes of a segment, which is a file that a host has taken out of its `LogSpool`.
package struct LogChunk: Hashable, Sendable {
  /// With `offset`, identifies each byte.
  package var segment: UInt64
  package var offset: UInt64
  package var bytes: [UInt8]

  package init(segment: UInt64, offset: UInt64, bytes: [UInt8]) {
    (self.segment, self.offset, self.bytes) = (segment, offset, bytes)
  }

  var lineCount: UInt64 { UInt64(bytes.count { $0 == 0x0a }) }

  init(from reader: inout Reader) throws(WireError) {
    (segment, offset, bytes) = try (reader.u64(), reader.u64(), reader.sizedBytes(atMost: LogUpload.sizeLimit))
    guard offset <= Int64.max else { throw .invalid }
  }

  func write(into writer: inout Writer) {
    writer.u64(segment)
    writer.u64(offset)
    writer.sizedBytes(bytes)
  }
}

/// How far the bridge has stored one log of a host.
package struct LogFilePosition: Hashable, Sendable {
  package var segment: UInt64 = 0
  package var offset: UInt64 = 0
  /// Lines of all segments.
  package var stored: UInt64 = 0
  /// What counts against the daily limit.
  var storedToday: UInt64 = 0
  /// Further lines must wait for the next day.
  package var isLimited: Bool = false

  package init() {}

  init(from reader: inout Reader) throws(WireError) {
    (segment, offset, stored, storedToday) = try (reader.u64(), reader.u64(), reader.u64(), reader.u64())
    isLimited = try reader.count(atMost: 1) == 1
  }

  func write(into writer: inout Writer) {
    for value in [segment, offset, stored, storedToday] { writer.u64(value) }
    writer.u8(isLimited ? 1 : 0)
  }
}

extension Reader {
  mutating func logFiles<Value>(_ value: (inout Reader) throws(WireError) -> Value) throws(WireError) -> [LogFile:
    Value]
  {
    var values: [LogFile: Value] = [:]
    for file in LogFile.all where try count(atMost: 1) == 1 { values[file] = try value(&self) }
    return values
  }
}

extension Writer {
  /// More than `logFiles` needs for positions, or for chunks without their bytes.
  static let logFilesSize: Int = 40 * LogFile.all.count

  mutating func logFiles<Value>(_ values: [LogFile: Value], _ write: (Value, inout Writer) -> Void) {
    for file in LogFile.all {
      u8(values[file] == nil ? 0 : 1)
      if let value = values[file] { write(value, &self) }
    }
  }
}
