import Wire

/// Nets one host's gains and losses of one currency.
///
/// A loss is credit for later gains. A gain without credit is pending while players who have not been saved since could
/// have paid for it, and counts as created after that.
struct MoneyLedger {
  /// Why a host may save a gain without creating it, in the order of use.
  enum Credit: Int, CaseIterable {
    /// A saved loss, or an attachment or refund from the char-server.
    case paid
    /// The most that a player without a baseline can have lost.
    case unknown
    /// What a player had whose last changes were lost with a map-server.
    case lost
  }

  /// A player who may have paid for a gain after `savedAt` (in `FirewallState.serial`).
  struct Payer {
    let savedAt: UInt64
    let amount: Int64
  }

  private struct Entry {
    var amount: Int64
    let time: UInt64
    var serial: UInt64 = 0
  }

  /// Entries this close in time are merged, which bounds the queues.
  private static let grain: UInt64 = Nanoseconds.seconds(5)

  private(set) var created: Tally = Tally()
  /// Gains that only `lost` credit explains: money that a failover may have duplicated.
  private(set) var excused: Tally = Tally()
  private(set) var pending: Int64 = 0
  private var gains: [Entry] = []
  private var credits: [[Entry]] = Credit.allCases.map { _ in [] }

  /// Returns the part that no credit explains.
  @discardableResult
  mutating func gain(_ amount: Int64, serial: UInt64, at now: UInt64) -> Int64 {
    var rest = amount
    for kind in Credit.allCases {
      let used = MoneyLedger.take(rest, from: &credits[kind.rawValue])
      if kind == .lost { excused.add(used, at: now) }
      rest -= used
    }
    guard rest > 0 else { return 0 }
    pending = pending.saturating(plus: rest)
    MoneyLedger.append(Entry(amount: rest, time: now, serial: serial), to: &gains)
    return rest
  }

  mutating func credit(_ amount: Int64, _ kind: Credit, at now: UInt64) {
    let used = MoneyLedger.take(amount, from: &gains)
    pending -= min(pending, used)
    if kind == .lost { excused.add(used, at: now) }
    if amount > used { MoneyLedger.append(Entry(amount: amount - used, time: now), to: &credits[kind.rawValue]) }
  }

  /// Counts as created what `payers` cannot explain or what has waited too long, and expires old credit.
  mutating func settle(payers: [Payer], settleTime: UInt64, at now: UInt64) {
    for kind in credits.indices { credits[kind].removeAll { $0.time + settleTime < now } }
    var payers = payers.sorted { $0.savedAt < $1.savedAt }[...]
    var cover: Int64 = 0
    pending = 0
    for index in gains.indices {
      while let payer = payers.first, payer.savedAt < gains[index].serial {
        cover = cover.saturating(plus: payer.amount)
        payers.removeFirst()
      }
      let covered = gains[index].time + settleTime < now ? 0 : min(cover, gains[index].amount)
      cover -= covered
      created.add(gains[index].amount - covered, at: now)
      gains[index].amount = covered
      pending = pending.saturating(plus: covered)
    }
    gains.removeAll { $0.amount == 0 }
  }

  /// Forgets what counts against limits.
  mutating func pardon() {
    created.clearWindow()
    excused.clearWindow()
    gains.removeAll()
    pending = 0
  }

  private static func append(_ entry: Entry, to queue: inout [Entry]) {
    guard let last = queue.last, entry.time < last.time + grain else { return queue.append(entry) }
    queue[queue.count - 1] = Entry(
      amount: last.amount.saturating(plus: entry.amount), time: last.time, serial: entry.serial)
  }

  /// Takes up to `amount`, oldest first.
  private static func take(_ amount: Int64, from queue: inout [Entry]) -> Int64 {
    var taken: Int64 = 0
    while taken < amount, !queue.isEmpty {
      let share = min(amount - taken, queue[0].amount)
      taken += share
      queue[0].amount -= share
      if queue[0].amount == 0 { queue.removeFirst() }
    }
    return taken
  }
}
