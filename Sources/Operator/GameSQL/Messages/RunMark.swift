import Wire

/// Lets home recognise a statement that it has already run. Times are Unix microseconds.
package struct RunMark: Equatable {
  /// A hash of the run's trigger, its NPC and its player's login.
  package var source: UInt64 = 0
  /// A random number of the map-server.
  package var author: UInt64 = 0
  /// Grows with each statement. The shard's records hold that of the last statement whose effects they contain.
  package var time: UInt64 = 0
  /// The time in the records that the map-server has restored, or 0 unless the run was overdue at that moment.
  package var restoredTime: UInt64 = 0
  /// The minute whose events run for the whole world, or 0. After a crash, any shard may run them again.
  package var minute: UInt64 = 0
  /// The script could not wait for the replicas.
  package var needsReceipt: Bool = false
  /// A volunteer may have chosen `restoredTime`.
  package var doubtsRecords: Bool = false
  /// `source` names one statement of one run for all time. `restoredTime` is 0 only on its first attempt.
  package var isTicket: Bool = false

  package init() {}

  init(_ reader: inout Reader) throws(WireError) {
    (source, author, time) = try (reader.u64(), reader.u64(), reader.u64())
    (restoredTime, minute) = try (reader.u64(), reader.u64())
    let flags = try reader.flags()
    (needsReceipt, doubtsRecords, isTicket) = (flags[0], flags[1], flags[2])
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.put(source, author, time, restoredTime, minute)
    bytes.put(flags: needsReceipt, doubtsRecords, isTicket)
    return bytes
  }
}
