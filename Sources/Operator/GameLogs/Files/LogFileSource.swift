import Control
import Glibc
import KeyStore
import SystemPackage
import Wire

/// Adds the lines of a host's `LogSpool` to its uploads.
///
/// rAthena opens a log file anew for each line. The file `NAME` is therefore renamed to `NAME.SEGMENT`, sent, and
/// deleted once the bridge has all of it. Each log has one segment at a time.
package final class LogFileSource {
  private struct Segment {
    let file: LogFile
    let id: UInt64
    let size: UInt64
    let changedAt: Int
  }

  /// `F_SETLEASE`, which Swift's Glibc lacks.
  private static let setLease: Int32 = 1_024

  private let folder: String
  /// By segment. It outlasts a receipt, because another bridge does not know what the previous one has stored.
  private var offsets: [UInt64: UInt64] = [:]
  private var isInUse: Bool = false

  package init(_ spool: LogSpool) { folder = spool.folder }

  /// - Parameters:
  ///   - receipt: the answer to the previous upload.
  ///   - now: in seconds since 1970.
  package func add(to upload: inout LogUpload, after receipt: LogReceipt?, now: Int) {
    do throws(Fault) {
      let names: [String] = PrivateFile.exists(folder) ? try FolderWalk.names(in: folder) : []
      isInUse = isInUse || !names.isEmpty
      guard isInUse else { return }
      if upload.state == .off || upload.state == .shared {
        (upload.state, upload.reason, upload.session) = (.forwarding, "", receipt?.session ?? 0)
      }
      upload.chunks = [:]
      var segments: [Segment] = []
      for file in LogFile.all {
        if let segment = try segment(of: file, among: names, receipt?.files?[file]) { segments.append(segment) }
      }
      // Small backlogs come first, and leave their share to the large ones.
      segments.sort { waitingBytes(of: $0) < waitingBytes(of: $1) }
      var room: Int = LogSource.rowBytes - upload.rows.values.joined().reduce(Writer.logFilesSize) { $0 + $1.size }
      for (index, segment) in segments.enumerated() where waitingBytes(of: segment) > 0 {
        upload.lagSeconds = max(upload.lagSeconds, UInt64(clamping: now - segment.changedAt))
        let chunk: LogChunk = try read(segment, share: room / (segments.count - index))
        guard !chunk.bytes.isEmpty else { continue }
        // An estimate, where more waits than has been read.
        upload.waitingRows &+= max(1, waitingBytes(of: segment) &* chunk.lineCount / UInt64(chunk.bytes.count))
        guard receipt?.files?[segment.file]?.isLimited != true else { continue }
        upload.chunks?[segment.file] = chunk
        room -= chunk.bytes.count
      }
    } catch {
      (upload.state, upload.reason) = (.failed, error.sentence)
    }
  }

  private func path(_ file: LogFile, _ id: UInt64) -> String { "\(folder)/\(file.name).\(id)" }

  private func waitingBytes(of segment: Segment) -> UInt64 {
    segment.size - min(segment.size, offsets[segment.id] ?? 0)
  }

  /// Deletes a segment that is finished, and begins the next.
  private func segment(of file: LogFile, among names: [String], _ position: LogFilePosition?) throws(Fault) -> Segment?
  {
    let prefix: String = file.name + "."
    if let id = names.lazy.filter({ $0.hasPrefix(prefix) }).compactMap({ UInt64($0.dropFirst(prefix.count)) }).first {
      if let position, position.segment == id { offsets[id] = max(offsets[id] ?? 0, position.offset) }
      let (segment, isOpen) = try examine(file, id)
      guard !isOpen, waitingBytes(of: segment) == 0 else { return segment }
      guard unlink(path(file, id)) == 0 else { throw Fault.unwritable(path(file, id)) }
      offsets[id] = nil
    }
    guard names.contains(file.name) else { return nil }
    let id: UInt64 = UInt64.random(in: 1...UInt64.max)
    guard rename("\(folder)/\(file.name)", path(file, id)) == 0 else { throw Fault.unwritable(path(file, id)) }
    // After a power failure, the same lines must not return under another id.
    try PrivateFile.makeDurable(folder)
    return try examine(file, id).segment
  }

  /// A map-server that was suspended while it had the file open may still add a line. The kernel then refuses a lease.
  private func examine(_ file: LogFile, _ id: UInt64) throws(Fault) -> (segment: Segment, isOpen: Bool) {
    try reading(path(file, id)) { descriptor in
      let isOpen: Bool = fcntl(descriptor.rawValue, LogFileSource.setLease, F_RDLCK) != 0 && errno == EAGAIN
      var status = stat()
      guard fstat(descriptor.rawValue, &status) == 0 else { throw Errno.last }
      return (Segment(file: file, id: id, size: UInt64(status.st_size), changedAt: status.st_mtim.tv_sec), isOpen)
    }
  }

  /// Only a line of over 8 KiB is ever divided. The rows of an upload may leave less room than that.
  private func read(_ segment: Segment, share: Int) throws(Fault) -> LogChunk {
    let offset: UInt64 = offsets[segment.id] ?? 0
    let bytes: [UInt8] = try reading(path(segment.file, segment.id)) {
      try $0.bytes(upTo: max(0, share), at: Int(offset))
    }
    let end: Int =
      bytes.lastIndex(of: 0x0a).map { $0 + 1 } ?? (bytes.count < share || share > 8 << 10 ? bytes.count : 0)
    return LogChunk(segment: segment.id, offset: offset, bytes: Array(bytes[..<end]))
  }

  private func reading<Value>(_ path: String, _ body: (FileDescriptor) throws -> Value) throws(Fault) -> Value {
    do { return try FileDescriptor.reading(path, [.noFollow, .nonBlocking], body) } catch {
      throw Fault.unreadable(path, error)
    }
  }
}
