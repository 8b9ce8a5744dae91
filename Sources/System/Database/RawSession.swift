import CMariaDB
import Glibc

/// Runs another program's statements on a `MariaDBConnection`. Statements, cells and messages are bytes.
package struct RawSession {
  package enum Ending {
    case done(columns: [[UInt8]], affectedRows: UInt64, insertID: UInt64)
    case refused(code: UInt16, message: [UInt8])
    /// The server is stopping or has killed the connection, and has not completed the statement.
    case dismissed(String)
    /// The statement may have run.
    case connectionLost(String)
  }

  private static let endingCodes: [UInt32] = [1_053, 1_927]

  let session: UnsafeMutablePointer<MYSQL>

  /// An idle connection is readable only if the server has closed it.
  package var isClosedByServer: Bool {
    var entry = pollfd(fd: mysql_get_socket(session), events: Int16(POLLIN), revents: 0)
    return entry.fd < 0 || poll(&entry, 1, 0) > 0
  }

  /// The server's `sql_mode` has `NO_BACKSLASH_ESCAPES`.
  package var ignoresBackslashes: Bool {
    session.pointee.server_status & UInt32(SERVER_STATUS_NO_BACKSLASH_ESCAPES) != 0
  }

  package var isInTransaction: Bool { session.pointee.server_status & UInt32(SERVER_STATUS_IN_TRANS) != 0 }

  /// The next statement is a transaction of its own.
  package var commitsAtOnce: Bool {
    !isInTransaction && session.pointee.server_status & UInt32(SERVER_STATUS_AUTOCOMMIT) != 0
  }

  /// The server has `BEGIN NOT ATOMIC` and `EXECUTE IMMEDIATE`. MySQL has neither.
  package var runsBlocks: Bool { mariadb_connection(session) != 0 && mysql_get_server_version(session) >= 100_203 }

  /// - Parameter take: gets the cells of the first result, row by row. `nil` is NULL.
  package func run(_ statement: [UInt8], take: (UnsafeRawBufferPointer?) -> Void) -> Ending {
    // The end mark gives an empty statement an address.
    let status = (statement + [0]).withUnsafeBytes { bytes in
      bytes.baseAddress.map { mysql_real_query(session, $0.assumingMemoryBound(to: CChar.self), UInt(statement.count)) }
    }
    guard status == 0 else { return failure }
    let columns = mysql_use_result(session).map { read($0, take) } ?? []
    guard mysql_errno(session) == 0 else { return failure }
    let (affectedRows, insertID) = (mysql_affected_rows(session), mysql_insert_id(session))
    // A stored procedure sends further results.
    while mysql_next_result(session) == 0 { mysql_use_result(session).map { mysql_free_result($0) } }
    guard mysql_errno(session) == 0 else { return failure }
    return .done(columns: columns, affectedRows: columns.isEmpty ? affectedRows : 0, insertID: insertID)
  }

  private func read(_ result: UnsafeMutablePointer<MYSQL_RES>, _ take: (UnsafeRawBufferPointer?) -> Void) -> [[UInt8]] {
    defer { mysql_free_result(result) }
    let columns = (0..<mysql_num_fields(result)).map {
      RawSession.bytes(mysql_fetch_field_direct(result, $0).pointee.name)
    }
    while let row = mysql_fetch_row(result) {
      let lengths: UnsafeMutablePointer<UInt> = mysql_fetch_lengths(result)
      var index = 0
      while index < columns.count {
        take(row[index].map { UnsafeRawBufferPointer(start: $0, count: Int(lengths[index])) })
        index += 1
      }
    }
    return columns
  }

  private var failure: Ending {
    let (code, message): (UInt32, UnsafePointer<CChar>) = (mysql_errno(session), mysql_error(session))
    let isOfClient = (2_000..<3_000).contains(code) || (5_000..<6_000).contains(code)
    if RawSession.endingCodes.contains(code) { return .dismissed(String(cString: message)) }
    return isOfClient
      ? .connectionLost(String(cString: message))
      : .refused(code: UInt16(clamping: code), message: RawSession.bytes(message))
  }

  private static func bytes(_ text: UnsafePointer<CChar>) -> [UInt8] {
    Array(UnsafeRawBufferPointer(start: text, count: strlen(text)))
  }
}
