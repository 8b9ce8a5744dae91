/// How much of the game's history a database has: MariaDB's GTID position, such as `1-7-20,2-9-3`.
///
/// Each term writes to a replication domain of its own, whose number is the term.
package struct LogPosition: Hashable, Sendable, CustomStringConvertible {
  private struct Entry: Hashable {
    let term: UInt32
    let server: UInt32
    let sequence: UInt64
  }

  /// One for each term that has written.
  package static let termLimit: Int = 4_096

  /// By rising term.
  private var entries: [Entry] = []

  package init() {}

  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: ",")
    guard parts.count <= LogPosition.termLimit else { return nil }
    for part in parts {
      let numbers = part.split(separator: "-", omittingEmptySubsequences: false)
      guard numbers.count == 3, let term = UInt32(numbers[0]), let server = UInt32(numbers[1]),
        let sequence = UInt64(numbers[2])
      else { return nil }
      entries.append(Entry(term: term, server: server, sequence: sequence))
    }
    entries.sort { $0.term < $1.term }
    guard zip(entries, entries.dropFirst()).allSatisfy({ $0.term != $1.term }) else { return nil }
  }

  package var description: String { entries.map { "\($0.term)-\($0.server)-\($0.sequence)" }.joined(separator: ",") }

  /// 0 for a database that has had no primary yet.
  package var lastTerm: UInt32 { entries.last?.term ?? 0 }

  package func sequence(in term: UInt32) -> UInt64 { entries.last { $0.term == term }?.sequence ?? 0 }

  /// Never lowers the sequence.
  package func advanced(to sequence: UInt64, in term: UInt32, server: UInt32) -> LogPosition {
    var position = without(term)
    position.entries.append(Entry(term: term, server: server, sequence: max(sequence, self.sequence(in: term))))
    position.entries.sort { $0.term < $1.term }
    return position
  }

  package func without(_ term: UInt32) -> LogPosition {
    var position = self
    position.entries.removeAll { $0.term == term }
    return position
  }

  /// The order of elections: the later term wins, and then the longer log.
  package func isAhead(of other: LogPosition) -> Bool {
    (lastTerm, sequence(in: lastTerm)) > (other.lastTerm, other.sequence(in: other.lastTerm))
  }

  /// Whether `other` has every write that this position has.
  package func isPrefix(of other: LogPosition) -> Bool {
    entries.allSatisfy { $0.sequence <= other.sequence(in: $0.term) }
  }
}
