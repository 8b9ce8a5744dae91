/// Tells a lasting delay from a single pause. It takes one sample a second.
package struct LastingDelay: Sendable {
  private static let window: Int = 10
  /// More than the five seconds for which one pause stays in a node's loop lag.
  private static let needed: Int = 7

  private let limit: UInt64
  private var samples: [UInt64] = []

  /// - Parameter limit: in nanoseconds, like the samples.
  package init(limit: UInt64) { self.limit = limit }

  package mutating func note(_ delay: UInt64) { samples = samples.suffix(LastingDelay.window - 1) + [delay] }

  /// No sample reaches the limit.
  package var isCalm: Bool { samples.allSatisfy { $0 < limit } }

  /// The median of the samples that reach the limit, if most do.
  package var value: UInt64? {
    let long = samples.filter { $0 >= limit }.sorted()
    return long.count >= LastingDelay.needed ? long[long.count / 2] : nil
  }
}
