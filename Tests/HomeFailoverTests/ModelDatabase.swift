import HomeFailover

/// What the core assumes of MariaDB, and what a crash does to it.
struct ModelDatabase {
  struct Write: Equatable {
    /// Nil for the mesh's own writes.
    let id: Int?
    let term: UInt32
    let sequence: UInt64
  }

  private static let crashGap: UInt64 = 1 << 32

  private(set) var writes: [Write] = []
  private(set) var position = LogPosition()
  /// So many writes survive a power loss.
  private var durable = 0
  /// What a primary has noted on its disk.
  private var progress: (base: LogPosition, term: UInt32, sequence: UInt64)?
  /// The binary log has nothing before this.
  private var logStart = LogPosition()

  var ids: [Int] { writes.compactMap(\.id) }

  mutating func append(_ write: Write) {
    writes.append(write)
    position = position.advanced(to: write.sequence, in: write.term, server: 1)
  }

  mutating func write(_ id: Int?, in term: UInt32) {
    append(Write(id: id, term: term, sequence: position.sequence(in: term) + 1))
  }
  mutating func flush() { durable = writes.count }

  mutating func record(_ sequence: UInt64) {
    progress?.sequence = sequence
    flush()
  }

  mutating func losePower(keeping extra: Int) {
    let kept = writes.prefix(durable + extra)
    (writes, position) = ([], LogPosition())
    for write in kept { append(write) }
  }

  mutating func seal(hasServed: Bool) -> SealedLog {
    if hasServed { progress = nil }
    flush()
    guard let progress else { return SealedLog(position, isExact: true) }
    return SealedLog(progress.base.advanced(to: progress.sequence, in: progress.term, server: 1), isExact: false)
  }

  mutating func promote(term: UInt32, from log: SealedLog) -> LogPosition {
    if !log.isExact {
      let last = log.position.lastTerm
      append(Write(id: nil, term: last, sequence: log.position.sequence(in: last) + ModelDatabase.crashGap))
      logStart = position
    }
    let base = position
    progress = (base, term, 0)
    flush()
    write(nil, in: term)
    return base
  }

  /// Nil if the binary log begins too late. A replica that has other writes goes unnoticed.
  func writes(after known: LogPosition) -> [Write]? {
    logStart.isPrefix(of: known) ? writes.filter { $0.sequence > known.sequence(in: $0.term) } : nil
  }

  /// A replica that skips a crashed primary's note would repeat its writes from the recorded position.
  var replicationPosition: LogPosition {
    progress.map { $0.base.advanced(to: $0.sequence, in: $0.term, server: 1) } ?? position
  }

  var clone: ModelDatabase {
    var copy = self
    (copy.progress, copy.logStart, copy.durable) = (nil, position, writes.count)
    return copy
  }
}
