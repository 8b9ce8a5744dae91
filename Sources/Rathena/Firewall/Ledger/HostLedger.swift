import RathenaProtocol
import Wire

/// What one host has created, and which limits that exceeds.
struct HostLedger {
  struct Breach {
    let rule: FirewallFinding.Rule
    let asset: Asset
    let response: Response
    let amount: Int64
    let limit: Int64
    let minutes: Int
  }

  /// A large gain, kept as evidence.
  private struct Gain {
    let player: PlayerKey
    let asset: Asset
    var amount: Int64
    /// The part that the character still has, and for which it gave no items.
    var unearned: Int64
    let time: UInt64
  }

  private struct Topic: Hashable {
    let rule: FirewallFinding.Rule
    let asset: Asset?
    let response: Response
  }

  private static let gainsPerAsset: Int = 5
  /// A finding is repeated no more often.
  private static let quietTime: UInt64 = Nanoseconds.seconds(600)

  var zeny: MoneyLedger = MoneyLedger()
  var cash: MoneyLedger = MoneyLedger()
  var items: ItemLedger = ItemLedger()
  var experience: Tally = Tally()
  var levels: Tally = Tally()
  /// Zeny sent in mail and bids: the most that refunds may credit.
  var refundable: Int64 = 0
  private(set) var isTrusted: Bool = false
  private var relayedAt: UInt64?
  private var gains: [Gain] = []
  /// Gains of characters who have just lost items.
  private var sales: [Asset: Tally] = [:]
  private var reported: [Topic: UInt64] = [:]

  mutating func note(_ origin: Origin, at now: UInt64) {
    if origin.isRelayed { relayedAt = now } else { isTrusted = origin.isTrusted }
  }

  /// Class 0 is only observed. No host is quarantined while its ledger may contain frames that another host forged.
  func capped(_ response: Response, for origin: Origin?, _ settings: FirewallSettings, at now: UInt64) -> Response {
    if origin?.isTrusted ?? isTrusted { return min(response, .alert) }
    return relayedAt.map { now < $0 + settings.settleTime + HostLedger.quietTime } == true
      ? min(response, .hold) : response
  }

  func created(_ asset: Asset) -> Tally {
    switch asset {
    case .zeny: zeny.created
    case .cash: cash.created
    case .experience: experience
    case .levels: levels
    case .items: items.created
    }
  }

  func pending(_ asset: Asset) -> Int64 { asset == .zeny ? zeny.pending : asset == .items ? items.pending : 0 }

  /// The limits on `asset` that are exceeded, if `extra` were created too.
  func breaches(of asset: Asset, extra: Int64 = 0, _ settings: FirewallSettings, at now: UInt64) -> [Breach] {
    var breaches: [Breach] = []
    func check(
      _ rule: FirewallFinding.Rule, _ tally: Tally, _ extra: Int64, _ limit: Int64?, _ minutes: Int,
      _ response: Response
    ) {
      guard let limit, tally.total.saturating(plus: extra) > limit else { return }
      let amount = tally.sum(minutes: minutes, at: now).saturating(plus: extra)
      guard amount > limit else { return }
      breaches.append(
        Breach(rule: rule, asset: asset, response: response, amount: amount, limit: limit, minutes: minutes))
    }
    let (hard, short, long) = (settings.hardLimits[asset], FirewallSettings.hardMinutes, FirewallSettings.rateMinutes)
    if let hard, hasWindfall(of: asset, above: hard, extra: extra, settings, at: now) {
      check(.hardLimit, created(asset), extra, hard, short, settings.hardResponse)
    } else {
      // Honest players can overrun the limit before a recall takes effect. That may use up the rest of the hour.
      let hourly: Int64? = hard.map { $0.saturating(times: FirewallSettings.periodsPerHour) }
      check(.hardLimit, created(asset), extra, hourly, long, settings.hardResponse)
    }
    check(.rateLimit, created(asset), extra, settings.rateLimits[asset], long, settings.rateResponse)
    if asset == .zeny, let hard {
      // A crash between the two saves of a trade duplicates up to one full purse. More than that is no accident.
      check(.lostSave, zeny.excused, 0, hard, long, min(.alert, settings.hardResponse))
      check(.lostSave, zeny.excused, 0, hard.saturating(plus: Int64(Int32.max)), short, settings.hardResponse)
    }
    return breaches
  }

  /// Whether one character has got more than `limit` for nothing, and the host has created that much besides its sales.
  private func hasWindfall(
    of asset: Asset, above limit: Int64, extra: Int64, _ settings: FirewallSettings, at now: UInt64
  ) -> Bool {
    guard gains.contains(where: { $0.asset == asset && $0.unearned > limit }) else { return false }
    // A sale counts as created only once it is settled.
    let delay: Int = Int(settings.settleTime / Nanoseconds.seconds(60))
    let sold: Int64 = sales[asset]?.sum(minutes: FirewallSettings.hardMinutes + delay, at: now) ?? 0
    return created(asset).sum(minutes: FirewallSettings.hardMinutes, at: now).saturating(plus: extra) - sold > limit
  }

  /// A sentence about a limit of which the host has used more than half.
  func nearLimit(_ settings: FirewallSettings, at now: UInt64) -> String? {
    let windows: [(limits: [Asset: Int64], minutes: Int)] = [
      (settings.hardLimits, FirewallSettings.hardMinutes), (settings.rateLimits, FirewallSettings.rateMinutes),
    ]
    for (limits, minutes) in windows {
      for asset in Asset.allCases {
        var amount: Int64 = created(asset).sum(minutes: minutes, at: now)
        if asset == .zeny {
          amount = amount.saturating(plus: zeny.pending).saturating(plus: zeny.excused.sum(minutes: minutes, at: now))
        }
        guard let limit = limits[asset], amount > limit / 2 else { continue }
        return "\(amount) \(asset) gained in \(minutes) minutes; the limit is \(limit)"
      }
    }
    return nil
  }

  /// Keeps the characters with the largest gains of the last hour.
  ///
  /// - Parameter unpaid: the part of `amount` that no saved loss explains.
  mutating func noteGain(
    _ amount: Int64, unpaid: Int64, isSale: Bool, of asset: Asset, by player: PlayerKey, at now: UInt64
  ) {
    if isSale { sales[asset, default: Tally()].add(unpaid, at: now) }
    let unearned: Int64 = isSale ? 0 : unpaid
    gains.removeAll { $0.time + Nanoseconds.seconds(3_600) < now }
    if let index = gains.firstIndex(where: { $0.asset == asset && $0.player == player }) {
      gains[index].unearned = gains[index].unearned.saturating(plus: unearned)
      return gains[index].amount = gains[index].amount.saturating(plus: amount)
    }
    gains.append(Gain(player: player, asset: asset, amount: amount, unearned: unearned, time: now))
    guard gains.count(where: { $0.asset == asset }) > HostLedger.gainsPerAsset else { return }
    let smallest = gains.indices.lazy.filter { [gains] in gains[$0].asset == asset }.min {
      gains[$0].amount < gains[$1].amount
    }
    if let smallest { gains.remove(at: smallest) }
  }

  mutating func noteLoss(_ amount: Int64, of asset: Asset, by player: PlayerKey) {
    guard let index = gains.firstIndex(where: { $0.asset == asset && $0.player == player }) else { return }
    gains[index].unearned = max(0, gains[index].unearned - amount)
  }

  func finding(_ breach: Breach, host: HostID, response: Response) -> FirewallFinding {
    let verb = breach.rule == .lostSave ? "gained from players whose saves were lost" : "created"
    let summary = "\(breach.amount) \(breach.asset) \(verb) in \(breach.minutes) minutes; the limit is \(breach.limit)"
    let largest = gains.filter { $0.asset == breach.asset }.sorted { $0.amount > $1.amount }
    return FirewallFinding(
      host: host, rule: breach.rule, response: response, player: largest.first?.player,
      evidence: [summary] + largest.map { "character \($0.player.character) gained \($0.amount) \($0.asset)" })
  }

  /// False if the same was reported a short time ago.
  mutating func mayReport(_ rule: FirewallFinding.Rule, _ asset: Asset?, _ response: Response, at now: UInt64) -> Bool {
    let topic = Topic(rule: rule, asset: asset, response: response)
    guard reported[topic].map({ $0 + HostLedger.quietTime <= now }) ?? true else { return false }
    reported[topic] = now
    return true
  }

  mutating func pardon() {
    zeny.pardon()
    cash.pardon()
    items.pardon()
    experience.clearWindow()
    levels.clearWindow()
    gains.removeAll()
    sales.removeAll()
    reported.removeAll()
  }
}
