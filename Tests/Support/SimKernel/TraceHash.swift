/// A rolling hash over everything that happens in a world. Two runs of one seed must end with the same value.
///
/// It is `public` because Swift inlines only public code across modules, and each event passes through it.
public struct TraceHash: Sendable {
  public private(set) var value: UInt64

  public init(start: UInt64) { value = start }

  public mutating func note(kind: UInt8, host: Int, at: UInt64, _ first: UInt64, _ second: UInt64) {
    absorb(at)
    absorb(UInt64(truncatingIfNeeded: host) << 8 | UInt64(kind))
    absorb(first)
    absorb(second)
  }

  public mutating func absorb(_ word: UInt64) {
    value = (value ^ word) &* 0x9e37_79b9_7f4a_7c15
    value ^= value >> 31
  }
}
