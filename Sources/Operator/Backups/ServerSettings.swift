import Control

/// The settings of a database server on which a game can depend.
package struct ServerSettings: Codable, Hashable, Sendable {
  /// It needs no rights. `CONVERT_TZ` knows a name only from the time-zone tables.
  static let query: String = """
    SELECT @@GLOBAL.sql_mode, @@GLOBAL.time_zone, @@system_time_zone, @@event_scheduler,
    CONVERT_TZ(NOW(), '+00:00', 'UTC') IS NOT NULL
    """
  static let zoneAdvice: String =
    "Load the database server's time-zone tables:  mariadb-tzinfo-to-sql /usr/share/zoneinfo | sudo mariadb mysql"

  let runsEvents: Bool
  private let sqlMode: String
  private let timeZone: String
  private let systemTimeZone: String
  private let hasTimeZoneTables: Bool

  /// - Parameter row: the answer to `query`.
  package init?(_ row: [String]) {
    guard row.count == 5 else { return nil }
    (sqlMode, timeZone, systemTimeZone) = (row[0], row[1], row[2])
    (runsEvents, hasTimeZoneTables) = (row[3] == "ON", row[4] == "1")
  }

  /// What the operator must do to give `other` these settings. Only a file makes them last, and they concern that server's
  /// other databases too.
  package func advice(for other: ServerSettings) -> [String] {
    var lines: [String] = []
    // `home enable` has changed the mode of a replicated database.
    if MovePlan.portable(sqlMode: sqlMode) != MovePlan.portable(sqlMode: other.sqlMode) {
      lines.append("sql_mode=\"\(sqlMode)\"")
    }
    if timeZone != other.timeZone { lines.append("default_time_zone=\"\(timeZone)\"") }
    if runsEvents != other.runsEvents { lines.append("event_scheduler=\(runsEvents ? "ON" : "OFF")") }
    var advice = hasTimeZoneTables && !other.hasTimeZoneTables ? [ServerSettings.zoneAdvice] : []
    if !lines.isEmpty {
      advice.append("The earlier database server had other settings. " + ServerSettings.advice(adding: lines))
    }
    if timeZone == "SYSTEM", systemTimeZone != other.systemTimeZone {
      advice.append(
        "The earlier database server's machine had the time zone \(systemTimeZone), and this one has "
          + "\(other.systemTimeZone). To change it, use `timedatectl set-timezone` and restart that server")
    }
    return advice.map { $0.printable(limit: 1_000) }
  }

  static func advice(adding lines: [String]) -> String {
    "Put each of these on a line of /etc/mysql/conf.d/rathena.cnf, and restart that server:  "
      + (["[mysqld]"] + lines).joined(separator: "  ")
  }
}
