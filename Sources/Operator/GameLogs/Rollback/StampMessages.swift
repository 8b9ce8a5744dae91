package import Wire

/// What tells the age of the char-server's database. Times are Unix seconds by the database's clock, or 0 if unknown.
package struct StampReading: Equatable, Sendable {
  /// Counts the seconds in which the game has run. 0 if the database has no stamp.
  package var stamp: UInt64 = 0
  package var time: UInt64 = 0
  package var serverStarted: UInt64 = 0
  /// Loading a dump creates the table of characters again.
  package var charactersCreated: UInt64 = 0
  /// Of any character. It takes a scan of the table, so a routine reading that finds a stamp has 0.
  package var lastLogin: UInt64 = 0

  package init() {}

  init(from reader: inout Reader) throws(WireError) {
    func number() throws(WireError) -> UInt64 {
      let value = try reader.u64()
      // Sums cannot overflow.
      guard value <= Int64.max else { throw .invalid }
      return value
    }
    (stamp, time, serverStarted, charactersCreated, lastLogin) = try (number(), number(), number(), number(), number())
  }

  func write(into writer: inout Writer) {
    for number in [stamp, time, serverStarted, charactersCreated, lastLogin] { writer.u64(number) }
  }
}

/// From the node to `mesh-logs --stamp`.
package enum StampRequest: Equatable, Sendable {
  case read
  /// Has no effect if the stamp has changed, so that it cannot hide a rollback.
  case advance(from: UInt64, to: UInt64)
  /// Makes the mesh's own tables agree with rAthena's. Has the maps of each shard, by its id.
  case resetTables([String: Set<String>])

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      switch try reader.count(atMost: 2) {
      case 0: return .read
      case 1: return try .advance(from: reader.u64(), to: reader.u64())
      default:
        var shards: [String: Set<String>] = [:]
        for line in try reader.take(reader.remaining).split(separator: 0x0a) {
          let words = line.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
          if let id = words.first { shards[id] = Set(words.dropFirst()) }
        }
        return .resetTables(shards)
      }
    }
  }

  package var bytes: [UInt8] {
    switch self {
    case .read: [0]
    case .advance(let old, let new): [1] + written(16) { for number in [old, new] { $0.u64(number) } }
    case .resetTables(let shards): [2] + shards.flatMap { Array((([$0] + $1).joined(separator: "\0") + "\n").utf8) }
    }
  }
}

package struct StampAnswer: Equatable, Sendable {
  /// Taken after the request's write.
  package var reading: StampReading?
  /// Empty unless the write or the reading has failed.
  package var problem: String

  package init(problem: String = "") { self.problem = problem }

  package init(_ bytes: [UInt8]) throws(WireError) {
    (reading, problem) = try readAll(bytes) { reader throws(WireError) in
      let reading: StampReading? = try reader.count(atMost: 1) == 1 ? StampReading(from: &reader) : nil
      return (reading, String(decoding: try reader.take(reader.remaining), as: UTF8.self))
    }
  }

  package var bytes: [UInt8] {
    let head: [UInt8] = written(41) { writer in
      writer.varint(reading == nil ? 0 : 1)
      reading?.write(into: &writer)
    }
    return head + problem.utf8
  }
}
