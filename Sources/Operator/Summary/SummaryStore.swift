package import Control
package import Database

/// The mesh's tables in one open database: brings them up to date, writes to them, and forgets what is old.
package final class SummaryStore {
  /// Measurements are kept one by one for a day, and as means of an hour for 30.
  package static let sampleHours: UInt64 = 24
  package static let hourDays: UInt64 = 30
  /// A host that is gone stays to be seen for so long.
  package static let hostDays: UInt64 = 30
  /// A living host, and every map of the world, is told anew twice a minute. Whoever was not for so long is gone; a map
  /// may have been without room for longer.
  package static let hostMinutes: UInt64 = 5
  package static let mapMinutes: UInt64 = 60

  private let connection: any DatabaseConnection
  private let statements: Statements
  private var playerHours: PlayerHoursTable
  /// Why player-hours were last refused. The node repeats them, so they hold up nothing else.
  package private(set) var hoursFailure: DatabaseFailure?
  /// What this connection has written of each shard: only what has changed leaves rows behind that are over.
  private var holdings: [String: Holding] = [:]

  private struct Holding: Equatable {
    var maps: [String]
    var holders: [SummaryLine.Holder]
  }

  /// Takes the connection over, and closes it when the tables cannot be had.
  package init(_ connection: any DatabaseConnection, steps: [Tables.Step] = Tables.steps) throws(DatabaseFailure) {
    self.connection = connection
    statements = Statements(connection.dialect)
    playerHours = PlayerHoursTable(connection)
    do throws(DatabaseFailure) {
      try bringUpToDate(steps)
    } catch {
      connection.close()
      throw error
    }
  }

  package func close() { connection.close() }

  private func bringUpToDate(_ steps: [Tables.Step]) throws(DatabaseFailure) {
    let query = "SELECT MAX(version) FROM p2p_schema"
    let known: [[String?]]
    do throws(DatabaseFailure) {
      known = try connection.rows(query)
    } catch {
      // Not there yet. An account that may not create tables does well as long as somebody else has made them.
      try connection.execute(Tables.version)
      known = try connection.rows(query)
    }
    let version = known.first?.first.flatMap { $0 }.flatMap { Int($0) } ?? 0
    guard version <= steps.count else {
      throw DatabaseFailure(
        "its tables are of version \(version), and this mesh-summary knows \(steps.count): a newer one has been here")
    }
    for (index, step) in steps.enumerated().dropFirst(version) {
      for statement in step.statements(connection.dialect) { try connection.execute(statement) }
      try connection.execute(Tables.setVersion(index + 1))
    }
  }

  private func together(_ body: () throws(DatabaseFailure) -> Void) throws(DatabaseFailure) {
    try connection.begin()
    do throws(DatabaseFailure) {
      try body()
      try connection.execute("COMMIT")
    } catch {
      try? connection.execute("ROLLBACK")
      holdings = [:]
      throw error
    }
  }

  // MARK: Writing

  /// All of the lines or none. Once more does no harm.
  package func write(_ lines: [SummaryLine], now: Timestamp) throws(DatabaseFailure) {
    let oldest = SummaryStore.oldestSample(now)
    try together { () throws(DatabaseFailure) in
      for line in lines {
        switch line {
        case .host(let host): try write(host)
        case .shard(let shard): try write(shard)
        // Its hour has its means already.
        case .sample(let sample): if sample.at >= oldest { try write(sample) }
        case .hours: break
        }
      }
    }
    for case .hours(let hours) in lines {
      do throws(DatabaseFailure) {
        try playerHours.write(hours)
        hoursFailure = nil
      } catch {
        hoursFailure = error
        break
      }
    }
  }

  private func write(_ host: SummaryLine.Host) throws(DatabaseFailure) {
    try connection.execute(
      statements.putHost,
      [
        host.id.cell(16), host.name.cell(31), "\(host.account)", host.status.cell(32), host.cpu?.cell(255),
        host.memoryBytes.map { "\($0)" }, host.bandwidthMbps.map { "\($0)" }, host.at.cell,
      ])
  }

  private func write(_ shard: SummaryLine.Shard) throws(DatabaseFailure) {
    let name = shard.name.cell(31)
    let status = shard.status.cell(32)
    let load = (shard.load / Double(max(1, shard.maps.count))).cell ?? "0"
    let at = shard.at.cell
    let holding = Holding(maps: shard.maps, holders: shard.holders)
    let isAsBefore = holdings.updateValue(holding, forKey: shard.name) == holding
    for map in shard.maps {
      let players = UInt32(clamping: shard.players[map] ?? 0)
      let rows = shard.holders.flatMap { holder -> [String] in
        // Copies cost next to nothing and have no players, so that sums over the table are right.
        let isOwner = holder.role == .owner
        return [
          map.cell(11), holder.host.cell(16), holder.role.rawValue, name, "\(shard.epoch)", status,
          isOwner ? "\(players)" : "0", isOwner ? load : "0", at,
        ]
      }
      if !rows.isEmpty { try connection.execute(statements.putMap.rows(shard.holders.count), rows) }
      if !isAsBefore { try connection.execute(statements.forgetHolders, [map.cell(11), at]) }
    }
  }

  private func write(_ sample: SummaryLine.Sample) throws(DatabaseFailure) {
    try connection.execute(
      statements.putSample,
      [
        sample.host.cell(16), sample.at.cell, sample.cpuPercent?.cell, sample.memoryPercent?.cell,
        sample.networkMbps?.cell, sample.latencyMs.map { "\($0)" },
      ])
  }

  // MARK: Forgetting

  /// Makes means of whole hours, and removes what is too old. One host after the other: nothing that writes or looks at
  /// the tables meanwhile waits for long.
  package func tidy(now: Timestamp) throws(DatabaseFailure) {
    let thisHour = now.hour.cell
    let oldest = SummaryStore.oldestSample(now).cell
    for host in try connection.rows(statements.measuredHosts).compactMap({ $0.first ?? nil }) {
      try together { () throws(DatabaseFailure) in
        try connection.execute(statements.putHours, [host, thisHour])
        try connection.execute(statements.forgetSamples, [host, oldest])
      }
    }
    try together { () throws(DatabaseFailure) in
      try connection.execute(statements.forgetHours, [now.earlier(hours: SummaryStore.hourDays * 24).cell])
      try connection.execute(statements.markGone, [now.earlier(minutes: SummaryStore.hostMinutes).cell])
      try connection.execute(statements.forgetHosts, [now.earlier(hours: SummaryStore.hostDays * 24).cell])
      try connection.execute(statements.forgetMaps, [now.earlier(minutes: SummaryStore.mapMinutes).cell])
    }
  }

  /// Only whole hours go, so that their means stay those of all measurements.
  private static func oldestSample(_ now: Timestamp) -> Timestamp { now.hour.earlier(hours: sampleHours) }
}

extension Timestamp {
  fileprivate var hour: Timestamp { Timestamp(seconds: seconds / 3_600 * 3_600) }

  fileprivate func earlier(hours: UInt64) -> Timestamp { earlier(minutes: hours * 60) }

  fileprivate func earlier(minutes: UInt64) -> Timestamp {
    Timestamp(seconds: seconds - min(seconds, minutes * 60))
  }

  /// `2026-05-04 20:14:03.250`, in UTC.
  fileprivate var cell: String {
    let text = description
    return "\(text.prefix(10)) \(text.dropFirst(11).dropLast())"
  }
}

extension String {
  /// As the tables take it, whatever their character set: plain letters, cut to the width of the column. A value that they
  /// refuse would come back for ever.
  func cell(_ width: Int) -> String {
    String(decoding: utf8.prefix(width).map { (0x20...0x7e).contains($0) ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
  }
}

extension Double {
  fileprivate var cell: String? { isFinite ? "\(self)" : nil }
}
