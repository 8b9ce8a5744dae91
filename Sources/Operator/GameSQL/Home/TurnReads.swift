/// What a turn has read, and which of it another turn has written since.
///
/// A script that blocks the game loop passes the turns of its own map-server. Such a turn may write afterwards only if its
/// queries still give the same answers.
struct TurnReads {
  struct Read {
    let pending: Turn.Pending
    fileprivate let cells: [UInt8]

    func isConfirmed(by outcome: SQLOutcome) -> Bool {
      if case .done(let result) = outcome { result.cells == cells } else { false }
    }
  }

  enum Doubt {
    /// The query must be asked again.
    case overtaken(Read)
    /// The answer was not kept.
    case unknown
  }

  private static let countLimit: Int = 64
  /// Of the answers, in bytes.
  private static let sizeLimit: Int = 1 << 20

  private var current: [Read] = []
  private var overtaken: [Read] = []
  private var size: Int = 0
  private var forgottenTables: Set<String> = []
  private var hasUnknown: Bool = false

  mutating func note(_ pending: Turn.Pending, _ outcome: SQLOutcome) {
    // After the turn's own write, a different answer would prove nothing.
    if pending.isWrite { return forget(pending.tables) }
    guard pending.isQuery, !pending.tables.isEmpty, case .done(let result) = outcome else { return }
    size += result.cells.count
    if size <= TurnReads.sizeLimit, current.count + overtaken.count < TurnReads.countLimit {
      current.append(Read(pending: pending, cells: result.cells))
    } else {
      forgottenTables.formUnion(pending.tables)
    }
  }

  mutating func noteForeignWrite(to tables: [String]) {
    func isAffected(_ read: Read) -> Bool { read.pending.tables.contains(where: tables.contains) }
    overtaken += current.filter(isAffected)
    current.removeAll(where: isAffected)
    if tables.contains(where: forgottenTables.contains) { hasUnknown = true }
  }

  mutating func takeDoubt() -> Doubt? { hasUnknown ? .unknown : overtaken.popLast().map { .overtaken($0) } }

  private mutating func forget(_ tables: [String]) {
    current.removeAll { $0.pending.tables.contains(where: tables.contains) }
    forgottenTables.subtract(tables)
  }
}
