import Control
import Glibc
import KeyStore
import RathenaTree
import SystemPackage
package import Wire

/// Appends hosts' lines to the log files that the operator's tree names, each line once. Uploads are untrusted.
///
/// Lines enter the `LogLedger` together with their host's position. After an interruption, they are completed from there.
package struct LogFileSink {
  /// Longer lines count as several, so that the daily limit bounds the bytes too.
  private static let lineSize: Int = 256

  private let root: String
  private let ledgerPath: String
  private let own: HostID?
  private let dailyLimit: UInt64

  /// - Parameter dailyLimit: lines per log and UTC day, for each host but `own`.
  package init(tree: String, dataFolder: String, own: HostID?, dailyLimit: Int) {
    (root, ledgerPath, self.own, self.dailyLimit) = (tree, dataFolder + "/log-files", own, UInt64(dailyLimit))
  }

  /// - Parameter now: in seconds since 1970.
  package func store(_ upload: LogUpload, from host: HostID, into receipt: inout LogReceipt, now: Int) {
    guard let chunks = upload.chunks else { return }
    do throws(Fault) {
      var ledger: LogLedger = try load(day: UInt64(clamping: now / 86_400))
      try complete(&ledger)
      for file in LogFile.all {
        guard let chunk = chunks[file] else { continue }
        // A file that cannot be opened does not hold up the others.
        do throws(Fault) { try take(chunk, of: file, from: host, &ledger) } catch { receipt.reason = error.sentence }
        try complete(&ledger)
      }
      receipt.files = (ledger.positions[host] ?? [:]).mapValues { position in
        var shown: LogFilePosition = position
        shown.isLimited = isLimited(host, at: position)
        return shown
      }
    } catch {
      receipt.reason = error.sentence
    }
  }

  private func isLimited(_ host: HostID, at position: LogFilePosition) -> Bool {
    host != own && position.storedToday >= dailyLimit
  }

  private func load(day: UInt64) throws(Fault) -> LogLedger {
    var ledger: LogLedger = LogLedger()
    if let bytes = try TreePath.content(ledgerPath, in: ".", limit: LogLedger.sizeLimit) {
      guard let stored = try? LogLedger(bytes) else {
        throw Fault(.fileDamaged, ["file": ledgerPath, "reason": "it cannot be decoded; delete it"], at: ledgerPath)
      }
      ledger = stored
    }
    guard ledger.day != day else { return ledger }
    ledger.day = day
    for (host, files) in ledger.positions { for file in files.keys { ledger.positions[host]?[file]?.storedToday = 0 } }
    return ledger
  }

  /// A chunk may begin anywhere in its segment, because a retired bridge may have stored what comes before.
  private func take(_ chunk: LogChunk, of file: LogFile, from host: HostID, _ ledger: inout LogLedger) throws(Fault) {
    var position: LogFilePosition = ledger.positions[host]?[file] ?? LogFilePosition()
    let known: UInt64 = position.segment == chunk.segment ? position.offset - min(position.offset, chunk.offset) : 0
    var new: LogChunk = LogChunk(segment: 0, offset: 0, bytes: Array(chunk.bytes.dropFirst(Int(clamping: known))))
    if !new.bytes.isEmpty, !isLimited(host, at: position) {
      new.offset = try appending(to: file) { UInt64((try? $0.seek(offset: 0, from: .end)) ?? 0) }
      (position.segment, position.offset) = (chunk.segment, chunk.offset + UInt64(chunk.bytes.count))
      position.stored &+= new.lineCount
      position.storedToday &+= max(1, new.lineCount, UInt64(new.bytes.count / LogFileSink.lineSize))
      var next: LogLedger = ledger
      (next.positions[host, default: [:]][file], next.pending) = (position, [file: new])
      try PrivateFile.replace(ledgerPath, with: next.bytes)
      ledger = next
    }
    ledger.positions[host, default: [:]][file] = position
  }

  private func complete(_ ledger: inout LogLedger) throws(Fault) {
    guard let (file, chunk) = ledger.pending.first else { return }
    try appending(to: file) { descriptor in
      let present: [UInt8] = (try? descriptor.bytes(upTo: chunk.bytes.count, at: Int(chunk.offset))) ?? []
      try descriptor.writeAll(chunk.bytes.dropFirst(chunk.bytes.starts(with: present) ? present.count : 0))
      // EINVAL: a device, such as /dev/null.
      guard fsync(descriptor.rawValue) == 0 || errno == EINVAL else { throw Errno.last }
    }
    ledger.pending = [:]
    try PrivateFile.replace(ledgerPath, with: ledger.bytes)
  }

  /// Opens the file anew each time, as rAthena does, so the operator can rotate it at any moment.
  private func appending<Value>(to file: LogFile, _ body: (FileDescriptor) throws -> Value) throws(Fault) -> Value {
    let path: String = try file.path(in: root)
    try PrivateFile.makeFolder(PrivateFile.folder(of: path))
    do {
      let descriptor = try FileDescriptor.open(
        path, .readWrite, options: [.create, .append, .nonBlocking, .closeOnExec],
        permissions: FilePermissions(rawValue: 0o644))
      return try descriptor.closeAfter { try body(descriptor) }
    } catch {
      throw Fault.unwritable(path, error)
    }
  }
}
