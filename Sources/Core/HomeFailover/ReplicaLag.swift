import DequeModule

/// Tells how old the oldest write is that a replica lacks, from samples of the primary's sequence.
package struct ReplicaLag {
  /// A quarter of an hour at four samples a second. Older samples are thinned out.
  private static let sampleLimit: Int = 3_600

  private var term: UInt32 = 0
  private var samples: Deque<(sequence: UInt64, at: UInt64)> = []

  package init() {}

  package mutating func note(_ sequence: UInt64, in term: UInt32, at now: UInt64) {
    if term != self.term { (self.term, samples) = (term, []) }
    guard sequence > samples.last?.sequence ?? 0 else { return }
    if samples.count == ReplicaLag.sampleLimit {
      samples = Deque(samples.enumerated().filter { $0.0 % 2 == 0 }.map(\.1))
    }
    samples.append((sequence, now))
  }

  package func lag(of applied: UInt64, at now: UInt64) -> (writes: UInt64, milliseconds: UInt64) {
    guard let missing = samples.first(where: { $0.sequence > applied }), let last = samples.last else { return (0, 0) }
    return (last.sequence - applied, now - missing.at)
  }
}
