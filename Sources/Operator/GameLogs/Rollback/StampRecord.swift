package import Wire

/// The last reading that belongs to the mesh's state, by which the node judges the next one.
package struct StampRecord: Equatable, Sendable {
  package enum Verdict: Sendable {
    /// Also after a crash that has lost the last writes.
    case current
    /// The stamp is older or gone, but the characters have not been replaced.
    case stampChanged
    case rolledBack
  }

  /// Seconds of play that a crash can lose. Linux writes its cache within about 35 s.
  package static let crashLoss: UInt64 = 120
  /// Seconds that loading a dump may take from the characters to their variables.
  private static let loadingTime: UInt64 = 600

  package let reading: StampReading
  /// Nil unless the node has stopped in order. Then the machine's boot id, or empty if the database was down already.
  package var stoppedInBoot: String?

  package init(_ reading: StampReading) { self.reading = reading }

  package init(_ bytes: [UInt8]) throws(WireError) {
    (reading, stoppedInBoot) = try readAll(bytes) { reader throws(WireError) in
      let reading = try StampReading(from: &reader)
      guard try reader.count(atMost: 1) == 1 else { return (reading, String?.none) }
      return (reading, String(decoding: try reader.take(reader.remaining), as: UTF8.self))
    }
  }

  package var bytes: [UInt8] { written(40, reading.write) + (stoppedInBoot.map { [1] + Array($0.utf8) } ?? [0]) }

  /// - Parameter boot: the machine's boot id, or empty.
  package func verdict(on new: StampReading, boot: String) -> Verdict {
    guard new.stamp < reading.stamp else { return .current }
    // The start is computed from two queries, so it varies by a second.
    let hasRestarted = max(new.serverStarted, reading.serverStarted) > min(new.serverStarted, reading.serverStarted) + 1
    let mayHaveCrashed = hasRestarted && (boot.isEmpty || stoppedInBoot != boot)
    if new.charactersCreated != reading.charactersCreated, new.charactersCreated >= reading.time { return .rolledBack }
    if new.stamp == 0 {
      // Deleting the row is a later change, whereas a copy from before the first stamp has an earlier one.
      let isOldCopy = hasRestarted && !mayHaveCrashed && new.lastChange != 0 && new.lastChange < reading.lastChange
      return isOldCopy ? .rolledBack : .stampChanged
    }
    if mayHaveCrashed { return reading.stamp - new.stamp > StampRecord.crashLoss ? .rolledBack : .current }
    let isLoading = new.charactersCreated + StampRecord.loadingTime > new.time
    return stoppedInBoot != nil || isLoading ? .rolledBack : .stampChanged
  }
}
