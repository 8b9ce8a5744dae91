package import Control

/// Which backups stay when a new one has been made.
///
/// Only days with a backup count, as in restic and borg. A pause of a month or a jump of the clock therefore costs one
/// day, and not the whole history.
package enum BackupRetention: Hashable, Sendable {
  /// One for today and for each of seven earlier days, one for each week of a month, and the newest extra ones.
  case byAge
  /// One for each of so many days. Extra ones take the places that are still free.
  case days(Int)
  /// So many of those that were made by hand into a named folder.
  case newest(Int)

  /// What a backup stays for. When a disk is full, the lowest go first.
  package enum Rank: Comparable, Sendable {
    case expired, extra, weekly, daily, newest
  }

  package struct Entry: Hashable, Sendable {
    let folder: String
    let at: Timestamp
    let isScheduled: Bool

    package init(folder: String, at: Timestamp, isScheduled: Bool) {
      (self.folder, self.at, self.isScheduled) = (folder, at, isScheduled)
    }

    /// In UTC, so that all hosts agree.
    fileprivate var day: Int { Int(at.seconds / 86_400) }
  }

  private static let dailyCount: Int = 8
  private static let extraCount: Int = 7
  /// Before the oldest daily backup. Together they span 31 days.
  private static let weeklyDays: Int = 24

  package init(_ schedule: BackupSchedule) { self = schedule.days.map(BackupRetention.days) ?? .byAge }

  /// By folder. Backups after `now` show that a clock is or was wrong. Nobody knows which, so they push out no others.
  package func ranks(of entries: [Entry], at now: Timestamp) -> [String: Rank] {
    let sorted: [Entry] = entries.sorted { ($0.at, $0.folder) > ($1.at, $1.folder) }
    return ranks(newestFirst: sorted.filter { $0.at <= now })
      .merging(ranks(newestFirst: sorted.filter { $0.at > now }), uniquingKeysWith: max)
  }

  private func ranks(newestFirst entries: [Entry]) -> [String: Rank] {
    var ranks: [String: Rank] = [:]
    func keep(_ kept: some Sequence<Entry>, as rank: Rank) {
      for entry in kept { ranks[entry.folder] = rank }
    }
    keep(entries, as: .expired)
    let days: [Entry] = BackupRetention.firsts(of: entries) { $0.day }
    switch self {
    case .newest(let count):
      keep(entries.prefix(count), as: .extra)
    case .days(let count):
      keep(days.prefix(count), as: .daily)
      keep(entries.filter { ranks[$0.folder] == .expired }.prefix(max(0, count - days.count)), as: .extra)
    case .byAge:
      let dailies: ArraySlice<Entry> = days.prefix(BackupRetention.dailyCount)
      let oldestDay: Int = dailies.last?.day ?? 0
      let month: [Entry] = days.filter { $0.day >= oldestDay - BackupRetention.weeklyDays }
      keep(BackupRetention.firsts(of: month) { $0.day / 7 }, as: .weekly)
      keep(dailies, as: .daily)
      let extras: [Entry] = entries.filter { ranks[$0.folder] == .expired && $0.day >= oldestDay }
      keep(extras.prefix(BackupRetention.extraCount), as: .extra)
    }
    keep(entries.prefix(1), as: .newest)
    return ranks
  }

  /// Of each period its first scheduled backup, or else its first. Both lists have the newest first.
  private static func firsts(of entries: [Entry], period: (Entry) -> Int) -> [Entry] {
    Dictionary(grouping: entries, by: period).sorted { $0.key > $1.key }.compactMap { _, members in
      members.last(where: \.isScheduled) ?? members.last
    }
  }
}
