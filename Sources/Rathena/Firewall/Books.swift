import RathenaProtocol
package import Wire

/// One host's ledger, for display.
package struct HostFigures: Sendable {
  package struct Line: Sendable {
    package let asset: Asset
    package let lastHour: Int64
    package let total: Int64
    /// Gains whose other side may still be saved.
    package let pending: Int64
  }

  package let host: HostID
  package let lines: [Line]
}

/// The ledgers of all hosts, and the responses that they call for.
struct Books {
  private static let period: UInt64 = Nanoseconds.seconds(60 * UInt64(FirewallSettings.hardMinutes))

  var configured: FirewallSettings = FirewallSettings() { didSet { settings = economy.applied(to: configured) } }
  var economy: Economy = Economy() { didSet { settings = economy.applied(to: configured) } }
  /// With the limits that are in force.
  private(set) var settings: FirewallSettings = FirewallSettings()
  private(set) var recalls: Recalls = Recalls()
  /// Since when, in Unix nanoseconds.
  private(set) var quarantined: [HostID: UInt64] = [:]
  private var ledgers: [HostID: HostLedger] = [:]
  /// When the present period ends, what class 0 had created at its start, and what in the period before.
  private var sample: (end: UInt64, totals: [Asset: Int64], earlier: [Asset: Int64])?

  subscript(host: HostID) -> HostLedger {
    get { ledgers[host] ?? HostLedger() }
    _modify { yield &ledgers[host, default: HostLedger()] }
  }

  func figures(at now: UInt64) -> [HostFigures] {
    ledgers.sorted { $0.key < $1.key }.map { host, ledger in
      HostFigures(
        host: host,
        lines: Asset.allCases.map {
          let created = ledger.created($0)
          return HostFigures.Line(
            asset: $0, lastHour: created.sum(minutes: FirewallSettings.rateMinutes, at: now), total: created.total,
            pending: ledger.pending($0))
        })
    }
  }

  /// Books a change of money, or a gain of experience or levels. Items go to the ledger one by one.
  /// Returns the rule by which the gain must be held.
  mutating func book(
    _ change: Int64, of asset: Asset, for player: PlayerKey, isSale: Bool, from origin: Origin, serial: UInt64,
    now: Now, payers: () -> [MoneyLedger.Payer], into effects: inout [FirewallEffect]
  ) -> FirewallFinding.Rule? {
    guard change != 0 else { return nil }
    let (host, time, settings) = (origin.host, now.monotonic, settings)
    guard change > 0 else {
      credit(-change, of: asset, .paid, to: host, at: time)
      self[host].noteLoss(-change, of: asset, by: player)
      return nil
    }
    self[host].note(origin, at: time)
    let unpaid: Int64 = charge(change, of: asset, to: host, serial: serial, at: time)
    self[host].noteGain(change, unpaid: unpaid, isSale: isSale, of: asset, by: player, at: time)
    if asset == .zeny {
      // Finding the payers takes a pass over all sessions. It can wait for the timer unless a limit depends on it.
      let worst = self[host].breaches(of: .zeny, extra: self[host].zeny.pending, settings, at: time)
      if !worst.isEmpty, worst.count > self[host].breaches(of: .zeny, settings, at: time).count {
        self[host].zeny.settle(payers: payers(), settleTime: settings.settleTime, at: time)
      }
    }
    return judge(asset, of: host, from: origin, now: now, into: &effects)
  }

  /// Books a gain without judging it, and returns the part that no saved loss explains.
  @discardableResult
  mutating func charge(_ amount: Int64, of asset: Asset, to host: HostID, serial: UInt64, at time: UInt64) -> Int64 {
    let settleTime = settings.settleTime
    var unpaid: Int64 = amount
    switch asset {
    case .zeny: unpaid = self[host].zeny.gain(amount, serial: serial, at: time)
    case .cash:
      // Players cannot give cash points to each other.
      unpaid = self[host].cash.gain(amount, serial: serial, at: time)
      self[host].cash.settle(payers: [], settleTime: settleTime, at: time)
    case .experience: self[host].experience.add(amount, at: time)
    case .levels: self[host].levels.add(amount, at: time)
    case .items: break
    }
    return unpaid
  }

  mutating func credit(_ amount: Int64, of asset: Asset, _ kind: MoneyLedger.Credit, to host: HostID, at time: UInt64) {
    guard amount > 0 else { return }
    if asset == .zeny { self[host].zeny.credit(amount, kind, at: time) }
    if asset == .cash { self[host].cash.credit(amount, kind, at: time) }
  }

  /// On the timer: gains whose payers have been saved or have had their time.
  mutating func settle(_ sessions: SessionTable, withItems: Bool, now: Now, into effects: inout [FirewallEffect]) {
    var payers: [HostID: [MoneyLedger.Payer]] = [:]
    for session in sessions.all {
      if let payer = session.payer { payers[session.host, default: []].append(payer) }
    }
    let (time, settleTime) = (now.monotonic, settings.settleTime)
    for host in ledgers.keys.sorted() {
      self[host].zeny.settle(payers: payers[host] ?? [], settleTime: settleTime, at: time)
      if withItems { self[host].items.settle(settleTime: settleTime, at: time) }
      for asset in [Asset.zeny, .items] { _ = judge(asset, of: host, from: nil, now: now, into: &effects) }
    }
  }

  /// On the timer: recalls the shards of volunteers that are near a limit of the ledger, or in `nearBudgets`.
  mutating func reviewRecalls(
    nearBudgets: [HostID: String], at time: UInt64, into effects: inout [FirewallEffect]
  ) {
    var near: [HostID: String] = nearBudgets
    for (host, ledger) in ledgers where !ledger.isTrusted {
      near[host] = ledger.nearLimit(settings, at: time) ?? near[host]
    }
    recalls.review(near.filter { quarantined[$0.key] == nil }, at: time, into: &effects)
  }

  /// On the timer.
  mutating func followEconomy(at time: UInt64, into effects: inout [FirewallEffect]) {
    guard time >= sample?.end ?? 0 else { return }
    var (totals, latest): ([Asset: Int64], [Asset: Int64]) = ([:], [:])
    for asset in Asset.allCases {
      let total: Int64 = ledgers.values.reduce(0) { $1.isTrusted ? $0.saturating(plus: $1.created(asset).total) : $0 }
      totals[asset] = total
      latest[asset] = sample?.totals[asset].map { total - $0 }
    }
    let known: Economy = economy
    economy.learn(latest, after: sample?.earlier ?? [:])
    sample = (time + Books.period, totals, latest)
    if economy != known { effects.append(.economy(economy)) }
  }

  private mutating func judge(
    _ asset: Asset, of host: HostID, from origin: Origin?, now: Now, into effects: inout [FirewallEffect]
  ) -> FirewallFinding.Rule? {
    var rule: FirewallFinding.Rule?
    for breach in self[host].breaches(of: asset, settings, at: now.monotonic) {
      let finding = self[host].finding(breach, host: host, response: breach.response)
      if respond(to: finding, about: asset, from: origin, now: now, into: &effects) { rule = rule ?? breach.rule }
    }
    return rule
  }

  /// Reports a finding with the response that its host is subject to. True if that holds saves.
  mutating func respond(
    to finding: FirewallFinding, about asset: Asset? = nil, from origin: Origin?, now: Now,
    into effects: inout [FirewallEffect]
  ) -> Bool {
    var finding = finding
    let host = finding.host
    if let origin { self[host].note(origin, at: now.monotonic) }
    finding.response = self[host].capped(finding.response, for: origin, settings, at: now.monotonic)
    let begins = finding.response == .quarantine && quarantined[host] == nil
    if self[host].mayReport(finding.rule, asset, finding.response, at: now.monotonic) || begins {
      effects.append(.finding(finding))
    }
    if begins {
      quarantined[host] = now.wall
      effects.append(.quarantine(host, since: now.wall))
    }
    return finding.response >= .hold
  }

  mutating func inherit(_ host: HostID, since: UInt64) { quarantined[host] = since }

  /// The next bridge gets the other side of pending gains, and may end quarantines.
  mutating func standBy() {
    quarantined.removeAll()
    (recalls, sample) = (Recalls(), nil)
    for host in ledgers.keys.sorted() { self[host].pardon() }
  }

  mutating func lift(_ host: HostID, into effects: inout [FirewallEffect]) {
    self[host].pardon()
    recalls.end(host, into: &effects)
    if quarantined.removeValue(forKey: host) != nil { effects.append(.quarantine(host, since: nil)) }
  }
}
