package import Control
package import Database

/// The hours in the game's database. `mesh-logs` answers with them when it has written some.
package struct HourTotals: Codable, Equatable, Sendable {
  private struct Total: Codable, Equatable {
    let host: String
    let account: UInt32
    let seconds: UInt64
  }

  /// Of present and former hosts, the latest first.
  private static let limit: Int = 1_024
  /// The reward NPC notes here what it has paid.
  private static let payments: String =
    "CREATE TABLE IF NOT EXISTS p2p_hours_paid (account_id INT UNSIGNED NOT NULL PRIMARY KEY, hours INT NOT NULL)"

  /// Why the rows were not written.
  package let problem: String?
  private let totals: [Total]

  package init(problem: String) { (self.problem, totals) = (problem.printable(limit: 300), []) }

  package init(writing rows: [SummaryLine.Hours], to database: any DatabaseConnection) throws(DatabaseFailure) {
    var table = PlayerHoursTable(database)
    try table.create()
    try database.create("p2p_hours_paid", by: HourTotals.payments)
    try database.begin()
    for row in rows { try table.write(row) }
    try database.execute("COMMIT")
    let query: String = """
      SELECT host_id, account_id, SUM(player_seconds) FROM p2p_player_hours
      GROUP BY host_id, account_id ORDER BY MAX(day) DESC, host_id LIMIT \(HourTotals.limit)
      """
    problem = nil
    totals = try database.rows(query).map {
      Total(host: $0[0] ?? "", account: UInt32($0[1] ?? "") ?? 0, seconds: UInt64($0[2] ?? "") ?? 0)
    }
  }

  package func hours(of host: String, account: UInt32) -> HostHours {
    let own: [Total] = totals.filter { $0.account == account }
    return HostHours(
      playerSeconds: own.first { $0.host == host }?.seconds ?? 0, contributorSeconds: own.reduce(0) { $0 &+ $1.seconds }
    )
  }
}
