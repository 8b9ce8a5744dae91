import RathenaProtocol
import Wire

/// Limits the reads and bytes of one socket, whatever they contain.
struct ReadMeter {
  struct Limits {
    /// Leaves room for a tunnel's pings.
    fileprivate let reads: Rate
    /// The burst covers a tunnel's largest frame.
    fileprivate let bytes: Rate
    fileprivate let excess: Rate

    /// Packets average 10 bytes. Shields and tunnels add to that.
    init(packetRate: Int) {
      reads = Rate(packetRate + 10)
      bytes = Rate(64 * packetRate, burst: max(96 << 10, 640 * packetRate))
      excess = Rate(64 * packetRate, burst: 64 << 10)
    }
  }

  private var reads: Allowance = Allowance()
  private var bytes: Allowance = Allowance()
  private var excess: Allowance = Allowance()

  /// Nil while the socket is within its limits.
  mutating func note(_ count: Int, _ limits: Limits, onFlood: ClientResponse, at now: UInt64) -> ClientFinding? {
    let mild = min(onFlood, .throttle)
    guard bytes.take(count, of: limits.bytes, at: now) else {
      let isFlood = !excess.take(count, of: limits.excess, at: now)
      return ClientFinding(.byteRate, isFlood ? onFlood : mild, limit: limits.bytes.perSecond * (isFlood ? 2 : 1))
    }
    return reads.take(of: limits.reads, at: now) ? nil : ClientFinding(.packetRate, mild, limit: limits.reads.perSecond)
  }
}
