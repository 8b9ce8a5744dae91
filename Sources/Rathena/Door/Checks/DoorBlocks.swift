import RathenaProtocol

/// The blocks that apply at this door: the bridge's list, and the door's own blocks that the list does not reflect yet.
struct DoorBlocks {
  private struct Entry {
    let until: UInt64
    let cause: ClientCheck?
    /// The number of the report that carried the block. 0 for a block from the bridge, and nil until it is reported.
    var report: UInt32?
  }

  private static let limit: Int = 2 * BlockList.limit

  private var entries: [BlockSubject: Entry] = [:]

  var hasUnreported: Bool { entries.values.contains { $0.report == nil } }

  func contains(_ subject: BlockSubject, at now: UInt64) -> Bool { entries[subject].map { $0.until > now } ?? false }

  /// Whether the operator has blocked the subject.
  func isOrdered(_ subject: BlockSubject, at now: UInt64) -> Bool {
    contains(subject, at: now) && entries[subject]?.cause == nil
  }

  /// False when the table is full.
  mutating func add(_ block: ClientBlock, at now: UInt64) -> Bool {
    if contains(block.subject, at: now) { return true }
    guard entries.count < DoorBlocks.limit else { return false }
    entries[block.subject] = Entry(until: block.end(from: now), cause: block.cause)
    return true
  }

  mutating func adopt(_ list: BlockList, at now: UInt64) {
    entries = entries.filter { $0.value.report ?? .max > list.acknowledged }
    for block in list.blocks where entries[block.subject] == nil {
      entries[block.subject] = Entry(until: block.end(from: now), cause: block.cause, report: 0)
    }
  }

  /// A bridge keeps blocks in memory only, so a new one learns them from the doors.
  mutating func reportAgain() { for index in entries.values.indices { entries.values[index].report = nil } }

  mutating func takeUnreported(for report: UInt32, at now: UInt64) -> [ClientBlock] {
    let unreported = entries.filter { $0.value.report == nil }.sorted { $0.key < $1.key }
    return unreported.prefix(ClientBlock.listLimit).compactMap { subject, entry in
      entries[subject]?.report = report
      return ClientBlock(subject, until: entry.until, now: now, cause: entry.cause)
    }
  }

  mutating func forgetExpired(at now: UInt64) { entries = entries.filter { $0.value.until > now } }
}
