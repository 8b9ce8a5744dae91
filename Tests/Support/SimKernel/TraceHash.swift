/// A rolling hash over everything that happens in a world. Two runs of one seed must end with the same value.
///
/// It is `public` because Swift inlines only public code across modules, and each event passes through it.
public struct TraceHash: Sendable {
  @usableFromInline var state: UInt64

  @inlinable public init(start: UInt64) { state = start }

  @inlinable public var value: UInt64 { state }

  @inlinable public mutating func note(kind: UInt8, host: Int, at: UInt64, _ first: UInt64, _ second: UInt64) {
    absorb(at)
    absorb(UInt64(truncatingIfNeeded: host) << 8 | UInt64(kind))
    absorb(first)
    absorb(second)
  }

  @inlinable public mutating func absorb(_ value: UInt64) {
    state = (state ^ value) &* 0x9e37_79b9_7f4a_7c15
    state ^= state >> 31
  }
}
