package import Database
import Wire

/// Merges buckets from shards into this host's database, and reports the database's own buckets as they change.
package final class VariableStore {
  /// Returns `nil` if the tree names no database.
  package typealias Open = () throws(DatabaseFailure) -> (database: any DatabaseConnection, table: VariableTable)?

  /// Other hosts cannot make the table grow beyond this.
  private static let rowLimit: Int = 100_000
  /// A deletion is remembered this many seconds, for hosts that are away.
  private static let deletionLife: UInt64 = 30 * 86_400
  /// A version from further in the future would win against every real change.
  private static let clockTolerance: UInt64 = 600
  /// All rows are read again after this many seconds, which notices rows deleted by hand.
  private static let connectionLife: UInt64 = 3_600

  private let open: Open
  private var connection: (database: any DatabaseConnection, table: VariableTable, since: UInt64)?
  private var buckets: [VariableBucket] = []
  private var unreported: Set<Int> = []
  private var omitted: [Int: Int] = [:]
  private var readAt: UInt64 = 0

  package init(open: @escaping Open) { self.open = open }

  deinit { connection?.database.close() }

  /// - Parameter message: an encoded bucket to merge, or nothing to look for local changes.
  package func answer(_ message: [UInt8]) -> VariableAnswer {
    do throws(DatabaseFailure) {
      let wasConnected = connection != nil
      if !wasConnected { try connect() }
      guard let (database, table, since) = connection else { return VariableAnswer(.off) }
      let now = try database.integer("SELECT UNIX_TIMESTAMP()")
      if message.isEmpty || !wasConnected { try adopt(database, table) }
      try read(database, now: now)
      let problem = message.isEmpty ? "" : try merge(message, database, table, now: now)
      let answer = report(problem: problem)
      if now > since + VariableStore.connectionLife, answer.state == .current { disconnect() }
      return answer
    } catch {
      disconnect()
      return VariableAnswer(.failed, problem: error.description)
    }
  }

  private func disconnect() {
    connection?.database.close()
    connection = nil
  }

  private func connect() throws(DatabaseFailure) {
    guard let (database, table) = try open() else { return }
    connection = (database, table, 0)
    connection?.since = try database.integer("SELECT UNIX_TIMESTAMP()")
    // Like rAthena's own writes, a character that `mapreg` cannot hold must not stop all others.
    try database.execute("SET SESSION sql_mode = ''")
    try database.execute(VariableTable.creation)
    try database.execute(
      "DELETE FROM \(VariableTable.name) WHERE value = '' AND changed < UNIX_TIMESTAMP() - \(VariableStore.deletionLife)"
    )
    buckets = Array(repeating: VariableBucket(), count: VariableBucket.count)
    (unreported, readAt) = (Set(buckets.indices), 0)
  }

  private func adopt(_ database: any DatabaseConnection, _ table: VariableTable) throws(DatabaseFailure) {
    let isFirst = try database.rows("SELECT 1 FROM \(VariableTable.name) LIMIT 1").isEmpty
    if isFirst { readAt = 0 }
    try database.execute(table.adoption(isFirst: isFirst))
  }

  private func read(_ database: any DatabaseConnection, now: UInt64) throws(DatabaseFailure) {
    let rows = try database.rows(
      "SELECT HEX(varname), `index`, HEX(value), changed FROM \(VariableTable.name)"
        + " WHERE changed > 0 AND arrived >= \(readAt)")
    for row in rows.map({ $0.map { $0 ?? "" } }) where row.count == 4 {
      guard let key = VariableKey(name: SQL.text(hexadecimal: row[0]), index: UInt32(row[1]) ?? .max),
        let version = VariableVersion(changed: UInt64(row[3]) ?? 0, value: SQL.text(hexadecimal: row[2]))
      else { continue }
      keep(version, for: key)
    }
    // A statement that began earlier may still be writing. The first rows of a table arrive at time 0.
    readAt = buckets.allSatisfy(\.variables.isEmpty) ? 0 : now - min(now, 2)
  }

  private func keep(_ version: VariableVersion, for key: VariableKey) {
    if buckets[key.bucket].variables.updateValue(version, forKey: key) != version { unreported.insert(key.bucket) }
  }

  /// Returns what was refused, if anything.
  private func merge(_ message: [UInt8], _ database: any DatabaseConnection, _ table: VariableTable, now: UInt64)
    throws(DatabaseFailure) -> String
  {
    guard let bucket = try? VariableBucket(message) else { return "a shard holds damaged variables, which are ignored" }
    var problem = ""
    var room = VariableStore.rowLimit - buckets.reduce(0) { $0 + $1.variables.count }
    var newer: [VariableKey: VariableVersion] = [:]
    let mark = table.isOperators ? VariableKey(name: VariableTable.rollbackMark, index: 0) : nil
    let rolledBackAt = mark.flatMap { buckets[$0.bucket].variables[$0]?.changed } ?? 0
    for (key, version) in bucket.variables {
      let known = buckets[key.bucket].variables[key]
      let isForgotten = version.value.isEmpty && version.changed < now - min(now, VariableStore.deletionLife)
      guard known.map({ $0 < version }) ?? !isForgotten else { continue }
      if version.changed > now + VariableStore.clockTolerance {
        problem = "changes dated in the future are ignored; check the hosts' clocks"
      } else if known == nil, room <= 0 {
        problem = "new variables beyond \(VariableStore.rowLimit) are ignored"
      } else {
        if known == nil { room -= 1 }
        // A variable that was created between the dump and the rollback is deleted on all hosts.
        newer[key] = version.changed < rolledBackAt ? VariableVersion(changed: rolledBackAt, value: "") : version
      }
    }
    try write(newer, database, table)
    // A local owner may have written a newer version in the meantime.
    if !newer.isEmpty { try read(database, now: now) }
    return problem
  }

  /// `mapreg` comes first: a map-server that starts later trusts it, and one that runs follows the mesh's table.
  private func write(
    _ versions: [VariableKey: VariableVersion], _ database: any DatabaseConnection, _ table: VariableTable
  )
    throws(DatabaseFailure)
  {
    guard !versions.isEmpty else { return }
    let rows = versions.map { (version: $1, cells: [SQL.text($0.name), "\($0.index)", SQL.text($1.value)]) }
    let kept = rows.filter { !$0.version.value.isEmpty }.map(\.cells)
    if !kept.isEmpty {
      try database.execute(
        "INSERT INTO \(table.mapreg) (varname, `index`, value) VALUES \(SQL.tuples(kept)) \(VariableTable.update)")
    }
    let deleted = rows.filter(\.version.value.isEmpty).map {
      "(varname = \($0.cells[0]) COLLATE utf8mb4_bin AND `index` = \($0.cells[1]))"
    }
    if !deleted.isEmpty {
      try database.execute("DELETE FROM \(table.mapreg) WHERE \(deleted.joined(separator: " OR "))")
    }
    try database.execute(
      "INSERT INTO \(VariableTable.name) (varname, `index`, value, changed, arrived) VALUES "
        + SQL.tuples(rows.map { $0.cells + ["\($0.version.changed)", "UNIX_TIMESTAMP()"] })
        + " ON DUPLICATE KEY UPDATE value = IF(VALUES(changed) >= changed, VALUES(value), value),"
        + " changed = GREATEST(changed, VALUES(changed)), arrived = VALUES(arrived)")
  }

  private func report(problem: String) -> VariableAnswer {
    var answer = VariableAnswer(.current, problem: problem)
    var size = 0
    // The last bucket may have the full size.
    while size <= VariableBucket.sizeLimit, let index = unreported.popFirst() {
      let encoded = buckets[index].encoded
      answer.buckets[index] = buckets[index].variables.isEmpty ? [] : encoded.bytes
      omitted[index] = encoded.omitted
      size += encoded.bytes.count
    }
    if !unreported.isEmpty { answer.state = .more }
    let count = omitted.values.reduce(0, +)
    if count > 0 { answer.problem = "the \(count) oldest variables exceed the size limit and are not copied" }
    return answer
  }
}
