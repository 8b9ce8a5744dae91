package import RathenaProtocol
package import Wire

/// A block as the operator sees it.
package struct BlockSight: Hashable, Sendable {
  package let block: ClientBlock
  /// The only door at which the block applies. Nil for all doors.
  package let door: HostID?
}

/// The blocks that the serving bridge distributes.
///
/// A volunteer's door could invent a block against any player, so its blocks apply at that door only.
struct BlockTable {
  private struct Entry {
    let until: UInt64
    let cause: ClientCheck?
    /// Kept until it expires, because a door that was out of reach reports the block again.
    var isLifted: Bool = false
  }

  /// Two reports of one block differ by rounding and transit time.
  private static let sameBlock: UInt64 = Nanoseconds.seconds(10)

  /// Changes with each block for all doors, and with each lifted block.
  private(set) var version: UInt64 = 0
  /// Under nil, the blocks for all doors.
  private var tables: [HostID?: [BlockSubject: Entry]] = [:]

  /// A block that finds no room among those for all doors stays at its own door.
  mutating func note(_ block: ClientBlock, of door: MeshHost, at now: UInt64) {
    let until = block.end(from: now)
    for case let known? in [tables[nil]?[block.subject], tables[door.id]?[block.subject]] {
      let isSame = max(known.until, until) - min(known.until, until) <= BlockTable.sameBlock
      if isSame || !known.isLifted && known.until > until { return }
    }
    if door.trustClass != 0 || !add(block, at: now) { _ = add(block, for: door.id, at: now) }
  }

  /// False when the table is full.
  mutating func add(_ block: ClientBlock, for door: HostID? = nil, at now: UInt64) -> Bool {
    guard tables[door]?.count ?? 0 < ClientBlock.listLimit || tables[door]?[block.subject] != nil else { return false }
    tables[door, default: [:]][block.subject] = Entry(until: block.end(from: now), cause: block.cause)
    if door == nil { version += 1 }
    return true
  }

  /// False when the subject is not blocked.
  mutating func lift(_ subject: BlockSubject, at now: UInt64) -> Bool {
    let doors = tables.filter { $0.value[subject].map { !$0.isLifted && $0.until > now } ?? false }.keys
    for door in doors { tables[door]?[subject]?.isLifted = true }
    if !doors.isEmpty { version += 1 }
    return !doors.isEmpty
  }

  mutating func forgetExpired(at now: UInt64) {
    tables = tables.mapValues { $0.filter { $0.value.until > now } }.filter { !$0.value.isEmpty }
  }

  /// Nil: the blocks for all doors.
  func blocks(for door: HostID?, at now: UInt64) -> [ClientBlock] {
    (tables[door] ?? [:]).sorted { $0.key < $1.key }.compactMap { subject, entry in
      entry.isLifted ? nil : ClientBlock(subject, until: entry.until, now: now, cause: entry.cause)
    }
  }

  /// Blocks for all doors come first.
  func sights(at now: UInt64) -> [BlockSight] {
    let shared = blocks(for: nil, at: now)
    let covered = Set(shared.map(\.subject))
    return shared.map { BlockSight(block: $0, door: nil) }
      + tables.keys.compactMap(\.self).sorted().flatMap { door in
        blocks(for: door, at: now).filter { !covered.contains($0.subject) }.map { BlockSight(block: $0, door: door) }
      }
  }
}
