package import Database
import RathenaTree

/// Keeps the stamp as a variable of character 0. A table of the mesh's own would survive a dump from before `setup`.
package final class StampStore {
  package typealias Target = (database: any DatabaseConnection, characters: String, variables: String)

  private static let row: String = "char_id = 0 AND `key` = 'mesh_stamp' AND `index` = 0"

  private let open: () throws(DatabaseFailure) -> Target
  private var connection: (target: Target, serverStarted: UInt64)?

  package init(open: @escaping () throws(DatabaseFailure) -> Target) { self.open = open }

  deinit { connection?.target.database.close() }

  /// Uses a new connection, because the server may have restarted.
  package func read() -> StampAnswer {
    connection.take()?.target.database.close()
    return answer(isRoutine: false) { _ in nil }
  }

  package func advance(from old: UInt64, to new: UInt64) -> StampAnswer {
    // With normal priority, a write that waits for a dump's lock would block the char-server's reads.
    answer(isRoutine: true) { table in
      guard old != new else { return nil }
      return old == 0
        ? "INSERT LOW_PRIORITY INTO \(table) (char_id, `key`, `index`, value) VALUES (0, 'mesh_stamp', 0, \(new))"
          + " ON DUPLICATE KEY UPDATE value = IF(value > 0, value, \(new))"
        : "UPDATE LOW_PRIORITY \(table) SET value = \(new) WHERE \(StampStore.row) AND value = \(old)"
    }
  }

  private func answer(isRoutine: Bool, after statement: (_ table: String) -> String?) -> StampAnswer {
    var answer = StampAnswer()
    do throws(DatabaseFailure) {
      let (target, started) = try connected()
      do throws(DatabaseFailure) {
        if let write = statement(Quoting.sqlName(target.variables)) { try target.database.execute(write) }
      } catch {
        answer.problem = error.description
      }
      answer.reading = try StampStore.reading(of: target, isRoutine: isRoutine)
      answer.reading?.serverStarted = started
    } catch {
      connection.take()?.target.database.close()
      answer.problem = error.description
    }
    return answer
  }

  private func connected() throws(DatabaseFailure) -> (target: Target, serverStarted: UInt64) {
    if let connection { return connection }
    let target = try open()
    connection = (target, 0)
    try target.database.execute(
      "SET SESSION autocommit = 1, time_zone = '+00:00', lock_wait_timeout = 1, innodb_lock_wait_timeout = 1")
    let status = try target.database.rows("SHOW GLOBAL STATUS LIKE 'Uptime'")
    guard let text = status.first?.last ?? nil, let uptime = UInt64(text) else {
      throw DatabaseFailure("the server does not report its uptime")
    }
    let now = try target.database.integer("SELECT UNIX_TIMESTAMP()")
    connection = (target, now - min(now, uptime))
    return (target, now - min(now, uptime))
  }

  private static func reading(of target: Target, isRoutine: Bool) throws(DatabaseFailure) -> StampReading {
    func latest(_ column: String, in source: String) -> String {
      "(SELECT FLOOR(UNIX_TIMESTAMP(MAX(\(column)))) FROM \(source))"
    }
    var reading = StampReading()
    reading.stamp = try target.database.integer(
      "SELECT GREATEST(MAX(value), 0) FROM \(Quoting.sqlName(target.variables)) WHERE \(row)")
    let entry: String =
      "information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE()"
      + " AND TABLE_NAME = _utf8mb4 \(SQL.bytes(target.characters.utf8))"
    let login = isRoutine && reading.stamp > 0 ? "0" : latest("last_login", in: Quoting.sqlName(target.characters))
    let times = try target.database.integers(
      "SELECT UNIX_TIMESTAMP(), \(latest("CREATE_TIME", in: entry)), \(login)", count: 3)
    (reading.time, reading.charactersCreated, reading.lastLogin) = (times[0], times[1], times[2])
    return reading
  }
}
