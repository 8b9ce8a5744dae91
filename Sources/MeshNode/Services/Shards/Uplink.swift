import MapShard
import Wire

/// How fast this host sends to the others, for its weight and `host_requirements.min_bandwidth_mbps`. It is measured with
/// up to three transfers of 4 MiB when the host has joined and carries little.
package struct Uplink {
  /// Until the next test after one that brought nothing: the other host had no room for it, or went away.
  private static let pause = Nanoseconds.seconds(10)
  /// A line carries some percent more than the payload that is measured here, and one that is sold with 10 Mbit/s should
  /// pass.
  private static let overhead = 1.1
  /// What buffers on the way swallow at once says nothing: a test that ended early would show the fastest line of all.
  private static let leastBytes: UInt64 = 1_000_000
  private static let leastTime = Nanoseconds.seconds(1)

  /// The best of all measurements; `nil` before the first.
  package private(set) var bitsPerSecond: UInt64?
  /// To different hosts where there are some: one of them may be the slower end.
  private var testsLeft = 3
  private var isUnderWay = false
  private var notBefore: UInt64 = 0

  package init() {}

  /// Marks a test as begun, when one is due.
  package mutating func beginTest(at now: UInt64) -> Bool {
    // Faster ones all have the same weight.
    let isEnough = (bitsPerSecond ?? 0) >= UInt64(Weight.limit) * Weight.uplinkUnit
    guard !isUnderWay, !isEnough, testsLeft > 0, now >= notBefore else { return false }
    isUnderWay = true
    notBefore = now &+ Uplink.pause
    return true
  }

  /// A part of a test: another host has taken so many bytes in so many nanoseconds.
  package mutating func took(_ bytes: UInt64, in span: UInt64) {
    guard bytes >= Uplink.leastBytes || span >= Uplink.leastTime else { return }
    let rate = Double(bytes) * 8 * Uplink.overhead / (Double(max(1, span)) / 1e9)
    bitsPerSecond = max(bitsPerSecond ?? 0, UInt64(rate))
    notBefore = 0
  }

  package mutating func testEnded() {
    isUnderWay = false
    if notBefore == 0 { testsLeft -= 1 }
  }
}
