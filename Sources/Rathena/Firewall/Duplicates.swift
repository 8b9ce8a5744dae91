import RathenaProtocol
import Wire

/// Finds items with a unique id that a host gave to a character without taking them from their owner.
///
/// A gain is a suspect until the matching loss arrives. Almost all are cleared within the same trade, so the search for
/// other owners runs on a timer and no index is kept.
struct Duplicates {
  struct Duplicate {
    let host: HostID
    let key: ItemKey
    let gainer: PlayerKey
    let owners: [PlayerKey]
    /// False if a failover may explain it: the owners are at other hosts, or the gainer's session has ended.
    let isCertain: Bool
  }

  private struct Suspect {
    let host: HostID
    let key: ItemKey
    let gainer: PlayerKey
    /// The item went into a mail, an auction or a guild storage, so any copy that the gainer has is a second one.
    let isSent: Bool
    let serial: UInt64
    let time: UInt64
    /// At the same host, once searched.
    var owners: [PlayerKey]?
    /// When all of them had been saved with the item.
    var confirmedAt: UInt64?
  }

  static let limitPerHost: Int = 1_024
  /// Of one item at one host. More copies prove no more, and a host could make thousands for each suspect.
  private static let copyLimit: Int = 8
  private static let searchDelay: UInt64 = Nanoseconds.seconds(2)

  private var suspects: [Suspect] = []
  private var counts: [HostID: Int] = [:]

  /// False if the host has too many suspects.
  mutating func suspect(
    _ key: ItemKey, gainedBy gainer: PlayerKey, isSent: Bool, at host: HostID, serial: UInt64, now: UInt64
  ) -> Bool {
    guard counts[host, default: 0] < Duplicates.limitPerHost else { return false }
    counts[host, default: 0] += 1
    suspects.append(Suspect(host: host, key: key, gainer: gainer, isSent: isSent, serial: serial, time: now))
    return true
  }

  /// - Parameter isUnmatched: whether the host has gained more of this item than it has lost.
  mutating func review(
    _ sessions: SessionTable, _ layout: SaveLayout, settleTime: UInt64, at now: UInt64,
    isUnmatched: (HostID, ItemKey) -> Bool
  ) -> [Duplicate] {
    suspects.removeAll { !isUnmatched($0.host, $0.key) || $0.time + settleTime < now }
    let due = Set(suspects.lazy.filter { $0.owners == nil && $0.time + Duplicates.searchDelay <= now }.map(\.key))
    let copies = due.isEmpty ? [:] : Duplicates.search(due, in: sessions, layout)
    var found: [Duplicate] = []
    var reported: Set<ItemKey> = []
    suspects = suspects.compactMap { suspect in
      var suspect = suspect
      func report(_ owners: [PlayerKey], isCertain: Bool) {
        guard !owners.isEmpty, reported.insert(suspect.key).inserted else { return }
        found.append(
          Duplicate(host: suspect.host, key: suspect.key, gainer: suspect.gainer, owners: owners, isCertain: isCertain))
      }
      if suspect.owners == nil, due.contains(suspect.key) {
        var others = copies[suspect.key] ?? []
        if !suspect.isSent, let own = others.firstIndex(where: { $0.player == suspect.gainer }) {
          others.remove(at: own)
        }
        suspect.owners = others.filter { $0.host == suspect.host }.map(\.player)
        if suspect.owners == [] { report(others.map(\.player), isCertain: false) }
      }
      guard let owners = suspect.owners else { return suspect }
      // A session that broke off may have lost the save that explains the gain.
      func session(of player: PlayerKey) -> Session? {
        sessions.has(player, at: suspect.host) ? sessions[player.account].flatMap { $0.isIntact ? $0 : nil } : nil
      }
      if suspect.confirmedAt == nil {
        let holders = owners.compactMap(session)
        guard !holders.isEmpty, holders.count == owners.count else { return nil }
        guard holders.allSatisfy({ $0.isClosed || $0.itemsSavedAt > suspect.serial }) else { return suspect }
        suspect.confirmedAt = holders.map(\.itemsSavedAt).max()
      }
      // The gainer may have handed the item back before the owner was saved.
      let gainer = session(of: suspect.gainer)
      if let gainer, !suspect.isSent, !gainer.isClosed, gainer.itemsSavedAt < suspect.confirmedAt ?? 0 {
        return suspect
      }
      report(owners, isCertain: gainer != nil)
      return nil
    }
    counts = Dictionary(suspects.map { ($0.host, 1) }, uniquingKeysWith: +)
    return found
  }

  /// One entry per copy up to `copyLimit`, by account. Split stacks share their id, so only single items count.
  private static func search(
    _ keys: Set<ItemKey>, in sessions: SessionTable, _ layout: SaveLayout
  ) -> [ItemKey: [(player: PlayerKey, host: HostID)]] {
    var copies: [ItemKey: [(player: PlayerKey, host: HostID)]] = [:]
    for session in sessions.all where !session.mayLackBaseline && session.isIntact {
      for storage in session.state.storages.values {
        for item in ItemList(storage: storage, layout)?.contents ?? []
        where item.amount == 1 && item.key.unique != 0 && keys.contains(item.key) {
          copies[item.key, default: []].append((session.player, session.host))
        }
      }
    }
    return copies.mapValues { all in
      var kept: [(player: PlayerKey, host: HostID)] = []
      var counts: [HostID: Int] = [:]
      for entry in all.sorted(by: { $0.player.account < $1.player.account }) {
        counts[entry.host, default: 0] += 1
        if counts[entry.host, default: 0] <= Duplicates.copyLimit { kept.append(entry) }
      }
      return kept
    }
  }
}
