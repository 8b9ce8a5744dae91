import Database

/// What is done with the tables, in the words of one database. Every `?` is a value.
struct Statements {
  let dialect: Dialect

  let putHost: String
  /// A row for each holder of a map.
  let putMap: Put
  let putSample: String
  /// Hosts that do not hold a map any more: {map, time of the newest word on it}.
  let forgetHolders = "DELETE FROM p2p_maps WHERE map_name = ? AND last_update <> ?"

  /// {until}
  let forgetMaps = "DELETE FROM p2p_maps WHERE last_update < ?"
  /// Hosts that the mesh has forgotten, or that went while nobody was there to tell: {until}
  let markGone = "UPDATE p2p_hosts SET status = 'gone' WHERE last_check < ? AND status IN ('alive', 'suspect')"
  /// {until}
  let forgetHosts = "DELETE FROM p2p_hosts WHERE last_check < ?"

  let measuredHosts = "SELECT DISTINCT host_id FROM p2p_performance"
  /// Means of whole hours: {host, until}. Made anew from all measurements of an hour, so once more does no harm.
  let putHours: String
  /// {host, until}
  let forgetSamples = "DELETE FROM p2p_performance WHERE host_id = ? AND timestamp < ?"
  /// {until}
  let forgetHours = "DELETE FROM p2p_performance_hourly WHERE timestamp < ?"

  init(_ dialect: Dialect) {
    self.dialect = dialect
    putHost = Put(
      into: "p2p_hosts", key: ["host_id"],
      ["name", "account_id", "status", "cpu_info", "memory_total", "bandwidth_mbps", "last_check"], dialect
    ).rows(1)
    putMap = Put(
      into: "p2p_maps", key: ["map_name", "host_id"],
      ["role", "shard", "epoch", "status", "players", "load_avg", "last_update"], dialect)
    putSample = Put(
      into: "p2p_performance", key: ["host_id", "timestamp"],
      ["cpu_usage", "memory_usage", "network_usage", "latency"], dialect
    ).rows(1)
    let hour =
      switch dialect {
      case .sqlite: "substr(timestamp, 1, 13) || ':00:00.000'"
      case .mariadb: "DATE_FORMAT(timestamp, '%Y-%m-%d %H:00:00')"
      }
    putHours = """
      REPLACE INTO p2p_performance_hourly
        (host_id, timestamp, cpu_usage, memory_usage, network_usage, latency, samples)
      SELECT host_id, \(hour), AVG(cpu_usage), AVG(memory_usage), AVG(network_usage), ROUND(AVG(latency)), COUNT(*)
      FROM p2p_performance WHERE host_id = ? AND timestamp < ? GROUP BY 1, 2
      """
  }

  /// Puts rows into a table: new ones, or new values for those that are there. Columns that an operator has added keep
  /// theirs.
  struct Put {
    private let head: String
    private let row: String
    private let tail: String

    init(into table: String, key: [String], _ columns: [String], _ dialect: Dialect) {
      let all = key + columns
      head = "INSERT INTO \(table) (\(all.joined(separator: ", "))) VALUES "
      row = "(" + all.map { _ in "?" }.joined(separator: ", ") + ")"
      switch dialect {
      case .sqlite:
        let changes = columns.map { "\($0) = excluded.\($0)" }.joined(separator: ", ")
        tail = " ON CONFLICT (\(key.joined(separator: ", "))) DO UPDATE SET \(changes)"
      case .mariadb:
        tail = " ON DUPLICATE KEY UPDATE " + columns.map { "\($0) = VALUES(\($0))" }.joined(separator: ", ")
      }
    }

    func rows(_ count: Int) -> String {
      head + [String](repeating: row, count: count).joined(separator: ", ") + tail
    }
  }
}
