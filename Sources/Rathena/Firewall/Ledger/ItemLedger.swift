/// Nets one host's gains and losses of each item. A balance that outlasts the settle time counts as created, or expires.
struct ItemLedger {
  /// Beyond it a gain counts as created at once, and a loss earns no credit.
  static let limit: Int = 65_536

  private(set) var created: Tally = Tally()
  private var balances: [ItemKey: (amount: Int64, since: UInt64)] = [:]

  var pending: Int64 { balances.values.reduce(0) { $0 + max(0, $1.amount) } }

  func balance(of key: ItemKey) -> Int64 { balances[key]?.amount ?? 0 }

  mutating func add(_ change: ItemChange, at now: UInt64) {
    let old = balances[change.key]
    guard old != nil || balances.count < ItemLedger.limit else { return created.add(change.amount, at: now) }
    let amount = (old?.amount ?? 0) + change.amount
    let since = old.flatMap { $0.amount.signum() == amount.signum() ? $0.since : nil } ?? now
    balances[change.key] = amount == 0 ? nil : (amount, since)
  }

  mutating func settle(settleTime: UInt64, at now: UInt64) {
    for (key, balance) in balances.filter({ $0.value.since + settleTime < now }) {
      created.add(balance.amount, at: now)
      balances[key] = nil
    }
  }

  mutating func pardon() {
    created.clearWindow()
    balances = balances.filter { $0.value.amount < 0 }
  }
}
