import Control
import Glibc
import KeyStore
import SystemPackage
import Wire

/// Adds the lines of a host's `LogSpool` to its uploads.
///
/// rAthena opens a log file anew for each line. The file `NAME` is therefore renamed to `NAME.SEGMENT`, sent, and
/// deleted once a bridge has all of it.
///
/// Only a bridge itself knows what it has stored, so a segment goes to one bridge only, and is first renamed to
/// `NAME.SEGMENT.BRIDGE`. That takes an answer of the bridge after the segment has begun, so that no line which is written
/// after a bridge's failure waits for its return. Each log has one segment per bridge at a time.
package final class LogFileSource {
  private struct Segment {
    let file: LogFile
    let id: UInt64
    var bridge: HostID?
    var size: UInt64 = 0
    var changedAt: Int = 0
  }

  /// `F_SETLEASE`, which Swift's Glibc lacks.
  private static let setLease: Int32 = 1_024

  private let folder: String
  /// By segment. It outlasts a receipt, which can be lost.
  private var offsets: [UInt64: UInt64] = [:]
  private var isInUse: Bool = false

  package init(_ spool: LogSpool) { folder = spool.folder }

  /// - Parameter now: in seconds since 1970.
  package func add(to upload: inout LogUpload, in turn: LogTurn, now: Int) {
    do throws(Fault) {
      let names: [String] = PrivateFile.exists(folder) ? try FolderWalk.names(in: folder) : []
      isInUse = isInUse || !names.isEmpty
      guard isInUse else { return }
      if upload.state == .off || upload.state == .shared {
        (upload.state, upload.reason, upload.session) = (.forwarding, "", turn.receipt?.session ?? 0)
      }
      upload.chunks = [:]
      var segments: [Segment] = []
      for file in LogFile.all { segments += try advance(file, among: names, in: turn) }
      upload.awaited = segments.compactMap(\.bridge).filter { $0 != turn.bridge }.randomElement()
      segments.removeAll { $0.bridge != nil && $0.bridge != turn.bridge || waitingBytes(of: $0) == 0 }
      // Small backlogs come first, and leave their share to the large ones.
      segments.sort { waitingBytes(of: $0) < waitingBytes(of: $1) }
      var room: Int = LogSource.rowBytes - upload.rows.values.joined().reduce(Writer.logFilesSize) { $0 + $1.size }
      for (index, segment) in segments.enumerated() {
        upload.lagSeconds = max(upload.lagSeconds, UInt64(clamping: now - segment.changedAt))
        let chunk: LogChunk = try read(segment, share: room / max(1, segments[index...].count { $0.bridge != nil }))
        guard !chunk.bytes.isEmpty else { continue }
        // An estimate, where more waits than has been read.
        upload.waitingRows &+= max(1, waitingBytes(of: segment) &* chunk.lineCount / UInt64(chunk.bytes.count))
        guard turn.receipt?.files?[segment.file]?.isLimited != true else { continue }
        if segment.bridge != nil {
          upload.chunks?[segment.file] = chunk
          room -= chunk.bytes.count
        } else if turn.takesRows, upload.chunks?[segment.file] == nil {
          // An empty chunk makes the next turn follow the receipt without a pause.
          upload.chunks?[segment.file] = LogChunk(segment: segment.id, offset: 0, bytes: [])
        }
      }
    } catch {
      (upload.state, upload.reason) = (.failed, error.sentence)
    }
  }

  private func path(of segment: Segment) -> String {
    "\(folder)/\(segment.file.name).\(segment.id)" + (segment.bridge.map { ".\($0)" } ?? "")
  }

  private func waitingBytes(of segment: Segment) -> UInt64 {
    segment.size - min(segment.size, offsets[segment.id] ?? 0)
  }

  /// Deletes finished segments, gives the bridge its next one, and begins another.
  private func advance(_ file: LogFile, among names: [String], in turn: LogTurn) throws(Fault) -> [Segment] {
    var segments: [Segment] = []
    for parts in names.map({ $0.split(separator: ".").map(String.init) }) where parts.first == file.name {
      guard let id = parts.dropFirst().first.flatMap({ UInt64($0) }) else { continue }
      if let position = turn.receipt?.files?[file], position.segment == id {
        offsets[id] = max(offsets[id] ?? 0, position.offset)
      }
      var segment: Segment = Segment(file: file, id: id, bridge: parts.dropFirst(2).first.flatMap { HostID($0) })
      if turn.standing == .retired, segment.bridge == turn.bridge { try give(&segment, to: nil) }
      if try examine(&segment) || waitingBytes(of: segment) > 0 {
        segments.append(segment)
      } else {
        guard unlink(path(of: segment)) == 0 else { throw Fault.unwritable(path(of: segment)) }
        offsets[id] = nil
      }
    }
    segments.sort { $0.changedAt < $1.changedAt }
    if turn.standing == .answering, !segments.contains(where: { $0.bridge == turn.bridge }),
      let oldest = segments.firstIndex(where: { $0.bridge == nil })
    {
      try give(&segments[oldest], to: turn.bridge)
    }
    guard turn.takesRows, names.contains(file.name), segments.allSatisfy({ $0.bridge != nil }) else { return segments }
    var next: Segment = Segment(file: file, id: UInt64.random(in: 1...UInt64.max))
    guard rename("\(folder)/\(file.name)", path(of: next)) == 0 else { throw Fault.unwritable(path(of: next)) }
    _ = try examine(&next)
    return segments + [next]
  }

  private func give(_ segment: inout Segment, to bridge: HostID?) throws(Fault) {
    let old: String = path(of: segment)
    segment.bridge = bridge
    guard rename(old, path(of: segment)) == 0 else { throw Fault.unwritable(path(of: segment)) }
    // After a power failure, the same lines must not return under another id, or for another bridge.
    try PrivateFile.makeDurable(folder)
  }

  /// True if a map-server that was suspended while it had the file open may still add a line. The kernel then refuses a
  /// lease.
  private func examine(_ segment: inout Segment) throws(Fault) -> Bool {
    try reading(path(of: segment)) { descriptor in
      let isOpen: Bool = fcntl(descriptor.rawValue, LogFileSource.setLease, F_RDLCK) != 0 && errno == EAGAIN
      var status = stat()
      guard fstat(descriptor.rawValue, &status) == 0 else { throw Errno.last }
      (segment.size, segment.changedAt) = (UInt64(status.st_size), status.st_mtim.tv_sec)
      return isOpen
    }
  }

  /// Only a line of over 8 KiB is ever divided. The rows of an upload may leave less room than that.
  private func read(_ segment: Segment, share: Int) throws(Fault) -> LogChunk {
    let offset: UInt64 = offsets[segment.id] ?? 0
    let bytes: [UInt8] = try reading(path(of: segment)) { try $0.bytes(upTo: max(0, share), at: Int(offset)) }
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
