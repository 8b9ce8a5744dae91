package import Wire

/// What the bridge has taken of each host's log files. It is stored as one file, which changes as a whole.
package struct LogLedger: Hashable, Sendable {
  /// Lines that count as taken, but may not be in their file yet. The chunk's offset is where they begin in that file.
  var pending: [LogFile: LogChunk] = [:]
  var positions: [HostID: [LogFile: LogFilePosition]] = [:]
  /// The UTC day that `storedToday` counts.
  var day: UInt64 = 0

  static let sizeLimit: Int = 16 << 20

  package init() {}

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      var ledger = LogLedger()
      (ledger.day, ledger.pending) = try (reader.u64(), reader.logFiles(LogChunk.init))
      while reader.remaining > 0 {
        let host: HostID = try reader.hostID()
        ledger.positions[host] = try reader.logFiles(LogFilePosition.init)
      }
      return ledger
    }
  }

  package var bytes: [UInt8] {
    written(pending.values.reduce((positions.count + 1) * (8 + Writer.logFilesSize)) { $0 + $1.bytes.count }) {
      writer in
      writer.u64(day)
      writer.logFiles(pending) { $0.write(into: &$1) }
      for (host, files) in positions {
        writer.hostID(host)
        writer.logFiles(files) { $0.write(into: &$1) }
      }
    }
  }
}
