import RathenaProtocol
import Wire

/// Numbers the writes of held saves, and keeps a host's acknowledgements back until its held saves are on disk.
struct HoldWrites {
  var fullHosts: Set<HostID> = []
  private var last: UInt64 = 0
  private var unstored: [Reign: (write: UInt64, sequence: UInt64?)] = [:]

  var isIdle: Bool { unstored.isEmpty }

  /// Returns the key of the held save: `key`, or a new one.
  mutating func write(_ save: HeldSave, key: UInt64?, of reign: Reign, into effects: inout [FirewallEffect]) -> UInt64 {
    last += 1
    unstored[reign] = (last, unstored[reign]?.sequence)
    effects.append(.hold(save, key: key ?? last, write: last))
    return key ?? last
  }

  /// True if the acknowledgement has to wait.
  mutating func delays(_ sequence: UInt64, of reign: Reign) -> Bool {
    guard let entry = unstored[reign] else { return false }
    unstored[reign] = (entry.write, max(sequence, entry.sequence ?? 0))
    return true
  }

  /// The acknowledgements that may go now.
  mutating func stored(through write: UInt64) -> [(reign: Reign, sequence: UInt64)] {
    let done = unstored.filter { $0.value.write <= write }.sorted { $0.value.write < $1.value.write }
    for (reign, _) in done { unstored[reign] = nil }
    return done.compactMap { reign, entry in entry.sequence.map { (reign, $0) } }
  }

  mutating func forgetAcknowledgements() { unstored.removeAll() }
}
