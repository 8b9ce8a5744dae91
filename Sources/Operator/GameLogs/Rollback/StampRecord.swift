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
  /// The last login at the very first reading. A database with a later one is no copy from before the first stamp.
  private let loginBeforeStamp: UInt64
  /// Nil unless the node has stopped in order. Then the machine's boot id, or empty if the database was down already.
  package var stoppedInBoot: String?

  package init(_ reading: StampReading, after earlier: StampRecord? = nil) {
    (self.reading, loginBeforeStamp) = (reading, earlier?.loginBeforeStamp ?? reading.lastLogin)
  }

  package init(_ bytes: [UInt8]) throws(WireError) {
    (reading, loginBeforeStamp, stoppedInBoot) = try readAll(bytes) { reader throws(WireError) in
      let (reading, login) = (try StampReading(from: &reader), try reader.u64())
      guard try reader.count(atMost: 1) == 1 else { return (reading, login, String?.none) }
      return (reading, login, String(decoding: try reader.take(reader.remaining), as: UTF8.self))
    }
  }

  package var bytes: [UInt8] {
    let stop: [UInt8] = stoppedInBoot.map { [1] + Array($0.utf8) } ?? [0]
    return written(40, reading.write) + written(8) { $0.u64(loginBeforeStamp) } + stop
  }

  /// - Parameter boot: the machine's boot id, or empty.
  package func verdict(on new: StampReading, boot: String) -> Verdict {
    guard new.stamp < reading.stamp else { return .current }
    // The start is computed from two queries, so it varies by a second.
    let hasRestarted = max(new.serverStarted, reading.serverStarted) > min(new.serverStarted, reading.serverStarted) + 1
    let mayHaveCrashed = hasRestarted && (boot.isEmpty || stoppedInBoot != boot)
    let isRebuilt = new.charactersCreated != reading.charactersCreated && new.charactersCreated >= reading.time
    if new.stamp == 0 {
      // A clean-up of orphaned variables deletes the row too, and `OPTIMIZE` or `ALTER` rebuilds a table.
      let mayBeReplaced = isRebuilt || hasRestarted && !mayHaveCrashed
      return mayBeReplaced && new.lastLogin <= loginBeforeStamp ? .rolledBack : .stampChanged
    }
    if isRebuilt { return .rolledBack }
    if mayHaveCrashed { return reading.stamp - new.stamp > StampRecord.crashLoss ? .rolledBack : .current }
    let isLoading = new.charactersCreated + StampRecord.loadingTime > new.time
    return stoppedInBoot != nil || isLoading ? .rolledBack : .stampChanged
  }
}
