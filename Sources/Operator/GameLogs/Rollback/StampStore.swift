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
    return answer { _ in nil }
  }

  package func advance(from old: UInt64, to new: UInt64) -> StampAnswer {
    // With normal priority, a write that waits for a dump's lock would block the char-server's reads.
    answer { table in
      guard old != new else { return nil }
      return old == 0
        ? "INSERT LOW_PRIORITY INTO \(table) (char_id, `key`, `index`, value) VALUES (0, 'mesh_stamp', 0, \(new))"
          + " ON DUPLICATE KEY UPDATE value = IF(value > 0, value, \(new))"
        : "UPDATE LOW_PRIORITY \(table) SET value = \(new) WHERE \(StampStore.row) AND value = \(old)"
    }
  }

  private func answer(after statement: (_ table: String) -> String?) -> StampAnswer {
    var answer = StampAnswer()
    do throws(DatabaseFailure) {
      let (target, started) = try connected()
      do throws(DatabaseFailure) {
        if let write = statement(Quoting.sqlName(target.variables)) { try target.database.execute(write) }
      } catch {
        answer.problem = error.description
      }
      answer.reading = try StampStore.reading(of: target)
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

  private static func reading(of target: Target) throws(DatabaseFailure) -> StampReading {
    func time(_ column: String, of table: String) -> String {
      "(SELECT FLOOR(UNIX_TIMESTAMP(MAX(\(column)))) FROM information_schema.TABLES"
        + " WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = _utf8mb4 \(SQL.bytes(table.utf8)))"
    }
    var reading = StampReading()
    reading.stamp = try target.database.integer(
      "SELECT GREATEST(MAX(value), 0) FROM \(Quoting.sqlName(target.variables)) WHERE \(row)")
    let (created, changed) = (time("CREATE_TIME", of: target.characters), time("UPDATE_TIME", of: target.variables))
    let times = try target.database.integers("SELECT UNIX_TIMESTAMP(), \(created), \(changed)", count: 3)
    (reading.time, reading.charactersCreated, reading.lastChange) = (times[0], times[1], times[2])
    return reading
  }
}
